# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start a probe pod on each of some nodes, and find what it should reach. This runs on a control plane."""

from __future__ import annotations

import contextlib
import re
import time
from collections.abc import Collection
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from .._common import constants, repeated, versions, yaml_text
from .._common.https_json import Document, RequestFailed, url
from .._common.problems import Problem
from .._inspection import awaited_pods, stuck_pods
from .._kubernetes import dns
from .._kubernetes import pods as pod_state
from .._kubernetes.client import KubeApi, is_ready
from .._networks import descriptions
from . import temporary
from .verdict import FAIL, UNKNOWN, Record, record

_PEERS = 2
_POLICIES = (
    "networking.k8s.io/v1/namespaces/kube-system/networkpolicies",
    "policy.networking.k8s.io/v1alpha1/adminnetworkpolicies",
    "policy.networking.k8s.io/v1alpha1/baselineadminnetworkpolicies",
    "policy.networking.k8s.io/v1alpha2/clusternetworkpolicies",
    *(path for network in descriptions.ALL for path in network.policies),
)


def _spec(image: str) -> Document:
    """Return a spec that meets the Pod Security Standard restricted, and requests nothing, to fit on a busy node."""
    security_context = {
        "allowPrivilegeEscalation": False,
        "readOnlyRootFilesystem": True,
        "capabilities": {"drop": ["ALL"]},
    }
    return {
        "securityContext": {"runAsNonRoot": True, "runAsUser": 65535, "seccompProfile": {"type": "RuntimeDefault"}},
        "containers": [
            {"name": "probe", "image": image, "imagePullPolicy": "IfNotPresent", "securityContext": security_context}
        ],
    }


def image_of(node: Document, repository: str | None) -> str:
    """Return the node's sandbox image, which needs no pull. A node lists only its 50 largest images."""
    version = versions.parse(re.split("[-+]", node["status"]["nodeInfo"]["kubeletVersion"])[0])
    names = [name for image in node["status"].get("images") or () for name in image.get("names") or ()]
    default_image = versions.sandbox_image(version, repository)
    return (
        default_image if default_image in names else next((name for name in names if "/pause:" in name), default_image)
    )


def not_possible(node: str, reason: str) -> Record:
    action = "Nothing is known about this part of the node. If a policy forbids the probe, allow it in kube-system."
    return record(UNKNOWN, Problem(node, "probe pod", reason, "a probe", action, "ProbeNotPossible"))


def start(api: KubeApi, group: temporary.Group, nodes: Collection[str], seconds: int) -> dict[str, dict[str, Any]]:
    """Start a probe pod on each of these nodes that is Ready, and return the results by node.

    A result has the ``findings`` of the start and, if the pod runs, its ``uid`` and its ``addresses``.
    """
    recorded = (api.find(constants.KUBEADM_CONFIG) or {}).get("data", {}).get("ClusterConfiguration")
    repository = yaml_text.value_at(yaml_text.load_if_valid(recorded), "imageRepository")
    specs = {
        node["metadata"]["name"]: _spec(image_of(node, repository or None))
        for node in api.each("/api/v1/nodes")
        if node["metadata"]["name"] in nodes and is_ready(node)
    }
    results: dict[str, dict[str, Any]] = {}

    def create(number: int, node: str) -> None:
        try:
            group.start(number, node, specs[node])
        except RequestFailed as error:
            results[node] = {"findings": [not_possible(node, error.reason)]}

    if specs:
        group.begin(specs[min(specs)], 2 * seconds + 30 + 2 * len(specs))
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(create, range(len(specs)), specs))
    deadline = time.monotonic() + seconds
    waiting: dict[str, stuck_pods.Sign] = {}
    failures: list[RequestFailed] = []
    while specs.keys() - results.keys() and time.monotonic() < deadline:
        time.sleep(0.3 + len(specs) / 200)
        try:
            for pod in group.pods():
                if outcome := _outcome(pod):
                    results[pod["spec"]["nodeName"]] = outcome
                elif sign := stuck_pods.sign(pod):
                    waiting[pod["metadata"]["uid"]] = sign
            repeated.note_request(failures)
        except RequestFailed as error:
            failures.append(error)
    waiting = {uid: sign for uid, sign in waiting.items() if sign.node not in results}
    events = stuck_pods.last_events(api.each(f"{temporary.NAMESPACE}/events"), waiting) if waiting else {}
    for uid, sign in waiting.items():
        cause = stuck_pods.judge(sign, events.get(uid, ("", "")))[1]
        action = _advice(api, sign.node)
        if cause.startswith("Pulling"):
            finding = not_possible(sign.node, cause)
        else:
            found = f"no start in {seconds} s ({cause})"
            finding = record(FAIL, Problem(sign.node, "probe pod", found, "a running pod", action, "PodsNotStarting"))
        results[sign.node] = {"findings": [finding]}
    return {node: results.get(node) or {"findings": [not_possible(node, "a pod that was deleted")]} for node in specs}


