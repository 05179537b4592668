# SPDX-License-Identifier: GPL-3.0-or-later
"""A variable has the same value, whatever passes it: YAML, an INI inventory, the command line or a survey."""

from __future__ import annotations

from typing import Any

import pytest
from ansible.plugins.filter.core import to_bool

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import variables
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.variables import VARIABLES


def refused(name: str, value: Any) -> Problem:
    with pytest.raises(Refusal) as refusal:
        variables.convert("w1", name, value)
    (problem,) = refusal.value.problems
    return problem


@pytest.mark.parametrize("value", [True, "true", "True", "yes", "on", "1", 1, False, "false", "FALSE", "no", "off", 0])
def test_booleans_have_the_value_that_the_filter_of_the_roles_gives_them(value: Any) -> None:
    assert variables.convert("w1", "cluster_hosts_entries", value) is to_bool(value)


@pytest.mark.parametrize("value", [8443, "8443"])
def test_numbers_can_be_text(value: Any) -> None:
    assert variables.convert("w1", "cluster_load_balancer_port", value) == 8443


@pytest.mark.parametrize("name", VARIABLES)
def test_empty_values_mean_that_a_variable_is_not_set(name: str) -> None:
    assert variables.convert("w1", name, None) is None
    assert variables.convert("w1", name, "") == ("" if name == "cluster_crio_repository" else None)


@pytest.mark.parametrize(
    ("name", "value", "found", "expected"),
    [
        ("cluster_hosts_entries", "maybe", "'maybe'", "true or false"),
        ("cluster_hosts_entries", "y", "'y'", "true or false"),
        ("cluster_load_balancer_port", "https", "'https'", "a whole number"),
        ("cluster_load_balancer_port", True, "true", "a whole number"),
        ("cluster_pod_subnet", ["10.244.0.0/16"], "a list", "text"),
        ("cluster_users", '[{"name": "jane"}]', "text", "a list"),
        ("cluster_patches", ["x"], "a list", "a mapping"),
        ("cluster_name", True, "true", "text"),
        ("cluster_virtual_ip_password", 83, "a value of another type", "text"),
        ("cluster_load_balancer_port", 70000, "70000", "a port, 1 to 65535"),
        ("cluster_etcd_client_port", "65536", "'65536'", "a port, 1 to 65535"),
        ("cluster_etcd_peer_port", 0, "0", "a port, 1 to 65535"),
        ("cluster_etcd_election_milliseconds", 0, "0", "a whole number of milliseconds above 0"),
        ("cluster_etcd_heartbeat_milliseconds", 1.5, "1.5", "a whole number"),
        ("cluster_etcd_extra_args", ["a"], "a list", "a mapping"),
        ("cluster_etcd_ca_file", "ca.crt", "'ca.crt'", "an absolute path"),
        ("cluster_virtual_router_id", 256, "256", "a number from 1 to 255"),
        ("cluster_virtual_router_id", 0, "0", "a number from 1 to 255"),
        ("cluster_name", "None", "the text None", "a value"),
        ("cluster_virtual_ip_interface", "null", "the text null", "a value"),
        ("cluster_etcd_data_dir", "x", "'x'", "an absolute path of a folder for etcd alone, such as /srv/etcd"),
        ("cluster_name", 1e5, "100000.0", "text"),
        ("cluster_cni_bin_dir", "opt/bin", "'opt/bin'", "an absolute path"),
        ("cluster_crictl_version", "1.36.0", "'1.36.0'", "a version such as v1.36.0"),
        ("cluster_architecture", "x86_64", "'x86_64'", "one of amd64, arm, arm64, ppc64le, s390x"),
        ("cluster_pod_subnet", "10.244.0.0/16\n", "a space or a line end around the value", "only the value"),
        ("cluster_virtual_ip_password", "s3cret\n", "a space or a line end around the value", "only the value"),
        ("cluster_network", "birdge", "'birdge'", "one of bridge, calico, cilium, flannel, manifest, none"),
    ],
)
def test_other_values_are_refused(name: str, value: Any, found: str, expected: str) -> None:
    problem = refused(name, value)
    assert (problem.host, problem.subject, problem.code) == ("w1", name, "InvalidVariable")
    assert (problem.found, problem.expected) == (found, expected)


