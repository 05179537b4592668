# SPDX-License-Identifier: GPL-3.0-or-later
"""The hosts of the inventory, and the hosts for each play of remove_node.yml."""

from __future__ import annotations

from typing import Any

from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.action.internal import remove_node_plan
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import input_problems
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.remove_node.remove_node import (
    CONTROL_PLANE,
    Removal,
    Target,
)
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.hostvars import task_vars

CLUSTER = {"cluster_kubernetes_version": "1.20.2", "cluster_control_plane_endpoint": "192.0.2.10:6443"}
OPTIONS = {"name": "w1", "least_voters": 2, "drain_timeout_seconds": 300}


def variables_of(**hosts: dict[str, Any]) -> dict[str, Any]:
    known: dict[str, dict[str, Any]] = {"cp1": {}, "cp2": {}, "w1": {}, "lb1": {}}
    groups = {"all": ["w1", "lb1", "cp2", "cp1"], "control_plane": ["cp2", "cp1"], "workers": ["w1"]}
    variables = {name: {**CLUSTER, **said, **hosts.get(name, {})} for name, said in known.items()}
    return task_vars(variables, groups={**groups, "load_balancers": ["lb1"]})


def test_hosts_of_the_inventory() -> None:
    variables = variables_of(
        w1={"cluster_node_name": "rack-7", "ansible_host": "192.0.2.31"}, cp2={"ansible_host": "cp2.example"}
    )
    inventory = remove_node_plan.inventory_of(variables, Templar(None))
    assert input_problems(inventory, first=False) == []
    request = remove_node_plan.request_of(inventory, variables["groups"]["all"], OPTIONS)
    worker = request.hosts["w1"]
    assert (worker.groups, worker.node_name, worker.addresses) == ({"workers"}, "rack-7", {"192.0.2.31"})
    assert request.hosts["cp2"].addresses == frozenset()
    assert request.group("control_plane") == ["cp1", "cp2"]


def test_missing_endpoint_is_an_error() -> None:
    variables = variables_of(**dict.fromkeys(("cp1", "cp2", "w1", "lb1"), {"cluster_control_plane_endpoint": None}))
    inventory = remove_node_plan.inventory_of(variables, Templar(None))
    (problem,) = input_problems(inventory, first=False)
    assert (problem.subject, problem.found) == ("cluster_control_plane_endpoint", "nothing")


def test_options_for_node_info() -> None:
    external = {"cluster_etcd_topology": "external", "cluster_etcd_data_dir": "/srv/etcd"}
    variables = variables_of(cp1=external, cp2={**external, "cluster_node_name": "b"})
    inventory = remove_node_plan.inventory_of(variables, Templar(None))
    assert remove_node_plan.look(inventory, "cp2") == {
        "host": "cp2",
        "endpoint": "192.0.2.10:6443",
        "local_proxy": {},
        "version": "1.20.2",
        "node_name": "b",
        "etcd_data_dir": "/srv/etcd",
        "external_etcd": {
            "endpoints": [],
            "ca_file": "/etc/kubernetes/pki/etcd/ca.crt",
            "cert_file": "/etc/kubernetes/pki/apiserver-etcd-client.crt",
            "key_file": "/etc/kubernetes/pki/apiserver-etcd-client.key",
            "prefix": "/registry",
        },
    }
    assert remove_node_plan.look(inventory, "lb1")["external_etcd"] == {}


def groups(made: Removal) -> dict[str, list[str]]:
    return {one["name"]: one["groups"] for one in remove_node_plan._hosts(made)}


def test_dead_host_is_in_no_play() -> None:
    member = Member("7", "cp1", (), ("https://192.0.2.21:2379",), False)
    target = Target("cp1", "cp1", CONTROL_PLANE, registered=True, member=member)
    made = Removal(target, "cp2", balancers={"lb1": "apt"})
    assert groups(made) == {
        "cp1": ["cluster_dead"],
        "cp2": ["remove_node_api_host", "remove_node_member", "remove_node_delete"],
        "lb1": ["remove_node_load_balancers"],
    }


def test_unneeded_steps_have_no_host() -> None:
    assert groups(Removal(Target("", "w9", "worker"), "cp2")) == {"cp2": ["remove_node_api_host"]}
    target = Target("w1", "w1", "worker", registered=True, lives=True)
    made = Removal(target, "cp2", drains=True, resets=True)
    assert groups(made) == {
        "cp2": ["remove_node_api_host", "remove_node_drain", "remove_node_delete"],
        "w1": ["remove_node_reset"],
    }
