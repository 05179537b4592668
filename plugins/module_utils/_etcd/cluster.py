# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The members of an etcd cluster: read them, and change them by the rules of ``membership``."""

from __future__ import annotations

import contextlib
import functools
import re
import ssl
import time
from collections.abc import Callable
from dataclasses import dataclass
from operator import not_
from typing import Union

from .._common import wait
from .._common.https_json import Document, JsonClient, RequestFailed
from .._common.problems import Problem, Refusal, refuse
from . import client as etcd
from . import examination, links, maintenance, membership
from .client import Member
from .lock import Lock, LockLost
from .membership import Change

Decide = Callable[[list[Member]], Union[Change, None]]

_PAUSE_SECONDS = 0.5
_FOLLOW_SECONDS = 12.0
_QUOTA = re.compile(r"^etcd_server_quota_backend_bytes (\S+)", re.MULTILINE)
# etcd cancels a change after 5 s and two election time-outs of 1 s by default (ReqTimeout in etcd's
# server/config/config.go). Until then, a change without an answer can still happen.
_REQUEST_SECONDS = 10.0


@dataclass(frozen=True)
class _Judgement:
    """What the current members allow.

    Attributes:
        needed: the next change.
        problem: why this change, or any change, is not possible now.
        lasts: seconds that the problem may last before the run fails.
        learners: ids of the learners that an addition waits for.
    """

    needed: Change | None
    problem: Problem | None = None
    lasts: float = 0.0
    learners: frozenset[str] = frozenset()


