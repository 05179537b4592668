# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The schedules of timers. The controller may have no systemd, so ``node_info`` has the hosts judge them."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import show

NEVER = "none"
"""The value of ``cluster_certificate_renewal`` that turns its timer off."""
BACKUP, RENEWAL = "cluster_backup.schedule", "cluster_certificate_renewal"
EXPECTED = {
    BACKUP: "a calendar event of systemd that repeats",
    RENEWAL: "none, or a calendar event of systemd, such as Mon 03:00",
}

_WORDS = re.compile(r"[\w*,./:~+-]+( +[\w*,./:~+-]+)*", re.ASCII)
_ZONE = re.compile(r" (UTC|[a-z]+/[\w/+-]+)$", re.ASCII | re.IGNORECASE)

Answers = Mapping[str, Mapping[str, Any]]
"""By variable, what ``timers.examine`` has returned on one host."""


def has_form(schedule: object) -> bool:
    """Return whether a value can be a schedule at all. It becomes a line of a unit file, and */6 is cron's."""
    return isinstance(schedule, str) and _WORDS.fullmatch(schedule) is not None and "*/" not in schedule


def with_zone(schedule: str) -> str:
    """Add UTC to a schedule without a zone. Hosts in different zones would have different periods."""
    return schedule if not schedule or _ZONE.search(schedule) else f"{schedule} UTC"


def of_renewal(value: str | None) -> str | None:
    """Return the schedule for a value of ``cluster_certificate_renewal``: empty for no timer, None if it is not set."""
    return "" if value == NEVER else value and with_zone(value)


def questions(cluster: Mapping[str, Any]) -> dict[str, str]:
    """Return the schedules that the inventory sets, by variable."""
    backup = cluster["cluster_backup"]
    of_backup = backup.get("schedule") if isinstance(backup, Mapping) else None
    schedules = {BACKUP: with_zone(of_backup or ""), RENEWAL: of_renewal(cluster[RENEWAL])}
    return {variable: schedule for variable, schedule in schedules.items() if schedule}


def refusals(hosts: Iterable[Answers]) -> list[Problem]:
    """Return the schedules that the systemd of a host refuses, or that do not repeat."""
    wrong = {
        variable: answer["schedule"].removesuffix(" UTC")
        for answers in hosts
        for variable, answer in answers.items()
        if not answer["repeats"]
    }
    return [invalid(variable, schedule) for variable, schedule in wrong.items()]


def warnings(hosts: Iterable[Answers]) -> list[Problem]:
    """Certificates are valid for a year, and have to outlast one failed run."""
    if all(answers[RENEWAL]["longest_pause_days"] <= 365 // 2 for answers in hosts if RENEWAL in answers):
        return []
    action = "If one run fails, certificates expire before the next one. Write weekly, for example."
    return [Problem(CLUSTER, RENEWAL, "half a year without a run", "a run in each month", action, "DoubtfulValue")]


def invalid(variable: str, schedule: object) -> Problem:
    return Problem(CLUSTER, variable, show(schedule), EXPECTED[variable], advice(schedule), "InvalidVariable")


def advice(schedule: object) -> str:
    """Return how to correct a wrong schedule. systemd does not say what is wrong with it."""
    text = str(schedule)
    if step := re.search(r"\*(/\d+):", text):
        return f"Write 00{step[1]} instead of *{step[1]}, which is the form of cron."
    if abbreviation := re.search(r" (?!UTC$)([A-Z]{3,5})$", text):
        return f"Write the time zone as a place, such as Europe/Berlin, instead of {abbreviation[1]}. Or use UTC."
    action = (
        'Write hourly, daily, "02:15" or "00/6:00", in quotes. The form of cron does not work, nor does a single date. '
        "Try it with `systemd-analyze calendar`."
    )
    if zone := _ZONE.search(text):
        action += f" Look for the time zone {zone[1]} in `timedatectl list-timezones` on a host."
    return action
