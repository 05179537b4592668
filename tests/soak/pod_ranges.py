# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes sure that a node that returns to the cluster does not get its former range for pods."""

from __future__ import annotations

import ipaddress

import signs
from lab_cluster import Cluster
from support import eventually

PLACEHOLDER = "placeholder"


def of_node(cluster: Cluster, name: str) -> str:
    """Return the node's range in the first IP family, or an empty text."""
    node = cluster.api.find(f"{signs.NODES}/{name}")
    return node["spec"].get("podCIDR", "") if node else ""


def skip(cluster: Cluster, former_range: str) -> None:
    """Let the controller manager hand out all free ranges up to this one.

    It continues after the last range that it has handed out. After its restart, it begins with the first free one.
    """
    former = ipaddress.ip_network(former_range).network_address
    while int(_use_next_range(cluster).network_address) < int(former):
        pass


def _use_next_range(cluster: Cluster) -> ipaddress.IPv4Network | ipaddress.IPv6Network:
    # Without the label kubernetes.io/os, the DaemonSets of the system create no pods for this node.
    cluster.api.create(signs.NODES, {"metadata": {"name": PLACEHOLDER}})
    try:
        eventually(lambda: bool(of_node(cluster, PLACEHOLDER)), "a new node has a range for pods")
        return ipaddress.ip_network(of_node(cluster, PLACEHOLDER))
    finally:
        cluster.api.delete(f"{signs.NODES}/{PLACEHOLDER}")
