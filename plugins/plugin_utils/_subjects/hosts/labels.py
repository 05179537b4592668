# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which existing nodes need other labels or taints."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import node_labels


def decide(wanted: Mapping[str, Mapping[str, Any]], found: str) -> dict[str, node_labels.Change]:
    """The changes by host. Hosts without a node, or without a change, are left out.

    Args:
        wanted: the attributes of ``node_labels.Wanted``, by host.
        found: see ``node_labels.describe``.
    """
    nodes = json.loads(found)
    return {
        host: change
        for host, one in wanted.items()
        if one["name"] in nodes and (change := node_labels.decide(nodes[one["name"]], node_labels.Wanted(**one)))
    }


def of_new_nodes(wanted: Mapping[str, Mapping[str, Any]]) -> dict[str, node_labels.Change]:
    """The changes by host, for nodes that will have only what kubeadm gives them."""
    nodes = {host: node_labels.Wanted(host, **attributes) for host, attributes in wanted.items()}
    changes = {host: node_labels.decide(node_labels.expected_node(node), node) for host, node in nodes.items()}
    return {host: change for host, change in changes.items() if change}


def differences(changes: Mapping[str, node_labels.Change]) -> dict[str, list[str]]:
    """Each difference in words, with its hosts."""
    hosts: dict[str, list[str]] = {}
    for host, change in sorted(changes.items()):
        before, after = set(change.before.splitlines()), set(change.after.splitlines())
        descriptions = [f"remove the {line}" for line in sorted(before - after)]
        descriptions += [f"add the {line}" for line in sorted(after - before)]
        for description in descriptions or ["record which labels and taints come from the inventory"]:
            hosts.setdefault(description, []).append(host)
    return hosts
