# SPDX-License-Identifier: GPL-3.0-or-later
"""Clusters with IPv6 and with dual stack. The control planes are also the load balancers, and share a virtual IP.

The hosts keep IPv4 for SSH and downloads. For each cluster, the tests run in order.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Callable
from dataclasses import dataclass

import pytest
from kubelab.settings import PREFIX6
from owner import create_owner
from release import RELEASE, upgrade_arguments, upgrade_target
from support import Run, answers, api, eventually, findings, host, lab, node_is_ready, succeed
from traffic import Writer, expect_service_across_nodes

pytestmark = [
    pytest.mark.state("empty", older=True),
    pytest.mark.skipif(RELEASE.minor < 30, reason="needs cluster DNS"),
]

PODS = {4: "10.244.0.0/16", 6: "fd00:244::/56"}
SERVICES = {4: "10.96.0.0/12", 6: "fd00:96::/108"}
VIRTUAL = {4: "10.210.0.10", 6: f"{PREFIX6}10"}
STACKED = {"control_plane": ("cp1", "cp2", "cp3"), "workers": ("w1",)}
EXTERNAL = {"control_plane": ("cp1", "cp2"), "workers": ("w1",), "etcd": ("etcd1", "etcd2", "etcd3")}
CLUSTERS = {
    "ipv6-stacked": ((6,), STACKED),
    "dual-external": ((6, 4), EXTERNAL),
    "dual-stacked": ((4, 6), STACKED),
    "ipv6-external": ((6,), EXTERNAL),
}


@dataclass
class Cluster:
    play: Callable[..., Run]
    families: tuple[int, ...]
    planes: tuple[str, ...]

    def expect_to_work(self, server, *argv):
        for family in self.families:
            address = expect_service_across_nodes(server, "w1", family)
            assert ipaddress.ip_address(address) in ipaddress.ip_network(PODS[family])
        # A pod that starts before kube-proxy waits 30 s for its first connection to the API.
        dns = "/apis/apps/v1/namespaces/kube-system/deployments/coredns"
        eventually(lambda: not api().get(dns)["status"].get("unavailableReplicas"), "the pods of DNS are Ready")
        health = self.play(*argv, book="playbooks/health.yml")
        assert (findings(health), health.code) == (set(), 0), health.output


@pytest.fixture(scope="module", params=CLUSTERS)
def cluster(request, new_lab):
    families, groups = CLUSTERS[request.param]
    virtual = VIRTUAL[families[0]]
    play = new_lab(
        {**groups, "load_balancers": groups["control_plane"]},
        cluster_virtual_ip=f"{virtual}/64" if request.param == "ipv6-external" else virtual,
        cluster_control_plane_endpoint=f"[{virtual}]:8443" if ":" in virtual else f"{virtual}:8443",
        cluster_pod_subnet=",".join(PODS[family] for family in families),
        cluster_service_subnet=",".join(SERVICES[family] for family in families),
    )
    lab("imitate", "ipv6", *(name for names in groups.values() for name in names))
    succeed(play())
    return Cluster(play, families, groups["control_plane"])


def test_builds_a_cluster_that_a_second_run_does_not_change(cluster):
    assert succeed(cluster.play()).changes == set()
    for node in api().get("/api/v1/nodes")["items"]:
        addresses = [one["address"] for one in node["status"]["addresses"] if one["type"] == "InternalIP"]
        assert tuple(ipaddress.ip_address(one).version for one in addresses) == cluster.families
    cluster.expect_to_work("cp2")


def test_takes_a_snapshot(cluster, tmp_path):
    owner = create_owner(tmp_path, cluster.play.keywords["inventory"])
    succeed(owner.take())
    assert len(owner.snapshots) == 1
    if len(cluster.planes) == len(STACKED["control_plane"]):  # a rehearsal needs stacked etcd
        succeed(owner.rehearse())


def test_survives_the_loss_of_the_virtual_ips_host_and_replaces_it(cluster):
    virtual = VIRTUAL[cluster.families[0]]
    (holder,) = (name for name in cluster.planes if f" {virtual}/" in host(name).check_output("ip address"))
    assert f"src {virtual} " not in host(holder).check_output(f"ip route get {PREFIX6}31")
    with Writer("ipv6", per_second=2) as writer:
        lab("power-off", holder)
        writer.goes_on()
    assert (writer.lost(), writer.wrong) == ([], [])
    assert writer.longest_gap < 15
    lab("reinstall", holder)
    lab("imitate", "ipv6", holder)
    eventually(lambda: answers() and not node_is_ready(holder), "the cluster has noticed the loss")
    succeed(cluster.play("-e", "recover_apply=true", book="playbooks/recover.yml"))
    cluster.expect_to_work(holder)


def test_upgrades(cluster):
    succeed(cluster.play(*upgrade_arguments(), book="playbooks/upgrade.yml"))
    kubelets = {node["status"]["nodeInfo"]["kubeletVersion"] for node in api().get("/api/v1/nodes")["items"]}
    assert kubelets == {f"v{upgrade_target()}"}
    cluster.expect_to_work("cp1", *upgrade_arguments())
