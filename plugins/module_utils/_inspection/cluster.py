# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observe the cluster through the API server of this control plane. ``plugin_utils/_health`` judges the result."""

from __future__ import annotations

import contextlib
import json
import re
import urllib.parse
from collections.abc import Collection, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, dataclass, field
from typing import Any

from .._common import repeated
from .._common.https_json import Document, NoAnswer, RequestFailed
from .._kubernetes import client as kube_api
from .._kubernetes import disruptions
from .._kubernetes import pods as pod_state
from .._kubernetes.client import KubeApi
from .._load_balancer import kube_vip
from .._networks import descriptions
from . import components, permissions, preset_probes, services, stuck_pods

ASKED_KUBELETS = 32
"""In a large cluster, each API server asks this many kubelets. A firewall makes each request wait for its timeout."""

_NAMESPACES = 8
_KUBELET_SECONDS = 10.0
_WEBHOOK_SECONDS = 12.0  # by default, an API server waits 10 s for a webhook
_REQUEST_SECONDS = 300  # until then, a certificate request is only waiting for its approver
_ADMISSION = "/apis/admissionregistration.k8s.io/v1"
# It meets the restricted Pod Security Standard, so that it gets as far as the webhooks.
_POD: Document = {
    "metadata": {"generateName": "kubeadm-ha-health-"},
    "spec": {
        "securityContext": {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}},
        "containers": [
            {
                "name": "never-started",
                "image": "registry.k8s.io/pause:3.10",
                "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
            }
        ],
    },
}


@dataclass(frozen=True)
class Cluster:
    """The state of the cluster, as one API server shows it.

    Attributes:
        conditions: by node, its conditions and taints that are not as they should be, with their messages.
        cordoned: names of nodes.
        pods: the critical ones.
        missing_config_maps: those that these pods need, and that do not exist.
        without_leader: names of components.
        kubelets: by node, the error of a request from this API server to its kubelet, or empty.
        aggregated: by name, why an aggregated API is not available.
        webhooks: admission webhooks without a backend, each with ``name``, ``configuration``, ``service``, whether
            it ``rejects`` requests then, and whether it is for new ``pods``.
        pod_error: why the API cannot admit a pod; empty if it can. A policy that denies this pod is no error.
        requests: names of certificate requests that nobody has decided on.
        budgets: PodDisruptionBudgets that allow no eviction now, each with ``name``, the ``nodes`` of its Ready pods,
            why the ``others`` are not Ready, and whether one of these is ``stuck``.
        forbidden: see ``permissions.forbidden``.
        dns_service: what is wrong with the Service of cluster DNS, or empty.
        kubelet_settings: by node, the configuration with which its kubelet runs, as JSON; empty if unknown.
        dns_policies: see ``services.policies_for_dns``.
        stuck, full: see ``stuck_pods.observe``.
        token_keys: the IDs of the keys with which this API server verifies tokens; none if it does not publish them.
        old_apis: see ``deprecated_apis``; empty unless an upgrade is due.
        waiting_claims, lost_volumes, closed_ports: see ``add_ons``.
        network_addresses: by pod network and node, the address that this network has published for the node.
        kube_vip_leader: the node that has the Lease of kube-vip, or empty.
    """

    conditions: dict[str, dict[str, str]]
    cordoned: list[str]
    pods: list[components.Pod]
    without_leader: list[str]
    kubelets: dict[str, str]
    aggregated: dict[str, str]
    webhooks: list[dict[str, Any]]
    pod_error: str
    requests: list[str]
    budgets: list[dict[str, Any]]
    missing_config_maps: list[str]
    forbidden: list[str]
    dns_service: str
    kubelet_settings: dict[str, str] = field(default_factory=dict)
    dns_policies: list[str] = field(default_factory=list)
    stuck: list[dict[str, Any]] = field(default_factory=list)
    full: dict[str, int] = field(default_factory=dict)
    token_keys: list[str] = field(default_factory=list)
    old_apis: dict[str, int] = field(default_factory=dict)
    closed_ports: list[list[str]] = field(default_factory=list)
    lost_volumes: list[list[str]] = field(default_factory=list)
    waiting_claims: list[list[str]] = field(default_factory=list)
    network_addresses: dict[str, dict[str, str]] = field(default_factory=dict)
    kube_vip_leader: str = ""

    @classmethod
    def from_dict(cls, values: dict[str, Any]) -> Cluster:
        """Build it from the result of ``observe``. A missing key is an error."""
        return cls(**{**values, "pods": [components.Pod(**pod) for pod in values["pods"]]})


