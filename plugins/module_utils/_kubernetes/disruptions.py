# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""PodDisruptionBudgets with which a node cannot be drained."""

from __future__ import annotations

import urllib.parse
from collections.abc import Iterator, Mapping
from typing import Any

from .._common.https_json import Document
from .client import KubeApi

BUDGETS = "/apis/policy/v1/poddisruptionbudgets"  # Kubernetes 1.20 does not have it

# A drain skips the pods of a DaemonSet. Operators, such as those of Longhorn and KubeVirt, move the pods of their own
# resources during a drain, and change the budget.
_WORKLOADS = {"Job", "ReplicaSet", "ReplicationController", "StatefulSet"}

_OPERATORS = {
    "In": "{key} in ({values})",
    "NotIn": "{key} notin ({values})",
    "Exists": "{key}",
    "DoesNotExist": "!{key}",
}


def forbids_evictions(budget: Document) -> bool:
    """Whether the budget allows no eviction even if all its pods are healthy. Otherwise a drain only has to wait."""
    status = budget.get("status", {})
    return bool(0 < status.get("expectedPods", 0) <= status.get("desiredHealthy", 0))


def selector_of(selector: Mapping[str, Any]) -> str:
    """A label selector in the form of the API's parameter."""
    parts = [f"{key}={value}" for key, value in (selector.get("matchLabels") or {}).items()]
    for one in selector.get("matchExpressions") or ():
        parts.append(_OPERATORS[one["operator"]].format(key=one["key"], values=",".join(one.get("values") or ())))
    return ",".join(parts)


def blocked(api: KubeApi) -> dict[str, list[str]]:
    """The budgets that allow no eviction, as namespace and name, and the nodes with pods that they keep there.

    Raises:
        RequestFailed: the API server does not answer.
    """
    found = {}
    for budget in api.each(BUDGETS):
        if forbids_evictions(budget):
            namespace, name = budget["metadata"]["namespace"], budget["metadata"]["name"]
            found[f"{namespace}/{name}"] = sorted(
                {pod["spec"]["nodeName"] for pod in pods_of(api, budget) if "nodeName" in pod["spec"]}
            )
    return found


def pods_of(api: KubeApi, budget: Document) -> Iterator[Document]:
    """The pods that a budget can keep on their nodes."""
    selector = urllib.parse.quote(selector_of(budget["spec"].get("selector") or {}))
    pods = api.each(f"/api/v1/namespaces/{budget['metadata']['namespace']}/pods?labelSelector={selector}")
    return filter(_stays, pods)


def _stays(pod: Document) -> bool:
    """Whether only an eviction moves the pod to another node."""
    return {owner["kind"] for owner in pod["metadata"].get("ownerReferences", ())} <= _WORKLOADS