def _advice(api: KubeApi, node: str) -> str:
    with contextlib.suppress(RequestFailed):
        if causes := awaited_pods.report(api, awaited_pods.of_network(api, node)):
            return f"First repair the {causes[0].subject}: {causes[0].found}."
    return "See `journalctl --unit kubelet` on this node, and the findings of health.yml."


def _outcome(pod: Document) -> dict[str, Any]:
    """Return the result for a probe pod that runs or cannot run; empty while it is still starting."""
    status, reason = pod["status"], pod_state.reason(pod)
    if any("running" in container["state"] for container in status.get("containerStatuses") or ()) and status.get(
        "podIPs"
    ):
        return {
            "findings": [],
            "uid": pod["metadata"]["uid"],
            "addresses": [address["ip"] for address in status["podIPs"]],
        }
    # The kubelet rejects it if the node is full. A policy can demand a pull that an air gap prevents.
    if status.get("phase") == "Failed" or "ImagePull" in reason:
        return {"findings": [not_possible(pod["spec"]["nodeName"], status.get("message") or reason)]}
    return {}


def add_targets(api: KubeApi, pods: dict[str, dict[str, Any]], witnesses: Collection[str] = ()) -> None:
    """Give each running pod the keys that ``probe_traffic.send`` reads.

    The pods on the nodes ``witnesses`` and all other pods are each other's peers.
    """
    ready_nodes = {node["metadata"]["name"] for node in api.each("/api/v1/nodes") if is_ready(node)}
    dns_pods = {
        pod["spec"]["nodeName"]: [address["ip"] for address in pod["status"].get("podIPs", ())]
        for pod in api.each(dns.PODS)
        if is_ready(pod) and pod_state.is_active(pod) and pod["spec"]["nodeName"] in ready_nodes
    }
    service = api.get("/api/v1/namespaces/default/services/kubernetes")["spec"]
    subsets = api.get("/api/v1/namespaces/default/endpoints/kubernetes").get("subsets") or ()
    common = {
        "has_dns": bool(dns_pods),
        "service": url(service["clusterIP"], service["ports"][0]["port"]),
        "api_servers": [
            url(address["ip"], subset["ports"][0]["port"]) for subset in subsets for address in subset["addresses"]
        ],
        "policy": next((policy["metadata"]["name"] for path in _POLICIES for policy in api.each(f"/apis/{path}")), ""),
    }
    ring = sorted(node for node, pod in pods.items() if "uid" in pod)
    for index, node in enumerate(ring):
        peers = {peer: pods[peer]["addresses"] for peer in (ring[index + 1 :] + ring[:index])[:_PEERS]}
        further_peers = [pair for pair in dns_pods.items() if pair[0] not in (node, *peers)]
        pods[node] |= {**common, "node": node, "peers": dict([*peers.items(), *further_peers][:_PEERS])}
        if witnesses:
            opposite = (peer for peer in ring if (peer in witnesses) != (node in witnesses))
            pods[node]["peers"] = {peer: pods[peer]["addresses"] for peer in opposite}
