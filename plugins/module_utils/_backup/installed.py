# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What `cluster_backup` has put on this host. Every host gets this file, so it imports little."""

from __future__ import annotations

import importlib.util
import os
from collections.abc import Iterator
from dataclasses import asdict
from typing import Any

from .._common.changes import Change
from .._common.files import find_program
from .._host import systemd, timers
from .._snapshot import restore_tool

NAME = "kubeadm-ha-backup"
TIMER, SERVICE = f"{NAME}.timer", f"{NAME}.service"
PROGRAM = f"/usr/local/sbin/{NAME}"
# Outside of /etc/kubernetes, so that neither a snapshot nor a pod gets the credentials.
FOLDER = f"/var/lib/{NAME}"
SETTINGS, CREDENTIALS, STATUS = (f"{FOLDER}/{name}.json" for name in ("settings", "credentials", "status"))
SPOOL = f"{FOLDER}/snapshot.tar.age"


def status() -> dict[str, Any]:
    """Return the outcome of the last run on this host, or nothing if there is none. See ``job.Job.report``."""
    return timers.read_json(STATUS)


def observe(run: systemd.Runner) -> dict[str, Any]:
    """Return for ``node_info`` what this host lacks for backups, and the state of its timer."""
    requirements = {"curl": find_program("curl"), "python3-cryptography": importlib.util.find_spec("cryptography")}
    observation: dict[str, Any] = {"lacks": [name for name, present in requirements.items() if not present]}
    if problems := restore_tool.missing(""):
        observation["restore_problems"] = [asdict(problem) for problem in problems]
    if not os.path.isdir(FOLDER):
        return observation
    timer = systemd.show(run, TIMER)
    runs = timer.active and timer.enabled and all(map(os.path.exists, (PROGRAM, SETTINGS, CREDENTIALS)))
    return {**observation, "installed": True, "runs": runs, "status": status()}


def removal(run: systemd.Runner) -> Iterator[Change]:
    """Return the changes that remove the timer and the credentials. Snapshots stay."""
    return timers.removal(run, NAME, PROGRAM, FOLDER)
