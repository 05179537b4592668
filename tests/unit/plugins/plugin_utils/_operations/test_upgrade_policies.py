# SPDX-License-Identifier: GPL-3.0-or-later
"""When an upgrade brings kube-router to a running cluster."""

import json
from dataclasses import asdict, replace
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._helm.releases import Revision
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads import enforcer_place
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import action
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import default_enforcer
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade import upgrade
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade.protections import network_policies, plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle import helm
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.inventories import inventory

KEY = "kube-system/kube-router"
FITS = {"crowded": {}, "rivals": []}
CLUSTER = Observation(
    "cp1",
    "192.0.2.11",
    api_answers=True,
    nodes={"cp1": {"ready": True}, "w1": {"ready": True}},
    network={"network": "bridge", "ignored_policies": []},
    releases={"enforcer_place": FITS},
)
DORMANT = replace(CLUSTER, network={"network": "bridge", "ignored_policies": ["shop/closed"]})


@pytest.fixture
def rendered(monkeypatch):
    """Unit tests have no Helm."""
    pod = {"kind": "Pod", "spec": {"containers": [{"name": "a", "image": "example.com/kube-router:v2"}]}}
    monkeypatch.setattr(helm.Helm, "objects", lambda *_arguments: [pod])


def decided(cluster, **variables):
    found = inventory(**variables)
    seen = {"cp1": cluster, "w1": Observation("w1", "192.0.2.21")}
    wanted = default_enforcer.kept(action.wanted_of({"network_objects": [], "scope": found.scope}, found), seen)
    made = upgrade.Upgrade(api_host="cp1", names={"cp1": "cp1", "w1": "w1"})
    return plan.decide([network_policies.offer(found, State(wanted, seen), made)], continues=False), wanted


def with_release(status):
    add_ons = {KEY: {"value_names": ["ipv4"]}}
    releases = {"revisions": {KEY: asdict(Revision(1, status, 0, "1.0.0", ""))}, "add_ons": add_ons}
    return replace(CLUSTER, network={"network": "bridge"}, releases=releases)


@pytest.mark.parametrize(
    ("cluster", "value", "is_optional"),
    [(CLUSTER, None, True), (DORMANT, True, False), (with_release("failed"), None, False)],
)
@pytest.mark.usefixtures("rendered")
def test_it_is_brought_to_all_nodes(cluster, value, is_optional):
    protections, wanted = decided(cluster, cluster_network_policy=value)
    (brought,) = protections.brought
    assert (brought.hosts, brought.options["is_optional"]) == (["cp1", "w1"], is_optional)
    assert [release.key for release in network_policies.wanted_after(wanted, protections).charts] == [KEY]


@pytest.mark.usefixtures("rendered")
def test_dormant_policies_need_a_choice():
    protections = decided(DORMANT)[0]
    (refusal,) = protections.refusals
    assert (refusal.code, refusal.subject, protections.brought) == ("ChoiceNeeded", "cluster_network_policy", [])


@pytest.mark.parametrize(
    ("cluster", "variables"),
    [
        (DORMANT, {"cluster_network_policy": False}),
        (CLUSTER, {"cluster_network": "none"}),
        (with_release("deployed"), {}),
    ],
)
def test_nothing_is_offered(cluster, variables):
    assert decided(cluster, **variables)[0] == plan.Protections()


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"releases": {"enforcer_place": {**FITS, "crowded": {"w1": "no free cpu"}}}}, "w1 has no free cpu"),
        ({"releases": {"enforcer_place": {**FITS, "rivals": ["calico/node:v3"]}}}, "another program"),
        ({"releases": {}}, "unknown"),
        ({"machine": {"listening": [20244]}}, "port 20244"),
        ({"machine": {"disks": {"/var/lib/containerd": {"size_mb": 1000, "free_mb": 400}}}}, "disk of cp1"),
        ({"nodes": {**CLUSTER.nodes, "w1": {"ready": False}}}, "not Ready: w1"),
        ({"nodes": {**CLUSTER.nodes, "w2": {"ready": True}}}, "leaves out w2"),
        ({"network": {}}, "site.yml"),
    ],
)
def test_obstacle_is_named_and_needs_no_choice(changes, reason):
    protections = decided(replace(DORMANT, **changes))[0]
    assert (protections.brought, protections.refusals) == ([], [])
    assert reason in protections.left_out[0].obstacle


@pytest.mark.usefixtures("rendered")
def test_bundle_without_the_image_leaves_it_out(tmp_path):
    (tmp_path / "index.json").write_text(json.dumps({"format": 1, "files": {}}))
    protections, wanted = decided(DORMANT, cluster_bundle=str(tmp_path))
    assert "Run bundle.yml" in protections.left_out[0].obstacle
    assert network_policies.wanted_after(wanted, protections).charts == ()


@pytest.mark.parametrize(("spare", "crowded"), [(0, {}), (-1, {"w1": "no free cpu"})])
def test_room_is_that_which_the_chart_requests(spare, crowded):
    values = Path(inventory().charts[0].chart, "values.yaml")
    requests = yaml.safe_load(values.read_text())["resources"]["requests"]
    cpu = f"{900 + int(requests['cpu'].removesuffix('m')) + spare}m"
    node = {"metadata": {"name": "w1"}, "status": {"allocatable": {**requests, "cpu": cpu, "pods": "2"}}}
    container = {"image": "quay.io/calico/node:v3", "resources": {"requests": {"cpu": "900m"}}}
    spec = {"nodeName": "w1", "hostNetwork": True, "containers": [container]}
    pods = [{"metadata": {}, "spec": spec, "status": {"phase": phase}} for phase in ("Running", "Succeeded")]
    api = SimpleNamespace(nodes=lambda: [node], each=lambda _path: pods)
    assert enforcer_place.observe(api) == {"crowded": crowded, "rivals": [container["image"]]}
