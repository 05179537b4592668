# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster's CAs are published in the API. Then the system's pods restart to read them.

The module cluster_ca_published does this.
"""

from __future__ import annotations

import base64
import copy
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig, published_ca
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import CLUSTER_INFO
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.published_ca import PublishedCA
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.certificates import authority

OLD, NEW = authority().pem, authority().pem
PROXY = "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy"
READY = {"observedGeneration": 1, "desiredNumberScheduled": 1, "updatedNumberScheduled": 1, "numberAvailable": 1}


def workload(name: str, priority: str) -> dict[str, Any]:
    template = {"metadata": {}, "spec": {"priorityClassName": priority}}
    metadata = {"namespace": "kube-system", "name": name, "generation": 1}
    return {"metadata": metadata, "spec": {"template": template}, "status": READY}


def pod(name: str, created: str, annotations: dict[str, str]) -> dict[str, Any]:
    token = {"projected": {"sources": [{"serviceAccountToken": {}}]}}
    metadata = {"namespace": "default", "name": name, "creationTimestamp": created, "annotations": annotations}
    return {"metadata": metadata, "spec": {"volumes": [token]}, "status": {"phase": "Running"}}


class Api:
    """An API server with these objects. ``for_pods`` are the CAs that its controller manager has published."""

    def __init__(self, for_pods: str) -> None:
        info = kubeconfig.render(cluster="", user="", config=kubeconfig.Kubeconfig("https://192.0.2.1:6443", OLD))

        def config_map(name: str, data: dict[str, str]) -> dict[str, Any]:
            return {"metadata": {"namespace": "kube-system", "name": name}, "data": data}

        self.other_namespaces: list[dict[str, Any]] = []
        self.objects: dict[str, Any] = {
            CLUSTER_INFO: config_map("cluster-info", {"kubeconfig": info}),
            published_ca.AUTHENTICATION: config_map("authentication", {"client-ca-file": OLD + NEW}),
            published_ca.FOR_PODS: config_map("root", {"ca.crt": for_pods}),
            PROXY: workload("kube-proxy", "system-node-critical"),
            "/apis/apps/v1/deployments": {"items": []},
            published_ca.TOKENS: {"items": []},
            "/api/v1/pods": {"items": []},
        }

    def each(self, path):
        return self.get(path)["items"]

    def get(self, path: str) -> Any:
        if path == "/apis/apps/v1/daemonsets":
            return {"items": [self.objects[PROXY], workload("agent", "")]}
        if path == published_ca.ALL_FOR_PODS:
            return {"items": [self.objects[published_ca.FOR_PODS], *self.other_namespaces]}
        return copy.deepcopy(self.objects[path])

    find = get

    def replace(self, path: str, wanted: Any) -> None:
        self.objects[path] = wanted

    def request(self, _method: str, path: str, body: Any, _kind: str) -> None:
        self.objects[path]["spec"]["template"]["metadata"] = body["spec"]["template"]["metadata"]


def test_joining_nodes_api_servers_and_pods_get_the_ca() -> None:
    api = Api(for_pods=NEW)
    published = PublishedCA(api, NEW)  # type: ignore[arg-type]
    assert len(published.differing()) == 3
    published.publish(0)
    assert kubeconfig.parse(api.objects[CLUSTER_INFO]["data"]["kubeconfig"]).ca == NEW
    assert api.objects[published_ca.AUTHENTICATION]["data"]["client-ca-file"] == NEW
    assert published.differing() == []


def test_pods_do_not_restart_before_the_controller_manager_has_published_it() -> None:
    api = Api(for_pods=OLD)
    with pytest.raises(Refusal) as refusal:
        PublishedCA(api, OLD + NEW).publish(0)  # type: ignore[arg-type]
    assert [problem.code for problem in refusal.value.problems] == ["FormerCA"]
    assert api.objects[PROXY]["spec"]["template"]["metadata"] == {}


def test_pods_do_not_restart_before_their_own_namespace_has_it() -> None:
    api = Api(for_pods=OLD + NEW)
    api.other_namespaces = [{"data": {"ca.crt": OLD}}]
    with pytest.raises(Refusal):
        PublishedCA(api, OLD + NEW).publish(0)  # type: ignore[arg-type]
    assert api.objects[PROXY]["spec"]["template"]["metadata"] == {}


def test_pods_do_not_restart_before_the_secrets_with_their_tokens_have_it() -> None:
    api = Api(for_pods=OLD + NEW)
    api.objects[published_ca.TOKENS] = {"items": [{"data": {"ca.crt": base64.b64encode(OLD.encode()).decode()}}]}
    with pytest.raises(Refusal):
        PublishedCA(api, OLD + NEW).publish(0)  # type: ignore[arg-type]
    assert api.objects[PROXY]["spec"]["template"]["metadata"] == {}


def test_cluster_without_cluster_info_is_no_error() -> None:
    api = Api(for_pods=NEW)
    del api.objects[CLUSTER_INFO]["data"]
    PublishedCA(api, NEW).publish(0)  # type: ignore[arg-type]
    assert "data" not in api.objects[CLUSTER_INFO]


def test_changed_order_of_the_cas_restarts_no_pod() -> None:
    api = Api(for_pods=OLD + NEW)
    PublishedCA(api, OLD + NEW).publish(0)  # type: ignore[arg-type]
    assert PublishedCA(api, NEW + OLD).differing() == ["ConfigMap kube-system/cluster-info"]  # type: ignore[arg-type]


def test_pods_that_started_before_are_listed() -> None:
    api = Api(for_pods=OLD + NEW)
    published = PublishedCA(api, OLD + NEW)  # type: ignore[arg-type]
    published.publish(0)
    mark = api.objects[PROXY]["spec"]["template"]["metadata"]["annotations"]
    pods = [pod("old", "2026-12-20T08:00:00Z", {}), pod("proxy", "2026-12-20T09:00:00Z", mark)]
    api.objects["/api/v1/pods"] = {"items": [*pods, pod("new", "2026-12-20T10:00:00Z", {})]}
    assert published.former_pods() == ["default/old"]


@pytest.mark.parametrize(
    ("spec", "status", "done"),
    [
        ({}, READY, True),
        ({}, {**READY, "observedGeneration": 0}, False),
        ({}, {**READY, "numberAvailable": 0}, False),
        ({"updateStrategy": {"type": "OnDelete"}}, {**READY, "updatedNumberScheduled": 0}, True),
        (
            {"replicas": 2},
            {"observedGeneration": 1, "replicas": 3, "updatedReplicas": 2, "availableReplicas": 3},
            False,
        ),
        ({"replicas": 2}, {"observedGeneration": 1, "replicas": 2, "updatedReplicas": 2, "availableReplicas": 2}, True),
    ],
)
def test_restart_is_complete_when_all_pods_are_new(spec: dict[str, int], status: dict[str, int], done: bool) -> None:
    assert published_ca.is_rolled_out({"metadata": {"generation": 1}, "spec": spec, "status": status}) is done
