# SPDX-License-Identifier: GPL-3.0-or-later
"""A plan refuses only the drains that are certain to fail. tests/applications asks a real API server."""

import sys
from collections import Counter
from unittest.mock import Mock

import drains
import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._workloads import placement
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads.census import Answer, Census, Pod, Volume, Workload
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads.forecast import Forecast

ON_W1 = {"nodeSelector": {"name": "w1"}}
QUOTA = "403 exceeded quota: a, requested: memory=1Gi, used: memory={}, limited: memory=2Gi"
TERM = {"topologyKey": "name", "labelSelector": {"matchLabels": {"app": "a"}}}
APART = {"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [TERM]}}}
LOCAL = Volume(
    "pv", "a/data", {"nodeSelectorTerms": [{"matchExpressions": [{"key": "name", "operator": "In", "values": ["w1"]}]}]}
)


def node(name, ready="True", **spec):
    status = {"conditions": [{"type": "Ready", "status": ready}], "allocatable": {"pods": "110", "cpu": "2"}}
    return {"metadata": {"name": name, "labels": {"name": name}}, "spec": spec, "status": status}


def found(
    operation, *, spec=(), other=(), count=1, cpu=100, elsewhere=1, admission=None, volumes=(), spare=None, **pod
):
    workload = Workload("ReplicaSet a/a", Counter(w1=count, w2=elsewhere), dict(spec), Counter(cpu=cpu), admission)
    pods = [Pod(f"a/a-{number}", "w1", workload, {"app": "a"}, **pod) for number in range(count)]
    budgets = [{"name": "a/a", "selector": {}, "expectedPods": 9, "desiredHealthy": 9 - spare}] if spare else []
    census = Census({"w1": node("w1"), "w2": node("w2", **dict(other))}, pods, {}, [*volumes], {"a": budgets})
    return " ".join(
        sorted(f"{one['status']}:{one['code']}" for one in Forecast(census, [["w1"]], 300, operation).findings())
    )


@pytest.mark.parametrize(
    ("given", "of_reboot", "of_removal"),
    [
        ({}, "", ""),
        ({"spec": ON_W1}, "warn:Interruption", "fail:WorkloadUnavailable"),
        ({"spec": ON_W1, "ready": False}, "", ""),
        ({"spec": {"nodeSelector": {"lost": "label"}}}, "fail:WorkloadUnavailable", None),
        (
            {"other": {"taints": [{"key": "gpu", "effect": "NoSchedule"}]}},
            "warn:Interruption",
            "fail:WorkloadUnavailable",
        ),
        (
            {"other": {"taints": [{"key": "gpu", "effect": "NoSchedule"}]}, "spec": {"tolerations": [{"key": "gpu"}]}},
            "",
            "",
        ),
        ({"other": {"unschedulable": True}}, "warn:Interruption", "fail:WorkloadUnavailable"),
        ({"other": {"ready": "Unknown"}}, "warn:Interruption", "warn:WorkloadUnavailable"),
        ({"count": 3, "cpu": 1000}, "warn:Interruption", "warn:WorkloadUnavailable"),
        ({"count": 2, "cpu": 1000}, "", ""),
        ({"spec": APART}, "warn:Interruption", "warn:WorkloadUnavailable"),
        ({"elsewhere": 0, "count": 3}, "warn:Interruption", None),
        ({"elsewhere": 0, "count": 3, "spare": 1}, "", ""),
        (
            {"spec": ON_W1, "count": 2, "spare": 1},
            "fail:PodDisruptionBudget warn:Interruption",
            "fail:PodDisruptionBudget fail:WorkloadUnavailable",
        ),
        ({"spec": {"tolerations": [{"operator": "Exists"}]}}, "warn:Interruption", None),
        ({"volumes": [LOCAL], "count": 0}, "warn:LocalData", None),
        (
            {"volumes": [LOCAL], "claims": ["a/data"]},
            "warn:Interruption warn:LocalData",
            "fail:WorkloadUnavailable warn:LocalData",
        ),
        ({"empty_dirs": ["cache"], "grace": 1800}, "warn:GracePeriod warn:LocalData", None),
        ({"held": "finalizer a", "spec": ON_W1}, "warn:PodsNotEnding", None),
        ({"refusal": Answer(500, "This pod has more than one PodDisruptionBudget")}, "fail:EvictionRefused", None),
        ({"refusal": Answer(500, "webhook denied the request: the operator moves it")}, "warn:EvictionRefused", None),
        ({"admission": Answer(403, QUOTA.format("2048Mi"))}, "", ""),
        ({"admission": Answer(403, QUOTA.format("3Gi"))}, "fail:WorkloadUnavailable", None),
        ({"admission": Answer(403, "rpc error: code = Unavailable desc = EOF")}, "warn:WorkloadUnavailable", None),
        ({"admission": Answer(0, "timed out")}, "warn:WorkloadUnavailable", None),
    ],
)
def test_forecast(given, of_reboot, of_removal):
    assert found("reboot", **given) == of_reboot
    assert found("remove_node", **given) == (of_reboot if of_removal is None else of_removal)


def with_label(key, *values):
    return {"nodeSelectorTerms": [{"matchExpressions": [{"key": key, "operator": "In", "values": [*values]}]}]}


@pytest.mark.parametrize(
    ("label", "with_spare", "errors"),
    [
        ("kubernetes.io/hostname", {"w1"}, ["WorkloadUnavailable"]),
        ("topology.example.com/node", {"w1"}, ["WorkloadUnavailable"]),
        ("kubernetes.io/hostname", {"w2"}, []),  # w1 is reinstalled
        ("topology.kubernetes.io/zone", {"w1"}, []),  # the spare can be in this zone
    ],
)
def test_pod_cannot_follow_a_local_volume_to_a_spare(label, with_spare, errors):
    labels = {"kubernetes.io/hostname": "host1", "topology.example.com/node": "w1", "topology.kubernetes.io/zone": "a"}
    workload = Workload("StatefulSet a/a", Counter(w1=1), {}, Counter(cpu=100))
    census = Census({"w1": node("w1"), "w2": node("w2")}, [Pod("a/a-0", "w1", workload, claims=["a/data"])])
    census.nodes["w1"]["metadata"]["labels"] = labels
    census.volumes.append(Volume("pv", "a/data", with_label(label, labels[label])))
    findings = Forecast(census, [["w1"], ["w2"]], 300, "replace", with_spare=dict.fromkeys(with_spare, "w3")).findings()
    assert [one["code"] for one in findings if one["status"] == "fail"] == errors


def on_hosts(*names):
    required = with_label("kubernetes.io/hostname", *names)
    return {"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": required}}}


