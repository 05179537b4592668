# SPDX-License-Identifier: GPL-3.0-or-later
"""The taint of waiting nodes, and the turns within a batch, against a real API server."""

import api_server
import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._workloads import drain_turns
from ansible_collections.kubeadm.ha.plugins.modules.internal import waiting_nodes

PODS = "/api/v1/namespaces/default/pods"
MERGE = "application/merge-patch+json"
SPEC = {"containers": [{"name": "main", "image": "shop"}]}


@pytest.fixture(scope="module")
def api(tmp_path_factory):
    with api_server.running(tmp_path_factory.mktemp("api")) as client:
        client.create("/api/v1/namespaces/default/serviceaccounts", {"metadata": {"name": "default"}})
        yield client


def test_only_the_named_nodes_wait_and_other_taints_stay(api):
    own = {"key": "team", "value": "a", "effect": "NoSchedule"}
    for name in ("w1", "w2"):
        api.create("/api/v1/nodes", {"metadata": {"name": name}, "spec": {"taints": [own]}})

    def waiting():
        assert all(own in node["spec"]["taints"] for node in api.nodes())
        return [node["metadata"]["name"] for node in api.nodes() if waiting_nodes.TAINT in node["spec"]["taints"]]

    assert waiting_nodes.mark(api, ["w1"], check_mode=True) == {"w1": True}
    assert waiting() == []
    waiting_nodes.mark(api, ["w1"], check_mode=False)
    assert waiting() == ["w1"]
    assert waiting_nodes.mark(api, ["w1"], check_mode=False) == {}
    waiting_nodes.mark(api, ["w2"], check_mode=False)
    assert waiting() == ["w2"]


def replica_set(api, name):
    """Return a function that starts one of its pods."""
    labels = {"app": name}
    spec = {
        "replicas": 2,
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": SPEC},
    }
    created = api.create("/apis/apps/v1/namespaces/default/replicasets", {"metadata": {"name": name}, "spec": spec})
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": name, "uid": created["metadata"]["uid"]}

    def start(node):
        metadata = {"name": f"{name}-{node}", "labels": labels, "ownerReferences": [{**owner, "controller": True}]}
        api.create(PODS, {"metadata": metadata, "spec": {**SPEC, "nodeName": node}})
        status = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
        api.request("PATCH", f"{PODS}/{name}-{node}/status", {"status": status}, MERGE)

    return start


def test_second_node_waits_until_a_workload_without_a_budget_has_replaced_its_first_pod(api):
    start_shop, start_guarded = replica_set(api, "shop"), replica_set(api, "guarded")
    for node in ("w1", "w2"):
        start_shop(node)
        start_guarded(node)
    budget = {"maxUnavailable": 1, "selector": {"matchLabels": {"app": "guarded"}}}
    api.create("/apis/policy/v1/namespaces/default/poddisruptionbudgets", {"metadata": {"name": "one"}, "spec": budget})
    before = {"ReplicaSet/default/shop": 2, "ReplicaSet/default/guarded": 2}

    def obstacles():
        return [(problem.subject, problem.found) for problem in drain_turns.obstacles(api, "w2", ["w1"], before)]

    assert obstacles() == [("ReplicaSet default/shop", "pods on w1, whose drain comes first")]
    api.delete(f"{PODS}/shop-w1")
    assert obstacles() == [("ReplicaSet default/shop", "1 Ready pods")]
    start_shop("w3")
    assert obstacles() == []
