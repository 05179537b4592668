# SPDX-License-Identifier: GPL-3.0-or-later
"""Which pod subnets and service subnets are accepted, alone and with the networks of hosts."""

from __future__ import annotations

import ipaddress
import re
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import subnets

PODS, SERVICES = subnets.parse("10.244.0.0/16"), subnets.parse("10.96.0.0/12")


def check(
    pods: str = "10.244.0.0/16",
    services: str = "10.96.0.0/12",
    *,
    nodes: int = 5,
    version: str = "1.33.1",
    endpoint: str = "192.0.2.10:6443",
    **configuration: Any,
) -> list[Problem]:
    return subnets.check(
        {
            constants.POD_SUBNET: pods,
            constants.SERVICE_SUBNET: services,
            "cluster_kubernetes_version": version,
            "cluster_control_plane_endpoint": endpoint,
            "cluster_configuration": configuration,
        },
        nodes,
    )


def masks(**flags: object) -> dict[str, Any]:
    return {"controllerManager": {"extraArgs": {name.replace("_", "-"): value for name, value in flags.items()}}}


@pytest.mark.parametrize(
    ("pods", "services"),
    [
        ("10.244.0.0/16", "10.96.0.0/12"),
        ("fd00:1::/48", "fd00:2::/108"),
        ("10.244.0.0/16,fd00:1::/48", "10.96.0.0/12,fd00:2::/112"),
        ("fd00:1::/48,10.244.0.0/16", "fd00:2::/112,10.96.0.0/12"),
        ("10.244.0.0/16,fd00:1::/48", "10.96.0.0/12"),
    ],
)
def test_check_accepts_one_network_or_one_of_each_family(pods: str, services: str) -> None:
    assert check(pods, services) == []


@pytest.mark.parametrize("pods", ["10.244.0.0/16,10.245.0.0/16", "10.244.0.0/16,fd00:1::/48,10.245.0.0/16"])
def test_check_refuses_two_networks_of_one_family(pods: str) -> None:
    (problem,) = check(pods)
    assert (problem.subject, problem.code) == (constants.POD_SUBNET, "InvalidVariable")


def test_check_refuses_dual_stack_before_1_21_without_the_feature_gate() -> None:
    dual = ("10.244.0.0/16,fd00:1::/48", "10.96.0.0/12,fd00:2::/112")
    problems = check(*dual, version="1.20.2")
    assert {(problem.subject, problem.code) for problem in problems} == {
        (constants.POD_SUBNET, "ConflictingVariables"),
        (constants.SERVICE_SUBNET, "ConflictingVariables"),
    }
    assert check(*dual, version="1.20.2", featureGates={"IPv6DualStack": True}) == []
    assert check(*dual, version="1.21.0") == []


@pytest.mark.parametrize(
    ("pods", "services"),
    [
        ("10.244.0.0/16", "fd00:2::/112"),
        ("10.244.0.0/16", "10.96.0.0/12,fd00:2::/112"),
        ("10.244.0.0/16,fd00:1::/48", "fd00:2::/112,10.96.0.0/12"),
    ],
)
def test_check_refuses_other_families_for_services(pods: str, services: str) -> None:
    (problem,) = check(pods, services)
    assert (problem.subject, problem.code) == (constants.SERVICE_SUBNET, "ConflictingVariables")


@pytest.mark.parametrize(("services", "limit"), [("10.96.0.0/11", "/12"), ("fd00:2::/64", "/108")])
def test_check_refuses_a_service_subnet_that_is_too_large(services: str, limit: str) -> None:
    (problem,) = check("10.244.0.0/16" if "." in services else "fd00:1::/48", services)
    assert (problem.subject, problem.code) == (constants.SERVICE_SUBNET, "SubnetSize")
    assert f"{limit}," in problem.expected


def test_check_refuses_subnets_that_are_too_small_for_kubeadm() -> None:
    configuration = masks(node_cidr_mask_size=29)
    (problem,) = check("10.244.0.0/29", nodes=1, **configuration)
    assert (problem.found, problem.code) == ("10.244.0.0/29 with 8 addresses", "SubnetSize")
    (problem,) = check(services="10.96.0.0/29")
    assert (problem.subject, problem.expected) == (constants.SERVICE_SUBNET, "at least 10")


def test_check_refuses_a_pod_subnet_without_room_for_all_nodes() -> None:
    (problem,) = check("10.244.0.0/24", nodes=3)
    assert (problem.found, problem.code) == ("10.244.0.0/24", "SubnetSize")
    assert "3 nodes" in problem.expected
    assert "/22 " in problem.action
    assert check("10.244.0.0/22", nodes=3) == []


