# SPDX-License-Identifier: GPL-3.0-or-later
"""Errors in the variables and groups of an inventory."""

from __future__ import annotations

import ipaddress
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import cluster_input, pod_network, variables

VARIABLES = {
    "cluster_kubernetes_version": "1.20.2",
    "cluster_control_plane_endpoint": "192.0.2.10:6443",
    "cluster_pod_subnet": "10.244.0.0/16",
    "cluster_service_subnet": "10.96.0.0/12",
}
GROUPS = {
    "control_plane": frozenset(("cp1", "cp2", "cp3")),
    "workers": frozenset(("w1",)),
    "load_balancers": frozenset[str](),
    "etcd": frozenset[str](),
}


def check(groups: dict[str, frozenset[str]] | None = None, **variables: Any) -> list[Problem]:
    return cluster_input.check({**VARIABLES, **variables}, {**GROUPS, **(groups or {})})


def test_valid_input_has_no_problem() -> None:
    assert check() == []


@pytest.mark.parametrize("version", ["1.20.0", "1.33.4", "1.38.9"])
def test_supported_version_is_accepted(version: str) -> None:
    assert check(cluster_kubernetes_version=version) == []


@pytest.mark.parametrize("version", ["1.19.16", "1.39.0", "1.20", 1.2, None, "latest", "", "v1.33.4", "1.33.4\n"])
def test_unsupported_version_is_an_error(version: object) -> None:
    (problem,) = check(cluster_kubernetes_version=version)
    found = "nothing" if version is None else repr(version)
    assert (problem.subject, problem.found) == ("cluster_kubernetes_version", found)
    assert problem.expected == "1.x.y, from 1.20 to 1.38"


def test_mistyped_version_brings_no_advice_to_remove_settings():
    (problem,) = check(cluster_kubernetes_version="1.43.3", cluster_kubelet_configuration={"maxPods": 50})
    assert problem.subject == "cluster_kubernetes_version"


def test_newer_version_needs_a_newer_release_of_the_collection() -> None:
    (problem,) = check(cluster_kubernetes_version="1.39.0")
    assert "a newer release of kubeadm.ha" in problem.action


@pytest.mark.parametrize("endpoint", ["lb.example.com:6443", "[2001:db8::1]:6443", "10.0.0.1:1", "k8s:65535"])
def test_endpoint_with_host_and_port_is_accepted(endpoint: str) -> None:
    assert check(cluster_control_plane_endpoint=endpoint) == []


@pytest.mark.parametrize(
    "endpoint",
    [None, "", "lb.example.com", "lb:", ":6443", "2001:db8::1:6443", "lb:0", "lb:65536", "lb:https", "https://lb:6443",
     "lb:6443/", "[]:6443", "[k8s]:6443", "[192.0.2.1]x:6443", "192.0.2.300:6443", "1.2:6443", "api_server:6443",
     "K8S.example.com:6443", "k8s .example.com:6443", "k8s..example.com:6443", "-k8s:6443", "lb:06443", "lb:\uff16443",
     "0.0.0.0:6443", "[::]:6443"],
)  # fmt: skip
def test_invalid_endpoint_is_an_error(endpoint: object) -> None:
    (problem,) = check(cluster_control_plane_endpoint=endpoint)
    found = "nothing" if endpoint is None else repr(endpoint)
    assert (problem.subject, problem.found) == ("cluster_control_plane_endpoint", found)
    assert "load balancer" in problem.action


@pytest.mark.parametrize(
    ("endpoint", "example"), [("lb.example.com", "lb.example.com:6443"), ("lb:", None), ("", None)]
)
def test_error_for_an_endpoint_without_a_port_shows_an_example(endpoint: str, example: str | None) -> None:
    (problem,) = check(cluster_control_plane_endpoint=endpoint)
    assert (":6443" in problem.action) == bool(example)
    assert (example or "") in problem.action


@pytest.mark.parametrize(
    "subnet", ["10.244.0.0/33", "10.244.0.0/255.255.0.0", "10.244.0.1/16", "pods", "", "10.244.0.0/16,", None]
)
def test_invalid_subnet_is_an_error(subnet: object) -> None:
    (problem,) = check(cluster_pod_subnet=subnet)
    assert problem.subject == "cluster_pod_subnet"
    assert "10.244.0.0/16" in problem.expected


