# SPDX-License-Identifier: GPL-3.0-or-later
"""What the complete plan adds to the steps: causes of errors, settings, labels, groups and return values."""

from __future__ import annotations

import json
from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import static_pod as etcd_pod
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import approval
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import module_errors
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.plan import Plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Details, VirtualIp, Wanted
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build, checks, site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import steps as site_steps
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import conflicts
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import EtcdLook, Observation
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster

WANTED = Wanted(versions.parse("1.20.2"), "192.0.2.10:6443", frozenset({"cp1", "cp2"}))
LOOK = Observation("n", "a", "zypper")


def test_each_check_is_in_one_list() -> None:
    listed = [
        check for value in vars(checks).values() if isinstance(value, tuple) for check in value if callable(check)
    ]
    defined = [
        one for one in vars(checks).values() if getattr(one, "__annotations__", {}).get("return") == "ErrorsAndWarnings"
    ]
    assert len(listed) == len(defined) > 0
    assert set(listed) == set(defined)


def test_failed_node_info_replaces_the_error_for_a_silent_host() -> None:
    cluster = SimulatedCluster(1, 2)
    failed = module_errors({"w1": {"failed": True, "msg": "No space left on device"}})
    first, second = site.make(cluster.wanted(), {**cluster.looks(), "w1": None, "w2": None}, failed=failed).refusals
    assert (first.host, first.found) == ("w1", "No space left on device")
    assert (second.host, second.code) == ("w2", conflicts.UNREACHABLE)


def test_expired_certificates_replace_the_error_for_silent_api_servers() -> None:
    cluster = SimulatedCluster(1, 0).converge()
    seen = {host: look and replace(look, api_answers=False) for host, look in cluster.looks().items()}
    expired = [Problem("cp1", "certificates", "apiserver", "valid ones", "Renew them.", "CertificateExpired")]
    assert [problem.code for problem in site.make(cluster.wanted(), seen).refusals] == ["NoAPIServer"]
    assert site.make(cluster.wanted(), seen, expired=expired).refusals == expired


def test_changed_settings_and_labels_have_their_lines_and_groups() -> None:
    cluster = SimulatedCluster(1, 2).converge()
    found: dict[str, Any] = {
        "settings": {"kubelet": "maxPods: 110"},
        "kubelet": {"configuration": "maxPods: 110"},
        "labels": json.dumps({"w1": {"metadata": {}}, "w2": {"metadata": {}}}),
    }
    seen = {host: look and replace(look, **found) for host, look in cluster.looks().items()}
    details = Details(
        applied={**Details().applied, "cluster_kubelet_configuration": {"maxPods": 50}},
        patches={"w2": {"kubeletconfiguration.yaml": {"maxPods": 110}}},
        nodes={"w1": {"labels": {"zone": "a"}}},
    )
    wanted = cluster.wanted(details=details)
    made = site.make(wanted, seen)
    assert {host for host, groups in made.groups.items() if "plan_kubelet_settings" in groups} == {"cp1", "w1", "w2"}
    assert made.settings.kubelets["w2"] == "maxPods: 110"  # it only gets the file of its patch
    assert {host for host, groups in made.groups.items() if "plan_labels" in groups} == {"w1"}
    printed = approval.lines(Plan(made.work).changes)
    assert "Step for cp1, w1: change kubelet maxPods: 110 → 50" in printed
    assert "Step for w1: add the label zone=a" in printed
    assert "maxPods: 110 → 50" not in site.text(wanted, made)


def returned(
    action: str, role: str = build.CONTROL_PLANE, look: Observation = LOOK, wanted: Wanted = WANTED, **more: bool
) -> dict[str, Any]:
    """The return value for a host with this step."""
    step = replace(build.Step(action, role, "why", "n", "a", prepared=True), **more)  # type: ignore[arg-type]
    made = build.Plan({"h": step}, applies_network=False, voters=len(wanted.control_plane))
    made.work = site_steps.of(wanted, {"h": look}, made)
    return dict(site.result(wanted, {"h": look}, made)["hosts"]["h"])


@pytest.mark.parametrize("action", [phases.INITIALISE, phases.RESUME])
def test_groups_of_the_first_control_plane(action: str) -> None:
    assert returned(action)["groups"] == ["plan_initialise"]


