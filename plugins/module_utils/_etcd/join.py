# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Add this host's etcd member to a cluster, first as a learner.

A learner does not count for the quorum. It becomes a voter when it has the leader's data.

kubeadm before 1.29 adds a voter and starts it afterwards. If the cluster has one member, it then has no quorum until
the new one runs. The cluster is lost if the new host fails. After that, watches of API servers 1.20 deliver nothing
for minutes (kubernetes/kubernetes#97294). kubeadm 1.29 and later add a learner, but fail after two minutes if there is
another learner.
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from .._common.constants import ETCD_DATA_DIR
from .._common.https_json import RequestFailed
from .._common.problems import Problem, Refusal
from . import client as etcd
from . import membership
from .client import Member
from .cluster import EtcdCluster, supports_learners


def data_dir(cluster_configuration: Mapping[str, Any]) -> str:
    """The data directory that a ClusterConfiguration sets."""
    local = (cluster_configuration.get("etcd") or {}).get("local") or {}
    return str(local.get("dataDir") or ETCD_DATA_DIR)


def join(
    cluster: EtcdCluster,
    *,
    name: str,
    peer_url: str,
    data: str,
    start: Callable[[str], object],
) -> None:
    """Make this host's etcd a voter. An interrupted attempt is continued.

    Args:
        cluster: the other members.
        name: name of the member and of its node.
        peer_url: its peer URL.
        data: a folder that exists after the first start.
        start: starts etcd on this host with this value of --initial-cluster.

    Raises:
        Refusal: the change would put the quorum at risk. Or the host has lost the data of a voter, or has the data of a
            removed member.
        RequestFailed: etcd does not answer, or has rejected the change.
    """

    def own(members: Iterable[Member]) -> Member | None:
        return membership.find(members, name=name, peer_urls=[peer_url])

    def place(members: list[Member]) -> membership.Change | None:
        """The change after which the member can start."""
        member = own(members)
        if member is None:
            if os.path.isdir(data):
                raise Refusal([etcd.foreign_data_problem(name, data)])
            if not supports_learners(members):
                raise Refusal([_no_learners(name, members)])
            return membership.Add((peer_url,), learner=True)
        if member.started and not os.path.isdir(data):
            if not member.learner:
                raise Refusal([etcd.lost_data_problem(name, member)])
            # A learner has no vote. Without its data it cannot continue, so it is replaced.
            return membership.Remove(member)
        return None

    def vote(members: list[Member]) -> membership.Change | None:
        member = own(members)
        return membership.Promote(member) if member and member.learner else None

    def unfinished(members: list[Member]) -> Problem | None:
        member = own(members)
        if member and member.healthy and not member.learner:
            return None
        found = membership.state(member) if member else "no such member"
        action = "See etcd's logs on this host and on the others."
        return Problem(name, "etcd member", found, "a healthy voter", action, "EtcdMemberUnhealthy")

    def remove_unstarted(members: list[Member]) -> membership.Change | None:
        member = own(members)
        return membership.Remove(member) if member and member.learner and not member.started else None

    cluster.change(place, name)
    # etcd compares this value with its list of members.
    named = {f"{one.name}={url}" for one in cluster.members() if one.name for url in one.peer_urls}
    try:
        start(",".join(sorted({*named, f"{name}={peer_url}"})))
    except Exception:
        # Other hosts wait until this learner votes, but it cannot start.
        with contextlib.suppress(Refusal, RequestFailed):
            cluster.change(remove_unstarted, name)
        raise
    cluster.change(vote, name)
    cluster.wait(unfinished)


def _no_learners(name: str, members: list[Member]) -> Problem:
    versions = sorted({member.version for member in members if member.version})
    return Problem(
        host=name,
        subject="etcd",
        found=f"version {', '.join(versions) or 'unknown'}",
        expected="3.4 or later on every member, because new members join as learners",
        action="Upgrade etcd first.",
        code="EtcdVersion",
    )
