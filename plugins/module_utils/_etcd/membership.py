# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules for changes of etcd's members: which change is safe now, and which would put the quorum at risk. Pure.

A member without a known status counts as unhealthy. These rules are stricter than etcd, which counts connections.
"""

from __future__ import annotations

import math
from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace
from typing import Union
from urllib.parse import urlsplit

from .._common.https_json import url
from .._common.problems import Problem
from . import agreement, links
from .client import Member, hexadecimal, quorum

# The share of the leader's log that a learner must have before etcd promotes it (readyPercent in its server.go).
IN_STEP = 0.9

# The gateway's method below /cluster/member, and the body for it.
Request = tuple[str, dict[str, object]]


@dataclass(frozen=True)
class Add:
    """Add a member, which starts afterwards. It is a learner from etcd 3.4 on."""

    peer_urls: tuple[str, ...]
    learner: bool

    @property
    def request(self) -> Request:
        body: dict[str, object] = {"peerURLs": list(self.peer_urls)}
        return "add", {**body, "isLearner": True} if self.learner else body

    @property
    def done(self) -> str:
        return "the addition"

    def __str__(self) -> str:
        return f"add a {'learner' if self.learner else 'voter'} at {', '.join(self.peer_urls)}"


@dataclass(frozen=True)
class Promote:
    """Make a learner a voter."""

    member: Member

    @property
    def request(self) -> Request:
        return "promote", {"ID": self.member.id}

    @property
    def done(self) -> str:
        return f"the promotion of {title(self.member)}"

    def __str__(self) -> str:
        return f"promote {title(self.member)}"


@dataclass(frozen=True)
class Remove:
    """Remove a member. etcd cannot use its data again."""

    member: Member

    @property
    def request(self) -> Request:
        return "remove", {"ID": self.member.id}

    @property
    def done(self) -> str:
        return f"the removal of {title(self.member)}"

    def __str__(self) -> str:
        return f"remove {title(self.member)}"


@dataclass(frozen=True)
class Move:
    """Change the peer URLs of a member."""

    member: Member
    peer_urls: tuple[str, ...]

    @property
    def request(self) -> Request:
        return "update", {"ID": self.member.id, "peerURLs": list(self.peer_urls)}

    def __str__(self) -> str:
        return f"move {title(self.member)} to {', '.join(self.peer_urls)}"


Change = Union[Add, Promote, Remove, Move]


def title(member: Member) -> str:
    """The name of a member, or its hexadecimal id if it has no name yet."""
    return member.name or hexadecimal(member.id)


def state(member: Member) -> str:
    """Role and health of a member for messages."""
    kind = "learner" if member.learner else "voter"
    return f"a {kind}, {'healthy' if member.healthy else 'not healthy' if member.started else 'not started'}"


def find(
    members: Iterable[Member], *, member_id: str = "", name: str = "", peer_urls: Collection[str] = ()
) -> Member | None:
    """Find a member by the first of these that is given: id, name, peer URLs.

    Only an unstarted member, which has no name, is found by its peer URL if a name is given.
    """
    listed = list(members)
    if member_id:
        return next((one for one in listed if one.id == member_id), None)
    by_name = next((one for one in listed if name and one.name == name), None)
    if by_name:
        return by_name
    others = [one for one in listed if not (name and one.name)]
    return next((one for one in others if _places(one.peer_urls) & _places(peer_urls)), None)


def peer_url(address: str, port: int = 2380) -> str:
    """The peer URL of the member at this address, by default with kubeadm's port."""
    return url(address, port)


def _places(urls: Iterable[str]) -> set[tuple[str, int]]:
    return {_place(url) for url in urls}


def _place(url: str) -> tuple[str, int]:
    """Host and port of a URL. etcd compares these, too."""
    parts = urlsplit(url)
    return (parts.hostname or "", parts.port or 2380)


def voters(members: Iterable[Member]) -> list[Member]:
    return [member for member in members if not member.learner]


def healthy(members: Iterable[Member]) -> int:
    return sum(1 for member in members if member.healthy)


def after(changes: Iterable[Change], members: Iterable[Member]) -> list[Member]:
    """The members after these changes."""
    listed = {member.id: member for member in members}
    for change in changes:
        if isinstance(change, Add):
            listed[""] = Member("", "", change.peer_urls, (), change.learner)
        elif isinstance(change, Promote):
            listed[change.member.id] = replace(change.member, learner=False)
        elif isinstance(change, Move):
            listed[change.member.id] = replace(change.member, peer_urls=change.peer_urls)
        else:
            del listed[change.member.id]
    return list(listed.values())


