# SPDX-License-Identifier: GPL-3.0-or-later
"""Variables are read once, and those that Ansible cannot resolve are reported."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import pytest
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import inventory
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.ansible_core import trust_as_template
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.hostvars import task_vars


def load(of_play: Mapping[str, Any] | None = None, **hosts: dict[str, Any]) -> inventory.Inventory:
    groups: dict[str, list[str]] = {**dict.fromkeys(inventory.GROUPS, []), "workers": sorted(hosts)}
    return inventory.Inventory({**groups, "scope": sorted(hosts)}, task_vars(hosts, **(of_play or {})), Templar(None))


def test_wrong_variable_counts_as_not_set_and_is_reported() -> None:
    found = load(w1={"cluster_hosts_entries": "maybe"}, w2={"cluster_hosts_entries": "yes"})
    assert found.having("cluster_hosts_entries") == {"w2"}
    assert [(problem.host, problem.subject) for problem in found.problems] == [("w1", "cluster_hosts_entries")]


def test_control_planes_must_have_the_same_files() -> None:
    files = [{"path": "/etc/kubernetes/files/a", "content": trust_as_template("hidden {{ own }}")}]
    hosts = {name: {"cluster_control_plane_files": files, "own": own} for name, own in zip("abc", "112", strict=True)}
    groups = {**dict.fromkeys(inventory.GROUPS, []), "control_plane": [*hosts], "scope": [*hosts]}
    (problem,) = inventory.Inventory(groups, task_vars(hosts), Templar(None)).problems
    assert (problem.host, problem.code) == ("c", "ConflictingVariables")
    assert "hidden" not in str(problem)


def test_variables_of_the_cluster_have_defaults() -> None:
    found = load(w1={"cluster_dns_domain": ""}, w2={"cluster_dns_domain": "example.com"}).cluster
    assert (found["cluster_dns_domain"], found["cluster_network"]) == ("example.com", "bridge")


def test_templates_can_use_the_variables_of_other_hosts() -> None:
    template = trust_as_template("{{ hostvars.lb1.ansible_host }}:6443")
    found = load(lb1={"ansible_host": "192.0.2.10"}, w1={"cluster_control_plane_endpoint": template})
    assert found.value("w1", "cluster_control_plane_endpoint") == "192.0.2.10:6443"


def test_undefined_name_in_a_mapping_is_reported() -> None:
    (problem,) = load(w1={"cluster_configuration": {"etcd": trust_as_template("{{ nope }}")}}).problems
    assert (problem.host, problem.subject, problem.code) == ("w1", "cluster_configuration", "UndefinedName")


@pytest.mark.parametrize("name", ["preflight_packages", "cluster_verify_timeout_seconds", "reboot_force"])
def test_undefined_name_in_a_variable_of_a_role_is_reported(name: str) -> None:
    (problem,) = load(w1={name: trust_as_template("{{ nope }}")}).problems
    assert (problem.subject, problem.code) == (name, "UndefinedName")


def test_variable_that_a_template_omits_is_refused() -> None:
    """kubeadm's configuration would lack the field, and not have the default."""
    omitted = trust_as_template("{{ nope | default(omit) }}")
    (problem,) = load(w1={"cluster_pod_subnet": omitted, "ansible_port": omitted}).problems
    assert (problem.host, problem.subject, problem.code) == ("w1", "cluster_pod_subnet", "InvalidVariable")


def test_host_without_an_address_is_reached_by_its_name() -> None:
    found = load(**{"192.0.2.11": {"cluster_node_address": trust_as_template("{{ ansible_host }}")}})
    assert found.value("192.0.2.11", "cluster_node_address") == "192.0.2.11"


def test_variables_of_the_play_are_those_of_all_hosts() -> None:
    of_play = {"cluster_pod_subnet": trust_as_template("{{ pods }}"), "pods": "10.50.0.0/16", "cluster_zzz": 1}
    found = load(of_play, w1={"cluster_node_name": "one"}, w2={"cluster_node_name": "two"})
    assert {found.value(host, "cluster_pod_subnet") for host in ("w1", "w2")} == {"10.50.0.0/16"}
    assert found.value("w2", "cluster_node_name") == "two"
    assert [problem.subject for problem in found.problems] == ["variable cluster_zzz"]


def test_value_of_a_host_counts_unless_the_play_has_one() -> None:
    hosts = {"w1": {}, "w2": {"reboot_timeout_seconds": 900}}
    assert [load(**hosts).value(host, "reboot_timeout_seconds") for host in hosts] == [None, 900]
    assert load({"reboot_timeout_seconds": 30}, **hosts).value("w2", "reboot_timeout_seconds") == 30


@pytest.mark.parametrize(
    ("name", "others"),
    [
        ("reboot_timeout_seconds", (900, 30)),
        ("upgrade_batch", ("2", "3")),
        ("recover_survivor", ("cp1", "cp2")),
    ],
)
def test_digest_changes_with_a_value_of_one_host(name, others) -> None:
    digests = set()
    for of_host in ({}, *({name: other} for other in others)):
        found = load(w1={}, w2=of_host)
        assert found.problems == []
        digests.add(found.digest())
    assert len(digests) == 3


