# SPDX-License-Identifier: GPL-3.0-or-later
"""Pods of cluster DNS move to other nodes one at a time, and one is always Ready."""

from __future__ import annotations

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document, RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import dns
from ansible_collections.kubeadm.ha.plugins.modules import cluster_dns

STEP = 5


class Cluster:
    """Nodes that become Ready at these times, and pods. The scheduler prefers nodes without such a pod."""

    def __init__(self, pods: int, nodes: dict[str, int], now: list[float]) -> None:
        self.nodes, self._now = nodes, now
        self.pods = {f"pod{number}": ("cp1", 0.0) for number in range(pods)}
        self.evicted: list[str] = []
        self.full: set[str] = set()
        self.starts = True
        self.budget = False

    def _stamp(self, at: float) -> str:
        return f"2026-12-17T10:{int(at) // 60:02}:{int(at) % 60:02}Z"

    def _ready(self, name: str) -> bool:
        placed = self.pods[name][1]
        return placed == 0 or (self.starts and self._now[0] >= placed + STEP)

    def get(self, path: str) -> Document:
        if path == "/api/v1":
            return {"resources": [{"name": "pods/eviction", "group": "policy", "version": "v1"}]}
        if path == cluster_dns.NODES:
            return {"items": [self._node(name, since) for name, since in self.nodes.items()]}
        assert path == dns.PODS
        return {"items": [self._pod(name) for name in self.pods]}

    def _node(self, name: str, since: int) -> Document:
        ready = {"type": "Ready", "status": str(self._now[0] >= since), "lastTransitionTime": self._stamp(since)}
        return {
            "metadata": {"name": name, "creationTimestamp": self._stamp(since)},
            "spec": {},
            "status": {"conditions": [ready]},
        }

    def _pod(self, name: str) -> Document:
        node, placed = self.pods[name]
        at = self._stamp(placed)
        conditions = [
            {"type": "PodScheduled", "status": "True", "lastTransitionTime": at},
            {"type": "Ready", "status": str(self._ready(name))},
        ]
        metadata = {"namespace": "kube-system", "name": name, "uid": name, "creationTimestamp": at}
        return {"metadata": metadata, "spec": {"nodeName": node}, "status": {"conditions": conditions}}

    def create(self, path: str, body: Document) -> Document:
        name = body["metadata"]["name"]
        assert path == f"/api/v1/namespaces/kube-system/pods/{name}/eviction"
        if self.budget:
            raise RequestFailed("POST …: 429 Cannot evict pod as it would violate the pod's disruption budget.", 429)
        assert all(self._ready(other) for other in self.pods), "a pod was evicted while another was starting"
        assert len(self.pods) > 1
        del self.pods[name]
        self.evicted.append(name)
        taken = [node for node, _placed in self.pods.values()]
        able = [node for node, since in self.nodes.items() if self._now[0] >= since and node not in self.full]
        self.pods[f"{name}-again"] = (min(able, key=taken.count), self._now[0])
        return {}

    @property
    def places(self) -> list[str]:
        return sorted(node for node, _placed in self.pods.values())


@pytest.fixture
def now(monkeypatch: pytest.MonkeyPatch) -> list[float]:
    """A clock that only advances during sleep."""
    clock = [1.0]

    def sleep(seconds: float) -> None:
        clock[0] += seconds

    monkeypatch.setattr("time.sleep", sleep)
    monkeypatch.setattr("time.monotonic", lambda: clock[0])
    return clock


def spread(cluster: Cluster, *names: str) -> cluster_dns.Spread:
    found = cluster_dns.Spread(cluster, list(names))  # type: ignore[arg-type]
    found.run(120)
    return found


@pytest.mark.parametrize(
    ("pods", "places"), [(1, ["cp1"]), (2, ["cp1", "cp2"]), (3, ["cp1", "cp2", "w1"]), (4, ["cp1", "cp1", "cp2", "w1"])]
)
def test_pods_spread_over_new_nodes_and_a_second_run_moves_none(now: list[float], pods: int, places: list[str]) -> None:
    cluster = Cluster(pods, {"cp1": 0, "cp2": 10, "w1": 12}, now)
    assert len(spread(cluster, "cp1", "cp2", "w1").moved) == pods - places.count("cp1")
    assert cluster.places == places
    assert spread(cluster, "cp1", "cp2", "w1").moved == []


