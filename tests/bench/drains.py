# SPDX-License-Identifier: GPL-3.0-or-later
"""The forecast of drains alone, on clusters that exist only in memory. Each kind is hard for it in another way."""

from __future__ import annotations

import math
import time
from collections import Counter
from collections.abc import Callable, Iterator
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._workloads.census import Census, Pod, Volume, Workload
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads.forecast import Forecast

COUNTS = (100, 300, 1000)
PODS_PER_NODE = 30
# Linear growth is 10, and that with the square is 100. The rest is for the caches of the processor.
GROWTH_LIMIT = 20
KINDS = (
    "room",
    "full_nodes",
    "many_sizes",
    "large_batches",
    "apart_by_host",
    "apart_by_zone",
    "pinned",
    "local_volumes",
    "budgets",
)
_HOST, _ZONE = "kubernetes.io/hostname", "topology.kubernetes.io/zone"
_ZONES, _REPLICAS = 3, 10
_MILLICORES_OF_POD = 100


def forecast(kind: str, count: int, pods_per_node: int = PODS_PER_NODE) -> Forecast:
    """Return the forecast for the reboot of all nodes of such a cluster."""
    names = [f"node{number:04}" for number in range(count)]
    census = Census({name: _node(name, number, pods_per_node) for number, name in enumerate(names)})
    replicas = {"apart_by_host": count, "pinned": 1, "budgets": 1}.get(kind, _REPLICAS)
    for first in range(0, count, replicas):
        for index in range(pods_per_node):
            _add_workload(census, kind, first * pods_per_node + index, names[first : first + replicas])
    if kind in ("full_nodes", "many_sizes"):
        for used in census.used.values():
            used["cpu"] = _millicores_of_node(pods_per_node)
    size = count // 10 if kind == "large_batches" else 1
    return Forecast(census, [names[first : first + size] for first in range(0, count, size)], 300, "reboot")


def _millicores_of_node(pods_per_node: int) -> int:
    return 2 * pods_per_node * _MILLICORES_OF_POD


def _node(name: str, number: int, pods_per_node: int) -> dict[str, Any]:
    allocatable = {"pods": "110", "cpu": f"{_millicores_of_node(pods_per_node)}m"}
    return {
        "metadata": {"name": name, "labels": {_HOST: name, _ZONE: f"zone{number % _ZONES}"}},
        "spec": {},
        "status": {"conditions": [{"type": "Ready", "status": "True"}], "allocatable": allocatable},
    }


def _add_workload(census: Census, kind: str, number: int, nodes: list[str]) -> None:
    """Add a workload that has one pod on each of these nodes."""
    title, labels = f"shop/app{number}", {"app": f"app{number}"}
    needs = Counter(pods=1000, cpu=_MILLICORES_OF_POD + (number if kind == "many_sizes" else 0))
    workload = Workload(f"ReplicaSet {title}", Counter(nodes), _spec(kind, labels, nodes[0]), needs)
    if kind == "budgets":
        budget = {"name": title, "selector": {"matchLabels": labels}, "expectedPods": 1, "desiredHealthy": 0}
        census.budgets.setdefault("shop", []).append(budget)
    for node in nodes:
        pod = Pod(f"{title}-{node}", node, workload, labels)
        census.pods.append(pod)
        census.used[node].update(needs)
        if kind == "local_volumes":
            term = {"matchExpressions": [{"key": _HOST, "operator": "In", "values": [node]}]}
            census.volumes.append(Volume(pod.name, pod.name, {"nodeSelectorTerms": [term]}))
            pod.claims.append(pod.name)


def _spec(kind: str, labels: dict[str, str], first_node: str) -> dict[str, Any]:
    if kind == "pinned":
        return {"nodeSelector": {_HOST: first_node}}
    if key := {"apart_by_host": _HOST, "apart_by_zone": _ZONE}.get(kind):
        term = {"topologyKey": key, "labelSelector": {"matchLabels": labels}}
        return {"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}}
    return {}


def processor_seconds(kind: str, count: int) -> float:
    """Return the best of three measurements."""
    best = math.inf
    for _round in range(3):
        drains = forecast(kind, count)
        begin = time.process_time()
        list(drains.findings())
        best = min(best, time.process_time() - begin)
    return best


def figures(say: Callable[[str], None]) -> Iterator[tuple[str, float, float, str]]:
    """Yield the name, limit, value and parts of each figure."""
    for kind in KINDS:
        say(f"the forecast of drains: {kind} ...")
        took = {count: processor_seconds(kind, count) for count in COUNTS}
        how = ", ".join(f"{seconds:.2f} s with {count} nodes" for count, seconds in took.items())
        yield f"forecast_{kind}_growth", GROWTH_LIMIT, took[max(COUNTS)] / took[min(COUNTS)], how
