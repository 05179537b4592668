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
    """The newest snapshot of one cluster.

    Args:
        place: for messages.
        paths: all files there.
        cluster_id: one that the cluster has or had, or empty.
        name: ``cluster_name``, or empty. It counts only if nothing else identifies the cluster.
        hosts: what control planes know: their ``cluster_id``, and the ``cluster`` and ``line`` of their backups.

    Raises:
        Refusal: there is none, or it is not certain which one is meant.
    """
    everything = catalog.parse(paths)
    ids = {cluster_id} if cluster_id else {host["cluster_id"] for host in hosts if host["cluster_id"]}
    clusters = {host["cluster"] for host in hosts if host["cluster"] and cluster_id in ("", host["cluster_id"])}
    found = [one for one in everything if one.cluster in clusters]
    if not found and (ids or clusters):
        clusters = {_cluster(one) for one in everything if one.cluster_id in ids}
        found = [one for one in everything if _cluster(one) in clusters]
    elif not found:
        found = [one for one in everything if not name or one.name == archive.in_file_names(name)]
    if not found:
        others = some(sorted({f"{one.name} ({one.cluster_id})" for one in everything}))
        seen = f"only snapshots of {others}" if others else "none"
        expected = f"a snapshot of the cluster {some(sorted(ids)) or name}".strip()
        action = "Correct the place, or give the path of a snapshot instead of latest."
        raise Refusal([Problem(CLUSTER, place, seen, expected, action, "SnapshotMissing")])
    found = [one for one in found if one.line and one.line in {host["line"] for host in hosts}] or found
    newest = found[-1]
    began = min(one.since for one in found if one.line == newest.line)
    # A line that has ended before this one began is its past. One that went on is another running copy.
    rivals = {
        (_cluster(one), one.line): one.path
        for one in found
        if _cluster(one) != _cluster(newest) or one.line == newest.line or one.taken_at > began
    }
    if len(rivals) > 1:
        seen = f"snapshots of {len(rivals)} clusters or copies of one, the newest being {some([*rivals.values()])}"
        action = "Give the path of the right one on the controller instead of latest, or move the others away."
        raise Refusal([Problem(CLUSTER, place, seen, "those of one", action, "SnapshotAmbiguous")])
    return newest


def _cluster(one: Stored) -> str:
    return one.cluster or one.cluster_id