@pytest.mark.parametrize("action", [phases.JOIN, phases.REJOIN, phases.FINISH])
@pytest.mark.parametrize(("role", "name"), [(build.CONTROL_PLANE, "control_plane"), (build.WORKER, "worker")])
def test_groups_of_a_host_that_joins(action: str, role: str, name: str) -> None:
    found = returned(action, role)
    assert found["groups"] == ["plan_join", f"plan_join_{name}"]
    assert found["join_role"] == f"{name}_join"
    sealed = returned(action, role, wanted=replace(WANTED, details=Details(sealed=True)))
    assert ("plan_receive" in sealed["groups"]) == (role == build.CONTROL_PLANE)


@pytest.mark.parametrize(("action", "role"), [(phases.NOTHING, build.WORKER), (build.BALANCE, build.LOAD_BALANCER)])
def test_host_without_a_step_has_no_group(action: str, role: str) -> None:
    assert returned(action, role)["groups"] == []


def test_group_for_the_preparation() -> None:
    assert returned(phases.NOTHING, prepared=False)["groups"] == ["plan_prepare"]


@pytest.mark.parametrize("difference", ["kubelet.service", "an interrupted preparation"])
def test_only_a_node_that_has_joined_gets_its_stopped_kubelet_started(difference):
    stopped = replace(LOOK, preparation={"differences": [difference], "plan": []})
    assert "plan_kubelet_start" in returned(phases.NOTHING, look=stopped, prepared=False)["groups"]
    assert "plan_kubelet_start" not in returned(phases.REJOIN, look=stopped, prepared=False)["groups"]


@pytest.mark.parametrize(
    ("data", "starts"), [({"formed": True}, True), ({}, False), ({"formed": True, "began_alone": True}, False)]
)
def test_kubelet_starts_no_member_of_etcd_without_its_data(data, starts):
    etcd = replace(LOOK.etcd, flags={"name": "n"}, **data)
    stopped = replace(LOOK, preparation={"differences": ["kubelet.service"], "plan": []}, etcd=etcd)
    assert ("plan_kubelet_start" in returned(phases.NOTHING, build.CONTROL_PLANE, look=stopped)["groups"]) == starts


def test_kubelet_starts_the_only_member_of_etcd():
    etcd = replace(LOOK.etcd, flags={"name": "n"}, formed=True, began_alone=True)
    stopped = replace(LOOK, preparation={"differences": ["kubelet.service"], "plan": []}, etcd=etcd)
    single = replace(WANTED, control_plane=frozenset({"h"}))
    assert "plan_kubelet_start" in returned(phases.NOTHING, look=stopped, wanted=single)["groups"]


def test_kubelet_starts_no_new_cluster_of_etcd_beside_members_that_the_inventory_lacks():
    cluster = SimulatedCluster(3, 0).converge()
    wanted, look = replace(cluster.wanted(), control_plane=frozenset({"cp1"})), cluster.looks()["cp1"]
    etcd = EtcdLook(flags={"name": "cp1"}, formed=True, began_alone=True)
    silent = replace(look, etcd=etcd, members=(), api_answers=False)
    stopped = replace(silent, preparation={"differences": ["kubelet.service"], "plan": []})
    made = build.Plan()
    build.decide(made, wanted, {"cp1": stopped})
    assert (made.voters, [one.code for one in made.refusals]) == (2, ["NoAPIServer"])
    made.steps["cp1"] = build.Step(phases.NOTHING, build.CONTROL_PLANE, "why", "cp1", "a")  # also without the refusal
    made.refusals = []
    made.work = site_steps.of(wanted, {"cp1": stopped}, made)
    assert "plan_kubelet_start" not in made.groups["cp1"]


def test_group_for_interrupted_packages() -> None:
    look = replace(LOOK, packages_interrupted=True)
    assert returned(phases.NOTHING, look=look)["groups"] == ["plan_interrupted_packages"]


def test_group_for_expired_keys() -> None:
    assert returned(phases.NOTHING, look=replace(LOOK, expired_keys=("/k.asc",)))["groups"] == ["plan_expired_keys"]


def test_new_kubelet_flags_for_a_node_with_a_wrong_address() -> None:
    kubelet = {"flags": 'KUBELET_KUBEADM_ARGS=""\n'}
    look = Observation("w1", "192.0.2.21", machine={"addresses": ["192.0.2.21"]}, kubelet=kubelet)
    found = returned(phases.NOTHING, build.WORKER, look, changes_address=True)
    assert found["groups"] == ["plan_node_address"]
    assert (found["node_ip"], found["resolv_conf"]) == ("192.0.2.21", "")
    assert found["kubelet_flags"] == 'KUBELET_KUBEADM_ARGS="--node-ip=192.0.2.21"\n'


