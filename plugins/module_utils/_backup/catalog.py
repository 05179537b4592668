# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names of stored snapshots, and which of them to delete. Pure.

A snapshot is stored as ``CLUSTER-LINE-SINCE/FILE``:

- CLUSTER is from the UID of the namespace kube-system. Unlike the cluster ID, it outlasts a rotation of the CA.
- LINE is random. A restore on other machines begins a new line, because the former ones may still run, as in a drill.
- SINCE is the time of the last restore. Hosts that have missed it know only an earlier one.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import NamedTuple

_PATH = re.compile(
    r"(?:(?P<cluster>[0-9a-f]{12})-(?P<line>[0-9a-f]{6})-(?P<since>\d{8}T\d{6}Z)/)?"
    r"(?P<name>[\w.-]+)-(?P<cluster_id>[0-9a-f]{12})-(?P<taken_at>\d{8}T\d{6}Z)\.(?:tar\.age|snapshot)",
    re.ASCII,
)


class Stored(NamedTuple):
    """A snapshot. Later ones sort last. One from snapshot.yml has no folder, and so no cluster, line and since."""

    since: str
    taken_at: str
    cluster: str
    line: str
    name: str
    cluster_id: str
    path: str


def parse(paths: Iterable[str]) -> list[Stored]:
    """The snapshots among these relative paths, the oldest first."""
    return sorted(Stored(path=path, **found.groupdict("")) for path in {*paths} if (found := _PATH.fullmatch(path)))


def of_line(paths: Iterable[str], cluster: str, line: str) -> list[Stored]:
    return [one for one in parse(paths) if (one.cluster, one.line) == (cluster, line)]


def expired(paths: Iterable[str], new: str, keep: int) -> list[str]:
    """What to delete after this new snapshot. It stays in any case, also if a clock is wrong.

    The first one after a restore replaces none, because the user may still want to go back further.
    """
    (own,) = parse([new])
    others = [one for one in of_line(paths, own.cluster, own.line) if one.path != new and one.since <= own.since]
    if not keep or all(one.since != own.since for one in others):
        return []
    return [one.path for one in others[::-1][keep - 1 :]]
