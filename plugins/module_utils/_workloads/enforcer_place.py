# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the pods of kube-router fit beside those that a cluster runs."""

from __future__ import annotations

import re
from collections import Counter, defaultdict

from .._common.https_json import Document, RequestFailed
from .._kubernetes import pods
from .._kubernetes.client import KubeApi
from . import placement

# As in its chart. Its priority is so high that the scheduler would evict other pods to make this room.
MEMORY_BYTES = 64 << 20
_POD = {"containers": [{"resources": {"requests": {"cpu": "50m", "memory": str(MEMORY_BYTES)}}}]}
_OTHER_ENFORCERS = re.compile(r"kube-router|kube-network-policies|calico[/-]node|cilium|antrea|weave-npc")


def observe(api: KubeApi) -> Document:
    """Return what each ``crowded`` node lacks, and the images of ``rivals`` that may enforce policies; or nothing."""
    used: defaultdict[str, Counter[str]] = defaultdict(Counter)
    rivals: set[str] = set()
    try:
        nodes = {node["metadata"]["name"]: node for node in api.nodes()}
        for pod in filter(pods.is_active, api.each("/api/v1/pods")):
            spec = pod["spec"]
            used[spec.get("nodeName", "")] += placement.needs(spec)
            if spec.get("hostNetwork"):
                rivals.update(filter(_OTHER_ENFORCERS.search, (container["image"] for container in spec["containers"])))
    except RequestFailed:
        return {}
    lacks = {name: placement.lacking(placement.needs(_POD), node, used[name]) for name, node in nodes.items()}
    return {"crowded": {name: lack for name, lack in lacks.items() if lack}, "rivals": sorted(rivals)}
