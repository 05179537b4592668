# SPDX-License-Identifier: GPL-3.0-or-later
"""Somebody deletes a Node object. Its kubelet registers again, and the node gets another pod range."""

import ipaddress

import pytest
from restores import DEFAULT, Cluster
from support import api, eventually, findings, host, needs_attention, node_is_ready, succeed
from traffic import PODS

pytestmark = pytest.mark.state("stacked")

NODE = "/api/v1/nodes/w2"


def pod_range():
    return (api().find(NODE) or {}).get("spec", {}).get("podCIDR")


def test_health_names_the_stale_bridge_and_recover_repairs_only_that_node(tmp_path):
    cluster = Cluster(tmp_path, DEFAULT)
    containers_of_w1 = cluster.start_application("w1")
    cluster.start_application("w2")
    former_range, former_containers = pod_range(), containers_of_w1()
    api().delete(NODE)
    # Another node takes the range meanwhile. Otherwise, w2 can get the same one again.
    api().create("/api/v1/nodes", {"metadata": {"name": "other"}, "spec": {"podCIDR": former_range}})
    host("w2").check_output("systemctl restart kubelet")
    eventually(lambda: pod_range() and node_is_ready("w2"), "w2 has registered again")
    assert pod_range() != former_range
    api().delete("/api/v1/nodes/other")

    report = cluster.run("health")
    assert report.code != 0
    assert "StalePodRange" in findings(report), report.output
    diagnosis = needs_attention(cluster.run("recover"))
    assert "w2: stale pod range" in diagnosis.output
    assert diagnosis.changes == set()

    succeed(cluster.run("recover", recover_apply=True))
    cluster.expect_new_pods()

    def application_has_moved():
        pods = api().get(f"{PODS}?fieldSelector=spec.nodeName=w2")["items"]
        (status,) = (pod["status"] for pod in pods if pod["metadata"]["name"].startswith("application-"))
        is_ready = status["containerStatuses"][0]["ready"]
        return is_ready and ipaddress.ip_address(status["podIP"]) in ipaddress.ip_network(pod_range())

    eventually(application_has_moved, "the application of w2 runs with an address of the new range")
    assert containers_of_w1() == former_containers
    succeed(cluster.run("health"))
    assert succeed(cluster.run("recover", recover_apply=True)).changes == set()
