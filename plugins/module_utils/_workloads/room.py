# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How much memory of this node its pods leave unrequested."""

from __future__ import annotations

from .._common.https_json import Document, RequestFailed
from .._inspection.probes import as_kubelet
from .._kubernetes import pods
from .._node import own_node
from . import placement


def unrequested_memory(timeout: float) -> int | None:
    """Return the allocatable bytes that no pod requests, or None if the API does not show them to the kubelet."""
    name = own_node.identity() or ""
    try:
        api = as_kubelet(timeout)
        allocatable = api.get(f"/api/v1/nodes/{name}")["status"]["allocatable"]["memory"]
        requests = sum(_requested(pod["spec"]) for pod in pods.on_node(api, name) if pods.is_active(pod))
    except (RequestFailed, ValueError, KeyError):
        return None
    return (placement.thousandths(allocatable) - requests) // 1000


def _requested(spec: Document) -> int:
    of_pod = spec.get("resources", {}).get("requests", {}).get("memory", "0")
    overhead = spec.get("overhead", {}).get("memory", "0")
    return max(placement.needs(spec)["memory"], placement.thousandths(of_pod)) + placement.thousandths(overhead)
