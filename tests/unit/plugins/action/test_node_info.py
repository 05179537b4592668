# SPDX-License-Identifier: GPL-3.0-or-later
"""What the plans ask each host."""

from __future__ import annotations

import json
from types import SimpleNamespace

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.action import node_info
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import questions
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import preparation
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.ansible_core import trust_as_template
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.hostvars import task_vars

VARIABLES = {
    "cluster_kubernetes_version": "1.36.2",
    "cluster_control_plane_endpoint": "192.0.2.10:6443",
    "cluster_virtual_ip": "192.0.2.10",
    "cluster_etcd_topology": "external",
}


def check(workers):
    groups = {"control_plane": ["cp1"], "workers": workers, "load_balancers": ["lb1"], "etcd": ["etcd1"]}
    scope = [host for hosts in groups.values() for host in hosts]
    inventory = Inventory({**groups, "scope": scope}, task_vars(dict.fromkeys(scope, VARIABLES)), Templar(None))
    return questions.of(inventory, [])


@pytest.fixture
def ask(monkeypatch):
    def run(variables, answer=None, **args):
        monkeypatch.setattr(node_info.Normal, "run", lambda *_args: answer or {})
        action = node_info.ActionModule.__new__(node_info.ActionModule)
        action._task, action._templar = SimpleNamespace(args=args, environment=None), Templar(DataLoader())
        return action._task, action.run(None, variables)

    return run


def of_role(host, checked, **more):
    return {"inventory_hostname": host, node_info.CHECK: "checked", "checked": checked, **more}


def test_options_follow_the_groups_and_the_variables_of_a_host(ask):
    checked = check(["w1"])
    own = {"cluster_node_name": "a", "cluster_node_address": "", "cluster_etcd_client_port": 2479}
    cp1, w1, lb1, etcd1 = (ask(of_role(host, checked, **own))[0].args for host in ("cp1", "w1", "lb1", "etcd1"))
    assert (w1["endpoint"], w1["version"], w1["node_name"]) == ("192.0.2.10:6443", "1.36.2", "a")
    assert (w1["etcd_client_port"], w1["health"], w1["bundle"]) == (2479, True, False)
    assert "containerd" in w1["packages"]
    assert any(path.endswith("kubeadm") for path in w1["programs"])
    assert not {"address", "external_etcd", "etcd_prefix", "virtual_ip"} & w1.keys()
    assert (cp1["external_etcd"]["prefix"], etcd1["etcd_prefix"]) == ("/registry", "/registry")
    assert (lb1["virtual_ip"], lb1["virtual_router_id"]) == ("192.0.2.10", 10)


def test_repositories_are_asked_through_the_proxy(ask):
    task, _result = ask(of_role("w1", check(["w1"]), cluster_proxy={"https": "http://proxy.example:3128"}))
    assert task.environment[-1]["https_proxy"] == "http://proxy.example:3128"


def test_braces_in_the_password_of_a_proxy_are_no_template():
    environment = {"https_proxy": trust_as_template("http://ann:{{1}}@proxy.example")}
    assert Templar(DataLoader()).template(node_info._literal(environment)) == environment


def test_other_tasks_get_only_their_own_options(ask):
    task, _result = ask({"inventory_hostname": "w1", "cluster_node_name": "a"}, version="1.36.2")
    assert (task.args, task.environment) == ({"version": "1.36.2"}, None)


def test_facts_grow_in_line_with_the_hosts(ask):
    def size(count):
        workers = [f"w{number:04}" for number in range(count)]
        checked, plan = check(workers), preparation.given(dict.fromkeys(workers, "192.0.2.1"), {}, ())
        answer = {"preparation": {"differences": [], "plan": plan}}
        return len(json.dumps([checked, *(ask(of_role(host, checked), answer)[1] for host in workers)]))

    assert size(200) < 4.4 * size(50)


@pytest.fixture
def ask_for_reboot(ask, monkeypatch):
    """Returns the result of the task, and the options of each further module."""

    def run(needs, **variables):
        called = {}

        def execute(_action, module, options, **_more):
            called[module.rpartition(".")[2]] = options
            return dict(needs) if module.endswith("reboot_info") else {"findings": []}

        monkeypatch.setattr(node_info.ActionModule, "_execute_module", execute)
        observed = {"address": "192.0.2.31", "machine": {"second_address": None}}
        return ask(of_role("w1", check(["w1"]), **{node_info.FOR_REBOOT: True}, **variables), observed)[1], called

    return run


NO_NEEDS = {"reasons": [], "updates_with_reboot": []}


@pytest.mark.parametrize(
    ("needs", "force", "compares"),
    [
        (NO_NEEDS, "false", False),
        (NO_NEEDS, "true", True),
        (NO_NEEDS | {"reasons": ["a new kernel"]}, None, True),
        (NO_NEEDS | {"updates_with_reboot": ["linux-image"]}, None, True),
        ({"failed": True, "msg": "apt is locked"}, True, False),
    ],
)
def test_next_boot_is_compared_on_hosts_that_will_reboot(ask_for_reboot, needs, force, compares):
    result, called = ask_for_reboot(needs, reboot_force=force, reboot_update=True)
    assert called["reboot_info"] == {"updates": True, "security_updates": False}
    assert called.get("next_boot") == ({"addresses": ["192.0.2.31", "w1"]} if compares else None)
    assert (result["reboot_info"], "next_boot" in result, "failed" in result) == (needs, compares, False)


def test_warnings_about_updates_reach_the_user(ask_for_reboot):
    result, _called = ask_for_reboot(NO_NEEDS | {"warnings": ["containerd is left out"]})
    assert result["warnings"] == ["containerd is left out"]
