# SPDX-License-Identifier: GPL-3.0-or-later
"""A simulated etcd in memory with members, leases, one key and its own clock. It replaces ``client.members`` and
``client.call``.

It accepts every change, so that only the tested code protects the quorum. It records each change that was unsafe.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Any
from unittest import mock

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import cluster as etcd_cluster
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import lock as etcd_lock

# The longest time until etcd makes a requested change: ReqTimeout in etcd's server/config/config.go.
LONGEST_DELAY = 7.0


@dataclass
class Process:
    """A member and its process."""

    id: str
    peer_url: str
    name: str = ""
    learner: bool = False
    alive: bool = True
    url: str = ""

    @property
    def client_url(self) -> str:
        return self.url or self.peer_url.replace(":2380", ":2379")


@dataclass
class SimulatedEtcd:
    """A cluster of etcd.

    Attributes:
        now: the clock, in seconds. Only sleep and ``pass_time`` change it.
        before: called before each request, with its method.
        next_change: what happens to the next requested change. "": made and answered. "lost": made, but not
            answered. "late": made some seconds after the timeout. "dropped": never made.
        unsafe: descriptions of accepted changes that put the quorum at risk.
    """

    processes: list[Process] = field(default_factory=list)
    now: float = 0.0
    before: Callable[[str], object] = lambda _method: None
    next_change: str = ""
    accepted: list[str] = field(default_factory=list)
    unsafe: list[str] = field(default_factory=list)
    _late: list[tuple[float, Callable[[], object]]] = field(default_factory=list)
    _leases: dict[str, float] = field(default_factory=dict)
    _lock: dict[str, str] = field(default_factory=dict)
    _ids: int = 2**63

    def add(self, name: str = "", *, number: int, learner: bool = False, alive: bool = True) -> Process:
        self._ids += 1
        process = Process(str(self._ids), f"https://10.0.0.{number}:2380", name, learner, alive)
        self.processes.append(process)
        return process

    @contextlib.contextmanager
    def reachable(self) -> Iterator[etcd_cluster.EtcdCluster]:
        """Replace etcd for the modules."""
        clock = mock.Mock(sleep=self.pass_time, monotonic=lambda: self.now)
        with (
            mock.patch.object(etcd, "members", self.members),
            mock.patch.object(etcd, "call", self.call),
            # These members have no data. tests/etcd compares that of real ones.
            mock.patch.object(etcd_cluster.examination, "examine", lambda members, *_others: members),
            mock.patch.object(etcd_cluster, "time", clock),
            mock.patch.object(etcd_lock, "time", clock),
            mock.patch.object(etcd_lock, "_now", lambda: self.now),
        ):
            yield self.client()

    def client(self, patience: float = 60.0) -> etcd_cluster.EtcdCluster:
        return etcd_cluster.EtcdCluster([one.client_url for one in self.processes], mock.Mock(), patience=patience)

    def pass_time(self, seconds: float) -> None:
        self.now += seconds
        for due, change in [one for one in self._late if one[0] <= self.now]:
            self._late.remove((due, change))
            change()

    @property
    def voters(self) -> list[Process]:
        return [one for one in self.processes if not one.learner]

    @property
    def has_quorum(self) -> bool:
        return are_a_majority(self.voters)

    def find(self, member_id: str) -> Process:
        for one in self.processes:
            if one.id == member_id:
                return one
        raise RequestFailed("etcdserver: member not found", 404)

    # The answers of etcd.

    def members(self, endpoint: str, _context: object, _timeout: float, *, sure: bool = False) -> list[etcd.Member]:
        self.before("list")
        self._reach(endpoint, sure)
        return [
            etcd.Member(
                id=one.id,
                name=one.name,
                peer_urls=(one.peer_url,),
                client_urls=(one.client_url,) if one.name else (),
                learner=one.learner,
                healthy=one.alive and bool(one.name) and self.has_quorum,
                version="3.4.13" if one.alive else "",
            )
            for one in self.processes
        ]

    def call(
        self,
        endpoint: str,
        _context: object,
        method: str,
        _timeout: float,
        body: dict[str, Any],
        *,
        before_sending: Callable[[], object] | None = None,
    ) -> dict[str, Any]:
        self.before(method)
        self._reach(endpoint, True)
        if before_sending:
            before_sending()
        self._leases = {lease: ends for lease, ends in self._leases.items() if ends > self.now}
        self._lock = self._lock if self._lock.get("lease") in self._leases else {}
        verb = method.rsplit("/", 1)[-1]
        if method.startswith("/cluster/member/"):
            return self._change(verb, body)
        return getattr(self, f"_{verb}")(body)

    def _reach(self, endpoint: str, needs_quorum: bool) -> None:
        if not any(one.client_url == endpoint and one.alive and not one.learner for one in self.processes):
            raise RequestFailed("connection refused")
        if needs_quorum and not self.has_quorum:
            raise RequestFailed("etcdserver: no leader", 503)

    def _grant(self, body: dict[str, Any]) -> dict[str, Any]:
        self._ids += 1
        self._leases[str(self._ids)] = self.now + int(body["TTL"])
        return {"ID": str(self._ids), "TTL": body["TTL"]}

    def _keepalive(self, body: dict[str, Any]) -> dict[str, Any]:
        if body["ID"] not in self._leases:
            return {"result": {"ID": body["ID"]}}
        self._leases[body["ID"]] = self.now + etcd_lock.LIFETIME_SECONDS
        return {"result": {"ID": body["ID"], "TTL": str(etcd_lock.LIFETIME_SECONDS)}}

    def _revoke(self, body: dict[str, Any]) -> dict[str, Any]:
        if self._leases.pop(body["ID"], None) is None:
            raise RequestFailed("etcdserver: requested lease not found", 404)
        self._lock = self._lock if self._lock.get("lease") in self._leases else {}
        return {}

    def _txn(self, body: dict[str, Any]) -> dict[str, Any]:
        if self._lock:
            return {"responses": [{"response_range": {"kvs": [{"value": self._lock["value"]}]}}]}
        put = body["success"][0]["request_put"]
        if put["lease"] not in self._leases:
            raise RequestFailed("etcdserver: requested lease not found", 404)
        self._lock = put
        return {"succeeded": True}

    def _range(self, _body: dict[str, Any]) -> dict[str, Any]:
        return {"kvs": [{"value": self._lock["value"]}]} if self._lock else {}

    def _change(self, verb: str, body: dict[str, Any]) -> dict[str, Any]:
        happens, self.next_change = self.next_change, ""
        if happens == "dropped":
            raise RequestFailed("timed out")
        if happens == "late":
            self._late.append((self.now + LONGEST_DELAY, lambda: self._apply(verb, body)))
            raise RequestFailed("timed out")
        self._apply(verb, body)
        if happens == "lost":
            raise RequestFailed("connection reset")
        return {}

    def _apply(self, verb: str, body: dict[str, Any]) -> None:
        before = list(self.processes)
        words = f"{verb} {body.get('ID', '')}"
        safe = self.has_quorum
        if verb == "add":
            urls = [one.peer_url for one in self.processes]
            if body["peerURLs"][0] in urls:
                raise RequestFailed("etcdserver: Peer URLs already exists", 400)
            safe = safe and all(one.alive for one in self.voters) and self.voters == self.processes
            self._ids += 1
            added = Process(str(self._ids), body["peerURLs"][0], learner=body.get("isLearner", False), alive=False)
            self.processes.append(added)
        elif verb == "promote":
            one = self.find(body["ID"])
            if not one.learner:
                raise RequestFailed("etcdserver: can only promote a learner member", 400)
            safe = safe and one.alive and bool(one.name)
            one.learner = False
        else:
            one = self.find(body["ID"])
            self.processes.remove(one)
            safe = safe and (one.learner or len(self.voters) >= 2)
        self.accepted.append(words)
        if not (safe and self.has_quorum):
            self.unsafe.append(f"{words}: {before} became {self.processes}")


def are_a_majority(voters: list[Process]) -> bool:
    """Whether the running voters are a majority. Counts them one by one, unlike the tested code."""
    return sum(1 if one.alive and one.name else -1 for one in voters) > 0
