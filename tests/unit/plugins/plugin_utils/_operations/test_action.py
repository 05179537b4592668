# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of the hosts, and the wanted cluster, as all plans get them."""

from __future__ import annotations

from typing import Any

import pytest
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.module_utils._pki import expiry
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import action
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import certificates
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.hostvars import task_vars
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.observations import complete

LOOK = complete(
    {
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
)


def test_result_of_node_info_becomes_the_state_of_the_host() -> None:
    assert action.observation(LOOK) == build.Observation("cp1", "192.0.2.11", "dnf")


@pytest.mark.parametrize(
    "look",
    [
        None,
        {},
        {"unreachable": True, "msg": "Failed to connect to the host via ssh"},
        {"failed": True, "msg": "MODULE FAILURE", "rc": 1},
        {"skipped": True},
        {**LOOK, "failed": True},
    ],
    ids=["none", "empty", "unreachable", "failed", "skipped", "failed with values"],
)
def test_host_without_a_result_has_no_state(look: dict[str, Any] | None) -> None:
    assert action.observation(look) is None


def test_states_of_hosts_in_scope_and_outside() -> None:
    options = {
        "observation": "look",
        "scope": ["cp1", "w1", "w2"],
        "outside_scope": [{**LOOK, "item": "cp2", "node_name": "cp2"}, {"item": "cp3", "unreachable": True}],
    }
    variables = task_vars({"cp1": {"look": LOOK}, "w1": {"look": {"unreachable": True}}, "w2": {}, "cp2": {}})
    seen = action.gather(options, variables)
    assert {host: look and look.node_name for host, look in seen.items()} == {
        "cp1": "cp1",
        "w1": None,
        "w2": None,
        "cp2": "cp2",
        "cp3": None,
    }


@pytest.mark.parametrize(
    ("nodes", "refused"),
    [
        ({"cp1": "192.0.2.11"}, []),
        ({"cp1": "192.0.2.11", "w1": "10.0.2.15"}, ["w1"]),
        ({"cp1": "192.0.2.11", "another-name": "192.0.2.21"}, ["w1"]),
        ({}, ["w1"]),
    ],
    ids=["interrupted join", "node", "node with another name", "unknown nodes"],
)
def test_only_a_node_can_have_lost_the_certificate_of_its_kubelet(nodes, refused):
    api = {"answers": bool(nodes), "nodes": {name: {"address": address} for name, address in nodes.items()}}
    worker = {**LOOK, "node_name": "w1", "address": "192.0.2.21", "certificates": [expiry.LOST.as_dict()]}
    variables = task_vars({"cp1": {"look": complete({**LOOK, "api": api})}, "w1": {"look": worker}})
    seen = action.gather({"observation": "look", "scope": ["cp1", "w1"]}, variables)
    assert [problem.host for problem in certificates.check_looks(seen)[0]] == refused


@pytest.mark.parametrize("look", [{}, {"failed": True, "msg": "MODULE FAILURE: no space left on device"}])
def test_failed_node_info_is_an_error(look: dict[str, Any]) -> None:
    (problem,) = action.module_errors({"cp1": look, "cp2": {"unreachable": True}, "cp3": {"kubeadm_files": []}})
    assert problem.host == "cp1"
    assert look.get("msg", "a failure without a message") in problem.found


def test_explained_failure_of_a_module_keeps_its_code_and_advice():
    text = "w1: a.list: found an error (E: Malformed), expected entries [PackageRepository]. Correct it."
    (problem,) = action.module_errors({"w1": {"failed": True, "msg": text}}, "reboot_info", "reasons")
    assert (str(problem), problem.code) == (text, "PackageRepository")


def test_phases_of_disabled_addons_are_skipped() -> None:
    variables = {
        "cluster_kubernetes_version": "1.36.2",
        "cluster_control_plane_endpoint": "192.0.2.10:6443",
        "cluster_configuration": {"proxy": {"disabled": True}},
        "cluster_kubeadm_skip_phases": ["addon/coredns"],
    }
    groups = {"control_plane": ["cp1"], "workers": [], "load_balancers": [], "etcd": []}
    options = {**groups, "network_objects": [], "scope": ["cp1"]}
    inventory = Inventory(options, task_vars({"cp1": variables}), Templar(None))
    assert action.wanted_of(options, inventory).skip_phases == {"addon/coredns", "addon/kube-proxy"}
