# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the files that even root cannot delete."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Collection, Iterable, Iterator

from .._common.problems import Problem, some
from . import attributes, mounts

_ATTRIBUTE = ("the attribute i or a", "Remove it with `chattr -i -a`.")
_READ_ONLY = ("a read-only file system", "Mount it for writing, or unmount it.")
_MOUNTED_FILE = ("a mount over a file", "Unmount it.")


def problems(paths: Iterable[str], skipped: Collection[str] = ()) -> list[Problem]:
    """Return what keeps these files, or the content of these folders. ``skipped`` are paths not to look at."""
    mount_points = {*mounts.below("/")}
    kept: dict[tuple[str, str], set[str]] = {}
    for top in paths:
        for path in _tree(os.path.realpath(top) if os.path.isdir(top) else top, skipped):
            for obstacle, place in _obstacles(path, mount_points):
                kept.setdefault(obstacle, set()).add(place)
    return [
        Problem("", some(sorted(places)), found, "files that the reset can delete", action, "UndeletableFiles")
        for (found, action), places in kept.items()
    ]


def _tree(top: str, skipped: Collection[str]) -> Iterator[str]:
    """Yield a file, or all that is in a folder."""
    if not os.path.isdir(top):
        yield top
    for folder, folders, files in os.walk(top):
        folders[:] = [name for name in folders if os.path.join(folder, name) not in skipped and name != "lost+found"]
        yield from (path for name in (*folders, *files) if (path := os.path.join(folder, name)) not in skipped)


def _obstacles(path: str, mount_points: Collection[str]) -> Iterator[tuple[tuple[str, str], str]]:
    """Yield each obstacle to the deletion of one path, with the place where it is removed."""
    folder = os.path.dirname(path)
    with contextlib.suppress(FileNotFoundError):  # its program has deleted it
        if path in mount_points:
            if not os.path.isdir(path):  # a folder stays as an empty one
                yield _MOUNTED_FILE, path
        elif os.statvfs(folder).f_flag & os.ST_RDONLY:
            yield _READ_ONLY, folder
        else:
            yield from ((_ATTRIBUTE, place) for place in (folder, path) if attributes.protecting(place))
