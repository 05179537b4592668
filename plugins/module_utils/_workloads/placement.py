# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a node can take a pod. Pure.

The scheduler has no dry run. These are its filters, except for affinity to other pods and the spread over topologies.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Mapping
from functools import lru_cache
from typing import Any

from .._common.https_json import Document

_UNITS = {"n": 1e-9, "u": 1e-6, "m": 1e-3, "": 1.0}
_UNITS |= {unit: 1000.0**power for power, unit in enumerate("kMGTPE", 1)}
_UNITS |= {f"{unit}i": 1024.0**power for power, unit in enumerate("KMGTPE", 1)}
_REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
_HOSTNAME = "kubernetes.io/hostname"
CORDON = {"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}


@lru_cache(maxsize=4096)  # the forecast asks for those of each node many times
def thousandths(quantity: str) -> int:
    """Return a quantity such as 100m, 2Gi or 1e3 in thousandths of its unit."""
    number, unit = re.findall(r"^(.*?)([a-zA-Z]*)$", quantity)[0]
    return round(float(number) * _UNITS[unit] * 1000)


def needs(spec: Document) -> Counter[str]:
    """Return what a pod takes of its node, in thousandths: its requests, its host ports, and one of the node's pods."""

    def requests_of(container: Document) -> Counter[str]:
        resources = Counter(
            {
                name: thousandths(quantity)
                for name, quantity in container.get("resources", {}).get("requests", {}).items()
            }
        )
        ports = (port for port in container.get("ports", ()) if port.get("hostPort"))
        return resources + Counter({f"port {port['hostPort']}/{port.get('protocol', 'TCP')}": 1000 for port in ports})

    init_containers = spec.get("initContainers", [])
    sidecars = [container for container in init_containers if container.get("restartPolicy")]
    total = sum(map(requests_of, [*spec["containers"], *sidecars]), Counter(pods=1000))
    for container in init_containers:
        total |= requests_of(container)
    return total


def free(resource: str, node: Document, used: Counter[str]) -> int:
    """Return how much of a resource the node has left, in thousandths. It has each host port once."""
    default = "1" if resource.startswith("port ") else "0"
    return thousandths(node["status"].get("allocatable", {}).get(resource, default)) - used[resource]


def lack_of(resource: str) -> str:
    """Return the reason for a message."""
    return f"no free {resource}"


def lacking(wanted: Counter[str], node: Document, used: Counter[str]) -> str:
    """Return which resource the node lacks for the pod, as a reason for a message; empty if the pod fits."""
    for resource, amount in wanted.items():
        if amount > free(resource, node, used):
            return lack_of(resource)
    return ""


def load(node: Document, used: Counter[str]) -> float:
    """Return the largest share that the pods take of the node's processors, memory or number of pods."""
    allocatable = node["status"].get("allocatable", {})
    limits = {name: thousandths(allocatable.get(name, "0")) for name in ("cpu", "memory", "pods")}
    return max((used[name] / limit for name, limit in limits.items() if limit), default=1.0)


def _matches_expression(rule: Mapping[str, Any], labels: Mapping[str, str]) -> bool:
    value, values, operator = labels.get(rule["key"]), rule.get("values") or [], rule["operator"]
    if operator in ("Gt", "Lt"):
        numbers = [int(text) for text in (value or "", *values) if re.fullmatch(r"-?\d+", text)]
        if len(numbers) != 2:
            return False
        return numbers[0] > numbers[1] if operator == "Gt" else numbers[0] < numbers[1]
    if operator == "In":
        return value in values
    if operator == "NotIn":
        return value not in values
    if operator == "Exists":
        return value is not None
    return value is None  # DoesNotExist


def selects(selector: Mapping[str, Any] | None, labels: Mapping[str, str]) -> bool:
    return (
        selector is not None
        and (selector.get("matchLabels") or {}).items() <= labels.items()
        and all(_matches_expression(rule, labels) for rule in selector.get("matchExpressions") or ())
    )


def is_selected(node: Document, required: Mapping[str, Any] | None) -> bool:
    """Return whether the node meets the required node affinity of a pod or of a volume."""
    fields, labels = {"metadata.name": node["metadata"]["name"]}, node["metadata"].get("labels", {})
    return not required or any(
        term
        and selects(term, labels)
        and all(_matches_expression(rule, fields) for rule in term.get("matchFields") or ())
        for term in required["nodeSelectorTerms"]
    )


def spare_of(node: Document, name: str) -> Document:
    """Return the node that takes the place of this one under another name, with its labels and taints.

    Storage drivers put the former name into labels of their own, which the spare lacks.
    """
    former = node["metadata"]
    labels = {key: value for key, value in former.get("labels", {}).items() if value != former["name"]}
    metadata = {"name": name, "labels": {**labels, _HOSTNAME: name}}
    return {"metadata": metadata, "spec": {"taints": node["spec"].get("taints")}, "status": node["status"]}


def tolerates(spec: Document, taint: Mapping[str, str]) -> bool:
    return any(
        toleration.get("key", taint["key"]) == taint["key"]
        and toleration.get("effect", taint["effect"]) == taint["effect"]
        and (toleration.get("operator", "Equal") != "Equal" or toleration.get("value", "") == taint.get("value", ""))
        for toleration in spec.get("tolerations", ())
    )


def node_rules(spec: Document) -> Document:
    """Return the part of a pod's spec that ``obstacle`` needs. Many workloads have the same."""
    rules: Document = {field: spec[field] for field in ("nodeName", "nodeSelector", "tolerations") if field in spec}
    return {**rules, "nodeAffinity": spec.get("affinity", {}).get("nodeAffinity", {}).get(_REQUIRED)}


def obstacle(rules: Document, node: Document) -> str:
    """Return why a pod with these ``node_rules`` cannot go to this node however long it waits; empty if it can."""
    if rules.get("nodeName"):
        return "" if rules["nodeName"] == node["metadata"]["name"] else "its nodeName"
    if not selects({"matchLabels": rules.get("nodeSelector")}, node["metadata"].get("labels", {})):
        return "its nodeSelector"
    if not is_selected(node, rules["nodeAffinity"]):
        return "its node affinity"
    for taint in node["spec"].get("taints") or ():
        is_ignored = taint["key"].startswith("node.kubernetes.io/") or taint["effect"] == "PreferNoSchedule"
        if not is_ignored and not tolerates(rules, taint):
            return f"the taint {taint['key']}"
    return ""


def apart_by(spec: Document, labels: Mapping[str, str]) -> list[str]:
    """Return the topology keys in which the pod's node has to differ from those of the other pods of its workload."""
    terms = spec.get("affinity", {}).get("podAntiAffinity", {}).get(_REQUIRED) or ()
    return [term["topologyKey"] for term in terms if selects(term.get("labelSelector"), labels)]
