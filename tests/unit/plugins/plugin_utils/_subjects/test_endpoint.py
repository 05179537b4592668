# SPDX-License-Identifier: GPL-3.0-or-later
"""Load balancers have the cluster's control planes, and an endpoint without an API server is reported."""

from __future__ import annotations

import dataclasses
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import describe
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Details, VirtualIp
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build, site
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import (
    ENDPOINT,
    SimulatedCluster,
)

HOSTS = ("cp1", "cp2", "cp3", "w1", "w2")
LOST = "no answer within 5 s"


def planned(cluster: SimulatedCluster, seen: dict[str, dict[str, Any]] | None = None, **wanted: Any) -> build.Plan:
    """The plan with changed observations of some hosts. Load balancers may be separate hosts."""
    balancers = wanted.get("load_balancers", frozenset())
    scope = wanted.pop("scope", {*cluster.hosts, *balancers})
    looks = {
        **cluster.looks(scope & cluster.hosts.keys()),
        **{host: build.Observation(host, "10.0.1.1") for host in balancers & scope - cluster.hosts.keys()},
    }
    for host, changes in (seen or {}).items():
        look = looks[host]
        assert look
        looks[host] = dataclasses.replace(look, **changes)
    return site.make(cluster.wanted(scope, **wanted), looks)


def told(problems: list[build.Problem]) -> list[str]:
    return [problem.found for problem in problems if problem.code == "EndpointUnreachable"]


@given(st.frozensets(st.sampled_from(HOSTS)), st.booleans())
def test_timeout_at_the_endpoint_prevents_initialisation(lost: frozenset[str], balanced: bool) -> None:
    balancers = frozenset(("lb1",)) if balanced else frozenset()
    made = planned(SimulatedCluster(3, 2), {h: {"endpoint_error": LOST} for h in lost}, load_balancers=balancers)
    assert bool(made.refusals) == bool(lost)
    assert all(host in describe(made.refusals) for host in lost)


def test_timeout_has_the_hosts_that_see_it() -> None:
    made = planned(SimulatedCluster(3, 2), {"cp2": {"endpoint_error": LOST}, "w1": {"endpoint_error": LOST}})
    assert told(made.refusals) == [f"{LOST}, seen from cp2, w1"]


@pytest.mark.parametrize(
    ("control_planes", "host", "found"),
    [
        (3, "cp2", "which is cp2"),
        (3, "w1", None),
        (1, "cp1", None),
        (1, None, "127.0.0.1, which is another host for each node"),
    ],
)
def test_endpoint_of_one_host_is_a_warning_for_several(
    control_planes: int, host: str | None, found: str | None
) -> None:
    cluster = SimulatedCluster(control_planes, 1)
    look = cluster.looks({host}).get(host) if host else None
    endpoint = {"endpoint_addresses": (look.address if look else "127.0.0.1",)}
    made = planned(cluster, dict.fromkeys(cluster.hosts, endpoint))
    warnings = [problem.found for problem in made.warnings if problem.code == "SingleEndpoint"]
    assert len(warnings) == bool(found)
    assert all(str(found) in warning for warning in warnings)


SILENT = {"endpoint_answers": False, "endpoint_ca": None}


def test_endpoint_without_api_server_is_a_warning_for_nodes() -> None:
    made = planned(SimulatedCluster(3, 1).converge(), {"w1": SILENT})
    assert not made.refusals
    assert told(made.warnings) == ["no API server, seen from w1"]


def grown(*joining: str) -> SimulatedCluster:
    """A cluster that these hosts have not joined yet."""
    cluster = SimulatedCluster(3, 2)
    cluster.run(set(HOSTS) - set(joining))
    cluster.pass_time()
    return cluster


@pytest.mark.parametrize("changes", [SILENT, {**SILENT, "endpoint_error": LOST}])
def test_endpoint_without_api_server_is_an_error_for_joining_hosts(changes: dict[str, Any]) -> None:
    made = planned(grown("w2"), {"w2": changes})
    (text,) = told(made.refusals)
    assert "seen from w2" in text


def test_refused_connection_is_no_error_if_the_run_configures_load_balancers() -> None:
    made = planned(grown("w2"), {"w2": SILENT}, load_balancers=frozenset(("lb1",)))
    assert not made.refusals
    assert not told(made.warnings)


def test_timeout_is_an_error_also_if_the_run_configures_load_balancers() -> None:
    lost = {**SILENT, "endpoint_error": "No route to host"}
    made = planned(grown("w2"), {"w2": lost}, load_balancers=frozenset(("lb1",)))
    assert "No route to host, seen from w2" in told(made.refusals)[0]


def test_control_plane_outside_the_inventory_stays_behind_load_balancers() -> None:
    cluster = SimulatedCluster(3, 0).converge()
    kept = frozenset(("cp1", "cp2"))
    made = planned(cluster, control_plane=kept, scope={*kept, "lb1"}, load_balancers=frozenset(("lb1",)))
    assert made.control_plane_addresses == {host.name: host.address for host in cluster.hosts.values()}
    (problem,) = [problem for problem in made.warnings if problem.subject == "load balancers"]
    assert problem.found.endswith(": cp3")


def test_removed_control_plane_is_not_behind_load_balancers() -> None:
    cluster = SimulatedCluster(3, 0).converge()
    del cluster.nodes["cp3"]
    kept = frozenset(("cp1", "cp2"))
    assert planned(cluster, control_plane=kept, scope=set(kept)).control_plane_addresses.keys() == kept


