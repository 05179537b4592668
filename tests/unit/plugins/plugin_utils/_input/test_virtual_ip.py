# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts can have the virtual IP address, and which settings and addresses are refused."""

from __future__ import annotations

import dataclasses
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, describe
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import virtual_ip
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import VirtualIp
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build, site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.network import virtual_ip_placement
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster

ADDRESS = "192.0.2.10"
GROUPS = {"control_plane": {"cp1"}, "workers": set(), "load_balancers": {"lb1", "lb2"}}
POOL = ("lb1", "lb2", "lb3")
MACS = {host: f"02:00:00:00:00:0{number}" for number, host in enumerate(POOL, 1)}
ADDRESSES = {host: f"192.0.2.{number}" for number, host in enumerate(POOL, 11)}


def brief(problems: list[Problem]) -> list[tuple[str, str, str]]:
    return [(problem.host, problem.code, problem.subject) for problem in problems]


def said(**changes: Any) -> dict[str, Any]:
    return {
        "cluster_virtual_ip": ADDRESS,
        "cluster_virtual_ip_provider": "keepalived",
        "cluster_control_plane_endpoint": f"{ADDRESS}:6443",
        "cluster_virtual_router_id": None,
        "cluster_load_balancer_monitor_port": 8405,
        **changes,
    }


@pytest.mark.parametrize(
    ("value", "meaning"),
    [
        ("192.0.2.10", ("192.0.2.10", 32)),
        ("192.0.2.10/24", ("192.0.2.10", 24)),
        ("2001:0DB8::10", ("2001:db8::10", 128)),
        ("2001:db8::10/64", ("2001:db8::10", 64)),
    ],
)
def test_parse_returns_the_address_and_its_prefix_length(value: str, meaning: tuple[str, int]) -> None:
    assert virtual_ip.parse(value) == meaning


@pytest.mark.parametrize(
    "value", ["", "lb", "192.0.2", "192.0.2.10/33", "127.0.0.1", "224.0.0.18", "fe80::1", "::", None]
)
def test_parse_refuses_unusable_addresses(value: Any) -> None:
    with pytest.raises(ValueError, match=r".+"):
        virtual_ip.parse(value)


@given(st.ip_addresses())
def test_default_router_id_is_valid(address: Any) -> None:
    assert 1 <= virtual_ip.default_router_id(str(address)) <= 255


@pytest.mark.parametrize(
    "changes",
    [
        {},
        {"cluster_virtual_ip": f"{ADDRESS}/24", "cluster_virtual_router_id": 255},
        {"cluster_control_plane_endpoint": "k8s.example.com:6443", "cluster_virtual_router_id": 7},
        {"cluster_virtual_ip": "2001:db8::10", "cluster_control_plane_endpoint": "[2001:db8:0::10]:6443"},
        {"cluster_virtual_ip": "", "cluster_control_plane_endpoint": "192.0.2.99:6443"},
    ],
)
def test_check_accepts(changes: dict[str, Any]) -> None:
    assert virtual_ip.check(said(**changes), GROUPS) == []


@pytest.mark.parametrize(
    ("changes", "code", "subject"),
    [
        ({"cluster_virtual_ip": "192.0.2.256"}, "InvalidVariable", "cluster_virtual_ip"),
        (
            {"cluster_control_plane_endpoint": "192.0.2.11:6443"},
            "ConflictingVariables",
            "cluster_control_plane_endpoint",
        ),
        ({"cluster_virtual_ip": "", "cluster_virtual_router_id": 10}, "UnusedVariable", "cluster_virtual_router_id"),
    ],
)
def test_check_refuses(changes: dict[str, Any], code: str, subject: str) -> None:
    (problem,) = virtual_ip.check(said(**changes), GROUPS)
    assert (problem.code, problem.subject) == (code, subject)
    assert problem.found.strip("'") == str(changes[subject]).removesuffix(":6443")


@pytest.mark.parametrize(("minor", "name"), [(20, "admin"), (28, "admin"), (29, "super-admin"), (36, "super-admin")])
def test_kube_vip_starts_with_a_kubeconfig_that_has_permissions(minor: int, name: str) -> None:
    one = wanted("lb1", version=versions.parse(f"1.{minor}.0"))
    assert virtual_ip.describe(one)["first_kubeconfig"] == f"/etc/kubernetes/{name}.conf"