def test_check_refuses_a_pod_subnet_without_room_for_one_node() -> None:
    (problem,) = check("10.244.0.0/25", nodes=1)
    assert (problem.code, problem.expected) == ("SubnetSize", "at least a /24")


def test_check_refuses_a_pod_subnet_that_is_too_large() -> None:
    (problem,) = check("fd00:1::/40", "fd00:2::/112")
    assert problem.code == "SubnetSize"
    assert "/48," in problem.expected


@pytest.mark.parametrize(
    "arguments",
    [
        {"node-cidr-mask-size": 26},
        {"node-cidr-mask-size-ipv4": "26"},
        {"allocate-node-cidrs": False},
        [{"name": "node-cidr-mask-size", "value": "26"}],
    ],
)
def test_check_reads_the_arguments_of_the_controller_manager(arguments: Any) -> None:
    assert check("10.244.0.0/24", nodes=4, controllerManager={"extraArgs": arguments}) == []
    assert check("10.244.0.0/24", nodes=4)


@pytest.mark.parametrize(
    "configuration", [None, "x", {"controllerManager": "x"}, {"controllerManager": {"extraArgs": 1}}]
)
def test_malformed_configuration_counts_as_default(configuration: Any) -> None:
    assert subnets.allocates_node_networks({"cluster_configuration": configuration})


@pytest.mark.parametrize("mask", ["abc", "33", "-1"])
def test_check_refuses_an_invalid_mask(mask: str) -> None:
    (problem,) = check(**masks(node_cidr_mask_size=mask))
    assert (problem.subject, problem.found) == ("node-cidr-mask-size-ipv4 in cluster_configuration", mask)


@given(st.integers(8, 28), st.integers(8, 32), st.integers(1, 5000))
def test_check_calculates_the_room_for_nodes(prefix: int, mask: int, nodes: int) -> None:
    network = ipaddress.ip_network(("11.0.0.0", prefix))
    problems = check(str(network), nodes=nodes, **masks(node_cidr_mask_size=mask))
    fits = 0 <= mask - prefix <= 16 and len(range(0, network.num_addresses, 2 ** (32 - mask))) >= nodes
    assert (problems == []) is fits
    for problem in problems:
        choice = re.search(r"Choose /(\d+) or larger", problem.action)
        if choice and mask - int(choice[1]) <= 16:
            assert 2 ** (mask - int(choice[1])) >= nodes > 2 ** (mask - int(choice[1]) - 1)


@pytest.mark.parametrize("endpoint", ["10.244.7.1:6443", "10.96.0.1:6443"])
def test_check_refuses_an_endpoint_in_a_subnet(endpoint: str) -> None:
    (problem,) = check(endpoint=endpoint)
    assert (problem.subject, problem.code) == ("cluster_control_plane_endpoint", "SubnetOverlap")


def test_check_refuses_an_ipv6_endpoint_in_a_subnet() -> None:
    (problem,) = check("fd00:1::/48", "fd00:2::/112", endpoint="[fd00:1::5]:6443")
    assert "fd00:1::/48 of cluster_pod_subnet" in problem.found


# On hosts.


def entry(network: str, device: str = "eth0", kind: str = "address", protocol: str = "") -> dict[str, str]:
    return {"network": network, "device": device, "kind": kind, "protocol": protocol}


def judge(*found: dict[str, str]) -> tuple[list[Problem], list[Problem]]:
    return subnets.check_host("cp1", found, PODS, SERVICES)


@pytest.mark.parametrize(
    "found",
    [
        entry("10.244.3.0/24"),
        entry("10.0.0.0/8"),
        entry("10.96.0.10/32"),
        entry("10.244.3.0/24", kind="route", protocol="static"),
        entry("10.244.0.0/16", kind="route"),
    ],
    ids=lambda found: f"{found['kind']} {found['network']}",
)
def test_check_host_refuses_an_overlap(found: dict[str, str]) -> None:
    refused, known = judge(found)
    assert (known, {problem.host for problem in refused}) == ([], {"cp1"})
    assert {problem.subject for problem in refused} == {f"{found['kind']} {found['network']} on eth0"}


def test_check_host_warns_of_a_route_to_a_larger_network() -> None:
    refused, known = judge(entry("10.0.0.0/8", "vpn0", "route", "static"))
    assert refused == []
    assert {(problem.code, problem.found) for problem in known} == {
        ("SubnetOverlap", "an overlap with 10.244.0.0/16 of cluster_pod_subnet"),
        ("SubnetOverlap", "an overlap with 10.96.0.0/12 of cluster_service_subnet"),
    }


