# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which snapshot ``latest`` means. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import catalog
from ansible_collections.kubeadm.ha.plugins.module_utils._backup.catalog import Stored
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal, some
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import archive


def choose(place: str, paths: Iterable[str], cluster_id: str, name: str, hosts: Sequence[Mapping[str, Any]]) -> Stored:
    """Return the newest snapshot of one cluster.

    Args:
        place: the folder or the bucket, for messages.
        paths: all files there.
        cluster_id: one that the cluster has or had, or empty.
        name: ``cluster_name``, or empty. It counts only if nothing else identifies the cluster.
        hosts: what control planes know: their ``cluster_id``, and the ``cluster`` and ``line`` of their backups.

    Raises:
        Refusal: there is none, or it is not certain which one is meant.
    """
    snapshots = catalog.parse(paths)
    ids = {cluster_id} if cluster_id else {host["cluster_id"] for host in hosts if host["cluster_id"]}
    clusters = {host["cluster"] for host in hosts if host["cluster"] and cluster_id in ("", host["cluster_id"])}
    candidates = _snapshots_of_cluster(snapshots, clusters, ids, name)
    if not candidates:
        other_clusters = some(sorted({f"{snapshot.name} ({snapshot.cluster_id})" for snapshot in snapshots}))
        found = f"only snapshots of {other_clusters}" if other_clusters else "none"
        expected = f"a snapshot of the cluster {some(sorted(ids)) or name}".strip()
        action = "Correct the place, or give the path of a snapshot instead of latest."
        raise Refusal([Problem(CLUSTER, place, found, expected, action, "SnapshotMissing")])
    known_lines = {host["line"] for host in hosts}
    candidates = [snapshot for snapshot in candidates if snapshot.line and snapshot.line in known_lines] or candidates
    newest = candidates[-1]
    began = min(snapshot.since for snapshot in candidates if snapshot.line == newest.line)
    # A line that has ended before this one began is its past. One that went on is another running copy.
    rivals = {
        (_cluster(snapshot), snapshot.line): snapshot.path
        for snapshot in candidates
        if _cluster(snapshot) != _cluster(newest) or snapshot.line == newest.line or snapshot.taken_at > began
    }
    if len(rivals) > 1:
        found = f"snapshots of {len(rivals)} clusters or copies of one, the newest being {some([*rivals.values()])}"
        action = "Give the path of the right one on the controller instead of latest, or move the others away."
        raise Refusal([Problem(CLUSTER, place, found, "those of one", action, "SnapshotAmbiguous")])
    return newest


def check_no_later_backup(chosen: Stored, path: str, hosts: Sequence[Mapping[str, Any]]) -> None:
    """Refuse a snapshot if a timer has stored a later one in a folder or bucket that this run cannot open."""
    for host in hosts:
        if host["store"] and any(last.taken_at > chosen.taken_at for last in catalog.parse([host["last"]])):
            found, expected = f"a later backup in {host['store']}", "cluster_backup and its private key"
            action = f"Set both. To go further back, name {path} instead of latest."
            raise Refusal([Problem(CLUSTER, "latest", found, expected, action, "SnapshotAmbiguous")])


def _snapshots_of_cluster(snapshots: Sequence[Stored], clusters: set[str], ids: set[str], name: str) -> list[Stored]:
    """Identify the cluster by what its backups record, or else by its ID, or else by its name."""
    if recorded := [snapshot for snapshot in snapshots if snapshot.cluster in clusters]:
        return recorded
    if ids or clusters:
        clusters_with_id = {_cluster(snapshot) for snapshot in snapshots if snapshot.cluster_id in ids}
        return [snapshot for snapshot in snapshots if _cluster(snapshot) in clusters_with_id]
    return [snapshot for snapshot in snapshots if not name or snapshot.name == archive.in_file_names(name)]


def _cluster(snapshot: Stored) -> str:
    return snapshot.cluster or snapshot.cluster_id
