# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the timers on the control planes share. Each has a service of its name, a program and a folder."""

from __future__ import annotations

import calendar
import contextlib
import json
import os
import re
import shutil
import subprocess
from collections.abc import Iterator, Mapping
from functools import partial
from typing import Any

from .._common.changes import Change
from .._common.files import find_program, read_text
from .._common.problems import Problem, Refusal
from . import commands, systemd

UNITS = "/etc/systemd/system"
_DAY, _DAYS_AHEAD = 24 * 3600, 2 * 365


def read_json(path: str) -> dict[str, Any]:
    """Return the object in a JSON file. A missing or damaged file counts as empty."""
    with contextlib.suppress(ValueError, TypeError, OSError):
        return dict(json.loads(read_text(path) or "{}"))
    return {}


def periods(schedule: str, after: float, variable: str) -> list[int]:
    """Return the times at which the next two periods of a systemd calendar event begin.

    Raises:
        Refusal: systemd does not know this schedule, or it ends.
    """
    starts = _starts(schedule, after, 2)
    if len(starts) != 2:
        expected, action = "a calendar event that repeats", "Try it with `systemd-analyze calendar`."
        raise Refusal([Problem("", variable, repr(schedule), expected, action, "InvalidVariable")])
    return starts


def examine(schedules: Mapping[str, str], now: float) -> dict[str, dict[str, Any]]:
    """Return what systemd says of each schedule, for the plan. Each has to end with its time zone."""
    if not schedules or not find_program("systemd-analyze"):
        return {}
    return {
        variable: {
            "schedule": schedule,
            "repeats": len(_starts(schedule, now, 2)) == 2,
            "longest_pause_days": _longest_pause(schedule, now) // _DAY,
        }
        for variable, schedule in schedules.items()
    }


def _longest_pause(schedule: str, now: float) -> int:
    """Return the most seconds without a run in the next two years."""
    # Only the days count. With one run a day, one call covers both years.
    at_midnight = re.sub(r"\S*:\S*", "00:00", schedule.rpartition(" ")[0])
    starts = _starts(f"{at_midnight} UTC", now, _DAYS_AHEAD)
    today = int(now) // _DAY * _DAY
    end = today + _DAYS_AHEAD * _DAY
    if len(starts) == _DAYS_AHEAD:  # words such as hourly have that many runs much sooner
        end = min(end, starts[-1])
    times = [today, *(start for start in starts if start < end), end]
    return max(later - earlier for earlier, later in zip(times, times[1:]))


def _starts(schedule: str, after: float, count: int) -> list[int]:
    """Return the next times of a calendar event. There are fewer if it ends, and none if systemd refuses it."""
    text = ""
    with contextlib.suppress(subprocess.CalledProcessError):
        options = (f"--iterations={count}", f"--base-time=@{int(after)}", "--", schedule)
        text = commands.output("env", "TZ=UTC", "systemd-analyze", "calendar", *options)
    starts = re.findall(r"(?m)^ *(?:Next|Iter).* (\d+)-(\d+)-(\d+) (\d+):(\d+):(\d+) UTC", text)
    return [calendar.timegm(tuple(map(int, start))) for start in starts]


def removal(run: systemd.Runner, name: str, program: str, folder: str) -> Iterator[Change]:
    yield from removal_of_units(run, f"{name}.timer", f"{name}.service")
    if os.path.exists(program):
        yield Change(program, "there", "removed", partial(os.unlink, program))
    if os.path.exists(folder):  # last, because it shows the next run that something is left
        yield Change(folder, "there", "removed", partial(shutil.rmtree, folder))


def removal_of_units(run: systemd.Runner, *units: str) -> Iterator[Change]:
    for unit in units:
        if os.path.exists(f"{UNITS}/{unit}"):
            yield Change(unit, "there", "removed", partial(_remove_unit, run, unit))


def _remove_unit(run: systemd.Runner, unit: str) -> None:
    systemd.control(run, "disable", "--now", unit)
    run(["systemctl", "reset-failed", unit])
    os.unlink(f"{UNITS}/{unit}")
    systemd.control(run, "daemon-reload")
