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
    """Return the snapshots among these relative paths, the oldest first."""
    matches = {path: _PATH.fullmatch(path) for path in paths}
    return sorted(Stored(path=path, **match.groupdict("")) for path, match in matches.items() if match)


def of_line(paths: Iterable[str], cluster: str, line: str) -> list[Stored]:
    """Return the snapshots of one line of a cluster, the oldest first."""
    return [snapshot for snapshot in parse(paths) if (snapshot.cluster, snapshot.line) == (cluster, line)]


def expired(paths: Iterable[str], new: str, keep: int) -> list[str]:
    """Return the paths to delete after this new snapshot. It stays in any case, also if a clock is wrong.

    The first one after a restore replaces none, because the user may still want to go back further.
    """
    (newest,) = parse([new])
    earlier = [
        snapshot
        for snapshot in of_line(paths, newest.cluster, newest.line)
        if snapshot.path != new and snapshot.since <= newest.since
    ]
    is_first_after_restore = all(snapshot.since != newest.since for snapshot in earlier)
    if not keep or is_first_after_restore:
        return []
    newest_first = earlier[::-1]
    return [snapshot.path for snapshot in newest_first[keep - 1 :]]
