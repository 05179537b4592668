# SPDX-License-Identifier: GPL-3.0-or-later
"""Each variable takes effect or is named, and a safeguard without an effect stops the run."""

import json
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import safeguards
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import hooks, variables
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.ansible_core import trust_as_template
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.hostvars import task_vars

ROOT = Path(__file__).resolve().parents[5]
GROUPS = {"control_plane": ["cp1"], "workers": ["w1"], "load_balancers": ["lb1"], "etcd": ["e1"]}
HOSTS = ["cp1", "w1", "lb1", "e1"]
NAMES = sorted(variables.all_names())
DIGEST = "0123456789-abcdef0123"
SAFEGUARDS = [
    ("reset", "cluster_approved_plan", DIGEST),
    *((operation, name, 3) for operation, name in safeguards.LIMITS.items()),
]
OF_LOAD_BALANCERS = (
    *("load_balancer_", "virtual_ip_", "reset_", "cluster_load_balancer_", "cluster_virtual_ip_"),
    *("cluster_proxy", "cluster_firewall", "cluster_node_address", "cluster_node_name", "cluster_architecture"),
    *("reboot_update", "reboot_timeout_seconds", "cluster_hook_reinstall", "replace_timeout_seconds"),
)
FROM_ANY_HOST = (
    "cluster_certificate_distribution",
    "cluster_etcd_endpoints",
    "cluster_kubeadm_ignore_preflight_errors",
)
# Playbooks set them, or they are for a host that the user names.
OF_NO_GROUP = ("cluster_plan_", "etcd_restore_", "recovery_", "open_snapshot_", "rehearse_restore_")


def load(everyone=None, scope=tuple(HOSTS), extra=None, play=None, **by_host):
    hosts = {host: {**(everyone or {}), **by_host.get(host, {}), **(extra or {})} for host in [*HOSTS, "localhost"]}
    given = task_vars(hosts, groups=GROUPS, **(play or {}))
    given["hostvars"]._variable_manager = SimpleNamespace(extra_vars=extra or {})
    return Inventory.of_run(list(scope), given, Templar(None))


def named(inventory):
    problems = [*inventory.problems, *inventory.misspelt(), *safeguards.warnings("plan", inventory)]
    return {problem.subject.removeprefix("variable ").partition(".")[0] for problem in problems}


def type_of(name):
    if name in variables.VARIABLES:
        return variables.VARIABLES[name].type.__name__
    return variables.OPTIONS[name].type


def typos(name):
    return {name[:-2] + name[-1], name + "s", name[1:], name.replace("_", "-"), name.upper()} - set(NAMES)


def test_null_is_named_or_means_the_default():
    inventory = load(dict.fromkeys(NAMES))
    assert {"upgrade_max_nodes", "reboot_max_nodes", "load_balancer_idle_timeout"} <= named(inventory)
    assert inventory.cluster == load().cluster


def test_each_near_name_is_named():
    near = {typo for name in NAMES for typo in typos(name)}
    assert near - named(load(w1=dict.fromkeys(near, "a"))) == set()


def test_each_variable_in_a_group_that_does_not_read_it_is_named():
    samples = {"int": 7, "float": 7, "bool": True, "list": ["a"], "dict": {"a": "b"}}
    unread = [name for name in NAMES if not name.startswith(OF_LOAD_BALANCERS + FROM_ANY_HOST + OF_NO_GROUP)]
    given = {name: samples.get(type_of(name), "/a") for name in unread}
    given |= {name: variable.choices[-1] for name, variable in variables.VARIABLES.items() if variable.choices}
    assert set(unread) - named(load(lb1=given)) == set()


@pytest.mark.parametrize(
    ("value", "converted_to"),
    [
        (["a"], "list"),
        ({"a": "b"}, "dict"),
        ("a", "str path list"),
        (7, "int float str path list"),
        (1.5, "float str path list"),
        (True, "bool str path list"),
    ],
)
def test_each_wrong_type_is_named(value, converted_to):
    inventory = load(dict.fromkeys(NAMES, value))
    unnamed = set(NAMES) - named(inventory)
    assert {name for name in unnamed if type_of(name) not in ("raw", *converted_to.split())} == set()
    assert {name for name in unnamed if inventory.value("cp1", name) != value} == set()


@pytest.mark.parametrize("role", ["reboot", "upgrade", "recover"])
def test_wrong_type_on_one_host_is_an_error_for_the_roles_that_ansible_does_not_validate(role):
    names = {name for name in NAMES if name.startswith(f"{role}_") and type_of(name) in ("bool", "int", "list")}
    inventory = load(w1={name: {"a": "b"} for name in names})
    assert names
    assert names <= {problem.subject for problem in inventory.problems if problem.code == "InvalidVariable"}


@pytest.mark.parametrize("name", ["reboot_timeout_seconds", "reboot_update"])
@pytest.mark.parametrize("value", ["10m", None, trust_as_template("{{ missing }}")])
@pytest.mark.parametrize("place", ["everyone", "play", "w1"])
def test_wrong_value_that_a_host_reads_after_its_drain_stops_the_reboots(place, value, name):
    errors = safeguards.errors("reboot", load(**{place: {name: value}}))
    assert [error.subject for error in errors] == [name]
    assert safeguards.errors("reboot", load(**{place: {name: "1"}})) == []


