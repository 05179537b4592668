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
    """Return the owner reference to the pod's controller; empty without one."""
    return next((owner for owner in pod["metadata"].get("ownerReferences", ()) if owner.get("controller")), {})


def is_temporary(pod: Document) -> bool:
    return constants.TEMPORARY in pod["metadata"].get("labels", ())


def is_unmanaged(pod: Document) -> bool:
    """Return whether the deletion of a pod is a loss: it has not ended, and nothing creates it again."""
    return is_active(pod) and not controller(pod) and not is_temporary(pod)


def is_evicted_by_drain(pod: Document) -> bool:
    return controller(pod).get("kind") not in ("DaemonSet", "Node") and not is_temporary(pod)  # Node: a static pod


def installs_network(spec: Document) -> bool:
    """Return whether a pod mounts the host's folder for the configurations or the plugins of CNI."""
    paths = (volume["hostPath"]["path"].rstrip("/") for volume in spec.get("volumes", ()) if "hostPath" in volume)
    return any(path.startswith("/etc/cni") or path.endswith("/cni/bin") for path in paths)


def is_of_network(pod: Document) -> bool:
    """Return whether the pod is the pod network's agent on its node, such as calico-node."""
    return controller(pod).get("kind") == "DaemonSet" and installs_network(pod["spec"])


def is_cilium_operator(labels: Mapping[str, str]) -> bool:
    """Return whether these are the labels of Cilium's operator.

    No two of its pods share a node, and one is enough, because they elect a leader.
    """
    return labels.get("io.cilium/app") == "operator"


def containers(pod: Document) -> list[Document]:
    """Return the statuses of the pod's containers, in the order in which they start."""
    status = pod.get("status") or {}
    return [*(status.get("initContainerStatuses") or ()), *(status.get("containerStatuses") or ())]


def on_node(api: KubeApi, node: str) -> Iterator[Document]:
    return api.each(f"/api/v1/pods?fieldSelector=spec.nodeName%3D{node}")


def reason(pod: Document) -> str:
    """Return why a pod is not Ready, as its kubelet or the scheduler reports it."""
    status = pod.get("status") or {}
    waiting = [(container.get("state") or {}).get("waiting") or {} for container in containers(pod)]
    unscheduled = [
        condition.get("message") for condition in status.get("conditions") or () if condition["type"] == "PodScheduled"
    ]
    reasons = [*(state.get("reason") for state in waiting), *unscheduled]
    return str(next(filter(None, reasons), f"{status.get('phase', 'Pending')}, not Ready"))


def is_stuck(pod: Document) -> bool:
    """Return whether waiting is unlikely to make a pod Ready: it has no node, crashes, or cannot get its image."""
    status = pod.get("status") or {}
    if any(condition.get("reason") == "Unschedulable" for condition in status.get("conditions") or ()):
        return True
    return any(part in reason(pod) for part in ("BackOff", "Err"))


def workloads_on(api: KubeApi, nodes: Iterable[str]) -> dict[str, int]:
    """Return the number of Ready pods of each controller with pods on these nodes, by ``kind/namespace/name``."""
    owners = {
        (owner["kind"], pod["metadata"]["namespace"], owner["name"])
        for node in nodes
        for pod in on_node(api, node)
        for owner in pod["metadata"].get("ownerReferences", ())
        if owner["kind"] in WORKLOADS and owner["apiVersion"] in ("v1", "apps/v1")
    }
    workloads = {"/".join(owner): api.find(WORKLOADS[owner[0]].format(*owner[1:])) for owner in sorted(owners)}
    return {name: _ready(workload) for name, workload in workloads.items() if workload and _ready(workload)}


def _ready(workload: Document) -> int:
    return int(workload.get("status", {}).get("readyReplicas", 0))


def unavailable(api: KubeApi, before: Mapping[str, int]) -> list[Problem]:
    """Return a problem for each workload with fewer Ready pods than before. One that was scaled down needs fewer.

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
            failures = "".join(
                f" ({condition['message']})" for condition in conditions if condition["type"] == "ReplicaFailure"
            )
            found, expected = f"{_ready(workload)} Ready pods{failures}", f"{needed}, as before the drain"
            action = f"See `kubectl --namespace {namespace} get pods,events`. Then run again for the other hosts."
            problems.append(
                Problem(CLUSTER, f"{kind} {namespace}/{name}", found, expected, action, "WorkloadUnavailable")
            )
    return problems