def test_kube_vip_needs_the_port_of_api_servers_and_no_load_balancers() -> None:
    pods = said(cluster_virtual_ip_provider="kube-vip")
    assert virtual_ip.check(pods, {**GROUPS, "load_balancers": set()}) == []
    problems = virtual_ip.check({**pods, "cluster_control_plane_endpoint": f"{ADDRESS}:8443"}, GROUPS)
    assert [(problem.code, problem.found) for problem in problems] == [
        ("ConflictingVariables", "port 8443"),
        ("ConflictingVariables", "lb1, lb2"),
    ]


def test_keepalived_needs_load_balancers() -> None:
    alone = {**GROUPS, "load_balancers": set()}
    assert brief(virtual_ip.check(said(), alone)) == [("cluster", "MissingVariable", "group load_balancers")]
    assert virtual_ip.check(said(cluster_virtual_ip_provider="kube-vip"), alone) == []


@pytest.mark.parametrize("password", ["", None, "s3cret", "12345678", 12345678])
def test_valid_password_is_accepted(password: Any) -> None:
    assert virtual_ip.check_passwords({password}) == []


@given(st.text(min_size=5))
def test_problem_shows_only_the_length_of_the_password(password: str) -> None:
    told = describe(virtual_ip.check_passwords({password}))
    assert told in {"", *(describe(virtual_ip.check_passwords({other})) for other in ("x" * len(password), "#"))}
    assert bool(told) or len(password) <= 8


@pytest.mark.parametrize("password", ["123456789", "a b", 'a"b', "a#b", "a!b", "a{b", "ä", "$abc", "a\nb", "'", "\\"])
def test_invalid_password_is_refused(password: str) -> None:
    assert virtual_ip.check_passwords({password})


def test_different_passwords_are_refused() -> None:
    for passwords in ({"a", "b"}, {"a", None}):
        (problem,) = virtual_ip.check_passwords(passwords)
        assert (problem.subject, problem.code) == ("cluster_virtual_ip_password", "InvalidVariable")


@pytest.mark.parametrize("name", virtual_ip.PLACES)
def test_address_of_a_host_is_refused(name: str) -> None:
    (problem,) = virtual_ip.check_places("2001:db8::10", {"w1": {name: "2001:db8:0::10"}, "w2": {name: "w2"}})
    assert (problem.host, problem.code) == ("w1", "VirtualIPInUse")
    assert name in problem.found


# The checks on hosts.


def shown(host: str, **changes: Any) -> dict[str, Any]:
    return {
        "interface": "eth0",
        "address": ADDRESSES[host],
        "network": "192.0.2.0/24",
        "mac": MACS[host],
        "networks": [{"device": "eth0", "network": "192.0.2.0/24"}],
        "wanted": "",
        "has_address": False,
        "configured": False,
        "answered_by": [],
        "heard": [],
        "peers": {},
        **changes,
    }


def look(host: str, **changes: Any) -> Observation:
    return Observation(host, ADDRESSES[host], virtual_ip=shown(host, **changes))


def wanted(*hosts: str, **changes: Any) -> build.Wanted:
    made = SimulatedCluster(1, 0).wanted()
    values: dict[str, Any] = {
        "load_balancers": frozenset(hosts),
        "scope": frozenset(hosts),
        "addresses": {},
        "virtual_ip": VirtualIp(ADDRESS, 32, 10),
        "endpoint": f"{ADDRESS}:6443",
        **changes,
    }
    return dataclasses.replace(made, **values)


def place(*looks: Observation, **changes: Any) -> virtual_ip_placement.Placement:
    hosts = [one.node_name for one in looks]
    return virtual_ip_placement.place(wanted(*hosts, **changes), {one.node_name: one for one in looks})


@given(st.permutations(POOL), st.sets(st.sampled_from(POOL)), st.sampled_from((None, *POOL)))
def test_all_hosts_can_have_the_address_whether_configured_or_not(
    order: list[str], configured: set[str], owner: str | None
) -> None:
    """A new host receives an answer from the host that has the address."""
    if owner not in configured:
        owner = None
    answers = [MACS[owner]] if owner else []
    looks = [
        look(
            host,
            configured=host in configured,
            has_address=host == owner,
            answered_by=[] if host in configured else answers,
        )
        for host in order
    ]
    placed = place(*looks)
    assert placed.refusals == []
    assert placed.hosts == {host: {"interface": "eth0", "address": ADDRESSES[host]} for host in POOL}