@pytest.mark.parametrize("value", ["https://registry.example.com", "registry.example.com/k8s/", "r.example.com/k8s:1"])
def test_registry_of_another_form_than_kubeadm_accepts_is_refused(value: str) -> None:
    assert refused("cluster_image_repository", value).found == repr(value)
    assert variables.convert("w1", "cluster_image_repository", "r.example.com:5000/k8s") == "r.example.com:5000/k8s"


def test_long_password_is_not_shown() -> None:
    assert "s3cret" not in repr(refused("cluster_release_url", f"https://robot:{'s3cret' * 20}@mirror.example.com"))


@pytest.mark.parametrize("name", ["cluster_release_url", "cluster_package_key"])
def test_server_with_a_password_is_refused_without_it(name: str) -> None:
    problem = refused(name, "https://robot:s3cret@mirror.example.com/release")
    assert "s3cret" not in str(problem)
    assert "without a password" in problem.expected


@pytest.mark.parametrize("url", ["https://mirror.example.com/k8s?sig=s3cret", "https://mirror.example.com/k8s#a"])
def test_server_whose_url_cannot_get_a_path_is_refused(url: str) -> None:
    problem = refused("cluster_crictl_url", url)
    assert problem.code == "InvalidVariable"
    assert "s3cret" not in str(problem)
    assert variables.convert("w1", "cluster_package_key", url) == url


def test_key_can_be_text_or_a_url() -> None:
    text = "-----BEGIN PGP PUBLIC KEY BLOCK-----\nComment: https://a.example.com a@b\n\nmQ==\n"
    text += "-----END PGP PUBLIC KEY BLOCK-----\n"
    for value in (text, "https://mirror.example.com/Release.key"):
        assert variables.convert("w1", "cluster_package_key", value) == value


@pytest.mark.parametrize("path", ["/", "//", "/srv/", "/var/lib/etcd/..", "etcd"])
def test_folder_that_a_reset_must_not_empty_is_refused(path: str) -> None:
    assert refused("cluster_etcd_data_dir", path).found == repr(path)
    assert variables.convert("w1", "cluster_etcd_data_dir", "/srv/etcd") == "/srv/etcd"


@pytest.mark.parametrize("address", ["*", "::", "[::]", "192.0.2.10"])
def test_load_balancer_listens_on_an_address_without_a_port(address: str) -> None:
    assert variables.convert("w1", "cluster_load_balancer_bind_address", address) == address
    assert refused("cluster_load_balancer_bind_address", "192.0.2.10:8443").code == "InvalidVariable"


@pytest.mark.parametrize("address", ["192.0.2.11/24", "192.0.2.11:6443", "cp1", "[2001:db8::1]", "::ffff:192.0.2.1"])
def test_node_has_an_address_without_port_and_prefix(address: str) -> None:
    assert refused("cluster_node_address", address).found == repr(address)
    assert variables.convert("w1", "cluster_node_address", "2001:db8::1") == "2001:db8::1"


@pytest.mark.parametrize("address", ["127.0.0.1", "127.0.1.1", "0.0.0.0", "224.0.0.1", "169.254.0.1", "::1", "fe80::1"])
def test_node_has_an_address_that_other_hosts_reach(address: str) -> None:
    assert refused("cluster_node_address", address).found == repr(address)


@pytest.mark.parametrize("name", [" ", "two words", "a\nb", "quote'd", 7])
def test_cluster_name_that_does_not_fit_into_a_kubeconfig_is_refused(name: object) -> None:
    assert refused("cluster_name", name).code == "InvalidVariable"


@pytest.mark.parametrize("name", ["kubernetes", "prod@eu-west", "arn:aws:eks/x", "東京"])
def test_cluster_can_have_any_other_name(name: str) -> None:
    assert variables.convert("cp1", "cluster_name", name) == name


@pytest.mark.parametrize("domain", ["Cluster.local", "a..b", "-a", "a_b"])
def test_dns_domain_is_a_name_in_lower_case(domain: str) -> None:
    assert refused("cluster_dns_domain", domain).found == repr(domain)


@pytest.mark.parametrize("socket", ["tcp://127.0.0.1:2375", "run/x.sock", "unix://run/x.sock"])
def test_socket_of_a_runtime_is_an_absolute_path(socket: str) -> None:
    assert refused("cluster_cri_socket", socket).found == repr(socket)


