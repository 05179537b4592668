# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the hosts show of the data and the links of etcd's members. Each host has its own view of all members. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import agreement, links, membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.maintenance import despite_alarm

from .observation import Observation


def members(observations: Mapping[str, Observation]) -> list[Member]:
    """Return the most complete view. A member with other data can also have another list of members.

    Each member also gets the peers that its own host does not reach.
    """

    def completeness(view: list[Member]) -> tuple[int, ...]:
        compared = [member for member in view if member.data_group]
        hashed = sum(member.hashed for member in compared)
        return len(view), len(compared), len(agreement.groups(view)), hashed, membership.healthy(view)

    looks = [observation for _host, observation in sorted(observations.items())]
    views = [*(look.members for look in looks), *(look.external_etcd.examined for look in looks if look.external_etcd)]
    unreachable = {look.node_name: look.etcd.unreachable for look in looks}
    return [
        replace(member, unreached=(*member.unreached, *unreachable.get(member.name, ())))
        for member in max(map(despite_alarm, views), key=completeness, default=[])
    ]


def differing_data(observations: Mapping[str, Observation]) -> list[Problem]:
    """Return the problems of members that do not have the same data, each for the host of its member."""
    hosts = {observation.node_name: host for host, observation in observations.items()}
    problems = agreement.problems(members(observations))
    return [replace(problem, host=hosts.get(problem.host, problem.host)) for problem in problems]


def outvoted_hosts(observations: Mapping[str, Observation]) -> set[str]:
    """Return the hosts whose member has other data than the majority."""
    names = {member.name for member in agreement.outvoted(members(observations))}
    return {host for host, look in observations.items() if look.etcd.answers and look.node_name in names}


def broken_links(observations: Mapping[str, Observation], restarting: Iterable[str]) -> list[Problem]:
    """Return a problem for each of these hosts without whose member the others do not reach a quorum."""
    view = members(observations)
    problems = {
        host: membership.restart_problem(observations[host].node_name, view)
        for host in sorted(observations.keys() & {*restarting})
    }
    return [replace(problem, host=host) for host, problem in problems.items() if problem and problem.code == links.CODE]
