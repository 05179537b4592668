# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let the drains of one batch take turns for a workload without a budget.

The plan puts no two of its nodes into one batch, but its pods can move afterwards.
"""

from __future__ import annotations

import urllib.parse
from collections.abc import Collection, Iterator, Mapping

from .._common.https_json import Document
from .._common.problems import Problem, some
from .._kubernetes import disruptions, pods
from .._kubernetes.client import KubeApi, is_ready
from . import placement


def obstacles(api: KubeApi, node: str, earlier: Collection[str], before: Mapping[str, int]) -> Iterator[Problem]:
    """Yield the workloads of this node that lose a pod, or are about to, through the drain of an earlier one.

    Args:
        api: an API server.
        node: the one that waits for its turn.
        earlier: the nodes before it in its batch.
        before: see ``pods.workloads_on``, from before the first drain of the batch.
    """
    for key in sorted(_without_budget(api, node) & before.keys()):
        kind, namespace, name = key.split("/")
        workload = api.find(pods.WORKLOADS[kind].format(namespace, name))
        if not workload:
            continue
        ready = [pod for pod in _pods_of(api, workload) if pods.is_active(pod) and is_ready(pod)]
        needed = min(int(before[key]), workload["spec"].get("replicas", 1))
        first = sorted({pod["spec"]["nodeName"] for pod in ready} & {*earlier})
        if first or len(ready) < needed:
            found = f"pods on {some(first)}, whose drain comes first" if first else f"{len(ready)} Ready pods"
            expected = f"{needed} Ready pods outside of the drained nodes, because it has no budget"
            action = f"See `kubectl --namespace {namespace} get pods,events`. Then run the same command again."
            yield Problem(f"node {node}", f"{kind} {namespace}/{name}", found, expected, action, "WorkloadUnavailable")


def _without_budget(api: KubeApi, node: str) -> set[str]:
    budgets = list(api.each(disruptions.BUDGETS))
    keys = set()
    for pod in pods.on_node(api, node):
        owner, namespace, labels = pods.controller(pod), pod["metadata"]["namespace"], pod["metadata"].get("labels", {})
        selectors = (
            budget["spec"].get("selector") for budget in budgets if budget["metadata"]["namespace"] == namespace
        )
        if owner and is_ready(pod) and not any(placement.selects(selector, labels) for selector in selectors):
            keys.add(f"{owner['kind']}/{namespace}/{owner['name']}")
    return keys


def _pods_of(api: KubeApi, workload: Document) -> list[Document]:
    metadata, selector = workload["metadata"], workload["spec"]["selector"]
    if workload["kind"] == "ReplicationController":
        selector = {"matchLabels": selector}
    query = urllib.parse.quote(disruptions.selector_of(selector))
    selected = api.each(f"/api/v1/namespaces/{metadata['namespace']}/pods?labelSelector={query}")
    return [pod for pod in selected if pods.controller(pod).get("uid") == metadata["uid"]]
