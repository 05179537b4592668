# SPDX-License-Identifier: GPL-3.0-or-later
"""When a pod of cluster DNS has to move to another node."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import DRAINED
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import describe
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import dns as cluster_dns

CONTROL_PLANE = {"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}
DEDICATED = {"key": "dedicated", "value": "gpu", "effect": "NoSchedule"}
NOT_READY = {"key": "node.kubernetes.io/not-ready", "effect": "NoSchedule"}


def node(name: str, joined: int, *taints: Document, ready: bool = True) -> Document:
    """A node that became Ready in this minute."""
    since = f"2026-12-17T10:{joined:02}:00Z"
    return {
        "metadata": {"name": name, "labels": {"kubernetes.io/os": "linux"}, "creationTimestamp": since},
        "spec": {"taints": list(taints)},
        "status": {"conditions": [{"type": "Ready", "status": str(ready), "lastTransitionTime": since}]},
    }


def pod(name: str, on: str = "cp1", placed: int = 1, *, ready: bool = True, **spec: Any) -> Document:
    """A pod of kubeadm's Deployment, which was scheduled in this minute."""
    at = f"2026-12-17T10:{placed:02}:00Z"
    scheduled = {"type": "PodScheduled", "status": str(bool(on)), "lastTransitionTime": at}
    return {
        "metadata": {"namespace": "kube-system", "name": name, "uid": f"uid-{name}", "creationTimestamp": at},
        "spec": {
            "nodeName": on,
            "nodeSelector": {"kubernetes.io/os": "linux"},
            "tolerations": [{"key": "CriticalAddonsOnly", "operator": "Exists"}, CONTROL_PLANE],
            **spec,
        },
        "status": {"phase": "Running", "conditions": [scheduled, {"type": "Ready", "status": str(ready)}]},
    }


BOTH = [pod("a"), pod("b")]
FIRST = node("cp1", 0, CONTROL_PLANE)
SECOND = node("cp2", 5, CONTROL_PLANE)


def moves(pods: list[Document], *nodes: Document) -> str | None:
    movable = cluster_dns.describe(pods, nodes)["movable"]
    return movable and movable["name"]


def test_pod_leaves_the_first_node_when_another_has_joined() -> None:
    assert moves(BOTH, FIRST) is None
    assert moves(BOTH, FIRST, SECOND) == "a"
    assert moves([pod("b"), pod("c", "cp2", 6)], FIRST, SECOND) is None


def test_no_node_has_more_than_half_of_the_pods() -> None:
    nodes = (FIRST, SECOND, node("w1", 5))
    assert moves([pod("a"), pod("b"), pod("c")], *nodes) == "a"
    assert moves([pod("b"), pod("c"), pod("d", "cp2", 6)], *nodes) == "b"
    assert moves([pod("a"), pod("b"), pod("c", "cp2"), pod("d", "cp2")], *nodes) is None


def test_pod_that_was_scheduled_with_the_same_nodes_stays() -> None:
    """Otherwise, each run would evict a pod that fits on no other node."""
    again = [pod("b"), pod("c", placed=6)]
    found = cluster_dns.describe(again, [FIRST, SECOND])
    assert found["movable"] is None
    assert "found most of 2 pods on cp1" in describe(cluster_dns.crowding(found))


@pytest.mark.parametrize(
    "other",
    [
        node("w1", 5, DEDICATED),
        node("w1", 5, NOT_READY),
        node("w1", 5, ready=False),
        {**node("w1", 5), "metadata": {**node("w1", 5)["metadata"], "labels": {"kubernetes.io/os": "windows"}}},
    ],
)
def test_pod_does_not_move_to_a_node_that_it_does_not_tolerate(other: Document) -> None:
    found = cluster_dns.describe(BOTH, [FIRST, other])
    assert found["movable"] is None
    assert cluster_dns.crowding(found) == []


@pytest.mark.parametrize(
    "toleration",
    [{"operator": "Exists"}, {"key": "dedicated", "operator": "Exists"}, {"key": "dedicated", "value": "gpu"}],
)
def test_pod_moves_to_a_node_whose_taints_it_tolerates(toleration: Document) -> None:
    pods = [pod(name, tolerations=[toleration]) for name in "ab"]
    assert moves(pods, FIRST, node("w1", 5, DEDICATED)) == "a"


def test_pod_with_a_node_affinity_stays() -> None:
    required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [{}]}}
    chosen = [pod(name, affinity={"nodeAffinity": required}) for name in "ab"]
    assert moves(chosen, FIRST, SECOND) is None


def test_no_pod_moves_while_another_starts() -> None:
    pods = [pod("a"), pod("b", ready=False)]
    assert moves(pods, FIRST, SECOND) is None
    assert moves([pod("a"), pod("b"), pod("c", "", ready=False)], FIRST, SECOND) is None


def test_pods_of_a_dead_node_move_immediately() -> None:
    dead = node("cp1", 9, CONTROL_PLANE, ready=False)
    assert moves([pod("a", ready=False), pod("b", ready=False)], dead, SECOND) == "a"


def test_ended_pods_do_not_count() -> None:
    leaving, ended = pod("a"), pod("c")
    leaving["metadata"]["deletionTimestamp"] = "2026-12-17T10:07:00Z"
    ended["status"]["phase"] = "Failed"
    found = cluster_dns.describe([leaving, ended, pod("b")], [FIRST, SECOND])
    assert (found["pods"], found["ready"], found["crowded"]) == (1, ["cp1"], "")


def test_missing_ready_pod_is_a_problem_with_its_reason() -> None:
    pulling = pod("a", ready=False)
    pulling["status"]["containerStatuses"] = [{"state": {"waiting": {"reason": "ErrImagePull"}}}]
    (problem,) = cluster_dns.unavailable(cluster_dns.describe([pulling], [FIRST]))
    assert (problem.code, problem.found) == ("ClusterDNSNotReady", "0 of 1 pods Ready (a: ErrImagePull)")
    assert cluster_dns.unavailable(cluster_dns.describe([pulling, pod("b")], [FIRST])) == []


def test_pods_that_wait_for_a_drained_node_do_not_stop_the_next_run() -> None:
    waiting, only = [pod("a", "", ready=False)], node("cp1", 0)
    assert cluster_dns.unavailable(cluster_dns.describe(waiting, [only]))
    only["metadata"]["annotations"] = {DRAINED: "cordoned"}
    assert not cluster_dns.unavailable(cluster_dns.describe(waiting, [only]))
    assert cluster_dns.unavailable(cluster_dns.describe([pod("a", "w1", ready=False)], [only, node("w1", 0)]))


def test_cluster_without_dns_pods_has_no_problem() -> None:
    for found in ({}, cluster_dns.describe([], [FIRST, SECOND])):
        assert cluster_dns.unavailable(found) + cluster_dns.crowding(found) == []


def test_nodes_accept_pods_when_their_taint_for_not_ready_is_gone() -> None:
    assert cluster_dns.take_pods([FIRST, SECOND], ["cp1", "cp2"])
    assert not cluster_dns.take_pods([FIRST], ["cp1", "cp2"])
    assert not cluster_dns.take_pods([FIRST, node("cp2", 5, NOT_READY)], ["cp1", "cp2"])
