# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What several operations say about pools. Pure."""

from __future__ import annotations

import datetime
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some

from .._state.observation import Observation

Nodes = Mapping[str, Mapping[str, Any]]

NEW_MACHINES = "Prepare a new image with pool_image.yml, and replace the machines of the pool."


def nodes_by_pool(nodes: Nodes) -> dict[str, list[str]]:
    """Return the sorted names of the nodes of each pool that has any."""
    by_pool: dict[str, list[str]] = {}
    for name, node in sorted(nodes.items()):
        if "pool" in node:
            by_pool.setdefault(node["pool"], []).append(name)
    return by_pool


def in_cluster(cluster: Observation) -> list[str]:
    """Return the pools that the cluster has recorded, or of which it has nodes."""
    recorded = cluster.settings.get("pools", {}).get("record", {}).get("pools", {})
    return sorted({*recorded, *nodes_by_pool(cluster.nodes)})


def reserved_hosts(cluster: Observation) -> set[str]:
    """Return the hosts of the inventory whose addresses the approver knows."""
    return set(cluster.settings.get("pools", {}).get("record", {}).get("reserved", ()))


def removal(names: Iterable[str]) -> str:
    return f"remove_node.yml -e remove_node_name={','.join(names)}"


def time_text(seconds: float) -> str:
    return datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc).strftime("%Y-%m-%d %H:%M UTC")


def outdated_images(cluster: Observation, current: versions.Version, target: versions.Version) -> Iterator[Problem]:
    """Find the pools that need a new image after an upgrade. kubeadm joins only a cluster of its own minor version."""
    by_pool = nodes_by_pool(cluster.nodes)
    for pool in in_cluster(cluster):
        kubelets = [versions.find(cluster.nodes[name]["kubelet"]) for name in by_pool.get(pool, ())]
        oldest = min((version for version in kubelets if version), default=current)
        if min(oldest, current).minor < target.minor:
            found, expected = f"one for 1.{min(oldest, current).minor}", f"one for {target} after the upgrade"
            action = f"No run upgrades its nodes. {NEW_MACHINES}"
            yield Problem(CLUSTER, f"image of the pool {pool}", found, expected, action, "PoolImage")


def against_ca_rotation(names: Iterable[str]) -> Problem:
    action = (
        "No run can give them the new CA. Scale the pools to zero, and remove these nodes with remove_node.yml. "
        "After the rotation, run pools.yml for new user data, and scale the pools up."
    )
    return Problem(CLUSTER, "nodes of pools", some(sorted(names)), "none during a rotation of the CA", action, "Pool")
