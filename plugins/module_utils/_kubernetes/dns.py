# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cluster DNS: whether its pods are Ready, and whether one node has too many of them.

Pure. ``kubeadm init`` deploys CoreDNS while the cluster has one node, so the scheduler binds every pod to that node.
Kubernetes never moves a running pod. A pod that is evicted later goes to another node, because kubeadm gives CoreDNS a
preferred anti-affinity (kubeadm's phases/addons/dns/manifests.go).
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Mapping
from typing import Any

from .._common import yaml_text
from .._common.constants import DRAINED, KUBESPRAY_CERTIFICATES
from .._common.https_json import Document
from .._common.problems import CLUSTER, Problem
from .pods import controller, is_active, reason

# The label of kubeadm, and of most other tools that deploy cluster DNS.
PODS = "/api/v1/namespaces/kube-system/pods?labelSelector=k8s-app%3Dkube-dns"
_SUBJECT = "cluster DNS"
_NOT_READY = "node.kubernetes.io/not-ready"


def describe(pods: Iterable[Document], nodes: Collection[Document], *, uncordoned: bool = False) -> dict[str, Any]:
    """The state of cluster DNS, as far as decisions need it.

    Args:
        pods: the items of ``PODS``.
        nodes: every Node object of the cluster.
        uncordoned: nodes may have been cordoned when the pods were scheduled. A Node object does not show that.

    Returns:
        ``pods``: how many there are. ``ready``: the node of each Ready pod. ``starting``: by pod name, why a pod is not
        Ready. Pods on nodes that are not Ready are left out. ``crowded``: the node that has more than half of the pods,
        or empty. ``free``: another node has no such pod and would accept one. ``movable``: namespace, name and uid of
        the pod to evict so that it goes there. None if that would not help, or not yet. ``displaced``: a pod has no
        node, and a run has drained a node. The pod may start only when this run or the next one uncordons it.
    """
    active = [pod for pod in pods if is_active(pod)]
    up = {node["metadata"]["name"] for node in nodes if _ready_since(node)}
    placed = Counter(filter(None, map(_node_of, active)))
    node, most = placed.most_common(1)[0] if placed else ("", 0)
    crowded = node if most > 1 and 2 * most > len(active) else ""
    there = sorted((pod for pod in active if crowded and _node_of(pod) == crowded), key=_name)
    free = [node for node in nodes if there and _name(node) not in placed and _takes(node, there[0]["spec"])]
    starting = {_name(pod): reason(pod) for pod in active if not _is_ready(pod) and _node_of(pod) in {*up, ""}}
    # The scheduler chose among the nodes of that moment. With the same nodes it would choose the same one again.
    decided = max(map(_scheduled_at, there), default="")
    came_later = any(uncordoned or _ready_since(node) >= decided for node in free)
    metadata = there[0]["metadata"] if there and came_later and not starting else None
    drained = any(DRAINED in node["metadata"].get("annotations", {}) for node in nodes)
    return {
        "pods": len(active),
        "ready": sorted(_node_of(pod) for pod in active if _is_ready(pod)),
        "starting": starting,
        "crowded": crowded,
        "free": bool(free),
        "movable": metadata and {name: metadata[name] for name in ("namespace", "name", "uid")},
        "displaced": drained and not all(map(_node_of, active)),
    }


def replicas(pods: Iterable[Document]) -> int:
    """Return how many pods are meant to stay, at least. During a rollout, two ReplicaSets have more together."""
    by_controller = Counter(controller(pod).get("uid") for pod in pods if is_active(pod))
    return max(by_controller.values(), default=0)


def incomplete(dns: Mapping[str, Any], wanted: int) -> Problem:
    """The problem that fewer pods are Ready than wanted, with the reasons."""
    reasons = "; ".join(f"{name}: {why}" for name, why in sorted(dns["starting"].items()))
    found = f"{len(dns['ready'])} of {dns['pods']} pods Ready ({reasons or 'the others have no node that is Ready'})"
    action = "See the events of these pods in kube-system."
    return Problem(CLUSTER, _SUBJECT, found, f"at least {wanted}", action, "ClusterDNSNotReady")


def unavailable(dns: Mapping[str, Any]) -> list[Problem]:
    """The problem that cluster DNS has pods, and none of them is Ready. Displaced pods must not stop the next run.

    Args:
        dns: see ``describe``; may be empty.
    """
    return [incomplete(dns, 1)] if dns.get("pods") and not dns["ready"] and not dns.get("displaced") else []


def crowding(dns: Mapping[str, Any]) -> list[Problem]:
    """The problem that one node has most pods of cluster DNS, although another one would accept some."""
    if not dns.get("crowded") or not dns["free"]:
        return []
    action = "The playbook site.yml moves one." if dns["movable"] else "Check if others have room, and delete one pod."
    found, wanted = f"most of {dns['pods']} pods on {dns['crowded']}", "at most half of them on one node"
    return [Problem(CLUSTER, _SUBJECT, found, wanted, action, "ClusterDNSOnOneNode")]


def take_pods(nodes: Iterable[Document], names: Collection[str]) -> bool:
    """Whether all these nodes are registered and Ready, and without the taint that keeps pods away."""
    open_nodes = {
        _name(node)
        for node in nodes
        if _ready_since(node) and _NOT_READY not in {taint["key"] for taint in node["spec"].get("taints") or ()}
    }
    return open_nodes.issuperset(names)


def _name(document: Document) -> str:
    return str(document["metadata"]["name"])


def _node_of(pod: Document) -> str:
    """The name of its node, or empty if it is not scheduled."""
    return str(pod["spec"].get("nodeName") or "")


def _condition(document: Document, kind: str) -> Document:
    """This condition if it is true, or empty."""
    conditions = (document.get("status") or {}).get("conditions") or ()
    return next((entry for entry in conditions if (entry["type"], entry["status"]) == (kind, "True")), {})


def _is_ready(pod: Document) -> bool:
    return bool(_condition(pod, "Ready"))


def _scheduled_at(pod: Document) -> str:
    return str(_condition(pod, "PodScheduled").get("lastTransitionTime") or pod["metadata"]["creationTimestamp"])


def _ready_since(node: Document) -> str:
    """When a node became Ready, by the later of two clocks. Empty if it is not Ready."""
    ready = _condition(node, "Ready")
    return max(ready["lastTransitionTime"], node["metadata"]["creationTimestamp"]) if ready else ""


def _takes(node: Document, spec: Document) -> bool:
    """Whether a pod may run on a node, by the rules that do not depend on other pods.

    A required node affinity is a user's choice of nodes, and is left alone.
    """
    chosen = ((spec.get("affinity") or {}).get("nodeAffinity") or {}).get(
        "requiredDuringSchedulingIgnoredDuringExecution"
    )
    labels = node["metadata"].get("labels") or {}
    taints = [taint for taint in node["spec"].get("taints") or () if taint["effect"] != "PreferNoSchedule"]
    return (
        bool(_ready_since(node))
        and not chosen
        and (spec.get("nodeSelector") or {}).items() <= labels.items()
        and all(any(_tolerates(one, taint) for one in spec.get("tolerations") or ()) for taint in taints)
    )


def _tolerates(toleration: Document, taint: Document) -> bool:
    """As Kubernetes' ToleratesTaint (k8s.io/api, core/v1/toleration.go)."""
    return (
        toleration.get("key", "") in ("", taint["key"])
        and toleration.get("effect", "") in ("", taint["effect"])
        and (toleration.get("operator") == "Exists" or toleration.get("value", "") == taint.get("value", ""))
    )


def is_of_kubespray(configuration: str) -> bool:
    """By the text of the ClusterConfiguration. It lacks ``dns.disabled`` if kubespray wrote it before 1.31."""
    return (yaml_text.load_if_valid(configuration) or {}).get("certificatesDir") == KUBESPRAY_CERTIFICATES


def stays_in_upgrade(configuration: str, minor: int) -> bool:
    """Whether an upgrade to this version skips CoreDNS. Before 1.32, kubeadm has no such phase, and reads no field."""
    return minor >= 32 and is_of_kubespray(configuration)