@pytest.mark.parametrize(
    "found",
    [
        entry("10.244.1.0/24", "cni0"),
        entry("10.244.2.0/24", "eth0", "route", "98"),
        entry("10.244.2.0/26", "eth0", "route", "bird"),
        entry("10.244.0.0/32", "flannel.1"),
        entry("10.96.0.1/32", "kube-ipvs0"),
        entry("10.244.9.7/32", "cali1234", "route", "boot"),
    ],
    ids=lambda found: found["device"] + found["protocol"],
)
def test_check_host_accepts_networks_of_this_cluster(found: dict[str, str]) -> None:
    assert judge(found) == ([], [])


def test_check_host_refuses_the_bridge_of_another_cluster() -> None:
    refused, _known = judge(entry("10.240.0.0/12", "cni0"))
    assert len(refused) == 1


_NETWORKS = st.builds(
    lambda address, prefix: ipaddress.ip_network((address, prefix), strict=False),
    st.integers(0, 2**32 - 1),
    st.integers(1, 32),
)


@given(_NETWORKS, _NETWORKS, st.sampled_from(["address", "route"]))
def test_check_host_reports_each_overlap(
    network: ipaddress.IPv4Network, pods: ipaddress.IPv4Network, kind: str
) -> None:
    refused, known = subnets.check_host("cp1", [entry(str(network), kind=kind)], (pods,), ())
    first, last = max(network[0], pods[0]), min(network[-1], pods[-1])
    assert bool(refused or known) is (first <= last)
    assert not (refused and known)
    if known:  # more specific routes, which are the pods' own, win over this one
        assert kind == "route"
        assert network.prefixlen < pods.prefixlen


@given(_NETWORKS)
def test_check_host_accepts_networks_of_another_family(network: ipaddress.IPv4Network) -> None:
    assert subnets.check_host("cp1", [entry(str(network))], subnets.parse("fd00:1::/48"), ()) == ([], [])


def test_check_family_needs_the_family_of_services() -> None:
    for address, code in (("fd00::11", "AddressFamily"), ("cp1.example.com", "InvalidVariable")):
        (problem,) = subnets.check_family("cp1", address, SERVICES)
        assert (problem.host, problem.code) == ("cp1", code)
        assert address in problem.found
        assert "IPv4" in problem.expected
    assert subnets.check_family("cp1", "192.0.2.11", SERVICES) == []


@pytest.mark.parametrize("text", ["10.244.0.0/16,fd00:1:0::/48", None])
def test_check_fixed_accepts_the_same_or_an_unknown_subnet(text: str | None) -> None:
    dual = subnets.parse("10.244.0.0/16,fd00:1::/48")
    assert subnets.check_fixed({constants.POD_SUBNET: dual}, {constants.POD_SUBNET: text} if text else {}) == []


@pytest.mark.parametrize("text", ["10.244.0.0/16", "fd00:1::/48,10.244.0.0/16", "something"])
def test_check_fixed_refuses_another_number_or_order(text: str) -> None:
    dual = subnets.parse("10.244.0.0/16,fd00:1::/48")
    assert subnets.check_fixed({constants.POD_SUBNET: dual}, {constants.POD_SUBNET: text})


def test_check_fixed_names_the_subnet_of_the_running_cluster() -> None:
    (problem,) = subnets.check_fixed(
        {constants.POD_SUBNET: PODS, constants.SERVICE_SUBNET: SERVICES}, {constants.POD_SUBNET: "10.200.0.0/16"}
    )
    assert (problem.subject, problem.found, problem.code) == ("cluster_pod_subnet", "10.244.0.0/16", "FixedSetting")
    assert problem.expected.startswith("10.200.0.0/16")


@pytest.mark.parametrize(
    ("pods", "advice"),
    [
        ("fd00:244::/56, 10.244.0.0/16", "a space"),
        ("fd00:244::1/56", "the network fd00:244::/56"),
        ("fe80::/56", "a private one"),
        ("ff02::/56", "a private one"),
        ("::ffff:10.244.0.0/112", "a private one"),
    ],
)
def test_unusable_subnet_is_refused_with_the_right_form(pods: str, advice: str) -> None:
    (problem,) = check(pods, "fd00:96::/108")
    assert (problem.code, advice in problem.action) == ("InvalidVariable", True)


def test_dual_stack_needs_a_mask_for_each_family() -> None:
    (problem,) = check("10.244.0.0/16,fd00:244::/56", controllerManager={"extraArgs": {"node-cidr-mask-size": "24"}})
    assert "node-cidr-mask-size-ipv4" in problem.action
