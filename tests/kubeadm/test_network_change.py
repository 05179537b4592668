# SPDX-License-Identifier: GPL-3.0-or-later
"""Steps of a change of the pod network against a real API server."""

from dataclasses import replace

import api_server
import pytest
from support import eventually

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import records
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import descriptions, object_removal
from ansible_collections.kubeadm.ha.plugins.module_utils._networks.change import (
    FORMER,
    NEXT,
    RECORD,
    NetworkChange,
    Side,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._networks.change_steps import Steps

CHANGE = NetworkChange(Side("bridge"), Side("cilium"), "10.244.0.0/16", "10.244.0.0/16", ["10.244.128.0/17"])
POLICIES = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies"
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
NAMESPACE = "/api/v1/namespaces/default"


@pytest.fixture(scope="module")
def api(tmp_path_factory):
    with api_server.running(tmp_path_factory.mktemp("api")) as client:
        yield client


def policy(name):
    return {"metadata": {"name": name}, "spec": {"podSelector": {}}}


def refusal_of_a_new_policy(api):
    try:
        api.create(f"{POLICIES}?dryRun=All", policy("new"))
    except RequestFailed as error:
        return str(error)
    return ""


@pytest.mark.parametrize("target", [FORMER, NEXT])
def test_new_policies_are_refused_until_the_change_has_ended(api, target):
    if not any(kind["name"] == "validatingadmissionpolicies" for kind in admission_kinds(api)):
        pytest.skip("needs Kubernetes 1.30")
    api.create(POLICIES, policy("present"))
    Steps(api, CHANGE, NEXT, 1).start()
    eventually(lambda: "after change_network.yml has ended" in refusal_of_a_new_policy(api), "the API refuses it")

    steps = Steps(api, CHANGE, target, 1)
    steps.begin()
    assert len(api.get(POLICIES)["items"]) == 2
    changed = {"spec": {"podSelector": {"matchLabels": {"app": "shop"}}}}
    api.request("PATCH", f"{POLICIES}/present", changed, "application/merge-patch+json")

    steps.end()
    eventually(lambda: not refusal_of_a_new_policy(api), "the API accepts it")
    assert [entry["metadata"]["name"] for entry in api.each(POLICIES)] == ["present"]
    api.delete(f"{POLICIES}/present")


def admission_kinds(api):
    return api.get("/apis/admissionregistration.k8s.io/v1")["resources"]


def test_way_back_is_not_given_up_while_a_pod_uses_it_and_is_not_asked_for_afterwards(api):
    api.create(f"{NAMESPACE}/serviceaccounts", {"metadata": {"name": "default"}})
    spec = {"nodeName": "w1", "containers": [{"name": "main", "image": "shop"}]}
    api.create(f"{NAMESPACE}/pods", {"metadata": {"name": "shop"}, "spec": spec})
    status = {"status": {"phase": "Running", "podIP": "10.244.1.5"}}
    api.request("PATCH", f"{NAMESPACE}/pods/shop/status", status, "application/merge-patch+json")

    with pytest.raises(Refusal, match="pods that still use it on w1"):
        Steps(api, CHANGE, NEXT, 1).commit()
    assert not records.read(api, RECORD)

    Steps(api, replace(CHANGE, leaving=FORMER), NEXT, 1).commit()


def test_removal_of_cilium_keeps_the_definitions_of_tetragon(api):
    version = {"name": "v2", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    for plural, kind in (("ciliumnodes", "CiliumNode"), ("tracingpolicies", "TracingPolicy")):
        spec = {"group": "cilium.io", "scope": "Cluster", "names": {"plural": plural, "kind": kind}}
        api.create(DEFINITIONS, {"metadata": {"name": f"{plural}.cilium.io"}, "spec": {**spec, "versions": [version]}})

    object_removal.delete_containers(api, descriptions.CILIUM, ())

    eventually(lambda: not api.find(f"{DEFINITIONS}/ciliumnodes.cilium.io"), "the definition of Cilium is gone")
    assert "deletionTimestamp" not in api.get(f"{DEFINITIONS}/tracingpolicies.cilium.io")["metadata"]