class EtcdCluster:
    """The members of one cluster. Each request goes to one member after the other until one answers."""

    def __init__(
        self,
        endpoints: list[str],
        context: ssl.SSLContext,
        *,
        timeout: float = 5.0,
        patience: float = 300.0,
        silence: float = 30.0,
    ) -> None:
        """
        Args:
            endpoints: client URLs of members.
            context: TLS context of a client that etcd trusts.
            timeout: seconds to wait for one answer.
            patience: seconds to wait until etcd accepts a change, and for each learner that joins before an addition.
            silence: seconds that a member may be unhealthy before the change fails.
        """
        self._endpoints = list(endpoints)
        self._context = context
        self._timeout = timeout
        self._patience = patience
        self._silence = min(silence, patience)

    def ask(self, method: str, body: Document) -> Document:
        """The first answer of a member. The next request goes to this member first.

        Raises:
            RequestFailed: no member has answered. An error of etcd is preferred to a failed connection.
        """
        failure = _no_member()
        for endpoint in list(self._endpoints):
            try:
                answer = etcd.call(endpoint, self._context, method, self._timeout, body)
            except RequestFailed as error:
                failure = error if error.status or not failure.status else failure
                continue
            self._prefer(endpoint)
            return answer
        raise failure

    def members(self) -> list[Member]:
        """All current members, as a quorum has confirmed them.

        Without a quorum, this is the list of one member. It then shows too few healthy voters.

        Raises:
            RequestFailed: no member answers, or there is no confirmed list although enough voters seem healthy.
        """
        failure = _no_member()
        for endpoint in list(self._endpoints):
            try:
                found = etcd.members(endpoint, self._context, self._timeout, sure=True)
            except RequestFailed as error:
                failure = error
                continue
            self._prefer(endpoint)
            # The member that has answered may be removed next.
            others = {url for member in found for url in member.client_urls} - set(self._endpoints)
            self._endpoints += sorted(others)
            return found
        for endpoint in self._endpoints:
            try:
                known = etcd.members(endpoint, self._context, self._timeout)
            except RequestFailed:
                continue
            if membership.quorum_problem(known, ""):
                return known
        raise failure

    def examined(self) -> list[Member]:
        """The same with their data and their links, for the decision on a restart or a change.

        Raises:
            RequestFailed: see ``members``.
        """
        return examination.examine(self.members(), self._context, self._timeout)

    def move_leader_from(self, name: str) -> Member | None:
        """If this member leads, let another healthy voter lead, and return that one.

        Raises:
            RequestFailed: etcd does not answer, or the other member does not take over.
        """
        voters = [member for member in self.members() if member.healthy and not member.learner]
        leader = next((member for member in voters if member.leader and member.name == name), None)
        others = [member for member in voters if member.name != name]
        if not leader or not others:
            return None
        # Runs restart the hosts by name, so the first one tends to have had its turn.
        successor = min(others, key=lambda member: member.name)
        self._transfer_leadership(leader, successor)
        return successor

    def spare_election(self, member: Member, *, leaves: bool = False) -> None:
        """Call it before this member stops or leaves.

        A write that is sent during an election hangs for seconds. If it renews kube-vip's Lease, the holder gives up.
        The hand-over also proves that the others reach each other, because they have to follow the new leader.

        Args:
            member: the member that stops.
            leaves: it is removed, which can lower the quorum.

        Raises:
            Refusal: too few of them follow. This member then leads again.
        """
        if not member.leader:
            return
        try:
            voters = membership.voters(maintenance.despite_alarm(self.members()))
            successor = self.move_leader_from(member.name)
        except RequestFailed:
            return  # the election then takes its place
        if successor is None:
            return
        staying = [voter for voter in voters if voter.healthy and voter.id != member.id]
        needed = min(etcd.quorum(len(voters) - leaves), len(staying))
        followers = wait.result(
            lambda: examination.following(staying, self._context),
            _FOLLOW_SECONDS,
            done=lambda found: len(found) >= needed,
        )
        if len(followers) >= needed:
            return
        with contextlib.suppress(RequestFailed):
            self._transfer_leadership(successor, member)
        pairs = [(successor, voter) for voter in staying if voter not in followers and voter.id != successor.id]
        raise Refusal(
            [links.lost_quorum(pairs or [(successor, member)], needed, f"without {member.name}", member.name)]
        )

    def _transfer_leadership(self, leader: Member, successor: Member) -> None:
        target = {"targetID": successor.id}
        etcd.call(leader.client_urls[0], self._context, "/maintenance/transfer-leadership", self._timeout, target)

    def quota(self, member: Member) -> int:
        """The quota of a member in bytes, or 0 if it is not known. Before etcd 3.6, only the metrics have it."""
        with contextlib.suppress(RequestFailed, IndexError):
            text = JsonClient(member.client_urls[0], self._context, 5.0).request("GET", "/metrics").get("text", "")
            return int(float(_QUOTA.findall(text)[0]))
        return 0

    def wait(self, problem: Callable[[list[Member]], Problem | None]) -> None:
        """Wait until ``problem`` returns None.

        Raises:
            Refusal: the problem has lasted too long.
            RequestFailed: etcd has not answered for too long.
        """
        found = wait.result(
            lambda: problem(self.members()), self._patience, _PAUSE_SECONDS, done=not_, repeats=etcd.waits
        )
        refuse([found])

    def change(self, decide: Decide, host: str, *, least_voters: int = 2, check_mode: bool = False) -> list[Change]:
        """Make changes until ``decide`` returns None. Each change follows from a new list of members, under the lock.

        Only the list of members shows whether a change has happened, because an answer can get lost. The lock is held
        for one change. It is free while this run waits, because the run that it waits for may need it.

        Args:
            decide: returns the next change for these members, or None. It may raise Refusal.
            host: the host of the problems.
            least_voters: see ``membership.problem``.
            check_mode: only check the first change.

        Returns:
            The changes, or in check mode the first one.

        Raises:
            Refusal: a change would put the quorum at risk.
            RequestFailed: etcd does not answer, or has rejected the change.
        """
        made: list[Change] = []
        asked: Change | None = None
        refused: RequestFailed | None = None
        lock = Lock(self.ask)
        judge = functools.partial(self._judged, decide, host, least_voters)
        deadline = time.monotonic() + self._patience
        refused_since: float | None = None
        learners: frozenset[str] = frozenset()
        while True:
            now = time.monotonic()
            try:
                found = judge()
            except RequestFailed as error:
                if check_mode or now > deadline or not etcd.waits(error):
                    raise
                time.sleep(_PAUSE_SECONDS)
                continue
            needed = found.needed
            if found.problem:
                if found.learners != learners:
                    learners, deadline, refused_since = found.learners, now + self._patience, None
                refused_since = now if refused_since is None else refused_since
                if check_mode and needed and found.lasts > self._silence:
                    return [needed]
                if check_mode or now >= min(deadline, refused_since + found.lasts):
                    raise Refusal([found.problem])
                time.sleep(_PAUSE_SECONDS)
                continue
            refused_since = None
            if asked and _differs(asked, needed):
                made.append(asked)
                asked = refused = None
            if needed is None:
                return made
            if check_mode:
                return [needed]
            for_good = refused and etcd.rejects(refused) and not etcd.waits(refused)
            if for_good or now > deadline:
                raise refused or RequestFailed(
                    f"etcd: found no change within {self._patience:.0f} s, expected it to {needed} [EtcdUnreachable]. "
                    "See etcd's log."
                )
            attempted, refused = self._attempt(lock, needed, judge, deadline - now)
            asked = attempted or asked
            if refused or not attempted:
                time.sleep(_PAUSE_SECONDS)

    def _attempt(
        self, lock: Lock, needed: Change, judge: Callable[[], _Judgement], patience: float
    ) -> tuple[Change | None, RequestFailed | None]:
        """Request a change under the lock, if it is still needed and allowed.

        Returns:
            The change if it has happened or can still happen, and the error if etcd has not accepted it.
        """
        try:
            with lock.held(patience):
                found = judge()
                if found.problem or _differs(needed, found.needed):
                    return None, None
                if isinstance(found.needed, membership.Remove):
                    self.spare_election(found.needed.member, leaves=True)
                lock.renew()
                method, body = needed.request
                try:
                    # Send it to the member that has just answered, and only if the lock has not expired.
                    etcd.call(
                        self._endpoints[0],
                        self._context,
                        f"/cluster/member/{method}",
                        _REQUEST_SECONDS,
                        body,
                        before_sending=lambda: lock.confirm(_REQUEST_SECONDS),
                    )
                except LockLost:
                    raise
                except RequestFailed as error:
                    if etcd.rejects(error):
                        return None, error
                    self._await_outcome(lock, needed, judge)
                    return needed, error
                return needed, None
        except RequestFailed as error:
            return None, error

    def _await_outcome(self, lock: Lock, asked: Change, judge: Callable[[], _Judgement]) -> None:
        """Hold the lock until the change is visible or etcd has cancelled it, so that no other run decides before."""
        ends = time.monotonic() + _REQUEST_SECONDS
        while time.monotonic() < ends:
            time.sleep(_PAUSE_SECONDS)
            with contextlib.suppress(RequestFailed, Refusal):
                lock.renew()
                found = judge()
                if found.problem is None and _differs(asked, found.needed):
                    return

    def _judged(self, decide: Decide, host: str, least_voters: int) -> _Judgement:
        members = self.members()
        problem = membership.quorum_problem(members, host)
        if problem:
            return _Judgement(None, problem, self._silence)
        needed = decide(members)
        problem = membership.problem(needed, members, host, least_voters=least_voters) if needed else None
        if needed and not problem:
            members = examination.examine(members, self._context, self._timeout)
            if problem := membership.problem(needed, members, host, least_voters=least_voters):
                return _Judgement(needed, problem, self._silence if problem.code == links.CODE else 0.0)
        if needed is None or problem is None:
            return _Judgement(needed)
        if membership.passes(needed, members):
            learners = frozenset(one.id for one in members if one.learner and isinstance(needed, membership.Add))
            return _Judgement(needed, problem, self._patience, learners)
        recovered = membership.recovered(members)
        can_recover = membership.passes(needed, recovered) or not membership.problem(
            needed, recovered, host, least_voters=least_voters
        )
        return _Judgement(needed, problem, self._silence if can_recover else 0.0)

    def _prefer(self, endpoint: str) -> None:
        self._endpoints.sort(key=lambda one: one != endpoint)


