# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which members of etcd have the same data, and whose data counts if they differ. Pure.

raft compares only the positions in the members' logs. A member that has applied other entries before, or whose database
was replaced, follows the leader and calls itself healthy. ``examination`` finds out which members have the same data.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable

from .._common.problems import CLUSTER, Problem
from .client import Member, quorum

CODE = "EtcdDataDiffers"


def groups(members: Iterable[Member]) -> list[list[Member]]:
    """The members that were compared, grouped by their data. The largest group is the first."""
    by_data: dict[int, list[Member]] = {}
    for member in sorted(members, key=lambda member: member.name):
        if member.data_group:
            by_data.setdefault(member.data_group, []).append(member)
    return sorted(by_data.values(), key=len, reverse=True)


def majority(members: Collection[Member]) -> list[Member]:
    """The members whose data counts, or none if that is undecided.

    They are a quorum of all voters. Members without the objects of kubeadm do not outvote one that has them.
    """
    largest = next(iter(groups(members)), [])
    if len(largest) < quorum(sum(not member.learner for member in members)):
        return []
    return largest if _has_objects(largest) or not _has_objects(members) else []


def outvoted(members: Collection[Member]) -> list[Member]:
    """The members with other data than the majority. They can be replaced."""
    return [member for group in groups(members)[1:] for member in group] if majority(members) else []


def is_undecided(members: Collection[Member]) -> bool:
    """Whether the members differ, and only the user can choose between them."""
    return len(groups(members)) > 1 and not majority(members)


def problems(members: Collection[Member]) -> list[Problem]:
    """The problem of each outvoted member, or else the one of an undecided cluster. Empty if the members agree."""
    if is_undecided(members):
        return [_undecided(members)]
    action = "Run recover.yml with -e recover_apply=true. It replaces this member, and keeps a copy of its data."
    return [
        Problem(
            host=member.name,
            subject="etcd member",
            found=f"other data (revision {member.revision})",
            expected=f"the data of {_described(majority(members))}",
            action=action,
            code=CODE,
        )
        for member in outvoted(members)
    ]


def _undecided(members: Collection[Member]) -> Problem:
    having = [group for group in groups(members) if _has_objects(group)]
    lacking = [group for group in groups(members) if not _has_objects(group)]
    if len(having) == 1:
        found = f"the cluster's data on {_described(having[0])}, but not on {' and '.join(map(_described, lacking))}"
        unwanted = _names(member for group in lacking for member in group)
    else:
        found = f"different data on {' and on '.join(map(_described, groups(members)))}"
        unwanted = "the hosts whose data you do not want"
    action = f"Switch off {unwanted}, and run recover.yml. It shows how to restore etcd from the remaining data."
    if not all(member.data_group or member.learner for member in members):
        action = f"Start the other members, which may make a majority. Otherwise, s{action[1:]}"
    return Problem(CLUSTER, "etcd", found, "a majority with the cluster's data", action, CODE)


def _has_objects(members: Iterable[Member]) -> bool:
    return any(member.has_objects for member in members)


def _names(members: Iterable[Member]) -> str:
    return ", ".join(member.name for member in members)


def _described(group: Collection[Member]) -> str:
    return f"{_names(group)} (revision {max(member.revision for member in group)})"
