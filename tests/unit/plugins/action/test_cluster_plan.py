# SPDX-License-Identifier: GPL-3.0-or-later
"""The return values of cluster_plan: the groups of each host, and the settings for etcd and the virtual address."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.action import cluster_plan
from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import static_pod as etcd_pod
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.plugin_utils._plan import build, conflicts
from ansible_collections.kubeadm.ha.plugins.plugin_utils._plan.action import input_problems, observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._plan.inventory import Inventory
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.hostvars import task_vars

LOOK = {
    "changed": False,
    "node_name": "cp1",
    "address": "192.0.2.11",
    "package_manager": "dnf",
    "kubeadm_files": [],
    "ca": None,
    "problems": [],
    "has_run": False,
    "identity": None,
    "endpoint": {"answers": False, "ca": None, "error": None},
    "api": None,
    "etcd": None,
}


WANTED = build.Wanted(versions.parse("1.20.2"), "192.0.2.10:6443", frozenset({"cp1", "cp2"}))


def test_failed_node_info_replaces_the_error_for_a_silent_host() -> None:
    silent = [
        Problem(host, "connection", "no answer", "one", "Start it.", conflicts.UNREACHABLE) for host in ("w1", "w2")
    ]
    looks = {"cp1": LOOK, "w1": {"failed": True, "msg": "No space left on device"}, "w2": {"unreachable": True}}
    first, second = cluster_plan.with_module_errors(silent, looks)
    assert (first.host, first.found) == ("w1", "No space left on device")
    assert second == silent[1]


def step(action: str, role: str = build.CONTROL_PLANE) -> dict[str, Any]:
    wanted = build.Step(action, role, "why", "n", "a", prepared=True)
    return cluster_plan._host(wanted, build.Observation("n", "a", "zypper"))


@pytest.mark.parametrize("action", [phases.INITIALISE, phases.RESUME])
def test_groups_of_the_first_control_plane(action: str) -> None:
    assert step(action)["groups"] == ["plan_initialise"]


@pytest.mark.parametrize("action", [phases.JOIN, phases.REJOIN, phases.FINISH])
@pytest.mark.parametrize(("role", "name"), [(build.CONTROL_PLANE, "control_plane"), (build.WORKER, "worker")])
def test_groups_of_a_host_that_joins(action: str, role: str, name: str) -> None:
    found = step(action, role)
    assert found["groups"] == ["plan_join", f"plan_join_{name}"]
    assert found["join_role"] == f"{name}_join"


@pytest.mark.parametrize(("action", "role"), [(phases.NOTHING, build.WORKER), (build.BALANCE, build.LOAD_BALANCER)])
def test_host_without_a_step_has_no_group(action: str, role: str) -> None:
    assert step(action, role)["groups"] == []


def test_group_for_the_preparation() -> None:
    assert cluster_plan._host(build.Step(phases.NOTHING, build.WORKER, "why"), None)["groups"] == ["plan_prepare"]


def test_group_for_interrupted_packages() -> None:
    look = observation({**LOOK, "packages_interrupted": True})
    found = cluster_plan._host(build.Step(phases.NOTHING, build.WORKER, "why", prepared=True), look)
    assert found["groups"] == ["plan_interrupted_packages"]


def test_new_kubelet_flags_for_a_node_with_a_wrong_address() -> None:
    kubelet = {"flags": 'KUBELET_KUBEADM_ARGS=""\n'}
    look = build.Observation("w1", "192.0.2.21", machine={"addresses": ["192.0.2.21"]}, kubelet=kubelet)
    corrected = build.Step(phases.NOTHING, build.WORKER, "why", changes_address=True, prepared=True)
    assert cluster_plan._host(corrected, look)["groups"] == ["plan_node_address"]
    assert cluster_plan._kubelet(WANTED, corrected, "w1", {"w1": look}) == {
        "node_ip": "192.0.2.21",
        "resolv_conf": "",
        "kubelet_flags": 'KUBELET_KUBEADM_ARGS="--node-ip=192.0.2.21"\n',
    }


def test_group_for_expired_keys() -> None:
    look = observation({**LOOK, "expired_keys": ["/k.asc"]})
    found = cluster_plan._host(build.Step(phases.NOTHING, build.WORKER, "why", prepared=True), look)
    assert found["groups"] == ["plan_expired_keys"]


def test_return_value_for_a_host() -> None:
    assert step(phases.JOIN, build.WORKER) == {
        "action": phases.JOIN,
        "plan": "join as worker",
        "role": build.WORKER,
        "reason": "why",
        "node_name": "n",
        "address": "a",
        "package_manager": "zypper",
        "join_role": "worker_join",
        "groups": ["plan_join", "plan_join_worker"],
    }


def test_groups_for_changes_of_the_cluster_have_only_nodes() -> None:
    roles = {"w1": build.WORKER, "w2": build.WORKER, "etcd1": build.ETCD_MEMBER}
    steps = {host: SimpleNamespace(role=role, node_name=f"{host}.example.com") for host, role in roles.items()}
    made = build.Plan(steps, spreads_dns=True, cordoned=["w2.example.com"])
    assert {host: cluster_plan._groups_besides(WANTED, made, host) for host in steps} == {
        "w1": ["plan_network", "plan_dns"],
        "w2": ["plan_network", "plan_uncordon", "plan_dns"],
        "etcd1": [],
    }
    assert cluster_plan._groups_besides(WANTED, build.Plan(steps, applies_network=False), "w1") == []


def test_group_for_client_certificates_of_etcd() -> None:
    made = build.Plan()
    made.etcd.clients = ["cp1"]
    assert cluster_plan._groups_besides(WANTED, made, "cp1") == ["plan_etcd_client"]
    assert cluster_plan._groups_besides(WANTED, made, "cp2") == []


@pytest.mark.parametrize("action", [phases.START, phases.ADD, phases.NOTHING])
def test_etcd_host_is_in_no_group_for_joins(action: str) -> None:
    found = step(action, build.ETCD_MEMBER)
    assert (found["action"], found["role"], found["groups"]) == (action, "etcd member", [])


def test_return_value_for_etcd() -> None:
    made = build.Plan()
    made.etcd.places["etcd1"] = etcd_pod.Place("etcd1", "192.0.2.21", 12379, 12380)
    made.etcd.endpoints, made.etcd.authority = ["https://192.0.2.21:12379"], "etcd1"
    assert cluster_plan._etcd(WANTED, made) == {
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


def inventory(scope: list[str], hostvars: dict[str, Any] | None = None, **variables: Any) -> Inventory:
    """An inventory with a virtual IP, and with one or two hosts in each group."""
    groups = {"control_plane": ["cp2", "cp1"], "workers": ["w1"], "load_balancers": ["lb1", "lb2"], "etcd": ["etcd1"]}
    names = [name for hosts in groups.values() for name in hosts]
    variables = {"cluster_virtual_ip": "192.0.2.10", **variables}
    known = {name: {**variables, **(hostvars or {}).get(name, {})} for name in names}
    return Inventory({**groups, "scope": scope}, task_vars(known), Templar(None))


def test_a_node_can_have_an_address_of_the_pod_subnet() -> None:
    """Only the hosts show whether it is a new node. build.make refuses those."""
    known = inventory(["cp1"], {"cp1": {"cluster_node_address": "10.244.0.11"}}, cluster_kubernetes_version="1.36.2")
    assert "SubnetOverlap" not in {problem.code for problem in input_problems(known)}


@pytest.mark.parametrize(
    ("scope", "outside"),
    [
        (["cp1", "cp2", "w1", "lb1", "lb2", "etcd1"], []),
        (["w1"], ["cp1", "cp2"]),
        (["lb1"], ["cp1", "cp2", "lb2"]),
        (["cp1"], ["cp2", "etcd1"]),
        (["etcd1"], ["cp1", "cp2"]),
    ],
)
def test_hosts_outside_the_run_whose_state_is_needed(scope: list[str], outside: list[str]) -> None:
    known = inventory(scope)
    assert cluster_plan._outside(known, cluster_plan._virtual_ip_hosts(known)) == outside


def test_hosts_for_the_virtual_address() -> None:
    assert cluster_plan._virtual_ip_hosts(inventory(["lb1"])) == dict.fromkeys(
        ("lb1", "lb2"), {"address": "192.0.2.10", "router_id": 10}
    )
    in_pods = inventory(["lb1"], cluster_virtual_ip_provider="kube-vip")
    assert set(cluster_plan._virtual_ip_hosts(in_pods)) == {"cp1", "cp2"}
    assert cluster_plan._virtual_ip_hosts(inventory(["lb1"], cluster_virtual_ip="")) == {}


def test_error_does_not_contain_the_password() -> None:
    secret = "l3ngthy-secret"
    hostvars = {name: {"cluster_virtual_ip_password": secret} for name in ("lb1", "lb2")}
    (problem,) = inventory(["lb1"], hostvars).virtual_ip("192.0.2.10")
    assert "found 14 characters" in str(problem)
    assert secret not in str(problem)
    (problem,) = inventory(["lb1"], {"lb1": {"cluster_virtual_ip_password": "short"}}).virtual_ip("192.0.2.10")
    assert problem.found == "different values on the hosts"


@pytest.mark.parametrize(("in_pods", "group"), [(False, "plan_virtual_ip"), (True, "plan_kube_vip")])
def test_group_for_the_virtual_address(in_pods: bool, group: str) -> None:
    wanted = SimpleNamespace(virtual_ip=SimpleNamespace(in_pods=in_pods))
    made = build.Plan(virtual_ip_hosts={"lb1": {}})
    assert cluster_plan._groups_besides(wanted, made, "lb1") == [group]
    assert cluster_plan._groups_besides(wanted, made, "lb2") == []
    assert cluster_plan._groups_besides(SimpleNamespace(virtual_ip=None), made, "lb1") == []
