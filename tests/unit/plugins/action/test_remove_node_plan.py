# SPDX-License-Identifier: GPL-3.0-or-later
"""What the actions of remove_node.yml read from the inventory."""

from __future__ import annotations

from typing import Any

import pytest
from ansible.errors import AnsibleActionFail
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.remove_node.request import node_info_options, read
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.hostvars import task_vars

CLUSTER = {"cluster_kubernetes_version": "1.20.2", "cluster_control_plane_endpoint": "192.0.2.10:6443"}
REQUEST = {"names": "w1", "least_voters": 2, "drain_timeout_seconds": 300, "returning": False, "without": []}
OPTIONS = {"request": REQUEST, "observed": []}


def variables_of(**hosts: dict[str, Any]) -> dict[str, Any]:
    known: dict[str, dict[str, Any]] = {"cp1": {}, "cp2": {}, "w1": {}, "lb1": {}}
    groups = {"all": ["w1", "lb1", "cp2", "cp1"], "control_plane": ["cp2", "cp1"], "workers": ["w1"]}
    variables = {name: {**CLUSTER, **said, **hosts.get(name, {})} for name, said in known.items()}
    return task_vars(variables, groups={**groups, "load_balancers": ["lb1"]})


def test_hosts_of_the_inventory() -> None:
    variables = variables_of(
        w1={"cluster_node_name": "rack-7", "ansible_host": "192.0.2.31"}, cp2={"ansible_host": "cp2.example"}
    )
    _inventory, (request,), _observations = read(OPTIONS, variables, Templar(None))
    worker = request.hosts["w1"]
    assert (worker.groups, worker.node_name, worker.addresses) == ({"workers"}, "rack-7", {"192.0.2.31"})
    assert request.hosts["cp2"].addresses == frozenset()
    assert request.group("control_plane") == ["cp1", "cp2"]


@pytest.mark.parametrize("names", ["w1,cp2", " w1, cp2\n", "w1 cp2 w1", ["w1", "cp2"], ["w1,cp2", None]])
def test_several_names_as_people_type_them(names) -> None:
    options = {**OPTIONS, "request": {**REQUEST, "names": names}}
    _inventory, requests, _observations = read(options, variables_of(), Templar(None))
    assert [request.name for request in requests] == ["w1", "cp2"]


def test_missing_endpoint_is_an_error() -> None:
    variables = variables_of(**dict.fromkeys(("cp1", "cp2", "w1", "lb1"), {"cluster_control_plane_endpoint": None}))
    with pytest.raises(AnsibleActionFail) as refusal:
        read(OPTIONS, variables, Templar(None))
    _heading, error = refusal.value.message.splitlines()
    assert "cluster_control_plane_endpoint: found nothing" in error


def test_options_for_node_info() -> None:
    external = {"cluster_etcd_topology": "external", "cluster_etcd_data_dir": "/srv/etcd"}
    variables = variables_of(cp1=external, cp2={**external, "cluster_node_name": "b"})
    inventory = Inventory.of_groups(["cp2", "cp1"], variables, Templar(None))
    assert node_info_options(inventory, "cp2") == {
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
    assert node_info_options(inventory, "lb1")["external_etcd"] == {}


def test_all_invalid_options_are_named_at_once() -> None:
    errors = r"(?s)remove_node_least_voters: found 0, expected at least 1.*remove_node_name: found nothing"
    with pytest.raises(AnsibleActionFail, match=errors):
        read({**OPTIONS, "request": {**REQUEST, "names": " ", "least_voters": 0}}, variables_of(), Templar(None))
