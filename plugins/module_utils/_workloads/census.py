# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect what drains would affect: pods, their workloads, volumes and PodDisruptionBudgets.

The API is asked in dry runs whether it would evict each pod and admit its replacement. ``forecast`` judges the result.
"""

from __future__ import annotations

import json
import re
from collections import Counter, defaultdict
from collections.abc import Collection
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from functools import partial
from typing import NamedTuple

from .._common.https_json import Document, RequestFailed
from .._inspection import stuck_pods
from .._kubernetes import disruptions
from .._kubernetes import pods as pod_state
from .._kubernetes.client import KubeApi, is_ready
from . import placement

_CONTROLLERS = {"ReplicaSet": "replicaset", "StatefulSet": "statefulset", "ReplicationController": "replication"}
_PLACEMENT_FIELDS = ("nodeName", "nodeSelector", "affinity", "tolerations")
_WEBHOOK_SECONDS = 35.0


class Answer(NamedTuple):
    """The HTTP status and the message with which the API has rejected a dry run."""

    status: int
    text: str


class Volume(NamedTuple):
    """A PersistentVolume that only some nodes can mount."""

    name: str
    claim: str
    affinity: Document


@dataclass
class Workload:
    """The controller of pods, such as ``ReplicaSet shop/cart-5d8f``.

    Attributes:
        places: how many active pods it has on each node.
        spec: the fields that decide the placement of the pod that it would create now.
        needs: what this pod requests of a node. Like ``spec``, it is empty for an unknown kind of controller.
        refusal: why the API would not admit this pod.
    """

    title: str
    places: Counter[str] = field(default_factory=Counter)
    spec: Document = field(default_factory=dict)
    needs: Counter[str] = field(default_factory=Counter)
    refusal: Answer | None = None


@dataclass
class Pod:
    """A pod that a drain evicts.

    Attributes:
        name: ``NAMESPACE/NAME``.
        grace: its terminationGracePeriodSeconds.
        held: why it still exists after its deletion; empty for a pod that is not being deleted.
        host_paths: only those that a container can write to.
        refusal: why the API would not evict it.
    """

    name: str
    node: str
    workload: Workload | None = None
    labels: dict[str, str] = field(default_factory=dict)
    ready: bool = True
    grace: int = 30
    held: str = ""
    empty_dirs: list[str] = field(default_factory=list)
    host_paths: list[str] = field(default_factory=list)
    claims: list[str] = field(default_factory=list)
    refusal: Answer | None = None


@dataclass
class Census:
    """The state of the cluster, as far as it matters to drains.

    Attributes:
        nodes: all Node objects, by name.
        pods: the pods that the drains evict.
        used: by node, the sum of ``placement.needs`` of its active pods.
        volumes: the claimed PersistentVolumes that have a node affinity.
        budgets: by namespace, the name, the selector and the status of each PodDisruptionBudget.
    """

    nodes: dict[str, Document]
    pods: list[Pod] = field(default_factory=list)
    used: dict[str, Counter[str]] = field(default_factory=lambda: defaultdict(Counter))
    volumes: list[Volume] = field(default_factory=list)
    budgets: dict[str, list[Document]] = field(default_factory=dict)


def take(api: KubeApi, drained: Collection[str]) -> Census:
    """Return the census for drains of these nodes, without changing anything.

    Pods on nodes that are not Ready are left out, because a drain leaves them.
    """
    census = Census({node["metadata"]["name"]: node for node in api.nodes()})
    ready_drained = {name for name in drained if is_ready(census.nodes.get(name, {}))}
    workloads: dict[str, Workload] = {}
    equivalent_pods: dict[str, list[Pod]] = {}
    for pod in api.each("/api/v1/pods?fieldSelector=spec.nodeName!%3D"):
        node, owner, workload = pod["spec"]["nodeName"], pod_state.controller(pod), None
        if owner:
            title = f"{owner['kind']} {pod['metadata']['namespace']}/{owner['name']}"
            workload = workloads.setdefault(title, Workload(title))
            workload.places[node] += pod_state.is_active(pod)
        if pod_state.is_active(pod):
            census.used[node].update(placement.needs(pod["spec"]))
        if node not in ready_drained or not pod_state.is_evicted_by_drain(pod):
            continue
        evicted = _describe_pod(pod, workload)
        if not evicted:
            continue
        census.pods.append(evicted)
        if not evicted.held:
            # Budgets and policies treat such pods alike, so one dry run answers for all of them.
            traits = [pod["metadata"].get(key) for key in ("namespace", "ownerReferences", "labels", "annotations")]
            equivalent_pods.setdefault(json.dumps([traits, evicted.ready]), []).append(evicted)
    examples = {evicted.workload.title: evicted for evicted in census.pods if evicted.workload and not evicted.held}
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(partial(_dry_run_eviction, api), equivalent_pods.values()))
        list(pool.map(partial(_dry_run_replacement, api), examples.values(), [workloads[title] for title in examples]))
    for volume in api.each("/api/v1/persistentvolumes"):
        claim, affinity = volume["spec"].get("claimRef"), volume["spec"].get("nodeAffinity", {}).get("required")
        if claim and affinity:
            census.volumes.append(Volume(volume["metadata"]["name"], pod_state.title({"metadata": claim}), affinity))
    for budget in api.each(disruptions.BUDGETS):
        described = {"name": pod_state.title(budget), "selector": budget["spec"].get("selector"), **budget["status"]}
        census.budgets.setdefault(budget["metadata"]["namespace"], []).append(described)
    return census


def _describe_pod(pod: Document, workload: Workload | None) -> Pod | None:
    """Return what the forecast needs of a pod, or None for one that has ended or is ending in time."""
    metadata, spec = pod["metadata"], pod["spec"]
    described, volumes = Pod(pod_state.title(pod), spec["nodeName"], workload), spec.get("volumes", ())
    if not pod_state.is_active(pod):
        sign = stuck_pods.sign(pod)
        described.held = f"{sign.reason} {sign.message}".strip() if sign else ""
        return described if sign else None
    written = {
        mount["name"]
        for container in spec["containers"]
        for mount in container.get("volumeMounts", ())
        if not mount.get("readOnly")
    }
    claims = (volume["persistentVolumeClaim"]["claimName"] for volume in volumes if "persistentVolumeClaim" in volume)
    described.labels, described.ready = metadata.get("labels", {}), is_ready(pod)
    described.grace = spec.get("terminationGracePeriodSeconds", 30)
    described.empty_dirs = [volume["name"] for volume in volumes if "emptyDir" in volume]
    described.host_paths = [
        volume["hostPath"]["path"] for volume in volumes if "hostPath" in volume and volume["name"] in written
    ]
    described.claims = [f"{metadata['namespace']}/{claim}" for claim in claims]
    return described


def _dry_run_eviction(api: KubeApi, pods: list[Pod]) -> None:
    """Evict the first of these equivalent pods in a dry run, and note a refusal in all of them."""
    namespace, name = pods[0].name.split("/")
    # Webhooks of operators read the dry run from one of both places.
    eviction = {"metadata": {"namespace": namespace, "name": name}, "deleteOptions": {"dryRun": ["All"]}}
    try:
        path = f"/api/v1/namespaces/{namespace}/pods/{name}/eviction?dryRun=All"
        api.request("POST", path, eviction, timeout=_WEBHOOK_SECONDS)
    except RequestFailed as error:
        if error.status != 404:
            for pod in pods:
                pod.refusal = Answer(error.status, error.reason)


def _dry_run_replacement(api: KubeApi, example: Pod, workload: Workload) -> None:
    """Create the workload's next pod in a dry run, as its controller would, and note the result in the workload."""
    kind, namespace, name = re.split("[ /]", workload.title, maxsplit=2)
    if kind not in _CONTROLLERS or not (owner := api.find(pod_state.WORKLOADS[kind].format(namespace, name))):
        return
    pod = owner["spec"]["template"]
    reference = {"apiVersion": owner["apiVersion"], "kind": kind, "name": name, "uid": owner["metadata"]["uid"]}
    pod["metadata"] = {
        "generateName": f"{name}-",
        "labels": {**example.labels, **pod["metadata"].get("labels", {})},
        "annotations": pod["metadata"].get("annotations"),
        "ownerReferences": [{**reference, "controller": True}],
    }
    volumes = {volume["name"]: volume for volume in pod["spec"].get("volumes", ())}
    for claim in (template["metadata"]["name"] for template in owner["spec"].get("volumeClaimTemplates", ())):
        volumes[claim] = {
            "name": claim,
            "persistentVolumeClaim": {"claimName": f"{claim}-{example.name.split('/')[1]}"},
        }
    pod["spec"]["volumes"] = [*volumes.values()]
    try:
        controller = api.acting_as(f"system:serviceaccount:kube-system:{_CONTROLLERS[kind]}-controller")
        pod = controller.request(
            "POST", f"/api/v1/namespaces/{namespace}/pods?dryRun=All", pod, timeout=_WEBHOOK_SECONDS
        )
    except RequestFailed as error:
        workload.refusal = Answer(error.status, error.reason)
    workload.spec = {key: pod["spec"][key] for key in _PLACEMENT_FIELDS if key in pod["spec"]}
    workload.needs = placement.needs(pod["spec"])
