# SPDX-License-Identifier: GPL-3.0-or-later
"""The presets for policies, storage and the gateway, beside what a cluster has."""

import json
from dataclasses import replace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._helm import preset_objects as objects
from ansible_collections.kubeadm.ha.plugins.module_utils._helm.releases import Revision
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import action
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle import artifacts, helm
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.charts import chart_steps, preset_conflicts
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.inventories import inventory

ALL = {"cluster_network_policy": True, "cluster_storage": "local-path", "cluster_gateway": "traefik"}
STORAGE, GATEWAY = "local-path-provisioner", "traefik"


def wanted(**variables):
    found = inventory(**{"cluster_kubernetes_version": "1.34.3", **variables})
    assert action.input_problems(found) == []
    return action.wanted_of({"network_objects": [], "scope": found.scope}, found)


def a_class(name, default, kind="StorageClass"):
    notes = {f"{kind.lower()}.kubernetes.io/is-default-class": json.dumps(default)}
    return {"kind": kind, "metadata": {"name": name, "annotations": notes}, "spec": {"controller": f"k8s.io/{name}"}}


def installation(preset, present=(), coming=(), **entry):
    release = wanted(**ALL, cluster_charts=[{"name": preset, **entry}]).preset(preset)
    state = {"missing": [], "faults": [], "classes": [*map(objects.describe_class, present)]}
    own = a_class("local-path", False) if preset == STORAGE else a_class("traefik", True, "IngressClass")
    source = Observation("cp1", "", releases={"add_ons": {release.key: state}})
    return chart_steps.Step(release, "install", ""), source, {release.key: [own], "other/chart": coming}


def test_none_is_in_every_cluster_and_released_entries_keep_their_namespace():
    assert wanted().charts == ()
    assert [one.key for one in wanted(cluster_charts=[{"name": "traefik", "state": "absent"}]).charts] == [
        "default/traefik"
    ]


@pytest.mark.parametrize("entries", [(), ("metallb",), ("traefik", "gateway-api", "metallb")])
def test_gateway_follows_its_definitions_and_its_addresses(entries):
    found = wanted(**ALL, cluster_metallb_addresses=["192.0.2.100"], cluster_charts=[{"name": one} for one in entries])
    assert [one.name for one in found.charts][-1] == "traefik"
    assert "hostPort" not in found.preset(GATEWAY).for_helm


@pytest.mark.parametrize(
    ("network", "installs"), [("bridge", True), ("flannel", True), ("calico", False), ("cilium", False)]
)
def test_network_that_enforces_policies_gets_no_second_enforcer(network, installs):
    assert bool(wanted(**ALL, cluster_network=network).preset("kube-router")) is installs


@pytest.mark.parametrize(
    ("given", "subject"),
    [
        ({"cluster_network": "none"}, "cluster_network_policy"),
        ({"cluster_kubernetes_version": "1.30.3"}, "cluster_gateway"),
        ({"cluster_storage": "longhorn"}, "cluster_storage"),
        ({"cluster_gateway": True}, "cluster_gateway"),
        ({"cluster_service_subnet": "all"}, "cluster_service_subnet"),
    ],
)
def test_what_cannot_work_is_refused(given, subject):
    found = inventory(**{"cluster_kubernetes_version": "1.34.3", **ALL, **given})
    assert [one.subject for one in action.input_problems(found)] == [subject]


@pytest.mark.parametrize(
    ("present", "coming", "values", "is_default"),
    [
        ([a_class("nfs", False)], [], {}, True),
        ([a_class("nfs", True)], [], {}, False),
        ([], [a_class("longhorn", True)], {}, False),
        ([a_class("local-path", False)], [], {}, False),
        ([a_class("nfs", True)], [], {"storageClass": {"defaultClass": True}}, True),
    ],
)
def test_class_is_the_default_unless_there_is_one(present, coming, values, is_default):
    step, *rest = installation(STORAGE, present, coming, values=values)
    release = preset_conflicts.beside_others(step, *rest).release
    assert json.loads(release.for_helm)["storageClass"]["defaultClass"] is is_default
    assert helm.digest(release) == helm.digest(step.release)  # a class that appears later causes no upgrade


def test_other_ingress_controller_keeps_its_ingresses():
    given = installation(GATEWAY, [a_class("ingress-nginx", False, "IngressClass")])
    values = json.loads(preset_conflicts.beside_others(*given).release.for_helm)
    assert values["ingressClass"] == {"isDefaultClass": False}
    assert values["providers"]["kubernetesIngress"]["ingressClass"] == "traefik"
    assert [one.status for one in preset_conflicts.conflicts(*given)] == ["warn"]


def test_class_of_kubespray_with_the_same_name_is_refused_by_the_plan():
    assert [
        one.status for one in preset_conflicts.conflicts(*installation(STORAGE, [a_class("local-path", True)]))
    ] == ["fail"]


def test_gateway_never_takes_the_port_of_the_api():
    found = replace(wanted(**ALL), endpoint="192.0.2.10:443", load_balancers=frozenset({"cp1"}))
    seen = {"w1": Observation("w1", "", machine={"listening": [22, 80]})}
    taken = [(one.status, one.problem.host, one.problem.subject) for one in preset_conflicts.taken_ports(found, seen)]
    assert taken == [("fail", "cp1", "port 443"), ("warn", "w1", "port 80")]


def test_plan_lists_each_policy_and_tells_that_a_removed_variable_uninstalls_nothing():
    names = [f"shop/policy-{number}" for number in range(30)]
    lines = preset_conflicts.network_lines(wanted(**ALL), {"network": "bridge", "ignored_policies": names})
    assert [line.split()[2] for line in lines[1:]] == names
    assert "It stays" in preset_conflicts.network_lines(wanted(), {"network": "bridge"})[0]


@pytest.mark.parametrize(("variables", "actions"), [(ALL, ["repair"]), ({}, [])])
def test_deleted_objects_are_restored_only_for_a_preset(variables, actions):
    entry = {"name": "traefik", "namespace": "traefik", "chart": "oci://example.com/traefik", "version": "1.0.0"}
    release = wanted(**variables, cluster_charts=[entry]).charts[-1]
    source = Observation("cp1", "", releases={"add_ons": {release.key: {"missing": ["Service traefik/traefik"]}}})
    found = {release.key: Revision(1, "deployed", 0, "1.0.0", "same")}
    steps = chart_steps.decide([release], {release.key: "same"}, found, preset_conflicts.missing([release], source))
    assert [one.action for one in steps] == actions


def test_definitions_come_from_a_mirror_with_the_same_checksum():
    entry = {"name": "gateway-api", "repository": "https://mirror.example.com/gateway/"}
    found = artifacts.chart(wanted(**ALL, cluster_charts=[entry]).preset("gateway-api"))
    assert found.source == "https://mirror.example.com/gateway/v1.5.1/standard-install.yaml"
    assert found.sha256 == artifacts.chart(wanted(**ALL).preset("gateway-api")).sha256 != ""


def test_objects_are_found_by_their_own_metadata():
    manifest = """---
kind: RoleBinding
apiVersion: rbac.authorization.k8s.io/v1
metadata:
  labels:
    name: label

  name: "own"
roleRef:
  kind: Role
  name: other
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: fast"""
    assert [path for _title, path in objects.paths(manifest, "home")] == [
        "/apis/rbac.authorization.k8s.io/v1/namespaces/home/rolebindings/own",
        "/apis/storage.k8s.io/v1/storageclasses/fast",
    ]
