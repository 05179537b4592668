# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which members of etcd do not reach each other, and whether others keep a quorum despite that. Pure.

A member is healthy as long as it reaches the leader. Its other links are needed only when the leader stops.
"""

from __future__ import annotations

import itertools
from collections.abc import Collection, Iterable

from .._common.problems import CLUSTER, Problem
from .client import Member

CODE = "EtcdLinkBroken"
_ACTION = "Check the network and the firewalls between these hosts, for etcd's peer port."


def broken(members: Iterable[Member]) -> list[tuple[Member, Member]]:
    """The pairs of healthy voters of which at least one has no connection to the other."""
    pairs = itertools.combinations(_healthy_voters(members), 2)
    return [(one, other) for one, other in pairs if other.id in one.unreached or one.id in other.unreached]


def problems(members: Iterable[Member]) -> list[Problem]:
    """A problem for each broken link."""
    action = f"{_ACTION} Until then, the loss of another member can cost the quorum."
    return [
        Problem(CLUSTER, "etcd", _described([pair]), "one between all members", action, CODE)
        for pair in broken(members)
    ]


def quorum_problem(staying: Collection[Member], needed: int, when: str, host: str) -> Problem | None:
    """The problem that broken links keep these members from a quorum, or None.

    Args:
        staying: the members that go on running.
        needed: the size of the quorum.
        when: the time of the problem, in words.
        host: the host of the problem.
    """
    pairs = broken(staying)
    if not pairs or any(not broken(group) for group in itertools.combinations(_healthy_voters(staying), needed)):
        return None
    return lost_quorum(pairs, needed, when, host)


def lost_quorum(pairs: Iterable[tuple[Member, Member]], needed: int, when: str, host: str) -> Problem:
    """The problem that the quorum needs the broken links of these pairs."""
    expected = f"{needed} voters that reach each other {when}"
    return Problem(host, "etcd quorum", _described(pairs), expected, _ACTION, CODE)


def _healthy_voters(members: Iterable[Member]) -> list[Member]:
    return sorted((member for member in members if member.healthy and not member.learner), key=lambda one: one.name)


def _described(pairs: Iterable[tuple[Member, Member]]) -> str:
    return f"no connection {', nor '.join(f'between {one.name} and {other.name}' for one, other in pairs)}"