@pytest.mark.parametrize(
    ("pods", "services"),
    [
        ("10.96.0.0/16", "10.96.0.0/12"),
        ("10.0.0.0/8", "10.96.0.0/12"),
        ("10.244.0.0/16,fd00::/48", "10.96.0.0/12,fd00::/112"),
    ],
)
def test_overlapping_subnets_are_an_error(pods: str, services: str) -> None:
    (problem,) = check(
        cluster_kubernetes_version="1.23.0",
        cluster_network="none",
        cluster_pod_subnet=pods,
        cluster_service_subnet=services,
    )
    assert "overlaps" in problem.found
    assert "cluster_service_subnet" in problem.found


@pytest.mark.parametrize("name", [name for name, variable in variables.VARIABLES.items() if variable.choices])
def test_each_documented_choice_is_accepted(name: str) -> None:
    for choice in (None, *variables.VARIABLES[name].choices):
        more = {"cluster_network_manifests": ["x.yml"]} if choice in pod_network.FROM_MANIFESTS else {}
        etcd = {"etcd": frozenset(("etcd1",))} if choice == "external" else {}
        more |= {"cluster_control_plane_endpoint": "127.0.0.1:7445"} if choice == "local" else {}
        more |= {"cluster_network": "calico", "cluster_network_manifests": ["x.yml"]} if "calico" in name else {}
        assert check(etcd, **{name: choice}, **more) == []


@pytest.mark.parametrize("configuration", [None, {}, {"etcd": None}, {"etcd": {"local": {"dataDir": "/srv/etcd"}}}])
def test_stacked_etcd_can_have_its_own_settings(configuration: dict[str, Any] | None) -> None:
    assert check(cluster_etcd_topology="stacked", cluster_configuration=configuration) == []


def test_empty_group_control_plane_is_an_error() -> None:
    (problem,) = check({"control_plane": frozenset()})
    assert (problem.subject, problem.found, problem.expected) == ("group control_plane", "no host", "at least one")


def test_control_plane_cannot_also_be_a_worker() -> None:
    (problem,) = check({"workers": frozenset(("w1", "cp2"))})
    assert (problem.host, problem.found) == ("cp2", "control_plane and workers")


@pytest.mark.parametrize(
    ("host", "variables"),
    [
        ("cp1", {"cluster_control_plane_endpoint": "192.0.2.10:8443"}),
        ("cp1", {"cluster_load_balancer_port": 8443}),
        ("w1", {}),
        ("lb1", {"cluster_control_plane_endpoint": "192.0.2.10:2379"}),
    ],
)
def test_load_balancer_can_use_a_free_port_of_its_host(host: str, variables: dict[str, Any]) -> None:
    assert check({"load_balancers": frozenset((host,))}, **variables) == []


@pytest.mark.parametrize(
    ("host", "variables"),
    [
        ("cp1", {}),
        ("cp2", {"cluster_control_plane_endpoint": "[2001:db8::1]:2379"}),
        ("cp3", {"cluster_control_plane_endpoint": "lb:8443", "cluster_load_balancer_port": "10257"}),
        ("w1", {"cluster_control_plane_endpoint": "lb:10250"}),
    ],
)
def test_load_balancer_cannot_use_a_port_of_kubernetes(host: str, variables: dict[str, Any]) -> None:
    (problem,) = check({"load_balancers": frozenset((host, "lb1"))}, **variables)
    assert (problem.host, problem.subject) == (host, "load balancer's port")
    assert "cluster_load_balancer_port" in problem.action


def test_monitor_of_a_load_balancer_needs_its_own_port() -> None:
    variables = {"cluster_load_balancer_monitor_port": 6443}
    (problem,) = check({"load_balancers": frozenset({"lb1"})}, **variables)
    assert (problem.subject, problem.code) == ("cluster_load_balancer_monitor_port", "ConflictingVariables")
    assert check(**variables) == []


def test_load_balancer_cannot_use_a_port_of_etcd() -> None:
    (problem,) = check(
        {"load_balancers": frozenset(("etcd1", "lb1")), "etcd": frozenset(("etcd1", "etcd2"))},
        cluster_etcd_topology="external",
        cluster_control_plane_endpoint="lb:2379",
    )
    assert (problem.host, problem.subject) == ("etcd1", "load balancer's port")


def test_all_problems_are_reported_at_once() -> None:
    problems = check(
        {"control_plane": frozenset()},
        cluster_kubernetes_version="1",
        cluster_control_plane_endpoint="lb",
        cluster_pod_subnet="x",
        cluster_service_subnet="y",
    )
    assert len({problem.subject for problem in problems}) == 5


