# SPDX-License-Identifier: GPL-3.0-or-later
"""Networks of hosts, subnets and the pod network in the plan."""

from __future__ import annotations

import dataclasses
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import pod_network, subnets
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build, site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.hosts import machine_checks
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import ENDPOINT, SimulatedCluster

ADDRESS = {"network": "10.244.0.0/24", "device": "eth0", "kind": "address", "protocol": ""}
WIDE = {"network": "10.0.0.0/8", "device": "vpn0", "kind": "route", "protocol": "static"}
ASKED = {
    "pods": subnets.parse("10.244.0.0/16"),
    "services": subnets.parse("10.96.0.0/12"),
    "network": "bridge",
}
BORN = {constants.POD_SUBNET: "10.244.0.0/16", constants.SERVICE_SUBNET: "10.96.0.0/12"}


@pytest.fixture(autouse=True)
def sound_machines(monkeypatch: pytest.MonkeyPatch) -> None:
    """No other requirements of machines."""
    for name in ("check_new_node", "check_distinct", "check_clocks"):
        monkeypatch.setattr(machine_checks, name, lambda *_given, **_named: [])


def decide(cluster: SimulatedCluster, seen: dict[str, dict[str, Any]], **asked: Any) -> build.Plan:
    """The plan with changed observations of some hosts."""
    looks = cluster.looks()
    for host, more in seen.items():
        look = looks.get(host)
        assert look is not None
        looks[host] = dataclasses.replace(look, **more)
    return site.make(cluster.wanted(**{**ASKED, **asked}), looks)


def networks(*found: dict[str, str], cni: tuple[str, ...] = ()) -> dict[str, Any]:
    return {"machine": {"networks": list(found), "cni": cni}}


def subjects(problems: list[build.Problem]) -> list[tuple[str, str]]:
    return sorted((problem.host, problem.subject) for problem in problems)


def test_overlaps_are_reported_for_all_hosts() -> None:
    made = decide(SimulatedCluster(1, 1), {"cp1": networks(ADDRESS), "w1": networks(ADDRESS, WIDE)})
    assert subjects(made.refusals) == [(host, "address 10.244.0.0/24 on eth0") for host in ("cp1", "w1")]
    assert subjects(made.warnings) == [("w1", "route 10.0.0.0/8 on vpn0")] * 2


def test_overlap_on_an_existing_node_is_no_error() -> None:
    cluster = SimulatedCluster(1, 1).converge()
    assert decide(cluster, {"cp1": networks(ADDRESS), "w1": networks(ADDRESS)}).refusals == []


def test_overlap_on_a_joining_host_is_an_error() -> None:
    cluster = SimulatedCluster(1, 1).converge()
    cluster.reset(cluster.hosts["w1"])
    del cluster.nodes["w1"]
    made = decide(cluster, {"cp1": networks(ADDRESS), "w1": networks(ADDRESS)})
    assert subjects(made.refusals) == [("w1", "address 10.244.0.0/24 on eth0")]


def test_overlap_on_a_load_balancer_is_a_warning() -> None:
    cluster = SimulatedCluster(1, 0)
    looks = {**cluster.looks(), "lb1": build.Observation("lb1", "10.0.0.9", **networks(ADDRESS))}
    wanted = cluster.wanted(**ASKED, load_balancers=frozenset(("lb1",)), scope=frozenset(("cp1", "lb1")))
    made = site.make(wanted, looks)
    assert made.refusals == []
    assert ("lb1", "address 10.244.0.0/24 on eth0") in subjects(made.warnings)


def test_unknown_networks_are_a_warning() -> None:
    made = decide(SimulatedCluster(1, 0), {"cp1": {"machine": {"networks": None}}})
    assert (made.refusals, ("cp1", "networks") in subjects(made.warnings)) == ([], True)


def test_endpoint_in_the_pod_subnet_is_an_error() -> None:
    made = decide(SimulatedCluster(1, 0), {"cp1": {"endpoint_addresses": ("10.244.1.1", "192.0.2.1")}})
    (problem,) = made.refusals
    assert problem.code == "SubnetOverlap"
    assert problem.found.startswith(f"{ENDPOINT} with 10.244.1.1,")


def test_other_address_family_than_services_is_an_error() -> None:
    ipv6 = {"pods": subnets.parse("fd00:1::/48"), "services": subnets.parse("fd00:2::/112")}
    made = decide(SimulatedCluster(1, 1), {}, **ipv6)
    assert subjects(made.refusals) == [("cp1", "address")]


def test_configuration_of_another_pod_network_is_an_error() -> None:
    made = decide(SimulatedCluster(1, 0), {"cp1": networks(cni=("10-bridge.conflist",))}, network="flannel")
    assert [problem.found for problem in made.refusals] == ["10-bridge.conflist"]


@pytest.mark.parametrize("born", [BORN, {}])
def test_same_subnets_are_no_error(born: dict[str, str]) -> None:
    made = decide(SimulatedCluster(1, 1).converge(), {"cp1": {"subnets": born}})
    assert made.refusals == []


def test_other_subnets_are_an_error() -> None:
    made = decide(
        SimulatedCluster(1, 1).converge(), {"cp1": {"subnets": {**BORN, constants.POD_SUBNET: "10.7.0.0/16"}}}
    )
    assert subjects(made.refusals) == [("cluster", constants.POD_SUBNET)]


@pytest.mark.parametrize(
    ("wanted", "refused", "said"), [("bridge", 0, 0), ("flannel", 1, 0), ("none", 0, 1)], ids=["same", "other", "none"]
)
def test_other_pod_network_is_an_error(wanted: str, refused: int, said: int) -> None:
    record = {"network": "bridge", "objects": []}
    made = decide(SimulatedCluster(1, 1).converge(), {"cp1": {"network": record}}, network=wanted)
    warnings = [problem for problem in made.warnings if problem.subject == "cluster_network"]
    assert (len(made.refusals), len(warnings)) == (refused, said)


@pytest.mark.parametrize(("policies", "found"), [([], []), (["shop/deny-all"], ["NetworkPolicyIgnored"])])
def test_network_policies_without_an_effect_are_a_warning(policies: list[str], found: list[str]) -> None:
    record = {"network": "flannel", "objects": [], "ignored_policies": policies}
    made = decide(SimulatedCluster(3, 1).converge(), {"cp1": {"network": record}}, network="flannel")
    assert made.refusals == []
    assert [problem.code for problem in made.warnings] == found


def test_old_objects_of_the_pod_network_are_a_warning() -> None:
    names = ["DaemonSet.apps kube-system/old", "Namespace net"]
    record = {"network": "manifest", "objects": names}
    cluster, asked = SimulatedCluster(1, 1).converge(), {"network": "manifest", "network_objects": frozenset(names[1:])}
    made = decide(cluster, {"cp1": {"network": record}}, **asked)
    assert [problem.found for problem in made.warnings if problem.subject == "pod network"] == names[:1]
    assert made.refusals == []
    assert pod_network.check_record("manifest", names, record) == ([], [])