def test_template_can_read_a_default_of_the_role_reboot():
    assert safeguards.errors("reboot", load({"reboot_update": trust_as_template("{{ reboot_force }}")}))
    with_default = trust_as_template("{{ reboot_force | default(false) }}")
    assert safeguards.errors("reboot", load({"reboot_update": with_default})) == []


@pytest.mark.parametrize(("operation", "name", "value"), SAFEGUARDS)
def test_safeguard_stops_the_run_unless_it_is_read(operation, name, value):
    for typo in typos(name):
        (error,) = safeguards.errors(operation, load(w1={typo: value}))
        assert (error.code, error.expected) == ("UnknownVariable", name)
    (error,) = safeguards.errors(operation, load(w1={name: value}))
    assert (error.code, error.subject) == ("UnusedVariable", name)
    for inventory in (load({name: value}), load(extra={name: value}), load(play={name: value})):
        assert safeguards.errors(operation, inventory) + safeguards.warnings(operation, inventory) == []


@pytest.mark.parametrize("value", [None, "", False, True, 0, [], {}, "yes", trust_as_template("{{ missing }}")])
@pytest.mark.parametrize("place", ["everyone", "play", "w1"])
def test_approval_without_a_digest_stops_the_run(place, value):
    errors = safeguards.errors("reset", load(**{place: {"cluster_approved_plan": value}}))
    assert [error.subject for error in errors] == ["cluster_approved_plan"]


@pytest.mark.parametrize(
    "given",
    [
        {"everyone": {"cluster_plan_digest": "a"}},
        {"everyone": {"approved_plan": "a"}},
        {"everyone": {"upgrade_canary": 1}},
        {"extra": {"upgrade_max_node_count": 1}},
        {"w1": {"hook_before_drain": "a.yml"}},
        {"extra": {"digest": DIGEST}},
        {"extra": {"max_nodes": "1"}},
        {"everyone": {"upgrade_batch": 5}, "w1": {"upgrade_batch": 1}},
        {"cp1": {"upgrade_max_nodes": 1}, "scope": ["w1"]},
    ],
)
def test_other_ways_to_lose_a_safeguard_stop_the_run(given):
    assert len(safeguards.errors("upgrade", load(**given))) == 1


@pytest.mark.parametrize(
    "given",
    [
        {"everyone": {"max_nodes": 9, "reboot_canary": 1, "upgrade_max_nodes": ""}},
        {"everyone": {"approved_plan": DIGEST, "cluster_approved_plan": trust_as_template("{{ approved_plan }}")}},
        {"extra": {"plan_approver": "alice", "plan_approval_ticket": 4711, "upgrade_canary_hosts": ["w1"]}},
        {"cp1": {"cluster_approved_plan": DIGEST}, "scope": ["w1"]},
        {"w1": {"upgrade_max_nodes": 1}, "scope": ["w1"]},
        {"w1": {"upgrade_drain_timeout_seconds": 900, "cluster_hook_after_node": None}},
    ],
)
def test_input_that_works_is_not_named(given):
    inventory = load(**given)
    assert safeguards.errors("upgrade", inventory) + safeguards.warnings("upgrade", inventory) == []


def read(path, extra):
    loader = DataLoader()
    hosts = InventoryManager(loader, [str(path)])
    manager = VariableManager(loader, hosts)
    manager._extra_vars = extra
    HostVars(hosts, manager, loader)
    given = manager.get_vars(host=hosts.get_hosts("control_plane")[0])
    return Inventory.of_run(given["groups"]["all"], given, Templar(loader))


def test_blank_answers_stop_a_run_only_if_they_hide_a_limit(tmp_path):
    questions = []
    pattern = (ROOT / "extensions/patterns/kubernetes_cluster/meta/pattern.json").read_text()
    json.loads(pattern, object_hook=lambda entry: questions.append(entry.get("variable")))
    answers = dict.fromkeys([*filter(None, questions), "upgrade_max_nodes", "reboot_max_nodes"], "")
    (tmp_path / "hosts").write_text(
        "[control_plane]\ncp1\n[workers]\nw1\n[all:vars]\nreboot_max_nodes=1\nupgrade_batch=2"
    )
    inventory = read(tmp_path / "hosts", answers)
    for operation in ("site", "upgrade", "remove_node", "recover"):
        assert safeguards.errors(operation, inventory) + safeguards.warnings(operation, inventory) == []
    assert [error.subject for error in safeguards.errors("reboot", inventory)] == ["reboot_max_nodes"]


@pytest.mark.parametrize("operation", ["upgrade", "reboot", "remove_node", "replace"])
def test_misspelt_hook_stops_an_operation_that_would_run_it(operation):
    inventory = load(w1={"hook_before_drain": "a.yml"})
    assert [error.code for error in safeguards.errors(operation, inventory)] == ["UnknownVariable"]
    assert safeguards.errors("reset", inventory) == []


def test_only_hooks_of_the_command_line_count_as_extra_hooks():
    inventory = load({"cluster_hook_after_node": "a.yml"}, extra={"cluster_hook_reinstall": "b.yml"})
    assert hooks.extra(inventory, "w1") == {"cluster_hook_reinstall": "b.yml"}
