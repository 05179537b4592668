# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes that start uninitialised and without addresses, and a taint that a node gets only when it joins."""

import cloud
import pytest
from charts import kubectl, sample
from name_servers import resolver
from restores import Cluster
from support import lab, succeed

pytestmark = pytest.mark.state("empty")

UNTIL_READY = {"key": "example.com/driver-not-ready", "effect": "NoSchedule"}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    built = Cluster(
        tmp_path_factory.mktemp("cloud"),
        {"control_plane": ["cp1", "cp2", "cp3"]},
        cluster_load_balancer="local",
        cluster_control_plane_endpoint="127.0.0.1:7445",
        cluster_control_plane_schedulable=True,
        cluster_kubelet_certificates=True,
        cluster_init_configuration=cloud.EXTERNAL,
        cluster_join_configuration=cloud.EXTERNAL,
        cluster_manifests=[cloud.controller()],
        cluster_charts=[sample(timeout_seconds=90)],
    ).empty()
    succeed(built.run("site"))
    return built


def node(cluster, name):
    return cluster.api.get(f"/api/v1/nodes/{name}")["spec"]


def test_one_run_builds_the_cluster_and_a_chart_that_needs_initialised_nodes(cluster):
    assert [node(cluster, name)["providerID"] for name in cluster.nodes] == ["lab://cp1", "lab://cp2", "lab://cp3"]
    with resolver(cluster, "cp2") as resolve:
        assert resolve("kubernetes.default.svc.cluster.local") == "10.96.0.1"
    assert succeed(cluster.run("site")).changes == set()


def test_added_node_is_initialised_and_has_its_startup_taint(cluster):
    lab("up", "w1")
    cluster.groups["workers"] = ["w1"]
    registration = {**cloud.EXTERNAL["nodeRegistration"], "taints": [UNTIL_READY]}
    cluster.variables["cluster_join_configuration"] = {"nodeRegistration": registration}
    succeed(cluster.run("site", "--limit=w1"))
    assert (node(cluster, "w1")["providerID"], node(cluster, "w1")["taints"]) == ("lab://w1", [UNTIL_READY])


def test_no_run_sets_a_removed_startup_taint_again(cluster):
    kubectl("cp1", f"taint node w1 {UNTIL_READY['key']}-")
    succeed(cluster.run("site"))
    assert "taints" not in node(cluster, "w1")
    succeed(cluster.run("health"))
