# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what is wrong with nodes and etcd members. The report, the plans and the waits of a run share this. Pure."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping
from typing import Any

from .._common.problems import CLUSTER, Problem
from .._etcd import membership
from .._etcd.client import Member, quorum

_REPAIR = "recover.yml"


def not_ready(
    host: str, name: str, found: str = "a node that is not Ready", code: str = "NodeNotReady", repair: str = _REPAIR
) -> Problem:
    action = f"See `kubectl describe node {name}`, and the kubelet's journal. If its host is dead, run {repair}."
    return Problem(host, "node", found, "a Ready node", action, code)


def of_nodes(nodes: Mapping[str, Mapping[str, Any]], names: Iterable[str], *, ready: bool = True) -> list[Problem]:
    """Return a problem for each of these names that has no node or, with ``ready``, no Ready one."""
    failing = (name for name in sorted({*names}) if name not in nodes or (ready and not nodes[name]["ready"]))
    return [not_ready(name, name) if name in nodes else not_ready(name, name, "no such node") for name in failing]


def healthy_voters(members: Iterable[Member]) -> list[str]:
    return sorted(member.name for member in members if member.healthy and not member.learner)


def of_members(
    members: Collection[Member], names: Iterable[str], repair_of: Callable[[str], str] = lambda _name: _REPAIR
) -> list[Problem]:
    """Return a problem for each of these names that is not a healthy voting member."""
    states = {
        member.name: "a learner" if member.healthy else f"an unhealthy member ({member.error or 'no answer'})"
        for member in members
    }
    problems = []
    silent_learners = {member.name: member for member in members if member.learner and not member.healthy}
    for name in sorted({*names} - {*healthy_voters(members)}):
        if name in silent_learners:
            problems.append(membership.left_over(silent_learners[name], name or CLUSTER))
            continue
        host, found = name or CLUSTER, states.get(name, "no such member")
        action = f"See etcd's log. If it has just restarted, wait a minute. Otherwise, run {repair_of(host)}."
        problems.append(Problem(host, "etcd member", found, "a healthy voter", action, "EtcdMemberUnhealthy"))
    return problems


def spare_voters(members: Collection[Member]) -> int:
    """Return how many more voting members may fail; negative without a quorum."""
    return len(healthy_voters(members)) - quorum(len(membership.voters(members)))
