# SPDX-License-Identifier: GPL-3.0-or-later
"""The report for observations that were recorded from the real pods of Calico, Cilium and kube-vip."""

import json
import re
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.node_network import NodeNetwork
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import (
    capacity,
    checks,
    connectivity,
    formats,
    liveness,
    pod_checks,
    pod_networks,
    report,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State

from .test_checks import HOST, NOW, PLANES, PROXY, WANTED, state

RECORDS = Path(__file__).parents[3] / "fixtures/networks"
CHECKS = (*pod_networks.ALL, connectivity.pod_network, connectivity.dns_lookups, pod_checks.pods, liveness.pods)


def recorded(name, *, crashing=(), blocking=(), **cluster):
    record = json.loads((RECORDS / f"{name}.json").read_text())
    pods = [
        replace(PROXY, name=pod, node=node, reason="CrashLoopBackOff" if node in crashing else "")
        for node, pod in record["agents"].items()
    ]
    healthy = state({**record["cluster"], "pods": pods, **cluster}).seen
    seen = {
        host: replace(
            healthy.get(host, healthy["w1"]),
            node_name=host,
            address=values["address"],
            has_run=True,
            machine={"blocked": ["4789/udp"] if host in blocking else []},
            virtual_ip={"has_address": values["has_virtual_ip"]},
            health=replace(HOST, probes=values["probes"], pod_network=NodeNetwork(**values["pod_network"])),
        )
        for host, values in record["hosts"].items()
    }
    return State(replace(WANTED, workers=frozenset(seen.keys() - PLANES)), seen)


def report_of(observed, **waivers):
    return report.make(observed, checks.run(observed, CHECKS), "shop", waivers, NOW)


def errors(made):
    return re.findall(r"(?m)^Error: ([^:]+): .* \[(\w+)]\. ", formats.text(made))


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("calico-healthy", []),
        ("calico-closed-port", [("w1", "NetworkTunnel")]),
        ("calico-plugin-files", [("w1", "NetworkPluginFile"), ("w2", "NetworkPluginFile")]),
        ("calico-full-pool", [("w1", "NetworkPoolFull")]),
        ("calico-wrong-address", [("w2", "NetworkAddress")]),
        ("cilium-healthy", []),
        ("cilium-closed-port", [("w1", "NetworkTunnel")]),
    ],
)
def test_only_the_cause_is_an_error(name, expected):
    assert errors(report_of(recorded(name))) == expected


def test_files_keep_each_effect_after_its_cause():
    files = formats.files(report_of(recorded("calico-closed-port")))
    cause, *effects = (one for one in json.loads(files["health.json"])["findings"] if one["status"] == "fail")
    assert cause["code"] == "NetworkTunnel" and len(effects) == 3
    for effect in effects:
        assert (effect["cause_code"], effect["cause_host"]) == ("NetworkTunnel", "w1")
        assert effect["subject"] in files["health.html"] and effect["subject"] in files["health.xml"]


def test_waived_cause_hides_no_effect():
    assert ("w1", "PodNetwork") in errors(report_of(recorded("calico-closed-port"), NetworkTunnel="accepted"))


def test_crashing_agent_is_the_cause_instead_of_the_port():
    assert errors(report_of(recorded("calico-closed-port", crashing=["w1"]))) == [("w1", "ComponentDown")]


def test_rule_of_the_host_is_named():
    made = report_of(recorded("calico-closed-port", blocking=["w1"]))
    assert "4789/udp blocked by the host's firewall" in formats.text(made)


def test_policy_for_cluster_dns_is_no_closed_port():
    assert errors(report_of(recorded("calico-closed-port", dns_policies=["kube-system/deny"]))) == []


def test_second_network_for_pods_is_no_fault_and_a_shared_address_that_works_is_a_warning():
    def with_addresses(**addresses):
        found = pod_networks.addresses(recorded("calico-healthy", network_addresses={"calico": addresses}))
        return [(finding.problem.host, finding.status) for finding in found]

    assert with_addresses(w1="192.0.2.1", w2="192.0.2.2") == [("cluster", "pass")]
    assert with_addresses(w1="10.0.2.15", w2="10.0.2.15") == [("w1", "warn"), ("w2", "warn")]


@pytest.mark.parametrize("name", ["closed-port", "wrong-address", "full-pool", "plugin-files"])
def test_waivers_of_release_1_1_still_cover_the_fault(name):
    waivers = dict.fromkeys(("PodNetwork", "ClusterDNS", "PodsNotStarting", "PodsNotEnding"), "accepted")
    assert report_of(recorded(f"calico-{name}"), **waivers)["status"] == "pass"


@pytest.mark.parametrize(
    ("failing", "blamed"),
    [("ca cb", "c"), ("ab ba ca", "a"), ("ab ba ca cb", "abc"), ("aa ba ca", ""), ("ca", "")],
)
def test_hosts_that_are_cut_off(failing, blamed):
    """The hosts a, b and c ask the pods on a and b."""
    paths = {(source, target): source + target not in failing.split() for source in "abc" for target in "ab"}
    assert pod_networks.cut_off_hosts(paths) == set(blamed)


@pytest.mark.parametrize(("changes", "blamed"), [({}, "cp1"), ({"kube_vip_leader": "cp3"}, "cluster")])
def test_holder_is_stale_only_if_the_leader_has_the_address_too(changes, blamed):
    observed = recorded("kube-vip-stale-holder", **changes)
    wanted = replace(observed.wanted, virtual_ip=SimpleNamespace(address="10.210.0.10", in_pods=True))
    assert [one.problem.host for one in capacity.load_balancers(replace(observed, wanted=wanted))] == [blamed]