def problem(change: Change, members: Collection[Member], host: str, *, least_voters: int = 2) -> Problem | None:
    """Why this change is not safe now, or None.

    Args:
        change: the change.
        members: all current members.
        host: the host of the problem.
        least_voters: how many voters must remain after a removal.
    """
    obstacle = quorum_problem(members, host) or _data_problem(change, members)
    if obstacle:
        return obstacle
    if isinstance(change, Add):
        return _addition_problem(change, members, host)
    if isinstance(change, Promote):
        return _promotion_problem(change, members, host)
    if isinstance(change, Remove):
        return _removal_problem(change, members, host, least_voters)
    return _move_problem(change, members, host)


def _data_problem(change: Change, members: Collection[Member]) -> Problem | None:
    """While members differ, the only safe change is the removal of one that is not among the majority."""
    majority = {member.id for member in agreement.majority(members)}
    if isinstance(change, Remove) and majority and change.member.id not in majority:
        return None
    return next(iter(agreement.problems(members)), None)


def has_quorum(members: Iterable[Member]) -> bool:
    """Whether the healthy voters are a quorum."""
    all_voters = voters(members)
    return healthy(all_voters) >= quorum(len(all_voters))


def quorum_problem(members: Iterable[Member], host: str) -> Problem | None:
    """The problem that the members have no quorum, or None. Without a quorum, their list may be outdated."""
    all_voters = voters(members)
    if has_quorum(all_voters):
        return None
    unhealthy = sorted(title(member) for member in all_voters if not member.healthy) or ["none"]
    return Problem(
        host=host,
        subject="etcd quorum",
        found=f"{healthy(all_voters)} healthy of {len(all_voters)} voters (not healthy: {', '.join(unhealthy)})",
        expected=f"at least {quorum(len(all_voters))}",
        action="Start the other members. If their data is lost, restore a snapshot.",
        code="EtcdQuorum",
    )


def restart_problem(name: str, members: Iterable[Member], *, unavoidable: bool = False) -> Problem | None:
    """Why a restart of this member would interrupt etcd, or leave it to members that differ. None if it is safe.

    A single member or an unhealthy one may always restart.

    Args:
        name: the name of the member.
        members: all members.
        unavoidable: accept the interruption if there are two healthy voters, because they always need each other.
    """
    all_voters = voters(members)
    others = [member for member in all_voters if member.name != name]
    if len(all_voters) == 1 or not any(member.name == name and member.healthy for member in all_voters):
        return None
    if differing := agreement.problems(all_voters):
        return differing[0]
    if unavoidable and len(all_voters) == 2 and healthy(others) == 1:
        return None
    return _absence_problem("during the restart", others, name)


def recovered(members: Iterable[Member]) -> list[Member]:
    """The members as if each one that has ever started were healthy."""
    return [replace(member, healthy=member.started) for member in members]


def left_over(learner: Member, host: str) -> Problem:
    """A learner whose join has not ended. etcd admits no other member beside it."""
    action = "Unless its host is joining now, run recover.yml -e recover_apply=true, which removes it."
    if learner.healthy:
        action = "Run site.yml for its host, which completes the join. Or remove it with remove_node.yml."
    return Problem(
        host=host,
        subject=f"etcd member {title(learner)} at {', '.join(learner.peer_urls)}",
        found=state(learner),
        expected="only voters, because no member can join beside a learner",
        action=action,
        code="EtcdLearner",
    )


def passes(change: Change, members: Collection[Member]) -> bool:
    """Whether a problem with this change can end by itself, because learners start and become voters."""
    return isinstance(change, Promote) or (
        isinstance(change, Add)
        and all(member.healthy for member in voters(members))
        and any(member.learner for member in members)
    )


