# SPDX-License-Identifier: GPL-3.0-or-later
"""A blocking firewall stops the build, unless the run opens it."""

from __future__ import annotations

import json
from dataclasses import asdict, replace
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.etcd_settings import EtcdSettings
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.machine_needs import Needs
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.subnets import parse
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Details, VirtualIp
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.hosts import open_firewalls
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster

STOCK = {
    "services": ["chrony", "firewalld"],
    "blocked": ["6443/tcp", "2379/tcp", "2380/tcp", "10250/tcp", "pod traffic", "VRRP"],
    "interface": "eth0",
    "time": 0.0,
}
NODE_PORTS = ["30000-32767/tcp", "30000-32767/udp"]


def behind(cluster: SimulatedCluster, **machine: Any) -> dict[str, Any]:
    return {host: look and replace(look, machine={**STOCK, **machine}) for host, look in cluster.looks().items()}


def opening(*hosts: str, **more: Any) -> Details:
    return Details(open_firewalls=frozenset(hosts), **more)


def hosts_with(problems: list[Any], code: str = "Firewalld") -> set[str]:
    return {problem.host for problem in problems if problem.code == code}


def test_blocked_port_is_an_error_only_on_new_hosts_and_can_be_ignored() -> None:
    cluster = SimulatedCluster(1, 1)
    assert hosts_with(site.make(cluster.wanted(), behind(cluster)).refusals) == {"cp1", "w1"}
    ignored = site.make(cluster.wanted(needs=Needs(ignored=frozenset({"firewalld"}))), behind(cluster))
    members = site.make(cluster.converge().wanted(), behind(cluster))
    for made in (ignored, members):
        assert (made.refusals, hosts_with(made.warnings), made.firewalls) == ([], {"cp1", "w1"}, {})


@pytest.mark.parametrize("machine", [{"blocked": ["2379/tcp", "10250/tcp"]}, {"interface": ""}])
def test_what_may_not_stop_the_build_is_a_warning(machine: dict[str, Any]) -> None:
    cluster = SimulatedCluster(1, 0)
    made = site.make(cluster.wanted(), behind(cluster, **machine))
    assert (made.refusals, hosts_with(made.warnings)) == ([], {"cp1"})


def test_run_opens_the_firewalls_once() -> None:
    cluster = SimulatedCluster(1, 1)
    wanted, seen = cluster.wanted(details=opening("cp1", "w1")), behind(cluster)
    made = site.make(wanted, seen)
    assert (made.refusals, hosts_with(made.warnings)) == ([], set())
    worker = site.result(wanted, seen, made)["hosts"]["w1"]
    assert "plan_firewall" in worker["groups"]
    assert worker["firewall"]["required"] == ["10250/tcp", "pod traffic"]
    for host, request in made.firewalls.items():
        seen[host] = replace(seen[host], machine={**STOCK, "opened": json.loads(json.dumps(asdict(request)))})
    again = site.make(wanted, seen)
    assert again.firewalls == {}
    assert hosts_with(again.refusals) == {"cp1", "w1"}  # so the user's own rules block them


def test_firewall_that_is_off_gets_no_task() -> None:
    cluster = SimulatedCluster(1, 0)
    made = site.make(cluster.wanted(details=opening("cp1")), behind(cluster, services=["chrony"]))
    assert (made.firewalls, hosts_with(made.refusals)) == ({}, {"cp1"})


@pytest.mark.parametrize(("opened", "refused"), [(("cp1", "w1"), False), (("w1",), True)])
def test_endpoint_may_be_unreachable_until_its_firewall_is_open(opened: tuple[str, ...], refused: bool) -> None:
    cluster = SimulatedCluster(1, 1)
    seen = {
        host: replace(look, machine={**STOCK, "addresses": [look.address]}) for host, look in behind(cluster).items()
    }
    seen["w1"] = replace(seen["w1"], endpoint_error="No route to host", endpoint_addresses=(seen["cp1"].address,))
    made = site.make(cluster.wanted(details=opening(*opened)), seen)
    assert bool(hosts_with(made.refusals, "EndpointUnreachable")) == refused


def test_each_kind_of_host_gets_its_own_ports() -> None:
    hosts = ("cp1", "w1", "etcd1", "lb1", "lb2")
    seen = {
        host: Observation(host, f"192.0.2.{number}", machine=STOCK, virtual_ip={"address": f"192.0.2.{number}"})
        for number, host in enumerate(hosts, 1)
    }
    wanted = replace(
        SimulatedCluster(1, 1).wanted(),
        etcd=frozenset({"etcd1"}),
        etcd_settings={"etcd1": EtcdSettings(peer_port=12380)},
        load_balancers=frozenset({"lb1", "lb2"}),
        virtual_ip=VirtualIp("192.0.2.10", 32, 10),
        pods=parse("10.244.0.0/16"),
        services=parse("10.96.0.0/12"),
        needs=Needs(etcd_data="", network="flannel"),
        details=opening(*hosts, balancer_ports={"lb1": 443}),
    )
    found = open_firewalls.decide(wanted, seen)
    assert found["cp1"].all_ports == ["6443/tcp", "10250/tcp", "8472/udp", *NODE_PORTS]
    assert found["w1"].all_ports == ["10250/tcp", "8472/udp", *NODE_PORTS]
    assert found["w1"].subnets == ["10.244.0.0/16", "10.96.0.0/12"]
    assert (found["etcd1"].all_ports, found["etcd1"].subnets) == (["2379/tcp", "12380/tcp"], [])
    assert (found["lb1"].all_ports, found["lb1"].vrrp_peers) == (["443/tcp"], ["192.0.2.5"])


def test_workers_get_the_node_ports_of_the_control_planes() -> None:
    cluster = SimulatedCluster(1, 1)
    applied = {"cluster_configuration": {"apiServer": {"extraArgs": {"service-node-port-range": "30000-30099"}}}}
    found = open_firewalls.decide(cluster.wanted(details=opening("w1", applied=applied)), behind(cluster))
    assert found["w1"].ports == ["10250/tcp", "30000-30099/tcp", "30000-30099/udp"]


def test_ports_of_metallb_are_opened_and_otherwise_only_cause_a_warning() -> None:
    cluster, ports = SimulatedCluster(1, 1), ["7946/tcp", "7946/udp"]
    needs = Needs.of({"cluster_metallb_addresses": ["192.0.2.100"]}, external_etcd=False)
    opened = open_firewalls.decide(cluster.wanted(needs=needs, details=opening("w1")), behind(cluster))
    assert {*ports} <= {*opened["w1"].ports}
    for one in (cluster, SimulatedCluster(1, 1).converge()):
        made = site.make(one.wanted(needs=needs), behind(one, blocked=ports))
        assert (made.refusals, hosts_with(made.warnings)) == ([], {"cp1", "w1"})
        assert not hosts_with(site.make(one.wanted(), behind(one, blocked=ports)).warnings)
