# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ask the members of a running etcd for their data and their links. ``agreement`` and ``links`` judge the answers.

Clients write meanwhile, so the comparison relies on two guarantees of etcd that also hold under load:

- A read with the quorum never shows an older revision than one that has ended before, on whichever member. Each member
  is read twice, and all first reads end before the second ones begin. So the ranges of revisions overlap.
- The hash of the keys up to a revision is the same on all members that have compacted up to the same revision.

A member that is catching up answers no such read in time. It is not compared.
"""

from __future__ import annotations

import contextlib
import re
import ssl
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from typing import TypeVar

from .._common import wait
from .._common.https_json import JsonClient, NoAnswer, RequestFailed
from . import client as etcd
from . import links, maintenance
from .client import Member

T = TypeVar("T")

# A member reads its whole database for a hash.
_HASH_SECONDS = 60.0
# A compaction between the requests makes hashes incomparable.
_HASH_ATTEMPTS = 4
# A member that has just started needs a moment to connect to all others.
_CONNECT_SECONDS = 2.0
_PEER_SECONDS = 3.0
_ACTIVE_PEER = re.compile(r'^etcd_network_active_peers\{Local="([0-9a-f]+)",Remote="([0-9a-f]+)"\} (\S+)', re.MULTILINE)


def examine(
    members: Sequence[Member],
    context: ssl.SSLContext,
    timeout: float,
    *,
    prefix: str = etcd.PREFIX,
    hashes: bool = True,
) -> list[Member]:
    """Return the members with the attributes that describe their data and their links.

    Args:
        members: all members, with their status.
        context: a client of etcd.
        timeout: seconds for one answer.
        prefix: the prefix of the API servers' keys.
        hashes: also compare hashes if the revisions agree.
    """
    voters = [member for member in maintenance.despite_alarm(members) if member.healthy and not member.learner]
    if len(voters) < 2:
        return list(members)
    examiner = _Examiner(context, timeout)
    linked = wait.result(lambda: examiner.links(voters), _CONNECT_SECONDS, done=lambda found: not links.broken(found))
    found = {member.id: member for member in (*linked, *examiner.data(linked, prefix, hashes=hashes))}
    return [
        replace(found[member.id], healthy=member.healthy, error=member.error) if member.id in found else member
        for member in members
    ]


def unreachable(members: Iterable[Member], context: ssl.SSLContext) -> list[str]:
    """Return the ids of the members whose peer port accepts no connection from this host.

    The metrics of etcd 3.5.30 do not show a link between two followers that silently drops all packets.
    """

    def accepts(url: str) -> bool:
        try:
            JsonClient(url, context, _PEER_SECONDS).request("GET", "/version")
        except RequestFailed as error:
            return bool(error.status) or isinstance(error, NoAnswer) or isinstance(error.__cause__, ssl.SSLError)
        return True

    started = [member for member in members if member.started]
    with ThreadPoolExecutor() as threads:
        reached = list(threads.map(lambda member: any(map(accepts, member.peer_urls)), started))
    return [member.id for member, is_reached in zip(started, reached) if not is_reached]


def following(members: Iterable[Member], context: ssl.SSLContext) -> list[Member]:
    """Return the members that answer a read with the quorum. For that, they have to reach the leader."""
    return list(_ask_each(members, _Examiner(context, _PEER_SECONDS).revision))


@dataclass(frozen=True)
class _Reading:
    """The revisions of two reads from one member."""

    member: Member
    first: int
    second: int


def _overlapping(readings: Iterable[_Reading]) -> list[list[_Reading]]:
    """Group the readings whose revisions can be those of the same data."""
    groups: list[list[_Reading]] = []
    for reading in sorted(readings, key=lambda reading: reading.first):
        if groups and all(reading.first <= other.second for other in groups[-1]):
            groups[-1].append(reading)
        else:
            groups.append([reading])
    return groups


@dataclass(frozen=True)
class _Examiner:
    context: ssl.SSLContext
    timeout: float

    def links(self, voters: Sequence[Member]) -> list[Member]:
        """Return the voters with ``unreached``, as far as their metrics show it."""
        peers = _ask_each(voters, self._active_peers)

        def is_broken(one: Member, other: Member) -> bool:
            # Both ends have to say so. One end alone can still count a failure from before the link has returned.
            ends = [(own, peer) for own, peer in ((one, other), (other, one)) if own in peers]
            return bool(ends) and not any(etcd.hexadecimal(peer.id) in peers[own] for own, peer in ends)

        return [
            replace(one, unreached=tuple(other.id for other in voters if other != one and is_broken(one, other)))
            for one in voters
        ]

    def _active_peers(self, member: Member, url: str) -> set[str]:
        """Return the hexadecimal ids of the members to which this one has a connection."""
        metrics = JsonClient(url, self.context, self.timeout).request("GET", "/metrics").get("text", "")
        own = etcd.hexadecimal(member.id)
        counts = {peer: float(count) for local, peer, count in _ACTIVE_PEER.findall(metrics) if local == own}
        if not counts:  # a load balancer can choose another member
            raise RequestFailed(f"{url}: no metrics of the peers of {member.name}")
        return {peer for peer, count in counts.items() if count > 0}

    def data(self, voters: Sequence[Member], prefix: str, *, hashes: bool) -> list[Member]:
        """Return the voters that could be compared, with the attributes of their data."""
        first = _ask_each(voters, self.revision)
        second = _ask_each(first, self.revision)
        by_revision = _overlapping(_Reading(member, first[member], second[member]) for member in second)
        groups = [[reading.member for reading in readings] for readings in by_revision]
        if hashes or len(groups) > 1:
            groups = [group for similar in groups for group in self._split_by_hash(similar)]
        revisions = {member.id: revision for member, revision in second.items()}
        compared = [
            replace(member, data_group=number, revision=revisions[member.id])
            for number, group in enumerate(groups, start=1)
            for member in group
        ]
        if len(groups) < 2:
            return compared
        objects = _ask_each(
            compared, lambda _member, url: etcd.has_kubeadm_objects(url, self.context, prefix, self.timeout)
        )
        # In doubt, a minority has the objects. Otherwise, one lost answer could let emptied members outvote it.
        largest = {member.id for member in max(groups, key=len)}
        return [replace(member, has_objects=objects.get(member, member.id not in largest)) for member in compared]

    def _split_by_hash(self, members: list[Member]) -> list[list[Member]]:
        """Group the members by their hashes. A difference must show twice. Otherwise, the members stay together."""
        differences: list[list[list[Member]]] = []
        for _attempt in range(_HASH_ATTEMPTS if len(members) > 1 else 0):
            answers = self._hashes(members, min(_ask_each(members, self.revision).values(), default=0))
            if len(answers) < len(members) or len({compacted for compacted, _hash in answers.values()}) > 1:
                continue
            groups = [
                [replace(member, hashed=True) for member in members if answers[member] == answer]
                for answer in dict.fromkeys(answers.values())
            ]
            if len(groups) == 1 or groups in differences:
                return groups
            differences.append(groups)
        return [members]

    def revision(self, _member: Member, url: str) -> int:
        read = etcd.call(url, self.context, "/kv/range", self.timeout, {"key": "AA==", "count_only": True})
        return int(read.get("header", {}).get("revision", 0))

    def _hashes(self, members: Sequence[Member], revision: int) -> dict[Member, tuple[int, int]]:
        """Return by member the revision of its last compaction, and the hash of its keys up to this revision."""

        def ask(member: Member, url: str) -> tuple[int, int]:
            request = {"revision": revision}
            try:
                answer = etcd.call(url, self.context, "/maintenance/hashkv", _HASH_SECONDS, request)
            except RequestFailed as error:
                if error.status != 404 or not member.peer_urls:
                    raise
                # The gateway has this method since etcd 3.5.10 (etcd-io/etcd#16490). Members ask each other here.
                peer = JsonClient(member.peer_urls[0], self.context, _HASH_SECONDS)
                answer = peer.request("GET", "/members/hashkv", request)
            if "hash" not in answer:
                raise RequestFailed(f"{url}: no hash")
            return int(answer.get("compact_revision", 0)), int(answer["hash"])

        return _ask_each(members, ask) if revision else {}


def _ask_each(members: Iterable[Member], question: Callable[[Member, str], T]) -> dict[Member, T]:
    """Ask all members at the same time, each at its first client URL that answers. Silent ones are left out."""

    def ask(member: Member) -> dict[Member, T]:
        for url in member.client_urls:
            with contextlib.suppress(RequestFailed):
                return {member: question(member, url)}
        return {}

    with ThreadPoolExecutor() as threads:
        return {member: answer for answers in threads.map(ask, members) for member, answer in answers.items()}
