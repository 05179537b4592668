# SPDX-License-Identifier: GPL-3.0-or-later
"""Which nodes are drained together. tests/kubeadm/test_batches.py asks a real API server."""

import random
from collections import Counter
from dataclasses import replace

import drains
import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._workloads import batching
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads.census import Census, Pod, Volume, Workload
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads.forecast import Forecast

HOST = "kubernetes.io/hostname"
GROUP = ["w1", "w2", "w3", "w4"]


def cluster(names=(*GROUP, "w5", "w6")):
    status = {"conditions": [{"type": "Ready", "status": "True"}], "allocatable": {"pods": "110", "cpu": "4"}}
    return Census(
        {name: {"metadata": {"name": name, "labels": {HOST: name}}, "spec": {}, "status": status} for name in names}
    )


def add(census, name, nodes, *, allowed=None, cpu=10, spec=(), **fields):
    workload = Workload(f"ReplicaSet a/{name}", Counter(nodes), dict(spec), Counter(cpu=cpu))
    for number, node in enumerate(nodes):
        census.pods.append(Pod(f"a/{name}-{number}", node, workload, {"app": name}, **fields))
        census.used[node].update(workload.needs)
    if allowed is not None:
        budget = {"name": f"a/{name}", "selector": {"matchLabels": {"app": name}}, "disruptionsAllowed": allowed}
        census.budgets.setdefault("a", []).append(budget)
    return census


def merged(census, groups=(GROUP,), most=4, **fields):
    singles = [[name] for name in census.nodes]
    batches = batching.merged(Forecast(census, singles, 300, "upgrade", **fields), groups, most)
    assert sorted(name for batch in batches for name in batch) == sorted(census.nodes)
    return [" ".join(batch) for batch in batches]


def test_nodes_share_a_batch_only_within_their_group_and_its_size():
    assert merged(cluster(), [["w2", "w3", "w4"], ["w5", "w6"]], 2) == ["w1", "w2 w3", "w4", "w5 w6"]


@pytest.mark.parametrize(
    ("nodes", "allowed", "expected"),
    [
        (["w1", "w2"], None, ["w1 w3 w4", "w2"]),
        (["w1", "w2"], 2, ["w1 w2 w3 w4"]),
        (GROUP, 2, ["w1 w2", "w3 w4"]),
        (GROUP, 0, GROUP),
        (["w1", "w1", "w2"], 1, ["w1 w3 w4", "w2"]),
    ],
)
def test_batch_takes_as_many_pods_as_a_budget_allows_and_one_without(nodes, allowed, expected):
    assert merged(add(cluster(), "shop", nodes, allowed=allowed)) == [*expected, "w5", "w6"]


def test_evicted_pods_need_room_also_after_the_new_reservations():
    census = cluster()
    for name in GROUP:
        add(census, name, [name], cpu=3000)
    assert merged(census) == ["w1 w2", "w3 w4", "w5", "w6"]

    for pod in census.pods:
        pod.workload.needs["memory"] = 3 * 10**12
    for node in census.nodes.values():
        node["status"] = {**node["status"], "allocatable": {"cpu": "4", "memory": "4G"}}
    assert merged(census) == ["w1 w2", "w3 w4", "w5", "w6"]
    reservations = [{"node": "w5", "memory_bytes": 2 * 10**9, "at_drain": True}]
    assert merged(census, reservations=reservations) == [*GROUP, "w5", "w6"]


def test_node_with_local_data_or_a_pinned_pod_goes_alone():
    census = add(cluster(), "logs", ["w2"], host_paths=["/data"])
    add(census, "license", ["w3"], spec={"nodeSelector": {HOST: "w3"}})
    on_w5 = {"nodeSelectorTerms": [{"matchExpressions": [{"key": HOST, "operator": "In", "values": ["w5"]}]}]}
    census.volumes.append(Volume("pv", "a/data", on_w5))
    assert merged(census, [[*census.nodes]]) == ["w2", "w3", "w5", "w1 w4 w6"]


@pytest.mark.parametrize("seed", range(3))
def test_hundred_workers_with_budgets_and_zones_need_at_most_fifteen_rounds(seed):
    """Each node has about 30 pods. As by default, the scheduler has spread each workload over zones and nodes."""
    chance, names = random.Random(seed), [f"w{number:03}" for number in range(100)]
    zones = [names[:34], names[34:67], names[67:]]
    census = cluster(names)
    for number in range(750):
        replicas = chance.choice([1, 2, 2, 3, 3, 3, 6, 12])
        order = [chance.sample(zone, 4) for zone in chance.sample(zones, 3)]
        nodes = [order[index % 3][index // 3] for index in range(replicas)]
        add(census, f"app{number}", nodes, allowed=max(replicas // 3, 1) if replicas > 1 else None)
    batches = [batch.split() for batch in merged(census, [zones[0][1:], *zones[1:]], 10)]

    assert len(batches) <= 15
    allowed = {budget["name"]: budget["disruptionsAllowed"] for budget in census.budgets["a"]}
    for batch in batches:
        lost = Counter(f"a/{pod.labels['app']}" for pod in census.pods if pod.node in batch)
        assert all(count <= allowed.get(name, 1) for name, count in lost.items())


@pytest.mark.parametrize("kind", ["room", "full_nodes", "apart_by_host"])
def test_work_grows_linearly_with_the_nodes(kind, monkeypatch):
    def work(count):
        calls = []
        original = batching._Chooser._has_room_without
        with monkeypatch.context() as patch:
            patch.setattr(
                batching._Chooser, "_has_room_without", lambda *given: calls.append(given[1]) or original(*given)
            )
            forecast = replace(drains.forecast(kind, count, 2), operation="upgrade")
            batching.merged(forecast, [[*forecast.census.nodes]], count // 10)
        return sum(map(len, calls))

    assert work(400) <= 6 * work(100)