@pytest.mark.parametrize(
    ("spec", "errors"),
    [
        ({"nodeSelector": {"kubernetes.io/hostname": "w1"}}, ["WorkloadUnavailable"]),
        (on_hosts("w1"), ["WorkloadUnavailable"]),
        (on_hosts("w1", "w3"), []),
        ({"nodeSelector": {"disk": "ssd"}}, []),
    ],
)
def test_pod_follows_the_labels_of_its_node_to_a_spare_but_not_the_name(spec, errors):
    workload = Workload("Deployment a/a", Counter(w1=1), spec, Counter(cpu=100))
    census = Census({"w1": node("w1"), "w2": node("w2")}, [Pod("a/a-0", "w1", workload)])
    census.nodes["w1"]["metadata"]["labels"] = {"kubernetes.io/hostname": "w1", "disk": "ssd"}
    findings = Forecast(census, [["w1"]], 300, "replace", with_spare={"w1": "w3"}).findings()
    assert [one["code"] for one in findings if one["status"] == "fail"] == errors


def test_pod_needs_its_containers_and_sidecars_or_its_largest_init_container():
    def container(cpu, memory, **more):
        return {"resources": {"requests": {"cpu": cpu, "memory": memory}}, **more}

    first = [container("2", "1"), container("100m", "1Ki", restartPolicy="Always")]
    spec = {"containers": [container("0.5", "1e3")], "initContainers": first}
    assert placement.needs(spec) == {"pods": 1000, "cpu": 2000, "memory": 2024000}


