# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of pods, and whether the workloads of evicted pods are available again."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping

from .._common import constants
from .._common.https_json import Document
from .._common.problems import CLUSTER, Problem
from .client import KubeApi

WORKLOADS = {
    "ReplicaSet": "/apis/apps/v1/namespaces/{}/replicasets/{}",
    "ReplicationController": "/api/v1/namespaces/{}/replicationcontrollers/{}",
    "StatefulSet": "/apis/apps/v1/namespaces/{}/statefulsets/{}",
}
"""The paths of the controllers that keep a number of pods Ready."""


def is_active(pod: Document) -> bool:
    ended = (pod.get("status") or {}).get("phase") in ("Succeeded", "Failed")
    return not ended and not pod["metadata"].get("deletionTimestamp")


def title(described: Document) -> str:
    return f"{described['metadata']['namespace']}/{described['metadata']['name']}"


def controller(pod: Document) -> Document:
    """The reference to it; empty without one."""
    return next((one for one in pod["metadata"].get("ownerReferences", ()) if one.get("controller")), {})


def is_temporary(pod: Document) -> bool:
    return constants.TEMPORARY in pod["metadata"].get("labels", ())


def is_evicted_by_drain(pod: Document) -> bool:
    return controller(pod).get("kind") not in ("DaemonSet", "Node") and not is_temporary(pod)  # Node: a static pod


def installs_network(spec: Document) -> bool:
    """Whether a pod mounts the host's folder for the configurations or the plugins of CNI."""
    paths = (volume["hostPath"]["path"].rstrip("/") for volume in spec.get("volumes", ()) if "hostPath" in volume)
    return any(path.startswith("/etc/cni") or path.endswith("/cni/bin") for path in paths)


def is_of_network(pod: Document) -> bool:
    """Whether it is the pod network's agent on its node, such as calico-node."""
    return controller(pod).get("kind") == "DaemonSet" and installs_network(pod["spec"])


def is_cilium_operator(labels: Mapping[str, str]) -> bool:
    """No two of its pods share a node, and one is enough, because they elect a leader."""
    return labels.get("io.cilium/app") == "operator"


def containers(pod: Document) -> list[Document]:
    """Their statuses, in the order in which they start."""
    status = pod.get("status") or {}
    return [*(status.get("initContainerStatuses") or ()), *(status.get("containerStatuses") or ())]


def on_node(api: KubeApi, node: str) -> Iterator[Document]:
    return api.each(f"/api/v1/pods?fieldSelector=spec.nodeName%3D{node}")


def reason(pod: Document) -> str:
    """Why a pod is not Ready, as its kubelet or the scheduler reports it."""
    status = pod.get("status") or {}
    waiting = [(one.get("state") or {}).get("waiting") or {} for one in containers(pod)]
    unscheduled = [one.get("message") for one in status.get("conditions") or () if one["type"] == "PodScheduled"]
    reasons = [*(one.get("reason") for one in waiting), *unscheduled]
    return str(next(filter(None, reasons), f"{status.get('phase', 'Pending')}, not Ready"))


def is_stuck(pod: Document) -> bool:
    """Whether waiting is unlikely to make a pod Ready: it has no node, crashes, or cannot get its image."""
    status = pod.get("status") or {}
    return any(one.get("reason") == "Unschedulable" for one in status.get("conditions") or ()) or any(
        word in reason(pod) for word in ("BackOff", "Err")
    )


def workloads_on(api: KubeApi, nodes: Iterable[str]) -> dict[str, int]:
    """The controllers of the pods on these nodes, as ``kind/namespace/name``, with their numbers of Ready pods."""
    owners = {
        (owner["kind"], pod["metadata"]["namespace"], owner["name"])
        for node in nodes
        for pod in on_node(api, node)
        for owner in pod["metadata"].get("ownerReferences", ())
        if owner["kind"] in WORKLOADS and owner["apiVersion"] in ("v1", "apps/v1")
    }
    found = {"/".join(owner): api.find(WORKLOADS[owner[0]].format(*owner[1:])) for owner in sorted(owners)}
    return {name: _ready(workload) for name, workload in found.items() if workload and _ready(workload)}


def _ready(workload: Document) -> int:
    return int(workload.get("status", {}).get("readyReplicas", 0))


def unavailable(api: KubeApi, before: Mapping[str, int]) -> list[Problem]:
    """Workloads with fewer Ready pods than before. Those that were deleted or scaled down meanwhile need fewer.

    Args:
        api: an API server.
        before: see ``workloads_on``.
    """
    problems = []
    for key, count in sorted(before.items()):
        kind, namespace, name = key.split("/")
        workload = api.find(WORKLOADS[kind].format(namespace, name))
        needed = min(int(count), workload["spec"].get("replicas", 1)) if workload else 0
        if workload and is_cilium_operator(workload["metadata"].get("labels", {})):
            schedulable = [node for node in api.nodes() if not node["spec"].get("unschedulable")]
            needed = min(needed, max(len(schedulable), 1))
        if workload and _ready(workload) < needed:
            conditions = workload["status"].get("conditions") or ()
            why = "".join(f" ({one['message']})" for one in conditions if one["type"] == "ReplicaFailure")
            found, expected = f"{_ready(workload)} Ready pods{why}", f"{needed}, as before the drain"
            action = f"See `kubectl --namespace {namespace} get pods,events`. Then run again for the other hosts."
            problems.append(
                Problem(CLUSTER, f"{kind} {namespace}/{name}", found, expected, action, "WorkloadUnavailable")
            )
    return problems