def test_run_waits_until_the_moved_pod_is_ready(now: list[float]) -> None:
    spread(Cluster(2, {"cp1": 0, "cp2": 10}, now), "cp2")
    assert 10 + STEP <= now[0] <= 12 + STEP


def test_single_node_needs_no_wait(now: list[float]) -> None:
    assert spread(Cluster(2, {"cp1": 0}, now), "cp1").moved == []
    assert now == [1.0]


def test_pod_that_fits_on_no_other_node_is_not_moved_again(now: list[float]) -> None:
    cluster = Cluster(2, {"cp1": 0, "cp2": 0}, now)
    cluster.full = {"cp2"}
    assert len(spread(cluster, "cp1", "cp2").moved) == 1
    assert spread(cluster, "cp1", "cp2").moved == []


def test_disruption_budget_ends_the_run_immediately(now: list[float]) -> None:
    cluster = Cluster(2, {"cp1": 0, "cp2": 0}, now)
    cluster.budget = True
    found = spread(cluster)
    assert (found.moved, cluster.places) == ([], ["cp1", "cp1"])
    assert "disruption budget" in found.refused
    assert now[0] <= 2


def test_pod_that_does_not_start_on_its_new_node_is_an_error(now: list[float]) -> None:
    cluster = Cluster(2, {"cp1": 0, "cp2": 1}, now)
    cluster.starts = False
    with pytest.raises(Refusal, match=r"found 1 of 2 pods Ready \(pod0-again: .*ClusterDNSNotReady"):
        spread(cluster)
    assert cluster.evicted == ["pod0"]


def test_pods_without_a_network_are_not_moved(now: list[float]) -> None:
    """Nodes become Ready only when the images of the pod network are there."""
    cluster = Cluster(2, {"cp1": 200, "cp2": 210}, now)
    cluster.pods = dict.fromkeys(cluster.pods, ("", 1.0))
    cluster.starts = False
    assert spread(cluster, "cp1", "cp2").moved == []
    assert now[0] <= 122


def test_temporary_error_of_the_api_is_ignored(now: list[float], monkeypatch: pytest.MonkeyPatch) -> None:
    """Such errors happen while etcd elects a leader."""
    cluster = Cluster(2, {"cp1": 0, "cp2": 1}, now)
    get = cluster.get

    def fails_at_first(path: str) -> Document:
        if now[0] < 5:
            raise RequestFailed("GET …: 500 etcdserver: leader changed", 500)
        return get(path)

    monkeypatch.setattr(cluster, "get", fails_at_first)
    assert len(spread(cluster, "cp1", "cp2").moved) == 1


def test_check_mode_considers_new_nodes(now: list[float]) -> None:
    api = Cluster(2, {"cp1": 0}, now)
    assert cluster_dns.Spread(api, ["cp1", "cp2"]).is_needed()  # type: ignore[arg-type]
    assert not cluster_dns.Spread(api, ["cp1"]).is_needed()  # type: ignore[arg-type]


def test_run_does_not_wait_for_the_additional_pod_of_a_rollout(now):
    class RollingOut(Cluster):
        def get(self, path):
            if now[0] > 1 + STEP:
                self.pods.pop("former", None)
            return super().get(path)

        def _pod(self, name):
            pod = super()._pod(name)
            pod["metadata"]["ownerReferences"] = [{"uid": name.partition("-")[0], "controller": True}]
            return pod

    cluster = RollingOut(0, {"cp1": 0, "w1": 0, "w2": 0}, now)
    cluster.pods = {"former": ("w1", 0.0), "new-1": ("cp1", 2.0), "new-2": ("w2", 2.0)}
    assert spread(cluster, "cp1", "w1", "w2").moved == []
    assert now[0] <= 3 + STEP
