# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The mounts of this host and the entries of its fstab, as findmnt shows them."""

from __future__ import annotations

import json
import os
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import PurePosixPath
from typing import Any

from .._system import commands


@dataclass(frozen=True)
class Mount:
    """A mounted file system.

    Attributes:
        device: its major and minor number.
        root: its folder that appears at ``target``.
    """

    target: str
    source: str
    fstype: str
    device: str
    root: str = "/"


@dataclass(frozen=True)
class Entry:
    """A line of fstab, or a mount unit.

    Attributes:
        source: a label or UUID is replaced by its device. It is empty if no device has it.
    """

    target: str
    source: str
    fstype: str
    options: Sequence[str] = ()


def is_within(path: str, folder: str) -> bool:
    return PurePosixPath(path).is_relative_to(folder)


def mounted(run: commands.Runner, *options: str) -> list[Mount]:
    """Return the mounts. Of those with the same target, the last one covers the others."""
    rows = _findmnt(run, "--nofsroot", "--output=TARGET,SOURCE,FSTYPE,MAJ:MIN,FSROOT", *options)
    return [
        Mount(row["target"], row["source"] or "", row["fstype"], row["maj:min"].strip(), row["fsroot"] or "/")
        for row in rows
        if row["fstype"] != "autofs"
    ]


def fstab(run: commands.Runner) -> list[Entry]:
    rows = _findmnt(run, "--fstab", "--evaluate", "--output=TARGET,SOURCE,FSTYPE,OPTIONS")
    return [
        Entry(os.path.realpath(row["target"]), row["source"] or "", row["fstype"], (row["options"] or "").split(","))
        for row in rows
        if row["fstype"] != "swap" and (row["target"] or "").startswith("/")
    ]


def _findmnt(run: commands.Runner, *options: str) -> list[dict[str, Any]]:
    _code, output, _error = run(["findmnt", "--list", "--json", *options])  # it fails for an empty table
    return list(json.loads(output)["filesystems"]) if output.strip() else []


def without_self_binds(mounts: Sequence[Mount]) -> list[Mount]:
    """Leave out folders that are mounted on themselves. The kubelet and CRI-O do that to share their mounts."""
    kept: list[Mount] = []
    for mount in sorted(mounts, key=lambda one: len(one.target)):
        beneath = holder(mount.target, kept)
        if beneath is None or _place(mount.target, beneath) != _place(mount.target, mount):
            kept.append(mount)
    return kept


def holder(path: str, mounts: Sequence[Mount]) -> Mount | None:
    """Return the mount that has the files of a path. The mounts are sorted by the length of their targets."""
    return next((mount for mount in reversed(mounts) if f"{path}/".startswith(f"{mount.target.rstrip('/')}/")), None)


def _place(path: str, mount: Mount) -> tuple[str, PurePosixPath]:
    """Return the file system of a path, and the path within it."""
    return mount.device, mount.root / PurePosixPath(path).relative_to(mount.target)
