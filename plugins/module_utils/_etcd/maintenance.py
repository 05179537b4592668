# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which members of etcd to defragment, in which order, and under which conditions. Pure.

A defragmentation rewrites the database file of one member without its free pages. The member answers no request until
it has finished. Source: etcd's maintenance guide.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace

from .._common.problems import CLUSTER, Problem, report
from . import membership
from .client import Member, alarm_problem, hexadecimal

# A defragmentation is worthwhile if it frees this part of a file that is not small.
LEAST_FREE = 0.45
LEAST_FILE_BYTES = 100 << 20
# From this part of the quota on, there is a warning.
NEAR_QUOTA = 0.8
NOSPACE, CORRUPT = "NOSPACE", "CORRUPT"

_MEBIBYTE = 1 << 20
# etcd reports an alarm as the error of each member. A member whose only error is missing space can be defragmented.
_NO_SPACE = re.compile(rf"(memberID:\d+ alarm:{NOSPACE}[ ;]*)+")


@dataclass(frozen=True)
class State:
    """What etcd reports.

    Attributes:
        members: all members. A missing space is not an error of theirs.
        alarms: kind and member id of each alarm.
        quotas: the limit of each member's database file in bytes, by member id. Unknown ones are missing.
    """

    members: Sequence[Member]
    alarms: Collection[tuple[str, str]] = ()
    quotas: Mapping[str, int] = field(default_factory=dict)

    @property
    def full(self) -> bool:
        """etcd rejects writes, because a database file has reached its quota."""
        return any(kind == NOSPACE for kind, _member in self.alarms)


def despite_alarm(members: Collection[Member]) -> list[Member]:
    """The members, with those healthy whose only error is the alarm for missing space."""
    return [replace(one, healthy=True, error="") if _NO_SPACE.fullmatch(one.error) else one for one in members]


def is_worthwhile(member: Member) -> bool:
    """Whether a defragmentation frees much space."""
    free = member.file_bytes - member.used_bytes
    return member.file_bytes >= LEAST_FILE_BYTES and free >= LEAST_FREE * member.file_bytes


def choose(state: State, *, force: bool) -> list[Member]:
    """The members to defragment, the leader last."""
    chosen = [one for one in state.members if one.healthy and (force or state.full or is_worthwhile(one))]
    return sorted(chosen, key=lambda one: (one.leader, one.name))


def problems(state: State, chosen: Collection[Member]) -> list[Problem]:
    """Why these members must not be defragmented now."""
    corrupt = sorted({member for kind, member in state.alarms if kind == CORRUPT})
    if corrupt:
        return [alarm_problem(CORRUPT, hexadecimal(member)) for member in corrupt]
    lost = membership.quorum_problem(state.members, CLUSTER)
    if lost:
        return [lost]
    if state.full:
        return []  # etcd rejects all writes anyway, and a member cannot be replaced before this ends
    return [problem for one in chosen if (problem := busy_problem(one, state.members))]


def busy_problem(member: Member, members: Iterable[Member]) -> Problem | None:
    """Why this member must answer now, or None."""
    return membership.restart_problem(member.name, members, unavoidable=True)


def warnings(state: State) -> list[Problem]:
    """Warnings for the user. With the alarm, the history of keys may fill the quota."""
    return unhealthy(state.members) + ([] if state.full else over_quota(state, NEAR_QUOTA))


def unhealthy(members: Iterable[Member]) -> list[Problem]:
    """The members that are not healthy. They cannot be defragmented now."""
    return [
        Problem(
            host=membership.title(one),
            subject="etcd member",
            found=f"an unhealthy member ({one.error or 'no answer'})",
            expected="a healthy member",
            action="Repair it with recover.yml, and run again to defragment it.",
            code="EtcdMemberUnhealthy",
        )
        for one in members
        if not one.healthy
    ]


def over_quota(state: State, part: float = 1.0) -> list[Problem]:
    """The members whose data fill this part of their quota."""
    return [
        Problem(
            host=membership.title(one),
            subject="etcd database",
            found=f"{_mebibytes(one.used_bytes)} in use",
            expected=f"less than {part:.0%} of the quota of {_mebibytes(quota)}",
            action="Delete objects that you do not need, or set a higher --quota-backend-bytes for etcd, "
            "and run site.yml with no other change.",
            code="EtcdQuota",
        )
        for one in state.members
        if (quota := state.quotas.get(one.id, 0)) > 0 and one.used_bytes >= part * quota
    ]


def text(state: State, chosen: Collection[Member], refusals: Collection[Problem] = ()) -> list[str]:
    """The plan for people, in lines."""
    ids = {one.id for one in chosen}
    lines = [f"Maintenance of etcd, {len(state.members)} member{'s' * (len(state.members) != 1)}"]
    if state.full:
        lines.append("  etcd rejects writes (NOSPACE): compact the history first, and disarm the alarm at the end")
    for one in state.members:
        quota = state.quotas.get(one.id, 0)
        size = f"{_mebibytes(one.used_bytes)} in use of {_mebibytes(one.file_bytes)} on disk" if one.healthy else "?"
        limit = f", quota {_mebibytes(quota)}" if quota > 0 else ""
        action = "nothing to do" if one.id not in ids else "defragment it last" if one.leader else "defragment it"
        lines.append(f"  {membership.title(one)}{' (leader)' if one.leader else ''}: {size}{limit}: {action}")
    return [*lines, *report(warnings(state), refusals)]


def _mebibytes(size: int) -> str:
    return f"{size / _MEBIBYTE:.0f} MiB"
