# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Empties folders without deleting the data of file systems that are mounted in them."""

from __future__ import annotations

import os
import re

_MOUNTS = "/proc/self/mountinfo"


def below(folder: str, mountinfo: str | None = None) -> list[str]:
    """The mount points below a folder, in the order in which they must be unmounted.

    Args:
        folder: a path without symbolic links.
        mountinfo: the content of /proc/self/mountinfo (proc(5)), by default that of this host. Spaces in paths
            are octal escapes.
    """
    if mountinfo is None:
        with open(_MOUNTS, encoding="utf-8", errors="surrogateescape") as stream:
            mountinfo = stream.read()
    points = [_unescape(line.split()[4]) for line in mountinfo.splitlines() if line.strip()]
    # A later mount may be below an earlier one, or cover it.
    return [point for point in reversed(points) if point.startswith(folder.rstrip("/") + "/")]


def _unescape(path: str) -> str:
    return re.sub(r"\\([0-7]{3})", lambda match: chr(int(match[1], 8)), path)


def content(folder: str) -> list[str]:
    """The sorted names in a folder, which can be a link. Empty if it does not exist.

    The folder lost+found of a file system does not count, and neither do empty mount points.
    """
    real = os.path.realpath(folder)
    points = {*below(real)}
    try:
        found = sorted(os.listdir(real))
    except (FileNotFoundError, NotADirectoryError):
        return []
    return [name for name in found if not _stays(os.path.join(real, name), points)]


def _stays(path: str, points: set[str]) -> bool:
    """Whether ``empty`` keeps this path: lost+found, mount points and their parents."""
    if os.path.basename(path) == "lost+found" and os.path.isdir(path):
        return True
    if not any(point == path or point.startswith(path + "/") for point in points):
        return False
    return os.path.isdir(path) and all(_stays(os.path.join(path, name), points) for name in os.listdir(path))


def empty(folder: str) -> None:
    """Delete the content of a folder, which can be a link. Mount points stay as empty folders.

    Raises:
        OSError: something cannot be removed.
    """
    real = os.path.realpath(folder)
    points = {*below(real)}
    if not os.path.isdir(real):
        return
    for path in [os.path.join(real, name) for name in os.listdir(real)]:
        _remove(path, points)


def remove(path: str) -> None:
    """Delete a file, a link or a folder, if it exists. Mount points stay as empty folders."""
    real = os.path.join(os.path.realpath(os.path.dirname(path)), os.path.basename(path))
    if os.path.lexists(real):
        _remove(real, {*below(os.path.dirname(real))})


def _remove(path: str, points: set[str]) -> None:
    if os.path.islink(path) or not os.path.isdir(path):
        os.unlink(path)
    elif not _stays(path, points):
        for name in os.listdir(path):
            _remove(os.path.join(path, name), points)
        if not any(point == path or point.startswith(path + "/") for point in points):
            os.rmdir(path)
