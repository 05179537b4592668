# SPDX-License-Identifier: GPL-3.0-or-later
"""What cluster_plan reads from the inventory, and that recover_plan makes the same plan of it."""

from __future__ import annotations

from dataclasses import replace
from types import SimpleNamespace
from typing import Any

import pytest
from ansible.errors import AnsibleActionFail
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.action.internal import cluster_plan, recover_plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import action
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import input_problems
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import EtcdLook
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.hostvars import task_vars
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import ENDPOINT, SimulatedCluster


def inventory(scope: list[str], hostvars: dict[str, Any] | None = None, **variables: Any) -> Inventory:
    """An inventory with a virtual IP, and with one or two hosts in each group."""
    groups = {"control_plane": ["cp2", "cp1"], "workers": ["w1"], "load_balancers": ["lb1", "lb2"], "etcd": ["etcd1"]}
    names = [name for hosts in groups.values() for name in hosts]
    variables = {"cluster_virtual_ip": "192.0.2.10", **variables}
    known = {name: {**variables, **(hostvars or {}).get(name, {})} for name in names}
    return Inventory({**groups, "scope": scope}, task_vars(known), Templar(None))


def test_a_node_can_have_an_address_of_the_pod_subnet() -> None:
    """Only the hosts show whether it is a new node. site.make refuses those."""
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
    assert known.outside() == outside


def test_hosts_for_the_virtual_address() -> None:
    assert inventory(["lb1"]).virtual_ip_hosts() == dict.fromkeys(
        ("lb1", "lb2"), {"address": "192.0.2.10", "router_id": 10}
    )
    in_pods = inventory(["lb1"], cluster_virtual_ip_provider="kube-vip")
    assert set(in_pods.virtual_ip_hosts()) == {"cp1", "cp2"}
    assert inventory(["lb1"], cluster_virtual_ip="").virtual_ip_hosts() == {}


def test_error_does_not_contain_the_password() -> None:
    secret = "l3ngthy-secret"
    hostvars = {name: {"cluster_virtual_ip_password": secret} for name in ("lb1", "lb2")}
    (problem,) = inventory(["lb1"], hostvars).virtual_ip("192.0.2.10")
    assert "found 14 characters" in str(problem)
    assert secret not in str(problem)
    (problem,) = inventory(["lb1"], {"lb1": {"cluster_virtual_ip_password": "short"}}).virtual_ip("192.0.2.10")
    assert problem.found == "different values on the hosts"


@pytest.mark.parametrize("plugin", [cluster_plan, recover_plan], ids=["site", "recover"])
def test_site_and_recover_refuse_another_dns_domain(plugin: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    recorded = {"cluster": "networking: {dnsDomain: cluster.local}"}
    etcd = EtcdLook(answers=True, leader=True, data=True, formed=True)
    seen = replace(SimulatedCluster(1, 0).converge().looks()["cp1"], settings=recorded, etcd=etcd)
    monkeypatch.setattr(action, "observation", lambda _look: seen)
    variables = {
        "cluster_kubernetes_version": "1.20.2",
        "cluster_control_plane_endpoint": ENDPOINT,
        "cluster_install_method": "existing",
        "cluster_dns_domain": "example.org",
        "look": {"kubeadm_files": []},
    }
    options = {name: option.get("default") for name, option in plugin.ActionModule.OPTIONS.items()}
    options |= {"control_plane": ["cp1"], "workers": [], "load_balancers": [], "scope": ["cp1"]}
    options |= {"observation": "look", "apply": True}
    options["sources"] = {"observation": "data", "snapshot": "", "private_key": "", "is_latest": False}
    running = SimpleNamespace(_templar=Templar(None), _loader=None, _task=SimpleNamespace(check_mode=False))
    with pytest.raises(AnsibleActionFail, match=r"cluster_dns_domain: found example.org.*\[FixedSetting]"):
        plugin.ActionModule.plan(running, options, task_vars({"cp1": variables}, groups={"control_plane": ["cp1"]}))
