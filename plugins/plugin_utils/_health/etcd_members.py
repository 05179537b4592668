# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of what etcd's members do not report themselves: different data, and broken links between them. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import agreement, links, membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member

from .._state import etcd_views
from .finding import FAIL, UNKNOWN, WARN, Finding, NotObserved, State, check, each


def _healthy_voters(state: State) -> list[Member]:
    voters = [member for member in membership.voters(etcd_views.members(state.answered)) if member.healthy]
    # An etcd outside of the inventory may hide its members. ``capacity.etcd`` reports that.
    if not voters and not state.wanted.foreign_etcd:
        raise NotObserved("no healthy member")
    return voters


@check(agreement.CODE, "data of etcd's members", "the same on all healthy ones")
def data(state: State) -> Iterator[Finding]:
    voters = _healthy_voters(state)
    if problems := etcd_views.differing_data(state.answered):
        yield from each(FAIL, problems)
    elif len(voters) > 1 and (unchecked := [member.name for member in voters if not member.hashed]):
        found, action = f"no comparable hash of {', '.join(unchecked)}", "Run again. If this stays, see etcd's log."
        problem = Problem(CLUSTER, "data of etcd's members", found, "one of each", action, agreement.CODE)
        yield (
            Finding(WARN, replace(problem, code="EtcdUnchecked"))
            if state.wanted.foreign_etcd
            else Finding(UNKNOWN, problem)
        )


@check(links.CODE, "links between etcd's members", "a connection between all healthy ones")
def connections(state: State) -> Iterator[Finding]:
    return each(FAIL, links.problems(_healthy_voters(state)))


@check("EtcdUnprotected", "etcd's members after a loss of their data", "no new cluster")
def protection(state: State) -> Iterator[Finding]:
    for host, observation in state.answered.items():
        if observation.etcd.unprotected:
            found, expected = "one that begins a new cluster if it loses its data", "one that does not"
            action = "Run site.yml, which protects it without a restart."
            yield Finding(WARN, Problem(host, "etcd member", found, expected, action, "EtcdUnprotected"))