def test_hosts_with_different_connections_have_no_problem() -> None:
    assert cluster_input.check_hosts({"cp1": {}, "w1": {"cluster_node_name": "w1"}, "w2": {}}) == []
    forwarded = {name: {"ansible_host": "192.0.2.1", "ansible_port": port} for name, port in (("a", 2201), ("b", 2202))}
    assert cluster_input.check_hosts(forwarded) == []
    local = {"ansible_connection": "local", "ansible_host": "localhost"}
    assert cluster_input.check_hosts({"a": local, "b": local}) == []


def test_addresses_are_compared_in_all_their_forms() -> None:
    addresses = {"a": "2001:db8::1", "b": "2001:0DB8:0:0::1", "c": "2001:db8::2"}
    problems = cluster_input.check_hosts({host: {"ansible_host": address} for host, address in addresses.items()})
    assert [problem.host for problem in problems] == ["a", "b"]


@pytest.mark.parametrize(
    ("variables", "subjects"),
    [
        ({"ansible_host": ""}, ["ansible_host"]),
        ({"ansible_host": "192.0.2.1 "}, ["ansible_host"]),
        ({"ansible_host": "192.0.2.1:2222"}, ["ansible_host"]),
        ({"ansible_host": "[2001:db8::1]:22"}, ["ansible_host"]),
        ({"ansible_port": ""}, ["ansible_port"]),
        ({"ansible_port": "ssh"}, ["ansible_port"]),
        ({"ansible_port": 70000}, ["ansible_port"]),
        ({"ansible_host": None, "ansible_port": None}, []),
        ({"ansible_host": "2001:db8::1", "ansible_port": "22"}, []),
        ({"ansible_host": "", "ansible_connection": "local"}, []),
    ],
)
def test_invalid_connection_address_is_an_error(variables: dict[str, Any], subjects: list[str]) -> None:
    """Dynamic inventories return an empty text for a machine without an address."""
    problems = cluster_input.check_hosts({"w1": variables})
    assert [(problem.host, problem.subject) for problem in problems] == [("w1", subject) for subject in subjects]


@pytest.mark.parametrize("other", [{"ansible_connection": "paramiko"}, {"ansible_host": "root@192.0.2.1"}])
def test_same_address_with_another_user_or_connection_is_a_duplicate(other: dict[str, str]) -> None:
    problems = cluster_input.check_hosts(
        {"a": {"ansible_host": "192.0.2.1"}, "b": {"ansible_host": "192.0.2.1", **other}}
    )
    assert [problem.code for problem in problems] == ["DuplicateHost"] * 2


def test_errors_do_not_show_the_arguments_of_ssh() -> None:
    arguments = {"ansible_host": "192.0.2.1", "ansible_ssh_common_args": "-o ProxyCommand='sshpass -p s3cret ssh j'"}
    problems = cluster_input.check_hosts({"a": arguments, "b": arguments})
    assert [problem.found for problem in problems] == ["192.0.2.1, which b also has", "192.0.2.1, which a also has"]


def test_hosts_in_a_group_that_no_playbook_uses_are_listed_with_the_right_group() -> None:
    groups = {
        "all": ["cp1", "w1", "w2", "lb1", "db1"],
        "control_plane": ["cp1"],
        "masters": ["cp1"],
        "kube_node": ["w1"],
        "worker": ["w2"],
        "loadbalancers": ["lb1"],
        "cluster_data": ["db1"],
    }
    used = ("control_plane", "workers", "load_balancers", "etcd", "cluster_dead")
    errors, warnings = cluster_input.unused_groups(groups, used)
    assert [(problem.subject, problem.expected) for problem in errors] == [
        ("group kube_node", "the group workers"),
        ("group worker", "the group workers"),
    ]
    assert [(problem.subject, problem.expected) for problem in warnings] == [
        ("group loadbalancers", "the group load_balancers"),
        ("hosts", "each host in a group of the cluster"),
    ]


def test_unknown_host_in_the_group_cluster_dead_is_an_error() -> None:
    groups = {"control_plane": ["cp1", "node2"], "workers": ["w1"], "cluster_dead": ["cp1", "nod2"]}
    (problem,) = cluster_input.check_dead(groups, ("control_plane", "workers"))
    assert (problem.subject, problem.found, problem.code) == ("group cluster_dead", "nod2", "UnusedGroup")
    assert problem.action == "Did you mean node2?"


