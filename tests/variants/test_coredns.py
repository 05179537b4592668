# SPDX-License-Identifier: GPL-3.0-or-later
"""cluster_coredns through the build, wrong settings, a lost node, an upgrade, a restore and its removal."""

import pytest
import yaml
from charts import kubectl
from name_servers import answering, resolver
from release import upgrade_target
from restores import Cluster
from support import eventually, findings, lab, succeed

from ansible_collections.kubeadm.ha.plugins.module_utils._coredns import corefile, installed
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client, dns

pytestmark = pytest.mark.state("empty", older=True)

ANSWERS = {
    "www.example.org": "192.0.2.1",
    "db.corp.example": "192.0.2.2",
    "shop.apps.example": "192.0.2.3",
    "kubernetes.default.svc.cluster.local": "10.96.0.1",
}
WILDCARD = 'template IN A {\n    answer "shop.apps.example. 60 IN A 192.0.2.3"\n}\n'


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    lab("up", "cp1", "w1")  # the name servers listen in its network
    with answering("192.0.2.1") as forwarder, answering("192.0.2.2") as of_zone:
        settings = {
            "forwarders": [forwarder],
            "zones": {"corp.example": [of_zone], "apps.example": WILDCARD},
            "replicas": 3,
            "resources": {"limits": {"memory": "0.25Gi", "cpu": 1}},
        }
        groups = {"control_plane": ["cp1"], "workers": ["w1"]}
        built = Cluster(tmp_path_factory.mktemp("coredns"), groups, cluster_coredns=settings).empty()
        assert "CoreDNS replicas: kubeadm's default → 3" in succeed(built.run("site")).output
        yield built


def pods(cluster):
    listed = cluster.api.get(dns.PODS)["items"]
    return {pod["metadata"]["name"]: pod["spec"] for pod in listed if "deletionTimestamp" not in pod["metadata"]}


def expect_settings(cluster):
    kubectl("cp1", "rollout status deployment/coredns --namespace kube-system --timeout 120s")
    with resolver(cluster, "w1") as resolve:
        assert {name: resolve(name) for name in ANSWERS} == ANSWERS
    limits = [spec["containers"][0]["resources"]["limits"] for spec in pods(cluster).values()]
    assert limits == [{"memory": "256Mi", "cpu": "1"}] * 3


def test_build_has_the_settings_and_a_second_run_changes_nothing(cluster):
    expect_settings(cluster)
    assert succeed(cluster.run("site")).changes == set()
    assert not {"ChangedByHand", "CoreDNSSettings"} & findings(succeed(cluster.run("health")))


def test_corefile_that_coredns_refuses_replaces_nothing(cluster):
    before = installed.read(cluster.api).corefile, pods(cluster)
    run = cluster.run("site", cluster_coredns={"zones": {"corp.example": "foward . 192.0.2.53"}})
    assert run.code != 0
    assert "Unknown directive 'foward'" in run.failures[-1]
    assert (installed.read(cluster.api).corefile, pods(cluster)) == before


def test_export_describes_the_settings(cluster, tmp_path):
    succeed(cluster.run("export", export_path=str(tmp_path / "exported")))
    (file,) = (path for path in tmp_path.rglob("*.yml") if "cluster_coredns" in path.read_text())
    exported = yaml.safe_load(file.read_text())["cluster_coredns"]
    assert "CoreDNS " not in succeed(cluster.run("plan", cluster_coredns=exported)).output


def test_settings_survive_an_upgrade(cluster):
    cluster.variables["cluster_kubernetes_version"] = upgrade_target()
    succeed(cluster.run("upgrade"))
    expect_settings(cluster)
    assert succeed(cluster.run("site")).changes == set()


def test_restore_undoes_a_change_by_hand_in_the_snapshot(cluster):
    kubectl("cp1", "scale deployment/coredns --namespace kube-system --replicas 2")
    assert "CoreDNSSettings" in findings(cluster.run("health"))
    cluster.restore(**cluster.snapshot())
    expect_settings(cluster)


def test_removal_keeps_a_zone_of_somebody_else_while_a_node_is_dead(cluster):
    config_map = cluster.api.get(installed.CONFIG_MAP)
    config_map["data"]["Corefile"] += "own.example {\n  hosts {\n    192.0.2.4 nas.own.example\n  }\n}\n"
    cluster.api.replace(installed.CONFIG_MAP, config_map)
    lab("power-off", "w1")
    eventually(lambda: not client.is_ready(cluster.api.get("/api/v1/nodes/w1")), "w1 is not Ready")
    del cluster.variables["cluster_coredns"]
    assert ("cp1", "CoreDNS forwarders") in succeed(cluster.run("site", "--limit=cp1", "--check", "--diff")).subjects
    assert cluster.api.get(installed.CONFIG_MAP)["data"] == config_map["data"]
    succeed(cluster.run("site", "--limit=cp1"))
    after = installed.read(cluster.api)
    assert (corefile.forwarders(after.corefile), [*corefile.zones(after.corefile)]) == (
        ["/etc/resolv.conf"],
        ["own.example"],
    )
    assert [spec["containers"][0]["resources"]["limits"] for spec in pods(cluster).values()] == [
        {"memory": "170Mi"}
    ] * 2
    with resolver(cluster, "cp1") as resolve:
        assert resolve("nas.own.example") == "192.0.2.4"
    assert succeed(cluster.run("site", "--limit=cp1")).changes == set()