@given(st.sets(st.sampled_from(POOL), min_size=1), st.sampled_from((None, *POOL)))
def test_other_machine_with_the_address_is_refused(hearing: set[str], owner: str | None) -> None:
    stranger = "02:00:00:00:00:99"
    looks = [
        look(
            host,
            configured=host == owner,
            has_address=host == owner,
            answered_by=[stranger] if host in hearing else [],
        )
        for host in POOL
    ]
    (problem,) = place(*looks).refusals
    assert problem.code == "VirtualIPInUse"
    assert stranger in problem.found
    assert {host for host in POOL if host in problem.found} == hearing


def test_address_that_was_added_by_hand_is_refused() -> None:
    placed = place(look("lb1", has_address=True), look("lb2", answered_by=[MACS["lb1"]]))
    assert brief(placed.refusals) == [("lb1", "VirtualIPInUse", f"cluster_virtual_ip {ADDRESS}")]


def test_address_of_another_host_of_the_inventory_is_refused() -> None:
    seen = {host: look(host) for host in ("lb1", "lb2")}
    owner = Observation("cp1", "192.0.2.21", machine={"addresses": ["192.0.2.21", ADDRESS]})
    placed = virtual_ip_placement.place(wanted("lb1", "lb2"), {**seen, "cp1": owner})
    assert brief(placed.refusals) == [("cp1", "VirtualIPInUse", f"cluster_virtual_ip {ADDRESS}")]


def packet(source: str, router_id: int, *addresses: str) -> dict[str, Any]:
    return {"source": source, "router_id": router_id, "addresses": list(addresses)}


@pytest.mark.parametrize(
    ("heard", "parts"),
    [
        (packet("192.0.2.77", 10, "192.0.2.50"), ("192.0.2.77", "router ID 10", "lb1, lb2")),
        (packet("192.0.2.77", 99, ADDRESS), ("192.0.2.77", "router ID 99", ADDRESS, "lb1, lb2")),
    ],
)
def test_other_router_with_the_same_id_or_address_is_refused(heard: dict[str, Any], parts: tuple[str, ...]) -> None:
    (problem,) = place(look("lb1", heard=[heard]), look("lb2", heard=[heard])).refusals
    assert (problem.code, problem.subject) == ("VRRPConflict", "cluster_virtual_router_id 10")
    assert [part for part in parts if part not in problem.found] == []


def test_other_router_with_another_id_is_accepted() -> None:
    heard = [packet("192.0.2.77", 99, "192.0.2.50"), packet(ADDRESSES["lb2"], 10, ADDRESS)]
    assert place(look("lb1", heard=heard), look("lb2")).refusals == []


def test_host_in_another_subnet_is_refused() -> None:
    nowhere = {"interface": "", "address": "", "network": "", "mac": ""}
    (problem,) = place(look("lb1"), look("lb2", **nowhere)).refusals
    assert (problem.host, problem.code) == ("lb2", "VirtualIPSubnet")
    assert "192.0.2.0/24 on eth0" in problem.found
    (problem,) = place(look("lb1", **nowhere, wanted="eth9", networks=[]), look("lb2")).refusals
    assert (problem.host, problem.code) == ("lb1", "VirtualIPSubnet")
    assert "eth9" in problem.expected


def test_address_of_a_silent_host_is_read_from_its_peer() -> None:
    hosts = {"load_balancers": frozenset(("lb1", "lb2")), "scope": frozenset(("lb1",))}
    off = virtual_ip_placement.place(wanted(**hosts), {"lb1": look("lb1", peers={"lb2": "192.0.2.12"}), "lb2": None})
    assert off.refusals == []
    assert off.hosts["lb2"]["address"] == "192.0.2.12"


def test_address_of_a_silent_host_is_read_from_the_inventory() -> None:
    hosts = {"load_balancers": frozenset(("lb1", "lb2")), "scope": frozenset(("lb1",))}
    off = virtual_ip_placement.place(wanted(**hosts), {"lb1": look("lb1"), "lb2": None})
    assert brief(off.refusals) == [("lb2", "UnknownAddress", "address")]
    told = virtual_ip_placement.place(
        wanted(**hosts, addresses={"lb2": "192.0.2.12"}), {"lb1": look("lb1"), "lb2": None}
    )
    assert told.refusals == []
    assert told.hosts["lb2"]["address"] == "192.0.2.12"
    far = virtual_ip_placement.place(
        wanted(**hosts, addresses={"lb2": "198.51.100.1"}), {"lb1": look("lb1"), "lb2": None}
    )
    assert brief(far.refusals) == [("lb2", "VirtualIPSubnet", "cluster_node_address")]