def _differs(asked: Change, needed: Change | None) -> bool:
    return needed is None or needed.request != asked.request


def _no_member() -> RequestFailed:
    return RequestFailed("etcd: found no endpoint, expected client URLs of members [EtcdUnreachable]. See etcd's log.")


# Documented by the fragment _etcd.
ARGUMENT_SPEC: Document = {
    "endpoints": {"type": "list", "elements": "str", "default": ["https://127.0.0.1:2379"]},
    "ca_file": {"type": "path", "default": f"{etcd.PKI}/ca.crt"},
    "cert_file": {"type": "path", "default": f"{etcd.PKI}/healthcheck-client.crt"},
    "key_file": {"type": "path", "default": f"{etcd.PKI}/healthcheck-client.key", "no_log": False},
}


def from_options(options: Document, patience: float = 300.0) -> EtcdCluster:
    """From the options of a module with ``ARGUMENT_SPEC``.

    Raises:
        OSError: a file is missing, or is no certificate or key.
    """
    context = etcd.client_context(options["ca_file"], options["cert_file"], options["key_file"])
    return EtcdCluster(etcd.on_this_host(options["endpoints"]), context, patience=patience)


def supports_learners(members: list[Member]) -> bool:
    """Whether every member that reports its version supports learners."""
    releases = [etcd.release(member.version) for member in members if member.version]
    return bool(releases) and min(releases) >= etcd.FIRST_WITH_LEARNERS
