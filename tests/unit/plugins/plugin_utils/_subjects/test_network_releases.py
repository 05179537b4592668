# SPDX-License-Identifier: GPL-3.0-or-later
"""The known faults and demands of the releases of Calico and Cilium."""

import json
from dataclasses import asdict, replace

import pytest
import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._facts import machine
from ansible_collections.kubeadm.ha.plugins.module_utils._helm.releases import Revision
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import calico
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import action
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import preset_checks
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build, charts_and_images
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade import network_upgrade, upgrade
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.network import rollout
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.inventories import inventory

QEMU64 = "processor\t: 0\nflags\t\t: fpu sse sse2 lm pni cx16 x2apic hypervisor lahf_lm\n"
OLD_RULE = {"apiGroups": ["policy.networking.k8s.io"], "resources": ["adminnetworkpolicies"], "verbs": ["list"]}
NEW_RULE = {**OLD_RULE, "resources": ["clusternetworkpolicies"]}
POLICIES = ["AdminNetworkPolicy tenants"]


def objects(release):
    container = {"name": "calico-node", "image": f"quay.io/calico/node:{release}", "env": []}
    metadata = {"name": "calico-node"}
    return [
        {
            "apiVersion": "rbac.authorization.k8s.io/v1",
            "kind": "ClusterRole",
            "metadata": metadata,
            "rules": [NEW_RULE],
        },
        {
            "apiVersion": "apps/v1",
            "kind": "DaemonSet",
            "metadata": {**metadata, "namespace": "kube-system"},
            "spec": {"template": {"spec": {"containers": [container]}}},
        },
    ]


def wanted_of(found):
    return action.wanted_of({"network_objects": [], "scope": found.scope}, found)


def running(release, policies=(), cpuinfo=""):
    network = {"network": "calico", "release": release, "rules": [OLD_RULE]}
    network["admin_policies"] = None if policies is None else [*policies]
    lacking = {"lacking_cpu_flags": machine.lacking_cpu_flags(cpuinfo)}
    return Observation("cp1", "192.0.2.11", api_answers=True, has_run=True, network=network, machine=lacking)


@pytest.fixture
def with_calico(tmp_path):
    def make(release):
        (tmp_path / "calico.yml").write_text(yaml.safe_dump_all(objects(release)))
        manifests = [str(tmp_path / "calico.yml")]
        return inventory({"control_plane": ["cp1"]}, cluster_network="calico", cluster_network_manifests=manifests)

    return make


def of_site(found, cluster, *, repairs=False):
    plan = build.Plan(api_host="cp1")
    return charts_and_images.of_site(found, wanted_of(found), {"cp1": cluster}, plan, repairs=repairs)


def of_upgrade(found, cluster):
    plan = upgrade.Upgrade(api_host="cp1", names={"cp1": "cp1"})
    return network_upgrade.add_to_plan(plan, found, State(wanted_of(found), {"cp1": cluster}), is_requested=True), plan


@pytest.mark.parametrize(
    ("cluster", "release", "codes"),
    [
        (running("v3.31.7"), "v3.32.1", []),
        (running("v3.31.7", POLICIES), "v3.32.1", ["NetworkPolicyIgnored"]),
        (running("v3.31.7", None), "v3.32.1", ["NetworkPolicyIgnored"]),
        (running("v3.29.7", POLICIES), "v3.31.7", []),
        (running("v3.29.7", cpuinfo=QEMU64), "v3.31.7", ["CPUFeatures"]),
        (running("v3.29.7", cpuinfo=QEMU64), "v3.30.7", []),
        (running("v3.29.7", cpuinfo=QEMU64.replace("pni", "pni popcnt ssse3 sse4_1 sse4_2")), "v3.31.7", []),
        (running("v3.29.7", cpuinfo="Features\t: fp asimd\n"), "v3.31.7", []),
    ],
)
def test_calico_that_would_not_run_or_would_drop_policies_is_refused(with_calico, cluster, release, codes):
    found = with_calico(release)
    assert [error.code for error in of_site(found, cluster).errors] == codes
    assert [error.code for error in of_upgrade(found, cluster)[1].refusals] == codes
    assert of_site(found, cluster, repairs=True).errors == []


def test_new_cluster_on_an_old_processor_is_refused(with_calico):
    host = Observation("cp1", "192.0.2.11", machine=running("", cpuinfo=QEMU64).machine)
    (error,) = of_site(with_calico("v3.31.7"), host).errors
    assert (error.host, error.found) == ("cp1", "one without popcnt, sse4_1, sse4_2, ssse3")


@pytest.mark.parametrize(("release", "statuses"), [("v3.31.7", []), ("v3.32.1", ["fail"])])
def test_admin_policies_without_an_effect_fail_the_report(with_calico, release, statuses):
    state = State(wanted_of(with_calico(release)), {"cp1": running(release, POLICIES)})
    assert [finding.status for finding in preset_checks.ignored_policies(state)] == statuses


@pytest.mark.parametrize(
    ("answer", "expected"),
    [(None, []), ({"items": [{"metadata": {"name": "tenants"}}]}, POLICIES), (RequestFailed, None)],
)
def test_failed_request_does_not_count_as_no_policies(answer, expected):
    class Api:
        def get(self, _path):
            return {"items": []}

        def find(self, path):
            if not path.endswith("/adminnetworkpolicies"):
                return None
            if answer is RequestFailed:
                raise RequestFailed("too many requests")
            return answer

    assert calico.installation(Api())["admin_policies"] == expected


def test_former_agents_keep_their_permissions_also_in_a_repeated_run(with_calico):
    rules = of_upgrade(with_calico("v3.32.1"), running("v3.31.7"))[0].rules
    for _run in range(2):
        paused = objects("v3.32.1")
        rollout.pause_calico(paused, rules)
        rules = paused[0]["rules"]
        assert rules == [NEW_RULE, OLD_RULE]


def cilium(**entry):
    given = {"cluster_kubernetes_version": "1.36.2", "cluster_charts": [{"name": "cilium", **entry}]}
    return inventory({"control_plane": ["cp1"]}, cluster_network="cilium", **given)


@pytest.mark.parametrize(("values", "mode"), [({}, "split"), ({"envoy": {"xdsMode": "ads"}}, "ads")])
def test_envoy_avoids_the_mode_that_loops_and_is_paused_with_the_agent(values, mode):
    (release,) = cilium(values=values).charts
    assert json.loads(release.for_helm)["envoy"]["xdsMode"] == mode
    envoy = json.loads(rollout.paused_cilium(release).for_helm)["envoy"]
    assert (envoy["xdsMode"], envoy["updateStrategy"]["type"]) == (mode, "OnDelete")


@pytest.mark.parametrize(
    ("version", "mode", "warns"), [("1.20.0", "ads", True), ("1.20.0", "split", False), ("1.20.1", "ads", False)]
)
def test_running_cilium_that_can_loop_is_named(version, mode, warns):
    releases = {"revisions": {"kube-system/cilium": asdict(Revision(1, "deployed", 0, version, "same"))}}
    cluster = replace(running(""), network={"network": "cilium", "xds_mode": mode}, releases=releases)
    warnings = of_site(cilium(), cluster, repairs=True).warnings
    assert ["upgrade_network" in warning.action for warning in warnings] == [True] * warns
