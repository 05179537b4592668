# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find what would keep a step from writing its files. A dry run writes elsewhere, so it does not see this."""

from __future__ import annotations

import os
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from .._common.problems import Problem
from .._system import attributes, mounts

SMALL_FILES = 256 * 1024
"""The bytes for a few manifests, certificates or configuration files."""
_LEAST_INODES = 16


@dataclass
class Writes:
    """What a step writes on a host.

    Attributes:
        overwritten: files that get new content.
        replaced: files over which another one is renamed.
        folders: by folder, the bytes of its new files.
    """

    overwritten: list[str] = field(default_factory=list)
    replaced: list[str] = field(default_factory=list)
    folders: dict[str, int] = field(default_factory=dict)


def obstacles(writes: Writes) -> list[Problem]:
    """Return one problem for each cause."""
    folders = {os.path.dirname(path): SMALL_FILES for path in writes.replaced} | writes.folders
    paths = {_nearest(path) for path in (*writes.overwritten, *writes.replaced, *folders)}
    problems = {problem for path in paths for problem in _protections(path)}
    problems |= {_mounted_file(path) for path in writes.replaced if _is_mount_point(path)}
    problems |= {_no_folder(_nearest(folder)) for folder in folders if not _nearest(folder).is_dir()}
    return sorted(problems | {*_full_disks(folders)})


def _nearest(path: str) -> Path:
    """Return the path without links, or the folder in which it would be created."""
    real = Path(os.path.realpath(path))
    return next(candidate for candidate in (real, *real.parents) if candidate.exists())


def _is_mount_point(path: str) -> bool:
    real = os.path.realpath(path)
    return real in mounts.below(os.path.dirname(real))


def _protections(path: Path) -> Iterator[Problem]:
    if os.statvfs(path).f_flag & os.ST_RDONLY:
        points = {*mounts.below("/")}
        point = next((str(candidate) for candidate in (path, *path.parents) if str(candidate) in points), "/")
        yield _not_writable(point, "a read-only mount", "Mount it for writing.")
    for letter in attributes.protecting(str(path)):
        action = f"Remove it with `chattr -{letter} {path}`."
        yield _not_writable(str(path), f"the attribute {attributes.NAMES[letter]}", action)


def _mounted_file(path: str) -> Problem:
    return _not_writable(path, "a mount point", "Unmount it.")


def _no_folder(path: Path) -> Problem:
    return Problem("", str(path), "a file", "a folder", "Move it away.", "NotWritable")


def _not_writable(path: str, found: str, action: str) -> Problem:
    return Problem("", path, found, "a path that this run can write", action, "NotWritable")


def _full_disks(folders: dict[str, int]) -> Iterator[Problem]:
    by_disk: dict[int, list[str]] = {}
    for folder in sorted(folders):
        by_disk.setdefault(_nearest(folder).stat().st_dev, []).append(folder)
    for on_disk in by_disk.values():
        disk = os.statvfs(_nearest(on_disk[0]))
        if disk.f_flag & os.ST_RDONLY:
            continue
        subject, action = ", ".join(on_disk), "Free some space, or use a larger disk."
        free, needed = disk.f_bfree * disk.f_frsize, sum(folders[folder] for folder in on_disk)
        if free < needed:
            yield Problem("", subject, f"{_size(free)} free", f"at least {_size(needed)}", action, "DiskSpace")
        elif disk.f_files and disk.f_ffree < _LEAST_INODES:  # btrfs has no fixed number of them
            yield Problem("", subject, f"{disk.f_ffree} free inodes", f"at least {_LEAST_INODES}", action, "DiskSpace")


def _size(count: int) -> str:
    return f"{count // 1_000_000} MB" if count >= 10_000_000 else f"{count // 1000} kB"
