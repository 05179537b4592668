# SPDX-License-Identifier: GPL-3.0-or-later
"""A pod network from a manifest: the run applies and records it. A running cluster keeps its network."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from support import api, playbook
from traffic import expect_service_across_nodes
from variant_cluster import MANIFEST, VARIANTS

pytestmark = pytest.mark.state(VARIANTS)

RECORD = "/api/v1/namespaces/kube-system/configmaps/kubeadm-ha-network"
BACKEND = "/apis/network.test/v1/backends/default"


def test_objects_exist_despite_their_order_in_the_manifest(cluster: None) -> None:
    assert api().get(BACKEND)["spec"] == {"type": "routes", "metric": 10}
    kept = api().get(RECORD)["data"]
    assert kept["network"] == "manifest"
    assert "DaemonSet.apps pod-network/routes" in kept["objects"].splitlines()


@pytest.mark.parametrize(("server_node", "client_node"), [("w1", "cp2"), ("cp2", "w1")])
def test_pod_reaches_a_service_on_another_node(cluster: None, server_node: str, client_node: str) -> None:
    assert expect_service_across_nodes(server_node, client_node).startswith("10.200.")


def test_running_cluster_keeps_its_network_and_its_subnets(cluster: None, inventory: Path) -> None:
    other = {"cluster_network": "flannel", "cluster_service_subnet": "10.98.0.0/16"}
    # The manifest has a placeholder for the subnet, like Flannel's.
    asked = json.dumps({**other, "cluster_network_manifests": [str(MANIFEST)]})
    run = playbook("-e", asked, inventory=inventory, book="playbooks/plan.yml")
    assert run.code != 0
    assert "cluster_network: found flannel, expected manifest" in run.output
    assert "cluster_service_subnet: found 10.98.0.0/16, expected 10.96.0.0/12," in run.output