def _addition_problem(change: Add, members: Collection[Member], host: str) -> Problem | None:
    unhealthy = sorted(title(member) for member in voters(members) if not member.healthy)
    if unhealthy:
        return Problem(
            host=host,
            subject="etcd members",
            found=f"{', '.join(unhealthy)} not healthy",
            expected="only healthy voters before an addition",
            action="Start the unhealthy member, or remove it first.",
            code="EtcdMemberUnhealthy",
        )
    taken = _taken(change.peer_urls, members, host)
    if taken:
        return taken
    learners = sorted(f"{title(member)} at {', '.join(member.peer_urls)}" for member in members if member.learner)
    if learners:
        return Problem(
            host=host,
            subject="etcd members",
            found=f"the learner {', '.join(learners)}",
            expected="no learner before an addition",
            action="Wait until it is a voter. If its host is gone, run recover.yml, which removes it.",
            code="EtcdLearner",
        )
    if change.learner:
        return None
    count = len(voters(members))
    return _too_few(f"after {change.done}", healthy(voters(members)), count + 1, host)


def _promotion_problem(change: Promote, members: Collection[Member], host: str) -> Problem | None:
    member = change.member
    if not (member.learner and member.started and member.healthy):
        return Problem(
            host=host,
            subject=f"etcd member {title(member)}",
            found=state(member),
            expected="a started, healthy learner",
            action="See etcd's log on its host.",
            code="EtcdMemberUnhealthy",
        )
    front = max(one.index for one in members)
    if member.index and member.index < IN_STEP * front:
        return Problem(
            host=host,
            subject=f"etcd member {title(member)}",
            found=f"a learner with {member.index} of {front} log entries",
            expected=f"at least {math.ceil(IN_STEP * front)}, which is 90 %",
            action="Wait until it has the leader's data. If it stays behind, check the network between the members.",
            code="EtcdLearner",
        )
    # The learner is healthy, so it counts as soon as it votes.
    return _too_few(f"after {change.done}", healthy(voters(members)) + 1, len(voters(members)) + 1, host)


def _removal_problem(change: Remove, members: Collection[Member], host: str, least_voters: int) -> Problem | None:
    if change.member.learner:
        return None
    others = [member for member in voters(members) if member.id != change.member.id]
    if len(others) < least_voters:
        return Problem(
            host=host,
            subject="etcd voters",
            found=f"{len(others)} after {change.done}",
            expected=f"at least {least_voters}",
            action="Add another member first, or lower least_voters if a smaller cluster is enough.",
            code="EtcdVoters",
        )
    when, count = f"after {change.done}", len(others)
    return _too_few(when, healthy(others), count, host) or links.quorum_problem(others, quorum(count), when, host)


def _move_problem(change: Move, members: Collection[Member], host: str) -> Problem | None:
    taken = _taken(change.peer_urls, [member for member in members if member.id != change.member.id], host)
    if taken:
        return taken
    if change.member.learner:
        # etcd then treats the learner as a voter, although it does not have the leader's data (seen in 3.4.23).
        return Problem(
            host=host,
            subject=f"etcd member {title(change.member)}",
            found="a learner",
            expected="a voter, because etcd cannot move learners",
            action="Remove it, and add it with the new peer URL.",
            code="EtcdLearner",
        )
    if len(voters(members)) == 1:
        return None
    # Its peers cannot reach it until it uses the new URL.
    others = [member for member in voters(members) if member.id != change.member.id]
    return _absence_problem(f"while {title(change.member)} moves", others, host)


def _taken(urls: Collection[str], others: Iterable[Member], host: str) -> Problem | None:
    owner = next((member for member in others if _places(member.peer_urls) & _places(urls)), None)
    if owner is None:
        return None
    return Problem(
        host=host,
        subject=f"peer URLs {', '.join(urls)}",
        found=f"URLs of {title(owner)}",
        expected="unused URLs",
        action="Correct the URLs.",
        code="EtcdPeerURL",
    )


def _absence_problem(when: str, others: Collection[Member], host: str) -> Problem | None:
    """Why the other voters have no quorum while one voter does not answer, or None."""
    problem = _too_few(when, healthy(others), len(others) + 1, host)
    if problem and healthy(others) == len(others):
        return replace(problem, action="Two members always need each other. Add a third member first.")
    return problem or links.quorum_problem(others, quorum(len(others) + 1), when, host)


def _too_few(when: str, agreeing: int, count: int, host: str) -> Problem | None:
    if agreeing >= quorum(count):
        return None
    return Problem(
        host=host,
        subject="etcd quorum",
        found=f"{agreeing} healthy of {count} voters {when}",
        expected=f"at least {quorum(count)}",
        action="Start the other members first.",
        code="EtcdQuorum",
    )