def test_return_value_for_a_host() -> None:
    assert returned(phases.JOIN, build.WORKER) == {
        "action": phases.JOIN,
        "plan": "join as worker",
        "role": build.WORKER,
        "reason": "why",
        "node_name": "n",
        "address": "a",
        "package_manager": "zypper",
        "join_role": "worker_join",
        "groups": ["plan_join", "plan_join_worker"],
        "packages": [],
        "kernel_packages": [],
        "upstream_runtime": False,
        "has_runtime": False,
        "default_selinux": "permissive",
        "runtime_version": "",
        "node_ip": "",
        "resolv_conf": "",
        "kubelet_configuration": "",
        "added_patches": [],
        "added_kubelet_flags": [],
        "removed_patches": [],
        "removed_kubelet_flags": [],
        "settings_parts": [],
        "firewall": {},
        "etcd_folder": "",
        "former_endpoint": {},
        "images": [],
    }


def steps(**roles: str) -> dict[str, build.Step]:
    return {
        host: build.Step(phases.NOTHING, role, "why", f"{host}.example.com", prepared=True)
        for host, role in roles.items()
    }


def groups(made: build.Plan, wanted: Wanted = WANTED) -> dict[str, list[str]]:
    return replace(made, work=site_steps.of(wanted, {}, made)).groups


def test_groups_for_changes_of_the_cluster_have_only_nodes() -> None:
    hosts = steps(w1=build.WORKER, w2=build.WORKER, etcd1=build.ETCD_MEMBER)
    assert groups(build.Plan(hosts, spreads_dns=True, cordoned=["w2.example.com"])) == {
        "w1": ["plan_network", "plan_dns"],
        "w2": ["plan_network", "plan_uncordon", "plan_dns"],
        "etcd1": [],
    }
    assert groups(build.Plan(hosts, applies_network=False))["w1"] == []


def test_group_for_client_certificates_of_etcd() -> None:
    made = build.Plan(steps(cp1=build.CONTROL_PLANE, cp2=build.CONTROL_PLANE), applies_network=False)
    made.etcd.clients = ["cp1"]
    assert groups(made) == {"cp1": ["plan_etcd_client"], "cp2": []}


@pytest.mark.parametrize(("in_pods", "group"), [(False, "plan_virtual_ip"), (True, "plan_kube_vip")])
def test_group_for_the_virtual_address(in_pods: bool, group: str) -> None:
    wanted = replace(WANTED, virtual_ip=VirtualIp("192.0.2.10", 24, 10, in_pods))
    made = build.Plan(steps(lb1=build.LOAD_BALANCER, lb2=build.LOAD_BALANCER), virtual_ip_hosts={"lb1": {}})
    assert groups(made, wanted) == {"lb1": [group], "lb2": []}
    assert groups(made)["lb1"] == []


@pytest.mark.parametrize("action", [phases.START, phases.ADD, phases.NOTHING])
def test_etcd_host_is_in_no_group_for_joins(action: str) -> None:
    found = returned(action, build.ETCD_MEMBER)
    groups = ["plan_etcd_restart"] if action == phases.START else []
    assert (found["action"], found["role"], found["groups"]) == (action, "etcd member", groups)


def test_return_value_for_etcd() -> None:
    made = build.Plan()
    made.etcd.places["etcd1"] = etcd_pod.Place("etcd1", "192.0.2.21", 12379, 12380)
    made.etcd.endpoints, made.etcd.authority = ["https://192.0.2.21:12379"], "etcd1"
    assert site.result(WANTED, {}, made)["etcd"] == {
        "authority": "etcd1",
        "external": {
            "endpoints": ["https://192.0.2.21:12379"],
            "caFile": "/etc/kubernetes/pki/etcd/ca.crt",
            "certFile": "/etc/kubernetes/pki/apiserver-etcd-client.crt",
            "keyFile": "/etc/kubernetes/pki/apiserver-etcd-client.key",
        },
        "members": {
            "etcd1": {
                "name": "etcd1",
                "peer_url": "https://192.0.2.21:12380",
                "client_url": "https://192.0.2.21:12379",
            }
        },
        "initial_cluster": "etcd1=https://192.0.2.21:12380",
    }
