# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out whether requests to Services reach pods, above all those of cluster DNS."""

from __future__ import annotations

import urllib.parse

from .._common.problems import CLUSTER, Problem
from .._kubernetes import client as kube_api
from .._kubernetes import disruptions, dns
from .._kubernetes.client import KubeApi
from . import permissions


def dns_service(api: KubeApi) -> str:
    """Return what keeps the Ready pods of cluster DNS from getting requests, or empty.

    Their Service is found by its port, because other tools use other names for it.
    """
    if not any(map(kube_api.is_ready, api.get(dns.PODS)["items"])):
        return ""
    services = api.get("/api/v1/namespaces/kube-system/services")["items"]
    names = [
        service["metadata"]["name"]
        for service in services
        if any(port["port"] == 53 for port in service["spec"].get("ports", ()))
    ]
    if not names:
        return "none"
    return "" if any(has_backend(api, "kube-system", name) for name in names) else "one that selects no Ready pod"


def policies_for_dns(api: KubeApi) -> list[str]:
    """Return the network policies that limit who reaches cluster DNS. A rule for all namespaces admits no nodes."""
    names = []
    for policy in api.each("/apis/networking.k8s.io/v1/namespaces/kube-system/networkpolicies"):
        selector = disruptions.selector_of(policy["spec"].get("podSelector") or {})
        selected = dns.PODS + urllib.parse.quote(f",{selector}" if selector else "")
        if "Ingress" in policy["spec"]["policyTypes"] and any(api.each(selected)):
            names.append(f"kube-system/{policy['metadata']['name']}")
    return names


def without_dns_service(found: str) -> list[Problem]:
    action = f"Restore it, or run `kubeadm init phase addon coredns --config FILE`. {permissions.SEE}"
    expected = "one for the pods of cluster DNS"
    return [Problem(CLUSTER, "Service kube-system/kube-dns", found, expected, action, "ClusterDNS")] if found else []


def has_backend(api: KubeApi, namespace: str, name: str) -> bool:
    service = api.find(f"/api/v1/namespaces/{namespace}/services/{name}")
    if not service or not service["spec"].get("selector"):  # without one, its backends are outside of the cluster
        return service is not None
    endpoints = api.find(f"/api/v1/namespaces/{namespace}/endpoints/{name}") or {}
    return any(subset.get("addresses") for subset in endpoints.get("subsets") or ())
