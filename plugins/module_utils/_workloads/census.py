# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read what drains would meet, and ask the API in dry runs. ``forecast`` judges it."""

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
_OF_PLACEMENT = ("nodeName", "nodeSelector", "affinity", "tolerations")
_WEBHOOK_SECONDS = 35.0


class Answer(NamedTuple):
    """Of a dry run that has failed."""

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
        places: how many pods it has on each node.
        spec, needs: of the pod that it would create now; empty for an unknown kind of controller.
        refusal: why the API would not admit this pod.
    """

    title: str
    places: Counter[str] = field(default_factory=Counter)
    spec: Document = field(default_factory=dict)
    needs: Counter[str] = field(default_factory=Counter)
    refusal: Answer | None = None


@dataclass
class Pod:
    """A pod that a drain evicts. ``held`` says why it is past its deletion, and ``refusal`` is that of its eviction."""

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
    """``used`` has the sum of ``placement.needs`` by node, and ``budgets`` are by namespace."""

    nodes: dict[str, Document]
    pods: list[Pod] = field(default_factory=list)
    used: dict[str, Counter[str]] = field(default_factory=lambda: defaultdict(Counter))
    volumes: list[Volume] = field(default_factory=list)
    budgets: dict[str, list[Document]] = field(default_factory=dict)


def take(api: KubeApi, drained: Collection[str]) -> Census:
    """It changes nothing. Pods on nodes that are not Ready are left out, because a drain leaves them."""
    found = Census({node["metadata"]["name"]: node for node in api.nodes()})
    emptied = {name for name in drained if is_ready(found.nodes.get(name, {}))}
    workloads: dict[str, Workload] = {}
    alike: dict[str, list[Pod]] = {}
    for pod in api.each("/api/v1/pods?fieldSelector=spec.nodeName!%3D"):
        node, owner, workload = pod["spec"]["nodeName"], pod_state.controller(pod), None
        if owner:
            title = f"{owner['kind']} {pod['metadata']['namespace']}/{owner['name']}"
            workload = workloads.setdefault(title, Workload(title))
            workload.places[node] += pod_state.is_active(pod)
        if pod_state.is_active(pod):
            found.used[node].update(placement.needs(pod["spec"]))
        if node in emptied and pod_state.is_evicted_by_drain(pod) and (one := _describe(pod, workload)):
            found.pods.append(one)
            if not one.held:
                # Budgets and policies treat such pods alike.
                traits = [pod["metadata"].get(key) for key in ("namespace", "ownerReferences", "labels", "annotations")]
                alike.setdefault(json.dumps([traits, one.ready]), []).append(one)
    examples = {one.workload.title: one for one in found.pods if one.workload and not one.held}
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(partial(_evict, api), alike.values()))
        list(pool.map(partial(_replace, api), examples.values(), map(workloads.__getitem__, examples)))
    for volume in api.each("/api/v1/persistentvolumes"):
        claim, affinity = volume["spec"].get("claimRef"), volume["spec"].get("nodeAffinity", {}).get("required")
        if claim and affinity:
            found.volumes.append(Volume(volume["metadata"]["name"], pod_state.title({"metadata": claim}), affinity))
    for budget in api.each(disruptions.BUDGETS):
        described = {"name": pod_state.title(budget), "selector": budget["spec"].get("selector"), **budget["status"]}
        found.budgets.setdefault(budget["metadata"]["namespace"], []).append(described)
    return found


def _describe(pod: Document, workload: Workload | None) -> Pod | None:
    metadata, spec = pod["metadata"], pod["spec"]
    found, volumes = Pod(pod_state.title(pod), spec["nodeName"], workload), spec.get("volumes", ())
    if not pod_state.is_active(pod):
        sign = stuck_pods.sign(pod)
        found.held = f"{sign.reason} {sign.message}".strip() if sign else ""
        return found if sign else None
    written = {
        mount["name"]
        for one in spec["containers"]
        for mount in one.get("volumeMounts", ())
        if not mount.get("readOnly")
    }
    claims = (one["persistentVolumeClaim"]["claimName"] for one in volumes if "persistentVolumeClaim" in one)
    found.labels, found.ready = metadata.get("labels", {}), is_ready(pod)
    found.grace = spec.get("terminationGracePeriodSeconds", 30)
    found.empty_dirs = [one["name"] for one in volumes if "emptyDir" in one]
    found.host_paths = [one["hostPath"]["path"] for one in volumes if "hostPath" in one and one["name"] in written]
    found.claims = [f"{metadata['namespace']}/{claim}" for claim in claims]
    return found


def _evict(api: KubeApi, pods: list[Pod]) -> None:
    namespace, name = pods[0].name.split("/")
    # Webhooks of operators read the dry run from one of both places.
    eviction = {"metadata": {"namespace": namespace, "name": name}, "deleteOptions": {"dryRun": ["All"]}}
    try:
        path = f"/api/v1/namespaces/{namespace}/pods/{name}/eviction?dryRun=All"
        api.request("POST", path, eviction, timeout=_WEBHOOK_SECONDS)
    except RequestFailed as error:
        for pod in pods if error.status != 404 else ():
            pod.refusal = Answer(error.status, error.reason)


def _replace(api: KubeApi, example: Pod, workload: Workload) -> None:
    """Create the next pod in a dry run, as its controller would."""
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
    volumes = {one["name"]: one for one in pod["spec"].get("volumes", ())}
    for claim in (one["metadata"]["name"] for one in owner["spec"].get("volumeClaimTemplates", ())):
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
    workload.spec = {key: pod["spec"][key] for key in _OF_PLACEMENT if key in pod["spec"]}
    workload.needs = placement.needs(pod["spec"])
