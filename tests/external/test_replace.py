# SPDX-License-Identifier: GPL-3.0-or-later
"""The hosts of a cluster with external etcd are replaced, by spare machines and by new systems."""

import pytest
from release import upgrade_target
from replacements import expect_settled, mark, marked, registers_with, reinstalling_hook
from restores import Cluster
from support import api, host, lab, succeed
from visitors import clients

pytestmark = pytest.mark.state("external_etcd", older=True)

GROUPS = {
    "control_plane": ["cp1", "cp2"],
    "workers": ["w1"],
    "load_balancers": ["lb1", "lb2"],
    "etcd": ["etcd1", "etcd2", "etcd3"],
}
CA_KEY = "/etc/kubernetes/pki/etcd/ca.key"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    return Cluster(tmp_path_factory.mktemp("replace"), GROUPS, cluster_etcd_topology="external")


def digests_of_the_key(cluster):
    return [host(name).file(CA_KEY).sha256sum for name in cluster.groups["etcd"] if host(name).file(CA_KEY).exists]


def test_all_etcd_hosts_get_new_systems_and_keep_the_key_of_their_ca(cluster, tmp_path):
    (key,) = digests_of_the_key(cluster)
    mark(cluster.hosts)
    with clients() as gaps:
        succeed(cluster.run("replace", replace_hosts="etcd", cluster_hook_reinstall=reinstalling_hook(tmp_path)))
    assert gaps.api <= 2 and gaps.application <= 2, gaps
    assert marked(cluster.hosts) == ["cp1", "cp2", "w1", "lb1", "lb2"]
    assert digests_of_the_key(cluster) == [key]
    expect_settled(cluster)


def test_spare_machines_take_the_place_of_one_host_of_each_kind(cluster):
    (key,) = digests_of_the_key(cluster)
    (holder,) = (name for name in cluster.groups["etcd"] if host(name).file(CA_KEY).exists)
    spares = {"cp1": "cp3", "w1": "w2", "lb1": "w9", holder: "etcd4"}
    lab("up", *spares.values())
    taint = {"key": "team", "value": "a", "effect": "PreferNoSchedule"}
    by_hand = {"metadata": {"labels": {"team": "a"}}, "spec": {"taints": [taint]}}
    api().request("PATCH", "/api/v1/nodes/w1", by_hand, "application/merge-patch+json")
    for group, names in GROUPS.items():
        cluster.groups[group] = [*names, *(spares[name] for name in names if name in spares)]
    with clients() as gaps:
        run = succeed(cluster.run("replace", replace_hosts=[f"{old}={new}" for old, new in spares.items()]))
    assert f"Remove cp1, {holder}, lb1, w1 from the inventory" in run.output

    cluster.groups = {group: [name for name in names if name not in spares] for group, names in cluster.groups.items()}
    succeed(cluster.run("site"))
    assert api().get("/api/v1/nodes/w2")["metadata"]["labels"]["team"] == "a"
    assert registers_with("w2") == "team=a:PreferNoSchedule"
    assert digests_of_the_key(cluster) == [key]
    assert not host(holder).file(CA_KEY).exists
    assert not host("lb1").service("keepalived").is_running
    expect_settled(cluster)
    assert gaps.api <= 2 and gaps.application <= 2, gaps


def test_cluster_is_upgraded_and_restored_afterwards(cluster):
    cluster.variables["cluster_kubernetes_version"] = upgrade_target()
    succeed(cluster.run("upgrade"))
    cluster.restore(**cluster.snapshot())
    cluster.expect_working()
