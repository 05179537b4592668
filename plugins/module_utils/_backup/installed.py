# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What `cluster_backup` has put on this host. Every host gets this file, so it imports little."""

from __future__ import annotations

import glob
import importlib.util
import os
import shutil
from collections.abc import Iterator
from dataclasses import asdict
from functools import partial
from typing import Any

from .._common.changes import Change
from .._common.files import find_program
from .._snapshot import restore_tool
from .._system import systemd, timers
from . import catalog

NAME = "kubeadm-ha-backup"
TIMER, SERVICE = f"{NAME}.timer", f"{NAME}.service"
PROGRAM = f"/usr/local/sbin/{NAME}"
# Outside of /etc/kubernetes, so that neither a snapshot nor a pod gets the credentials.
FOLDER = f"/var/lib/{NAME}"
SETTINGS, CREDENTIALS, STATUS = (f"{FOLDER}/{name}.json" for name in ("settings", "credentials", "status"))
SPOOL = f"{FOLDER}/snapshot.tar.age"
# The local backups, and the key of this host that opens them. A copy of /var/backups does not get the key.
LOCAL, KEY = "/var/backups/kubeadm.ha-local", f"/etc/{NAME}.key"


def status() -> dict[str, Any]:
    """Return the outcome of the last run on this host, or nothing if there is none. See ``job.Job.report``."""
    return timers.read_json(STATUS)


def settings() -> dict[str, Any]:
    """Return the settings of the timer with its credentials, or nothing if there is no timer."""
    stored = timers.read_json(SETTINGS)
    return stored and {**stored, "s3": stored.get("s3", {}) | timers.read_json(CREDENTIALS)}


def configured_store() -> str:
    """Return the folder or the URL of the bucket in which the timer stores. It is empty for local backups."""
    stored = timers.read_json(SETTINGS)
    if s3 := stored.get("s3"):
        return f"{s3['endpoint']}/{s3['bucket']}/{s3['prefix']}".rstrip("/")
    return "" if stored.get("local") else str(stored.get("folder", ""))


def local_backups() -> list[str]:
    """Return the paths of the local backups below ``LOCAL``, the oldest first."""
    paths = (os.path.relpath(path, LOCAL) for path in glob.glob(f"{LOCAL}/*/*"))
    return [snapshot.path for snapshot in catalog.parse(paths)]


def observe(run: systemd.Runner) -> dict[str, Any]:
    """Return for ``node_info`` what this host lacks for backups, and the state of its timer."""
    requirements = {"curl": find_program("curl"), "python3-cryptography": importlib.util.find_spec("cryptography")}
    observation: dict[str, Any] = {"lacks": [name for name, present in requirements.items() if not present]}
    if problems := restore_tool.missing(""):
        observation["restore_problems"] = [asdict(problem) for problem in problems]
    if paths := local_backups():
        observation["local"] = paths
    if not os.path.isdir(FOLDER):
        return observation
    timer = systemd.show(run, TIMER)
    runs = timer.active and timer.enabled and all(map(os.path.exists, (PROGRAM, SETTINGS, CREDENTIALS)))
    return {**observation, "installed": True, "runs": runs, "status": status(), "store": configured_store()}


def removal(run: systemd.Runner) -> Iterator[Change]:
    """Return the changes that remove the timer and the credentials. Snapshots stay."""
    return timers.removal(run, NAME, PROGRAM, FOLDER)


def local_removal() -> Iterator[Change]:
    """Return the changes that delete the local backups and their key."""
    for path, delete in ((LOCAL, shutil.rmtree), (KEY, os.unlink)):
        if os.path.exists(path):
            yield Change(path, "there", "removed", partial(delete, path))