@given(st.frozensets(st.sampled_from(("cp1", "cp2", "cp3")), max_size=1), st.frozensets(st.sampled_from(HOSTS)))
def test_unreachable_control_planes_stay_behind_load_balancers(down: frozenset[str], scope: frozenset[str]) -> None:
    cluster = SimulatedCluster(3, 2).converge()
    for host in down:
        cluster.hosts[host].up = False
    made = planned(cluster, scope=set(scope - down) | {"lb1"}, load_balancers=frozenset(("lb1",)))
    assert not made.refusals
    assert made.control_plane_addresses == {
        name: host.address for name, host in cluster.hosts.items() if name in cluster.control_plane
    }


def test_load_balancer_left_out_is_a_warning() -> None:
    made = planned(grown("cp3"), load_balancers=frozenset(("lb1",)), scope={"cp3"})
    (problem,) = [problem for problem in made.warnings if problem.code == "LoadBalancerLeftOut"]
    assert problem.found == "lb1 left out, while cp3 joins"


@pytest.mark.parametrize("cluster", [SimulatedCluster(3, 1), SimulatedCluster(3, 1).converge()], ids=["bare", "whole"])
def test_load_balancer_on_a_control_plane_has_both_steps(cluster: SimulatedCluster) -> None:
    alone = planned(cluster)
    made = planned(cluster, load_balancers=cluster.control_plane)
    assert {host: step.action for host, step in made.steps.items()} == {
        host: step.action for host, step in alone.steps.items()
    }
    assert {host for host, step in made.steps.items() if step.balances} == cluster.control_plane


def test_endpoint_error_outside_scope_is_ignored() -> None:
    cluster = SimulatedCluster(3, 0)
    looks = cluster.looks()
    look = looks["cp3"]
    assert look
    looks["cp3"] = dataclasses.replace(look, endpoint_error=LOST)
    assert not site.make(cluster.wanted({"cp1", "cp2"}), looks).refusals


def test_control_plane_is_one_server_also_with_other_names_and_addresses() -> None:
    """cp2 is off and its node has another name. The node of cp3 has another address."""
    cluster = SimulatedCluster(3, 0).converge()
    cluster.nodes["rack7"] = cluster.nodes.pop("cp2")
    cluster.nodes["cp3"]["address"] = "10.9.9.9"
    cluster.hosts["cp2"].up = False
    made = planned(cluster, scope={"cp1", "cp3"}, addresses={"cp2": cluster.hosts["cp2"].address})
    assert made.control_plane_addresses == {host.name: host.address for host in cluster.hosts.values()}


VIRTUAL = VirtualIp(ENDPOINT.rpartition(":")[0], 32, 10)
UNANSWERED = {**SILENT, "endpoint_error": "No route to host", "endpoint_addresses": (VIRTUAL.address,)}


def carried(cluster: SimulatedCluster, seen: dict[str, Any], *scope: str) -> build.Plan:
    """The plan with a virtual IP, and observations of these hosts and a load balancer."""
    shown = {"address": "192.0.2.1", "interface": "eth0", "network": "192.0.2.0/24", "mac": "", "networks": []}
    shown.update(has_address=False, configured=False, answered_by=[], heard=[], peers={}, wanted="")
    looks = {**{host: UNANSWERED | more for host, more in seen.items()}, "lb1": {"virtual_ip": shown}}
    looks = {host: look for host, look in looks.items() if host in scope}
    return planned(cluster, looks, load_balancers=frozenset(("lb1",)), virtual_ip=VIRTUAL, scope=set(scope))


def test_unused_virtual_ip_is_no_error_if_the_run_configures_it() -> None:
    for cluster, new in ((SimulatedCluster(3, 2), HOSTS), (grown("w2"), ("w2",))):
        made = carried(cluster, {host: {} for host in new}, "lb1", *HOSTS)
        assert not made.refusals, describe(made.refusals)
        assert not told(made.warnings)


def test_unused_virtual_ip_is_an_error_without_its_hosts() -> None:
    assert told(carried(grown("w2"), {"w2": {}}, *HOSTS).refusals)


def test_unknown_endpoint_name_is_an_error() -> None:
    unknown = {"endpoint_addresses": (), "endpoint_error": "Name or service not known"}
    made = carried(SimulatedCluster(3, 2), {"w1": unknown}, "lb1", *HOSTS)
    assert "Name or service not known, seen from w1" in told(made.refusals)[0]


@pytest.mark.parametrize(
    ("repairs", "differences", "configures"),
    [
        (True, ["cluster_load_balancer_port"], False),
        (False, ["cluster_load_balancer_port"], True),
        (True, ["cluster_load_balancer_port", "haproxy.service"], True),
        (True, ["/etc/haproxy/haproxy.cfg"], True),
    ],
)
def test_repair_gives_a_working_load_balancer_no_new_settings(repairs, differences, configures):
    seen = {"lb1": {"preparation": {"differences": differences, "plan": []}}}
    details = Details(recovers=repairs, only_repairs=repairs)
    made = planned(SimulatedCluster(3, 1).converge(), seen, load_balancers=frozenset(["lb1"]), details=details)
    assert ("plan_prepare" in made.groups["lb1"]) is configures
    assert ("UnappliedChange" in {one.code for one in made.warnings}) is not configures
