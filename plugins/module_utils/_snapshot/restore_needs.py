# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a restore will need on the host of an etcd member. snapshot.yml checks it, while there is time to act."""

from __future__ import annotations

import os
import shutil

from .._common import constants
from .._common.files import read_text
from .._common.problems import Problem
from .._node import static_pods
from . import restore_steps, restore_tool, stream


def missing(host: str) -> list[Problem]:
    """Return a warning for all that this host lacks. A host without a member lacks nothing."""
    return [*restore_tool.missing(host), *_missing_space(host)]


def space_problems(host: str, folder: str, free_mb: int, database_bytes: int) -> list[Problem]:
    """A restore keeps the old data, and needs up to two more copies of the database beside it."""
    needed_mb = stream.with_reserve(2 * (database_bytes + restore_steps.LOG_BYTES)) // 1_000_000
    if free_mb >= needed_mb:
        return []
    action = "Free some space, or make the database smaller with etcd_maintenance.yml."
    return [Problem(host, folder, f"{free_mb} MB free", f"{needed_mb} MB for a restore", action, "DiskSpace")]


def _missing_space(host: str) -> list[Problem]:
    try:
        folder = static_pods.flags_of(read_text(constants.ETCD_MANIFEST) or "")["data-dir"]
        database_bytes = os.path.getsize(f"{folder}/member/snap/db")
        free_mb = shutil.disk_usage(folder).free // 1_000_000
    except (KeyError, OSError):
        return []
    return space_problems(host, folder, free_mb, database_bytes)
