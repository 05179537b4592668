# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What ``cluster_certificate_renewal`` has put on this host."""

from __future__ import annotations

import os
from collections.abc import Iterator
from typing import Any

from .._common.changes import Change
from .._system import systemd, timers

VARIABLE = "cluster_certificate_renewal"
NAME = "kubeadm-ha-certificates"
TIMER, PROGRAM, FOLDER = f"{NAME}.timer", f"/usr/local/sbin/{NAME}", f"/var/lib/{NAME}"
SETTINGS, STATUS = f"{FOLDER}/settings.json", f"{FOLDER}/status.json"


def observe(run: systemd.Runner) -> dict[str, Any]:
    """Return the state of the timer, or nothing without one. ``schedule`` is empty if it would not run.

    ``configured`` is the schedule in any case.
    """
    if not os.path.isdir(FOLDER):
        return {}
    timer = systemd.show(run, TIMER)
    works = timer.active and timer.enabled and all(map(os.path.exists, (PROGRAM, f"{timers.UNITS}/{NAME}.service")))
    settings = timers.read_json(SETTINGS)
    schedule = settings.get("schedule", "")
    last_result = run(["systemctl", "show", "--value", "--property=Result", f"{NAME}.service"])[1].strip()
    return {
        "schedule": schedule if works else "",
        "configured": schedule,
        "etcd_hosts": bool(settings.get("etcd_hosts")),
        "status": timers.read_json(STATUS),
        "result": last_result,
    }


def removal(run: systemd.Runner) -> Iterator[Change]:
    return timers.removal(run, NAME, PROGRAM, FOLDER)
