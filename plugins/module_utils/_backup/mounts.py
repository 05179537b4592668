# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the storage of a backup folder is mounted. Otherwise its snapshots would go to the host's own disk."""

from __future__ import annotations

import contextlib
import json
import os
import subprocess
from collections.abc import Collection
from pathlib import Path

from .._common.problems import Problem
from .._system import commands

_OF_THE_SYSTEM = ("/", "/usr", "/var", "/var/lib")


def problems(folder: str, *, local_disk: bool) -> list[Problem]:
    os.path.exists(folder)  # this makes the automounter mount it
    return judge(Path(folder).resolve(), _mount_points("--kernel"), _mount_points("--fstab"), local_disk=local_disk)


def judge(folder: Path, mounted: Collection[str], in_fstab: Collection[str], *, local_disk: bool) -> list[Problem]:
    """Judge the nearest mount point of a folder.

    Args:
        folder: without symbolic links. It does not have to exist.
        mounted: the mount points that have a file system now.
        in_fstab: those that should have one.
        local_disk: the user wants the folder on the disk of the system.
    """
    nearest = next((path for path in map(str, (folder, *folder.parents)) if path in {*mounted, *in_fstab}), "/")
    if nearest != "/" and nearest not in mounted:
        found, action = f"nothing mounted at {nearest}", "Mount it."
    elif nearest in _OF_THE_SYSTEM and not local_disk:
        found = "a path on the disk of the system"
        action = "Mount the storage. If the snapshots belong on this disk, set cluster_backup.local_disk to true."
    else:
        return []
    return [Problem("", str(folder), found, "mounted storage", action, "BackupStore")]


def _mount_points(table: str) -> list[str]:
    with contextlib.suppress(subprocess.SubprocessError):  # findmnt fails for an empty table
        listing = commands.output("findmnt", table, "--list", "--json", "--output", "TARGET,FSTYPE")
        return [entry["target"] for entry in json.loads(listing)["filesystems"] if entry["fstype"] != "autofs"]
    return []