def test_key_can_have_several_lines() -> None:
    key = "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n-----END PGP PUBLIC KEY BLOCK-----\n"
    assert variables.convert("w1", "cluster_package_key", key) == key


def test_shared_variables_must_have_the_same_value_on_all_hosts() -> None:
    (problem,) = variables.differing(
        {
            "cp1": {"cluster_network": "bridge", "cluster_node_name": "a"},
            "w1": {},
            "w2": {"cluster_network": "flannel"},
        }
    )
    assert (problem.subject, problem.found) == ("cluster_network", "'bridge' on cp1, w1, 'flannel' on w2")


def test_choice_with_a_typing_error_is_refused_with_the_right_one() -> None:
    assert refused("cluster_cgroup_driver", "sytemd").action == "Did you mean systemd?"


@pytest.mark.parametrize("name", [name for name, variable in VARIABLES.items() if variable.type in (list, dict)])
def test_no_text_that_can_contain_a_password_is_shown(name: str) -> None:
    assert "s3cret" not in str(refused(name, "{'password': 's3cret'}"))


@pytest.mark.parametrize(
    ("error", "template", "undefined", "is_fact"),
    [
        ("'topology' is undefined", "{{ topology }}", "topology", False),
        ("object of type 'dict' has no attribute 'pod_cidr'", "{{ site.pod_cidr }}", "pod_cidr", False),
        ("'ansible_default_ipv4' is undefined", "{{ ansible_default_ipv4.address }}", "ansible_default_ipv4", True),
        ("object of type 'dict' has no attribute 'eth1'", "{{ ansible_facts.eth1 }}", "eth1", True),
        ("hostvars['lb9']", "{{ hostvars['lb9'].ansible_host }}", "hostvars['lb9']", False),
    ],
)
def test_undefined_name_in_a_template_is_named(error: str, template: str, undefined: str, is_fact: bool) -> None:
    problem = variables.unresolved("cp1", "cluster_pod_subnet", error, template)
    assert (problem.host, problem.subject, problem.code) == ("cp1", "cluster_pod_subnet", "UndefinedName")
    assert problem.found.endswith(f" {undefined}")
    assert ("facts" in problem.action) == is_fact


def test_template_with_an_if_and_no_else_is_named() -> None:
    error = "Error rendering template: Type 'Undefined' is unsupported for variable storage."
    problem = variables.unresolved("cp1", "cluster_name", error, "")
    assert (problem.found, problem.code) == ("a template without a value", "InvalidVariable")
    assert "else" in problem.action


@pytest.mark.parametrize("name", ["cluster_pod_subnet", "cluster_virtual_ip_password"])
def test_encrypted_value_without_vault_password_asks_for_it(name: str) -> None:
    problem = variables.unresolved("cp1", name, "Attempting to decrypt but no vault secrets found", "")
    assert (problem.subject, problem.found) == (name, "an encrypted value")
    assert "--ask-vault-pass" in problem.action


@pytest.mark.parametrize("name", ["cluster_pod_subnets", "cluster-pod-subnet", "CLUSTER_POD_SUBNET"])
def test_unknown_variable_is_refused_with_the_nearest_name(name: str) -> None:
    assert variables.is_users(name)
    problem = variables.unknown("w1", name)
    assert (problem.host, problem.code) == ("w1", "UnknownVariable")
    assert problem.action == "Did you mean cluster_pod_subnet?"


def test_variables_of_a_run_are_not_users() -> None:
    names = ("cluster_plan_made", "cluster_join_failure", "other", "cluster_zzz")
    assert [name for name in names if variables.is_users(name)] == ["cluster_zzz"]


def test_same_problem_of_several_hosts_is_reported_once() -> None:
    def problem(host: str, subject: str) -> Problem:
        return Problem(host, subject, "1", "2", "Correct it.")

    problems = [
        problem("w1", "a"),
        *(problem(host, "b") for host in ("w1", "w2")),
        problem("w1", "c"),
        problem("w2", "c"),
    ]
    problems.append(problem("w3", "c"))
    merged = variables.merge(problems, ["w1", "w2", "w3"])
    assert [(one.host, one.subject, one.found) for one in merged] == [
        ("w1", "a", "1"),
        ("cluster", "b", "1 on w1, w2"),
        ("cluster", "c", "1"),
    ]