def test_misspelt_group_is_a_warning_if_the_right_one_has_hosts() -> None:
    groups = {"workers": ["w1"], "worker": ["w1", "w2"]}
    errors, warnings = cluster_input.unused_groups(groups, ("control_plane", "workers"))
    assert errors == []
    assert [problem.found for problem in warnings] == ["w2, which no playbook uses"]


@given(
    st.dictionaries(
        st.sampled_from(("cp1", "cp2", "w1", "W1", "w2")),
        st.fixed_dictionaries(
            {},
            optional={
                "cluster_node_name": st.sampled_from(("w1", "W1", "node", "w2")),
                "cluster_node_address": st.sampled_from(("192.0.2.1", "2001:db8::1", "2001:db8:0::1", "192.0.2.2")),
                "ansible_host": st.sampled_from(("w1", "192.0.2.1", "192.0.2.2")),
            },
        ),
    )
)
def test_all_hosts_with_a_duplicate_name_or_address_are_reported(hosts: dict[str, dict[str, str]]) -> None:
    value_of = {
        "cluster_node_name": lambda host: hosts[host].get("cluster_node_name", f"its own, {host}").lower(),
        "cluster_node_address": lambda host: ipaddress.ip_address(
            hosts[host].get("cluster_node_address", f"203.0.113.{sorted(hosts).index(host)}")
        ),
        "connection": lambda host: hosts[host].get("ansible_host", host).lower(),
    }
    expected = {
        (host, subject)
        for subject, value in value_of.items()
        for host in hosts
        for other in hosts
        if host != other and (value(host) == value(other))
    }
    # The names of the other nodes are hostnames. A later check compares them, with facts of the hosts.
    unnamed = {(host, "cluster_node_name") for host in hosts if "cluster_node_name" not in hosts[host]}
    found = {
        (problem.host, problem.subject)
        for problem in cluster_input.check_hosts(hosts)
        if problem.code == "DuplicateHost"
    }
    assert found == expected - unnamed


@pytest.mark.parametrize("name", ["Node", "node_1", "-node", "node.", "a" * 254, ""])
def test_invalid_node_name_is_an_error(name: str) -> None:
    (problem,) = cluster_input.check_hosts({"cp1": {"cluster_node_name": name}})
    assert (problem.host, problem.subject, problem.found) == ("cp1", "cluster_node_name", repr(name))


def test_runtime_that_kubernetes_no_longer_supports_is_an_error() -> None:
    hosts = {"cp1": {"cluster_container_runtime": "docker"}, "w1": {"cluster_container_runtime": None}}
    assert cluster_input.check_runtimes(hosts, "1.20.2") == []
    (problem,) = cluster_input.check_runtimes(hosts, "1.24.0")
    assert (problem.host, problem.subject) == ("cp1", "cluster_container_runtime")


def test_runtimes_are_not_checked_with_an_invalid_version() -> None:
    assert cluster_input.check_runtimes({"cp1": {"cluster_container_runtime": "docker"}}, "latest") == []


def test_cri_socket_depends_on_the_runtime_of_the_host() -> None:
    hosts = {
        "cp1": {"cluster_container_runtime": "docker"},
        "w1": {"cluster_container_runtime": None},
        "w2": {"cluster_cri_socket": "unix:///x.sock"},
    }
    assert cluster_input.cri_sockets(hosts, "1.20.2") == {
        "cp1": "/var/run/dockershim.sock",
        "w1": "/run/containerd/containerd.sock",
        "w2": "/x.sock",
    }


@pytest.mark.parametrize(
    "proxy",
    [
        {},
        {"http": "http://a:3128", "https": None, "no_proxy": ["b"]},
        {"https": "https://[2001:db8::1]:3128", "no_proxy": "b,10.0.0.0/8"},
        {"http": "", "no_proxy": None},
    ],
)
def test_valid_proxy_is_accepted(proxy: dict[str, Any]) -> None:
    assert cluster_input.check_proxy("w1", proxy) == []


@pytest.mark.parametrize(
    "proxy",
    [
        {"http": "a:3128"},
        {"http": "http://a:port"},
        {"http": "http://[fe80::1"},
        {"https": "http://robot:s3cret@a:3128"},
        {"https": "http://robot:1234#s3cret@a:3128"},
        {"no_proxy": 1},
        {"no_proxy": ["a", None]},
        {"htp": "http://a"},
    ],
)
def test_error_for_an_invalid_proxy_does_not_show_its_password(proxy: dict[str, Any]) -> None:
    (problem,) = cluster_input.check_proxy("w1", proxy)
    assert problem.code == "InvalidVariable"
    assert "s3cret" not in repr(problem)
