# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the plan of a change of the pod network has to know from the API."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from .._common.https_json import Document
from .._kubernetes import network_policies, pods, records
from .._kubernetes.client import KubeApi
from . import calico_pools, descriptions, policy_suspension
from .change import RECORD, SIDES, NetworkChange

_FELIX = f"/apis/{calico_pools.API}/felixconfigurations"
_FELIX_FEATURES = ("bpfEnabled", "wireguardEnabled")


def observe(api: KubeApi) -> Document:
    """Return the fields of the controller's ``ClusterNetwork``."""
    record = records.read(api, RECORD)
    enforcer: Document = next((daemon_set["metadata"] for daemon_set in api.each(network_policies.ENFORCERS)), {})
    return {
        "record": record,
        "nodes_with_pods": nodes_with_pods(api, NetworkChange.of(record)) if record else {},
        "policies": policy_suspension.policies(api),
        "own_objects": {network.name: policy_suspension.own_objects(api, network) for network in descriptions.ALL},
        "not_suspendable": policy_suspension.not_suspendable(api),
        "enforcer_release": _release_of(enforcer),
        "calico_blocks": [block["spec"]["cidr"] for block in api.each(calico_pools.BLOCKS)],
        "calico_pools": [
            {"name": pool["metadata"]["name"], "spec": pool["spec"]} for pool in api.each(calico_pools.POOLS)
        ],
        "felix_features": [name for name in _FELIX_FEATURES if any(one["spec"].get(name) for one in api.each(_FELIX))],
    }


def _release_of(metadata: Document) -> str:
    name = metadata.get("annotations", {}).get("meta.helm.sh/release-name")
    return f"{metadata['namespace']}/{name}" if name else ""


def nodes_with_pods(api: KubeApi, change: NetworkChange) -> dict[str, list[str]]:
    """Return by side the nodes on which a pod has one of its addresses."""
    nodes: dict[str, set[str]] = {side: set() for side in SIDES}
    for pod in in_pod_network(api.each("/api/v1/pods")):
        nodes[change.side_of(pod["status"]["podIP"])].add(pod["spec"]["nodeName"])
    return {side: sorted(names) for side, names in nodes.items()}


def in_pod_network(candidates: Iterable[Document]) -> Iterator[Document]:
    for pod in candidates:
        if pods.is_active(pod) and not pod["spec"].get("hostNetwork") and pod["status"].get("podIP"):
            yield pod