def large_cluster(size, kind):
    """Each node has ten pods of other workloads. The nodes of the last tenth are a pool, and only they have room."""
    names = [f"w{number:03}" for number in range(size)]
    pool = names[-size // 10 :]
    census = Census({name: node(name) for name in names})
    for name in names:
        census.nodes[name]["metadata"]["labels"]["pool"] = "last" if name in pool else "first"
        census.used[name]["cpu"] = 0 if name in pool or kind != "full nodes" else 2000
        term = {"matchExpressions": [{"key": "name", "operator": "In", "values": [name]}]}
        for number in range(10):
            title = f"a/{name}-{number}"
            spec = {"nodeSelector": {"pool": "last"}} if kind == "a node pool" else {}
            workload = Workload(f"ReplicaSet {title}", Counter({name: 1, "elsewhere": 1}), spec, Counter(cpu=100))
            census.pods.append(Pod(title, name, workload, claims=[title]))
            if kind == "local volumes":
                census.volumes.append(Volume(title, title, {"nodeSelectorTerms": [term]}))
    return census


@pytest.mark.parametrize(("kind", "findings_per_node"), [("a node pool", 0), ("full nodes", 0), ("local volumes", 11)])
def test_comparisons_of_pods_with_nodes_grow_no_faster_than_the_cluster(monkeypatch, kind, findings_per_node):
    rules = {name: Mock(wraps=getattr(placement, name)) for name in ("obstacle", "lacking", "is_selected")}
    for name, rule in rules.items():
        monkeypatch.setattr(placement, name, rule)
    calls = {}
    for size in (20, 200):
        census = large_cluster(size, kind)
        findings = [*Forecast(census, [[name] for name in census.nodes], 300, "reboot").findings()]
        assert len(findings) == findings_per_node * size
        calls[size] = sum(rule.call_count for rule in rules.values()) - sum(calls.values())
    assert 0 < calls[200] <= 11 * calls[20]


def executed_lines(forecast):
    lines = 0

    def count(_frame, event, _argument):
        nonlocal lines
        lines += event == "line"
        return count

    former = sys.gettrace()
    sys.settrace(count)
    try:
        list(forecast.findings())
    finally:
        sys.settrace(former)
    return lines


@pytest.mark.parametrize("kind", drains.KINDS)
def test_work_grows_no_faster_than_the_cluster(kind):
    few, many = (executed_lines(drains.forecast(kind, count, pods_per_node=3)) for count in (30, 300))
    assert many <= 11 * few


def stranded_by_node(census, batches):
    findings = Forecast(census, batches, 300, "reboot").findings()
    return {one["host"]: one["found"].partition("because of ")[2] for one in findings if "because of" in one["found"]}


def test_room_that_a_batch_has_taken_is_free_for_the_next_one():
    workload = Workload("ReplicaSet a/a", Counter(w1=1, w2=1), {"nodeSelector": {"name": "w3"}}, Counter(cpu=2000))
    pods = [Pod(f"a/{name}", name, workload) for name in workload.places]
    census = Census({name: node(name) for name in ("w1", "w2", "w3")}, pods)
    assert stranded_by_node(census, [["w1"], ["w2"]]) == {}
    assert stranded_by_node(census, [["w1", "w2"]]) == {"node w1, w2": "no free cpu"}


def test_drain_opens_a_zone_for_one_pod_if_no_other_stays_there():
    apart = {"requiredDuringSchedulingIgnoredDuringExecution": [{**TERM, "topologyKey": "zone"}]}
    workload = Workload("ReplicaSet a/a", Counter(w1=1, w2=1), {"affinity": {"podAntiAffinity": apart}}, Counter(cpu=1))
    pods = [Pod(f"a/{name}", name, workload, {"app": "a"}) for name in workload.places]
    census = Census({name: node(name) for name in ("w1", "w2", "w3")}, pods)
    for one in census.nodes.values():
        one["metadata"]["labels"]["zone"] = "a"
    assert stranded_by_node(census, [["w1"]]) == {"node w1": "its anti-affinity"}
    (finding,) = Forecast(census, [["w1", "w2"]], 300, "reboot").findings()
    assert finding["found"] == "no other node for a/w2, because of its anti-affinity"


def test_spare_takes_the_pods_of_the_only_worker_but_not_the_data_that_a_label_names():
    workload = Workload("ReplicaSet a/a", Counter(w1=2), {}, Counter(cpu=100))
    pods = [Pod(f"a/a-{number}", "w1", workload, {"app": "a"}) for number in range(2)]
    budgets = {"a": [{"name": "a/a", "selector": {}, "expectedPods": 2, "desiredHealthy": 1}]}
    census = Census({"w1": node("w1")}, pods, {}, [Volume("pv", "a/data", with_label("disk", "ssd"))], budgets)
    census.nodes["w1"]["metadata"]["labels"]["disk"] = "ssd"
    forecast = Forecast(census, [["w1"]], 300, "replace", with_spare={"w1": "w3"})
    assert [one["code"] for one in forecast.findings()] == ["LocalData"]
    assert forecast.lost_data() == ["PersistentVolume pv (claim a/data)"]
