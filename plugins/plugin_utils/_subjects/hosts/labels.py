# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which existing nodes need other labels or taints."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import some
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


def text(changes: Mapping[str, node_labels.Change]) -> str:
    """The lines of the printed plan: each difference with its hosts. Empty without differences."""
    hosts: dict[str, list[str]] = {}
    for host, change in sorted(changes.items()):
        before, after = set(change.before.splitlines()), set(change.after.splitlines())
        for line in sorted(before ^ after):
            hosts.setdefault(f"{'add' if line in after else 'remove'} {line}", []).append(host)
    lines = [f"{difference} ({some(names)})" for difference, names in hosts.items()]
    return "\n  ".join(["Labels and taints to change:", *lines]) if lines else ""
