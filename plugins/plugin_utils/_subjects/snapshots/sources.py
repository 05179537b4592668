# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where ``latest`` comes from: a local backup of a control plane, or the folder or bucket with the others. Pure."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import catalog, installed
from ansible_collections.kubeadm.ha.plugins.module_utils._backup.catalog import Stored
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal

from . import latest


@dataclass(frozen=True)
class Place:
    """The folder or bucket with the snapshots that need the user's key.

    Attributes:
        name: its path or URL.
        holders: by path of a snapshot, the host that has it. That is empty if the controller can read it itself.
    """

    name: str
    holders: Mapping[str, str]


@dataclass(frozen=True)
class Search:
    """What is known of the cluster and its snapshots. The two functions read, and are called only if necessary.

    Attributes:
        listings: by control plane, the result of the module ``latest_snapshot`` with the step ``look``.
        cluster_id: one that the cluster has or had, or empty.
        cluster_name: the value of ``cluster_name``, or empty.
        has_key: the user has given a private key.
        has_backup_settings: the inventory names a folder or a bucket in ``cluster_backup``.
        list_place: lists that place, or else the folder of snapshot.yml.
        on_controller: for the ID of a cluster, the paths of its snapshots from snapshot.yml, the newest first.
    """

    listings: Mapping[str, Mapping[str, Any]]
    cluster_id: str
    cluster_name: str
    has_key: bool
    has_backup_settings: bool
    list_place: Callable[[], Place]
    on_controller: Callable[[str], list[str]]

    @property
    def local_holders(self) -> dict[str, str]:
        """By name of a local backup, a host that has it."""
        return {name: host for host, listing in self.listings.items() for name in listing["local"]}

    def newest(self, place: str, paths: Iterable[str]) -> Stored:
        return latest.choose(place, paths, self.cluster_id, self.cluster_name, list(self.listings.values()))

    def refuse_if_outdated(self, snapshot: Stored, src: str) -> None:
        latest.check_no_later_backup(snapshot, src, list(self.listings.values()))


@dataclass(frozen=True)
class Source:
    """The chosen snapshot.

    Attributes:
        src: its full path or URL.
        host: the host that has it. It is empty if the controller can read it itself.
        text: what the run prints.
        local: the name of a local backup.
        stored: any other snapshot.
    """

    src: str
    host: str
    text: str
    local: str = ""
    stored: Stored | None = None


def choose(search: Search) -> Source:
    """Choose the newest snapshot that the run can decrypt.

    Raises:
        Refusal: there is none, or it is not certain which one is meant.
    """
    try:
        local = search.newest(installed.LOCAL, search.local_holders)
    except Refusal:
        if search.local_holders and not search.has_key:
            raise
        local = None
    if not search.has_key:
        return _newest_local(search, local)

    place = search.list_place()
    try:
        snapshot = search.newest(place.name, place.holders)
    except Refusal as refusal:
        if local and refusal.problems[0].code == "SnapshotMissing":
            return _newest_local(search, local)
        raise
    if local and local.taken_at > snapshot.taken_at:
        return _newest_local(search, local)
    src, host = f"{place.name}/{snapshot.path}", place.holders[snapshot.path]
    if not search.has_backup_settings:
        search.refuse_if_outdated(snapshot, src)
    location = f"{src} on {host}" if host else src
    return Source(src, host, f"The latest snapshot is {location}.", stored=snapshot)


def named_local(search: Search, name: str, notes: Iterable[str] = ()) -> Source:
    """Find the local backup with this name or path.

    Raises:
        Refusal: no control plane that answers has it.
    """
    name = name.removeprefix(f"{installed.LOCAL}/")
    src, host = f"{installed.LOCAL}/{name}", search.local_holders.get(name)
    if host is None:
        found, action = "none on the control planes that answer", "Start the host that has it, or name another one."
        raise Refusal([Problem(CLUSTER, src, found, "a backup that can be read", action, "SnapshotMissing")])
    return Source(src, host, "\n".join([*notes, f"The run uses the local backup {src} on {host}."]), local=name)


def _newest_local(search: Search, backup: Stored | None) -> Source:
    if not backup:
        found, expected = "no local backup on the control planes that answer", "one, or a private key"
        action = "For the snapshots of cluster_backup and snapshot.yml, also give their private key."
        raise Refusal([Problem(CLUSTER, "latest", found, expected, action, "SnapshotMissing")])
    search.refuse_if_outdated(backup, f"{installed.LOCAL}/{backup.path}")
    notes = [
        f"{path} is newer than the local backups, but needs its private key."
        for path in search.on_controller(backup.cluster_id)[:1]
        if any(snapshot.taken_at > backup.taken_at for snapshot in catalog.parse([os.path.basename(path)]))
    ]
    return named_local(search, backup.path, notes)
