# SPDX-License-Identifier: GPL-3.0-or-later
"""The second cluster: its inventory, its bare hosts, and its saved copy."""

from __future__ import annotations

from pathlib import Path

import pytest
from support import api, eventually, host
from variant_cluster import HOSTS, INVENTORY, prepare_hosts, write_manifest


@pytest.fixture(scope="session")
def inventory() -> Path:
    """The second cluster's inventory."""
    return INVENTORY


@pytest.fixture(scope="module")
def hosts() -> None:
    """The second cluster's hosts. One already has the Kubernetes programs."""
    prepare_hosts()


@pytest.fixture(scope="module")
def cluster() -> None:
    """The cluster of the state VARIANTS. After the boot, pods outside of kube-system have to add its routes again."""
    write_manifest()
    eventually(lambda: all(map(has_pod_routes, HOSTS)), "each node has routes to the pods of the others")
    eventually(lambda: not condition_taints(), "Kubernetes has removed its taints from the Ready nodes")


def has_pod_routes(name: str) -> bool:
    routes = host(name).check_output("ip route show root 10.200.0.0/16")
    return routes.count(" via ") == len(HOSTS) - 1


def condition_taints() -> list[str]:
    nodes = api().get("/api/v1/nodes")["items"]
    keys = [taint["key"] for node in nodes for taint in node["spec"].get("taints", [])]
    return [key for key in keys if key.startswith("node.kubernetes.io/")]
