# SPDX-License-Identifier: GPL-3.0-or-later
"""When a run has to move pods of cluster DNS, and its warnings."""

from __future__ import annotations

import dataclasses
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import describe
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build, site
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster

POD = {"namespace": "kube-system", "name": "coredns-a", "uid": "a"}
SPREAD: dict[str, Any] = {
    "pods": 2,
    "ready": ["cp1", "w1"],
    "starting": {},
    "crowded": "",
    "free": True,
    "movable": None,
}
ALONE = {**SPREAD, "ready": ["cp1", "cp1"], "crowded": "cp1", "free": False}
CROWDED = {**ALONE, "free": True, "movable": POD}


def made(cluster: SimulatedCluster, dns: dict[str, Any]) -> build.Plan:
    looks = {host: look and dataclasses.replace(look, dns=dns) for host, look in cluster.looks().items()}
    return site.make(cluster.wanted(), looks)


@pytest.mark.parametrize(
    ("workers", "said", "spreads"),
    [
        (1, {}, True),
        (0, {}, False),
        (1, {"skip_phases": frozenset(("addon/coredns",))}, False),
        (1, {"skip_phases": frozenset(("addon",))}, False),
        (1, {"network": "none"}, False),
    ],
)
def test_new_cluster_spreads_dns_if_other_nodes_join(workers: int, said: dict[str, Any], spreads: bool) -> None:
    assert SimulatedCluster(1, workers).plan(**said).spreads_dns is spreads


@pytest.mark.parametrize(("dns", "spreads"), [(SPREAD, False), (ALONE, False), (CROWDED, True)])
def test_running_cluster_spreads_dns_if_it_is_movable(dns: dict[str, Any], spreads: bool) -> None:
    found = made(SimulatedCluster(3, 1).converge(), dns)
    assert found.spreads_dns is spreads
    assert "ClusterDNSOnOneNode" not in describe(found.warnings)


def test_crowded_dns_is_a_warning_if_the_run_cannot_move_a_pod() -> None:
    found = made(SimulatedCluster(3, 1).converge(), {**CROWDED, "movable": None})
    assert not found.spreads_dns
    assert "most of 2 pods on cp1" in describe(found.warnings)


@pytest.mark.parametrize(("dns", "spreads"), [(SPREAD, False), (ALONE, True)])
def test_new_node_allows_to_spread_dns(dns: dict[str, Any], spreads: bool) -> None:
    cluster = SimulatedCluster(3, 1).converge()
    cluster.reset(cluster.hosts["w1"])
    del cluster.nodes["w1"]
    assert made(cluster, dns).spreads_dns is spreads


def test_dns_without_a_ready_pod_is_a_warning() -> None:
    found = made(SimulatedCluster(1, 0).converge(), {**SPREAD, "ready": [], "starting": {"a": "ErrImagePull"}})
    assert "cluster DNS: found 0 of 2 pods Ready (a: ErrImagePull)" in describe(found.warnings)


@pytest.mark.parametrize(("workers", "spreads"), [(1, True), (0, False)])
def test_continued_build_spreads_pods_that_still_wait_for_the_network(workers: int, spreads: bool) -> None:
    pending = {**SPREAD, "ready": [], "starting": {"a": "Pending", "b": "Pending"}}
    assert made(SimulatedCluster(1, workers).converge(), pending).spreads_dns is spreads