def observe(api: KubeApi, *, before_upgrade: bool = False) -> dict[str, Any]:
    """Observe the cluster without changing anything, and return a ``Cluster`` as a dictionary.

    Raises:
        RequestFailed: the API server does not answer.
    """
    nodes = {node["metadata"]["name"]: node for node in api.nodes()}
    ready_nodes = sorted(name for name, node in nodes.items() if kube_api.is_ready(node))
    stride = -(-len(ready_nodes) // ASKED_KUBELETS)  # a division that rounds up
    sample = ready_nodes[:: stride or 1]
    hooks = [*_webhooks(api)]
    with ThreadPoolExecutor(2 * ASKED_KUBELETS + _NAMESPACES + 1) as pool:
        admissions = [pool.submit(_admit, api, name) for name in _namespaces(api, hooks)]
        leaders = pool.submit(components.without_leader, api)
        kubelets = {name: pool.submit(_ask_kubelet, api, name) for name in sample}
        settings = {name: pool.submit(_settings_of_kubelet, api, name) for name in sample}
        critical = components.pods(
            api, {*ready_nodes}, {name for name in nodes if components.lacks_network(nodes[name])}
        )
        config_maps = sorted({name for pod in critical for name in pod.config_maps})
        stuck, full = stuck_pods.observe(api, {name: nodes[name] for name in ready_nodes})
        cluster = Cluster(
            dns_policies=services.policies_for_dns(api),
            waiting_claims=[*preset_probes.waiting_claims(api)],
            lost_volumes=[*preset_probes.lost_volumes(api)],
            closed_ports=preset_probes.closed_ports(api, {pod.name.partition("/")[0] for pod in critical}, sample),
            network_addresses={network.name: _published_addresses(network, nodes) for network in descriptions.ALL},
            kube_vip_leader=(api.find(kube_vip.LEASE) or {}).get("spec", {}).get("holderIdentity") or "",
            stuck=stuck,
            full=full,
            token_keys=_token_keys(api),
            old_apis=_old_apis(api) if before_upgrade else {},
            conditions={
                name: abnormal for name, node in nodes.items() if (abnormal := dict(_abnormal_conditions(node)))
            },
            cordoned=sorted(name for name, node in nodes.items() if node["spec"].get("unschedulable")),
            pods=critical,
            missing_config_maps=[
                name for name in config_maps if not api.find(f"/api/v1/namespaces/{name.replace('/', '/configmaps/')}")
            ],
            aggregated=dict(_unavailable_aggregated_apis(api)),
            webhooks=[*_without_backend(api, hooks)],
            forbidden=[*permissions.forbidden(api)],
            dns_service=services.dns_service(api),
            requests=_undecided_certificate_requests(api),
            budgets=[*_exhausted_budgets(api, {*ready_nodes})],
            kubelets={name: future.result() for name, future in kubelets.items()},
            kubelet_settings={name: future.result() for name, future in settings.items()},
            without_leader=leaders.result(),
            pod_error=max(future.result() for future in admissions),
        )
    return asdict(cluster)


def _published_addresses(network: descriptions.Network, nodes: Mapping[str, Document]) -> dict[str, str]:
    return {
        name: address.partition("/")[0]
        for name, node in nodes.items()
        if (address := node["metadata"].get("annotations", {}).get(network.address_annotation))
    }


def _token_keys(api: KubeApi) -> list[str]:
    with contextlib.suppress(RequestFailed):
        return sorted(key["kid"] for key in api.get("/openid/v1/jwks", accept="*/*").get("keys", ()))
    return []


def _old_apis(api: KubeApi) -> dict[str, int]:
    with contextlib.suppress(RequestFailed):
        return deprecated_apis(api.request("GET", "/metrics", accept="text/plain", timeout=30).get("text", ""))
    return {}


def deprecated_apis(metrics: str) -> dict[str, int]:
    """Return the deprecated APIs in use since this server started, each with the minor version that removes it."""
    rows = re.findall(r"(?m)^apiserver_requested_deprecated_apis{(.*)} 1$", metrics)
    return {
        f"{labels['resource']} of {labels['group'] or 'core'}/{labels['version']}": int(
            labels["removed_release"].split(".")[1]
        )
        for labels in (dict(re.findall(r'(\w+)="([^"]*)"', row)) for row in rows)
        if labels.get("removed_release")
    }


def _abnormal_conditions(node: Document) -> Iterator[tuple[str, str]]:
    for condition in node["status"].get("conditions") or ():
        kind, is_true = condition["type"], condition["status"] == "True"
        names_a_fault = kind == "NetworkUnavailable" or kind.endswith("Pressure")
        if (kind == "Ready" and not is_true) or (names_a_fault and is_true):
            yield kind, condition.get("message", "").rstrip(".")
    taints = node["spec"].get("taints") or ()
    if any(taint["key"] == "node.cloudprovider.kubernetes.io/uninitialized" for taint in taints):
        yield "Uninitialized", "no cloud controller manager has initialised it"


def _ask_kubelet(api: KubeApi, node: str) -> str:
    path = f"/api/v1/nodes/{node}/proxy/healthz"
    try:
        with repeated.request() as failures:
            try:
                api.request("GET", path)
            except NoAnswer as error:
                # The kubelet asks the API who may read this page, so a short stall of either looks the same.
                failures.append(error)
                api.request("GET", path, timeout=_KUBELET_SECONDS)
    except RequestFailed as error:
        if error.status != 404:  # a virtual kubelet lacks this page
            return str(error).partition("/proxy/healthz: ")[2]
    return ""


def _settings_of_kubelet(api: KubeApi, node: str) -> str:
    with contextlib.suppress(RequestFailed, KeyError):
        configuration = api.request("GET", f"/api/v1/nodes/{node}/proxy/configz")["kubeletconfig"]
        return json.dumps(
            {**configuration, "staticPodURL": None, "staticPodURLHeader": None}
        )  # they can have a password
    return ""


def _namespaces(api: KubeApi, hooks: Collection[tuple[str, Document]]) -> list[str]:
    """Return namespaces in which a new pod meets each webhook that can reject it."""
    selectors = {
        disruptions.selector_of(hook.get("namespaceSelector") or {})
        for _configuration, hook in hooks
        if hook["failurePolicy"] == "Fail" and any(map(_is_for_pods, hook.get("rules") or ()))
    }
    names = ["default"]
    for selector in sorted(filter(None, selectors)):
        query = urllib.parse.urlencode({"labelSelector": selector, "fieldSelector": "status.phase=Active"})
        matching = [namespace["metadata"]["name"] for namespace in api.get(f"/api/v1/namespaces?{query}")["items"]]
        if not {*names} & {*matching}:
            names += matching[:1]
    return names[:_NAMESPACES]


def _admit(api: KubeApi, namespace: str) -> str:
    """Return why the API cannot admit a pod in this namespace; empty if it admits or denies it."""
    try:
        api.request("POST", f"/api/v1/namespaces/{namespace}/pods?dryRun=All", _POD, timeout=_WEBHOOK_SECONDS)
    except RequestFailed as error:
        denied = 400 <= error.status < 500 or "denied the request" in str(error)
        return "" if denied else str(error).partition("dryRun=All: ")[2]
    return ""


def _unavailable_aggregated_apis(api: KubeApi) -> Iterator[tuple[str, str]]:
    for service in api.get("/apis/apiregistration.k8s.io/v1/apiservices")["items"]:
        for condition in service.get("status", {}).get("conditions") or ():
            if condition["type"] == "Available" and condition["status"] != "True":
                yield service["metadata"]["name"], condition.get("message") or condition.get("reason", "")


def _webhooks(api: KubeApi) -> Iterator[tuple[str, Document]]:
    for kind in ("mutatingwebhookconfiguration", "validatingwebhookconfiguration"):
        for configuration in api.get(f"{_ADMISSION}/{kind}s")["items"]:
            for hook in configuration.get("webhooks") or ():
                yield f"{kind} {configuration['metadata']['name']}", hook


def _without_backend(api: KubeApi, hooks: Collection[tuple[str, Document]]) -> Iterator[dict[str, Any]]:
    for configuration, hook in hooks:
        service = hook["clientConfig"].get("service")
        if service and not services.has_backend(api, service["namespace"], service["name"]):
            yield {
                "name": hook["name"],
                "configuration": configuration,
                "service": f"{service['namespace']}/{service['name']}",
                "rejects": hook["failurePolicy"] == "Fail",
                "pods": any(map(_is_for_pods, hook.get("rules") or ())),
            }


def _is_for_pods(rule: Document) -> bool:
    wanted = {"apiGroups": {"", "*"}, "operations": {"CREATE", "*"}, "resources": {"pods", "*", "*/*"}}
    return all(values & {*rule.get(key, ())} for key, values in wanted.items())


def _undecided_certificate_requests(api: KubeApi) -> list[str]:
    return sorted(
        request["metadata"]["name"]
        for request in api.each("/apis/certificates.k8s.io/v1/certificatesigningrequests")
        if not request.get("status", {}).get("conditions")
        and components.seconds_since(request["metadata"]["creationTimestamp"]) > _REQUEST_SECONDS
    )


def _exhausted_budgets(api: KubeApi, ready_nodes: Collection[str]) -> Iterator[dict[str, Any]]:
    """Yield the budgets that allow no eviction now. ``disruptions.blocked`` has those that never allow one."""
    for budget in api.each(disruptions.BUDGETS):
        status = budget.get("status", {})
        if not status.get("expectedPods") or status["disruptionsAllowed"] or disruptions.forbids_evictions(budget):
            continue
        nodes, unready_pods, stuck = set(), {}, False
        for pod in filter(pod_state.is_active, disruptions.pods_of(api, budget)):
            if kube_api.is_ready(pod):
                nodes.add(pod["spec"]["nodeName"])
            else:
                unready_pods[pod["metadata"]["name"]] = pod_state.reason(pod)
                stuck = stuck or pod_state.is_stuck(pod)
        yield {
            "name": f"{budget['metadata']['namespace']}/{budget['metadata']['name']}",
            "nodes": sorted(nodes & {*ready_nodes}),
            "others": unready_pods,
            "stuck": stuck,
        }
