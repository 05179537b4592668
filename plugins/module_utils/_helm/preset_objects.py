# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The objects of the presets for network policies, storage, the gateway and the DNS cache, as the cluster has them."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from .._common.https_json import Document
from .._common.problems import some
from .._kubeadm.values import find
from .._kubernetes.client import KubeApi

POLICIES, STORAGE, GATEWAY_API, GATEWAY = "kube-router", "local-path-provisioner", "gateway-api", "traefik"
DNS_CACHE = "node-local-dns"
NAMES = (POLICIES, STORAGE, GATEWAY_API, GATEWAY, DNS_CACHE)
_CLASSES = {STORAGE: "/apis/storage.k8s.io/v1/storageclasses", GATEWAY: "/apis/networking.k8s.io/v1/ingressclasses"}
_OF_CLUSTER = ("ClusterRole", "ClusterRoleBinding", "GatewayClass", "IngressClass", "StorageClass")
_OF_NAMESPACE = ("ConfigMap", "DaemonSet", "Deployment", "Gateway", "Role", "RoleBinding", "Service", "ServiceAccount")
_GROUP = "gateway.networking.k8s.io"
# After its next start, Traefik serves no route at all without one of these.
_DEFINITIONS = {
    "gatewayclasses",
    "gateways",
    "httproutes",
    "grpcroutes",
    "tlsroutes",
    "referencegrants",
    "backendtlspolicies",
}


def look(api: KubeApi, key: str, manifest: str) -> dict[str, Any]:
    """The state of one release, whose ``manifest`` is empty if it is not installed.

    Returns:
        ``missing`` has the objects that somebody has deleted. ``faults`` has those that do not work, each with what
        was found, and whether a part of it still serves. ``classes`` has all of its kind; see ``describe_class``.
    """
    namespace, _slash, name = key.partition("/")
    found = {title: api.find(path) for title, path in paths(manifest, namespace)}
    if name == GATEWAY_API:
        served = (api.find(f"/apis/{_GROUP}/v1") or {}).get("resources", ())
        for plural in sorted(_DEFINITIONS - {one["name"] for one in served}):
            path = f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{plural}.{_GROUP}"
            found[f"CustomResourceDefinition {plural}.{_GROUP}"] = api.find(path)
    return {
        "missing": sorted(title for title, one in found.items() if one is None),
        "faults": [[title, *fault] for title, one in found.items() if one for fault in faults(one)],
        "classes": [*map(describe_class, api.each(_CLASSES[name]))] if name in _CLASSES else [],
        **({"caches": _dns_caches(api)} if name == DNS_CACHE and not manifest else {}),
        **({"is_own_cache": True} if is_own_cache(manifest) else {}),
    }


def is_own_cache(manifest: str) -> bool:
    return f"# Source: {DNS_CACHE}/templates/objects.tpl" in manifest


def _dns_caches(api: KubeApi) -> list[str]:
    """The DaemonSets of kubespray and of upstream's manifest."""
    names = ("nodelocaldns", DNS_CACHE)
    return [name for name in names if api.find(f"/apis/apps/v1/namespaces/kube-system/daemonsets/{name}")]


def paths(manifest: str, namespace: str) -> Iterator[tuple[str, str]]:
    """The title and the path of each object. Hosts have no library for YAML, and these charts use its plain form."""
    for text in re.split(r"(?m)^---$", manifest):
        metadata = "".join(re.findall(r"(?m)^metadata:\n((?:(?: .*)?\n)*)", f"{text}\n"))
        fields = dict(re.findall(r"(?m)^(apiVersion|kind): +\"?([\w./-]+)", text))
        fields.update(re.findall(r"(?m)^  (name|namespace): +[\"']?([\w.:-]+)", metadata))
        kind, group, name = (fields.get(one, "") for one in ("kind", "apiVersion", "name"))
        if name and kind in _OF_CLUSTER + _OF_NAMESPACE:
            home = f"{fields.get('namespace', namespace)}/" if kind in _OF_NAMESPACE else ""
            root, plural = "apis" if "/" in group else "api", kind.lower() + ("es" if kind[-1] == "s" else "s")
            yield f"{kind} {home}{name}", f"/{root}/{group}/{home and 'namespaces/'}{home}{plural}/{name}"


def faults(found: Document) -> Iterator[tuple[str, bool]]:
    kind, status = found["kind"], found.get("status", {})
    if kind in ("Deployment", "DaemonSet"):
        ready = status.get("readyReplicas", status.get("numberReady", 0))
        wanted = found["spec"].get("replicas", status.get("desiredNumberScheduled", 0))
        if ready < max(wanted, 1):
            yield f"{ready} of {wanted} pods Ready", ready > 0
    elif kind == "CustomResourceDefinition":
        yield "no version v1, which Gateway API 1.5 has", False
    elif kind == "Service":
        if found["spec"]["type"] == "LoadBalancer" and not find(status, "loadBalancer.ingress"):
            yield "no external address", False
    elif kind in ("GatewayClass", "Gateway"):
        conditions = (one for one in status.get("conditions", ()) if one["type"] in ("Accepted", "Programmed"))
        if wrong := [f"not {one['type']} ({one['message']})" for one in conditions if one["status"] != "True"]:
            yield some(wrong), False


def describe_class(found: Document) -> dict[str, Any]:
    """Of a StorageClass or an IngressClass. ``release`` is ``namespace/name`` of the one that owns it."""
    notes = found["metadata"].get("annotations") or {}
    return {
        "name": found["metadata"]["name"],
        "default": any(key.endswith(".kubernetes.io/is-default-class") and notes[key] == "true" for key in notes),
        "controller": found.get("provisioner") or find(found, "spec.controller") or "",
        "release": "/".join(notes.get(f"meta.helm.sh/release-{part}", "") for part in ("namespace", "name")),
    }