def test_name_of_the_endpoint_must_resolve_to_the_address() -> None:
    def meaning(*addresses: str) -> list[Any]:
        one = dataclasses.replace(look("lb1"), endpoint_addresses=addresses)
        return place(one, look("lb2"), endpoint="k8s.example.com:6443").refusals

    assert meaning() == meaning(ADDRESS) == meaning("192.0.2.99", ADDRESS) == []
    (problem,) = meaning("192.0.2.99")
    assert (problem.code, problem.found) == ("EndpointAddress", "192.0.2.99 on lb1")


def test_kube_vip_uses_the_advertised_address_of_the_api_server() -> None:
    in_pods = VirtualIp(ADDRESS, 32, 10, in_pods=True)
    heard = [packet("192.0.2.77", 10, "192.0.2.50")]
    one = dataclasses.replace(look("lb1", heard=heard), address="198.51.100.1")
    placed = place(one, control_plane=frozenset(("lb1",)), load_balancers=frozenset(), virtual_ip=in_pods)
    assert placed.hosts == {"lb1": {"interface": "eth0", "address": "198.51.100.1"}}
    assert placed.refusals == []


def test_single_host_is_a_warning() -> None:
    placed = place(look("lb1"))
    assert placed.refusals == []
    assert [problem.code for problem in placed.warnings] == ["NoRedundancy"]


def test_place_does_nothing_without_an_address_or_hosts_of_this_run() -> None:
    looks = {host: look(host, has_address=True) for host in ("lb1", "lb2")}
    assert virtual_ip_placement.place(wanted("lb1", "lb2", virtual_ip=None), looks) == virtual_ip_placement.Placement()
    assert (
        virtual_ip_placement.place(wanted("lb1", "lb2", scope=frozenset(("cp1",))), looks)
        == virtual_ip_placement.Placement()
    )


@pytest.mark.parametrize(
    ("in_pods", "peer", "refused"),
    [(False, ADDRESSES["lb2"], {"lb1"}), (True, ADDRESSES["lb2"], set()), (False, "2001:db8::12", set())],
)
def test_firewall_that_blocks_vrrp_is_reported(in_pods: bool, peer: str, refused: set[str]) -> None:
    """Then both hosts can have the address at the same time. kube-vip does not use VRRP."""
    cluster = SimulatedCluster(1, 0)
    balancers = {host: dataclasses.replace(look(host), machine={"blocked": []}) for host in ("lb1", "lb2")}
    balancers["lb1"] = dataclasses.replace(balancers["lb1"], machine={"services": ["ufw"], "blocked": ["VRRP"]})
    of_peer = {**balancers["lb2"].virtual_ip, "address": peer}
    balancers["lb2"] = dataclasses.replace(balancers["lb2"], virtual_ip=of_peer)
    made = site.make(
        wanted("lb1", "lb2", virtual_ip=VirtualIp(ADDRESS, 32, 10, in_pods)), {**cluster.looks(), **balancers}
    )
    problems = [problem for problem in made.refusals if problem.code == "Firewalld"]
    assert {problem.host for problem in problems} == refused
    assert all(ADDRESSES["lb2"] in problem.action for problem in problems)


def test_ipv6_address_has_no_password() -> None:
    (problem,) = virtual_ip.check_passwords(["s3cret"], "2001:db8::10")
    assert problem.code == "ConflictingVariables"
    assert "s3cret" not in str(problem)
    assert virtual_ip.check_passwords([None], "2001:db8::10") == []


def test_haproxy_must_listen_on_an_ipv6_virtual_ip() -> None:
    bound = {one: one for one in ("*", "0.0.0.0", "2001:DB8::10", "[2001:db8::10]", "2001:db8::10", "::", "[::]", "")}
    refused = {problem.host for problem in virtual_ip.check_listeners("2001:db8::10/64", bound)}
    assert refused == {"*", "0.0.0.0", "2001:DB8::10", "[2001:db8::10]"}
    assert virtual_ip.check_listeners("192.0.2.10", bound) == []
