# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The objects of the presets for network policies, storage, the gateway and the DNS cache, as the cluster has them."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from .._common import yaml_text
from .._common.https_json import Document
from .._common.problems import some
from .._kubeadm.values import find
from .._kubernetes.client import KubeApi

POLICIES, STORAGE, GATEWAY_API, GATEWAY = "kube-router", "local-path-provisioner", "gateway-api", "traefik"
DNS_CACHE = "node-local-dns"
NAMES = (POLICIES, STORAGE, GATEWAY_API, GATEWAY, DNS_CACHE)
_CLASSES = {STORAGE: "/apis/storage.k8s.io/v1/storageclasses", GATEWAY: "/apis/networking.k8s.io/v1/ingressclasses"}
_CLUSTER_KINDS = ("ClusterRole", "ClusterRoleBinding", "GatewayClass", "IngressClass", "StorageClass")
_NAMESPACED_KINDS = (
    "ConfigMap",
    "DaemonSet",
    "Deployment",
    "Gateway",
    "Role",
    "RoleBinding",
    "Service",
    "ServiceAccount",
)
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


def observe(api: KubeApi, key: str, manifest: str) -> dict[str, Any]:
    """Return the state of one release, whose ``manifest`` is empty if it is not installed.

    Returns:
        ``missing`` has the objects that somebody has deleted. ``faults`` has those that do not work, each with what
        was found, and whether a part of it still serves. ``classes`` has all of its kind; see ``describe_class``.
    """
    namespace, _slash, name = key.partition("/")
    objects = {title: api.find(path) for title, path in paths(manifest, namespace)}
    if name == GATEWAY_API:
        served = (api.find(f"/apis/{_GROUP}/v1") or {}).get("resources", ())
        for plural in sorted(_DEFINITIONS - {resource["name"] for resource in served}):
            path = f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{plural}.{_GROUP}"
            objects[f"CustomResourceDefinition {plural}.{_GROUP}"] = api.find(path)
    return {
        "missing": sorted(title for title, live_object in objects.items() if live_object is None),
        "faults": [
            [title, *fault] for title, live_object in objects.items() if live_object for fault in faults(live_object)
        ],
        "classes": [*map(describe_class, api.each(_CLASSES[name]))] if name in _CLASSES else [],
        **({"caches": _dns_caches(api)} if name == DNS_CACHE and not manifest else {}),
        **({"is_own_cache": True} if is_own_cache(manifest) else {}),
    }


def is_own_cache(manifest: str) -> bool:
    return f"# Source: {DNS_CACHE}/templates/objects.tpl" in manifest


def _dns_caches(api: KubeApi) -> list[str]:
    """Return the DaemonSets of kubespray and of upstream's manifest."""
    names = ("nodelocaldns", DNS_CACHE)
    return [name for name in names if api.find(f"/apis/apps/v1/namespaces/kube-system/daemonsets/{name}")]


def paths(manifest: str, namespace: str) -> Iterator[tuple[str, str]]:
    """Yield the title and the API path of each object."""
    for document in map(_head, manifest.split("\n---\n")):
        kind, group = (str(yaml_text.value_at(document, field)) for field in ("kind", "apiVersion"))
        name = yaml_text.value_at(document, "metadata", "name")
        if name and kind in _CLUSTER_KINDS + _NAMESPACED_KINDS:
            root = "apis" if "/" in group else "api"
            plural = kind.lower() + ("es" if kind[-1] == "s" else "s")
            if kind in _NAMESPACED_KINDS:
                home = document["metadata"].get("namespace") or namespace
                yield f"{kind} {home}/{name}", f"/{root}/{group}/namespaces/{home}/{plural}/{name}"
            else:
                yield f"{kind} {name}", f"/{root}/{group}/{plural}/{name}"


def _head(text: str) -> Document:
    """Return at least the kind and the metadata of an object. PyYAML would need seconds for the schemas of a chart."""
    head = yaml_text.load_if_valid(text.partition("\nspec:")[0]) or {}
    return head if {"apiVersion", "kind", "metadata"} <= head.keys() else yaml_text.load(text, "manifest of a release")


def faults(live_object: Document) -> Iterator[tuple[str, bool]]:
    kind, status = live_object["kind"], live_object.get("status", {})
    if kind in ("Deployment", "DaemonSet"):
        ready = status.get("readyReplicas", status.get("numberReady", 0))
        wanted = live_object["spec"].get("replicas", status.get("desiredNumberScheduled", 0))
        if ready < max(wanted, 1):
            yield f"{ready} of {wanted} pods Ready", ready > 0
    elif kind == "CustomResourceDefinition":
        yield "no version v1, which Gateway API 1.5 has", False
    elif kind == "Service":
        if live_object["spec"]["type"] == "LoadBalancer" and not find(status, "loadBalancer.ingress"):
            yield "no external address", False
    elif kind in ("GatewayClass", "Gateway"):
        conditions = (
            condition for condition in status.get("conditions", ()) if condition["type"] in ("Accepted", "Programmed")
        )
        if wrong := [
            f"not {condition['type']} ({condition['message']})"
            for condition in conditions
            if condition["status"] != "True"
        ]:
            yield some(wrong), False


def describe_class(class_object: Document) -> dict[str, Any]:
    """Describe a StorageClass or an IngressClass. ``release`` is ``namespace/name`` of the release that owns it."""
    annotations = class_object["metadata"].get("annotations") or {}
    return {
        "name": class_object["metadata"]["name"],
        "default": any(
            key.endswith(".kubernetes.io/is-default-class") and annotations[key] == "true" for key in annotations
        ),
        "controller": class_object.get("provisioner") or find(class_object, "spec.controller") or "",
        "release": "/".join(annotations.get(f"meta.helm.sh/release-{part}", "") for part in ("namespace", "name")),
    }