def test_variable_of_the_cluster_that_a_host_outside_this_run_has_is_reported() -> None:
    options: dict[str, list[str]] = {group: [] for group in inventory.GROUPS}
    options |= {"control_plane": ["cp1"], "workers": ["w1"], "scope": ["w1"]}
    hosts = {"cp1": {"cluster_users": [{"name": "kim"}]}, "w1": {}}
    (problem,) = inventory.Inventory(options, task_vars(hosts), Templar(None)).problems
    assert (problem.subject, problem.code) == ("cluster_users", "ConflictingVariables")


@pytest.mark.parametrize("name", ["ansible_become_password", "ansible_sudo_pass", "ansible_ssh_retries"])
def test_undefined_name_in_a_connection_variable_is_reported(name: str) -> None:
    (problem,) = load(w1={name: trust_as_template("{{ nope }}")}).problems
    assert (problem.host, problem.subject, problem.code) == ("w1", name, "UndefinedName")


@pytest.mark.parametrize("name", ["load_balancer_idle_timeout", "preflight_packages"])
@pytest.mark.parametrize("value", ["", None])
def test_empty_variable_of_a_role_is_refused(name: str, value: object) -> None:
    (problem,) = load(w1={name: value}).problems
    assert (problem.subject, problem.found, problem.code) == (name, "an empty value", "InvalidVariable")


@pytest.mark.parametrize(
    ("name", "value", "found"),
    [
        ("load_balancer_port", "https", "'https'"),
        ("load_balancer_port", "8443", None),
        ("preflight_iptables", "nftables", "'nftables'"),
        ("container_runtime_registry_credentials", "s3cret", "another value"),
        ("kubernetes_packages_release_url", "https://kim:s3cret@mirror.example.com/", "a URL with a password"),
        ("kubernetes_packages_release_url", "https://mirror.example.com/kim@home", None),
        ("cluster_verify_timeout_seconds", "5m", "'5m'"),
        ("cluster_verify_timeout_seconds", "300", None),
        ("etcd_of_mine", "x", None),
    ],
)
def test_value_that_a_role_would_refuse_is_reported_before_the_run(name: str, value: str, found: str | None) -> None:
    problems = load(w1={name: value}).problems
    assert [(problem.subject, problem.found) for problem in problems] == ([(name, found)] if found else [])


@pytest.mark.parametrize("name", ["container_runtime_repository", "etcd_authority", "preflight_of_mine"])
def test_some_variables_of_roles_can_be_empty(name: str) -> None:
    assert load(w1={name: ""}).problems == []


def test_misspelt_variable_of_a_role_is_reported() -> None:
    own = {"preflight_site": "x", "etcd_backup_dir": "/srv", "load_balancer_idle_timeout": "1h"}
    (problem,) = load(w1={**own, "load_balancer_idle_timout": "1h"}).misspelt()
    assert (problem.host, problem.code) == ("w1", "UnknownVariable")
    assert problem.action == "Did you mean load_balancer_idle_timeout?"


def test_every_run_applies_the_configurations_of_the_same_control_plane() -> None:
    """Also with --limit, and if etcd hosts have their own."""
    cluster = {"cluster_configuration": {"apiServer": {"certSANs": [trust_as_template("{{ ansible_host }}")]}}}
    hosts = {
        "cp1": {**cluster, "ansible_host": "192.0.2.11"},
        "cp2": {**cluster, "ansible_host": "192.0.2.12"},
        "etcd1": {"cluster_kubelet_configuration": {"maxPods": 5}},
    }
    groups: dict[str, list[str]] = {**dict.fromkeys(inventory.GROUPS, []), "control_plane": ["cp2", "cp1"]}
    for scope in (["cp2"], ["etcd1", "cp2", "cp1"]):
        options = {**groups, "etcd": ["etcd1"], "scope": scope}
        found = inventory.Inventory(options, task_vars(hosts), Templar(None))
        assert found.applied["cluster_configuration"] == {"apiServer": {"certSANs": ["192.0.2.11"]}}
        assert found.applied["cluster_kubelet_configuration"] == {}
        assert "cp1" in found.configurations()


def test_variable_without_an_effect_in_its_group_is_reported() -> None:
    everywhere = {"cluster_configuration": {"apiServer": {"certSANs": [trust_as_template("{{ ansible_host }}")]}}}
    kubelet = {"cluster_kubelet_configuration": {"maxPods": 50}}
    hosts = {"cp1": everywhere, "w1": {**everywhere, **kubelet}, "w2": everywhere}
    groups: dict[str, list[str]] = {**dict.fromkeys(inventory.GROUPS, []), "control_plane": ["cp1"]}
    options = {**groups, "workers": ["w1", "w2"], "scope": sorted(hosts)}
    (problem,) = inventory.Inventory(options, task_vars(hosts), Templar(None)).problems
    assert (problem.host, problem.subject) == ("w1", "cluster_kubelet_configuration")
    assert problem.code == "UnusedVariable"


def test_misspelt_code_to_ignore_is_a_warning_of_the_plan() -> None:
    given = {"cluster_kubeadm_ignore_preflight_errors": ["ChangeByHand"]}
    assert "Did you mean ChangedByHand?" in [one.action for one in load(w1=given).details({}).warnings]


def test_variable_of_the_role_also_counts_for_entries_in_the_hosts_file() -> None:
    inventory = load(w1={"preflight_hosts_entries": "yes"}, w2={"preflight_hosts_entries": "false"})
    assert inventory.details({}).hosts_entries == {"w1"}
    assert load({"preflight_hosts_entries": True}, w1={}).details({}).hosts_entries == {"w1"}
