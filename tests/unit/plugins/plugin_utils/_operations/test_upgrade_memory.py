# SPDX-License-Identifier: GPL-3.0-or-later
"""An upgrade gives away the free memory of a node only once, and the forecast of its drains knows what it reserves."""

from collections import Counter
from dataclasses import replace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._workloads.census import Census, Pod, Workload
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads.forecast import Forecast
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import action
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade import upgrade
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade.plan import plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle import helm
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.inventories import inventory
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.upgrade_requests import request
from ansible_collections.kubeadm.ha.tests.unit.plugins.plugin_utils._operations.test_kubelets import node
from ansible_collections.kubeadm.ha.tests.unit.plugins.plugin_utils._operations.test_upgrade import Cluster

MIB = 1 << 20
RESERVATION, KUBE_ROUTER = 768 * MIB, 64 * MIB


@pytest.fixture
def planned(monkeypatch):
    """Return a function that plans for a cluster without both protections, whose worker has this much room."""
    pod = {"kind": "Pod", "spec": {"containers": [{"name": "a", "image": "example.com/kube-router:v2"}]}}
    monkeypatch.setattr(helm.Helm, "objects", lambda *_arguments: [pod])  # unit tests have no Helm
    monkeypatch.setattr(upgrade.machine_checks, "check_node", lambda *_arguments: [])  # it needs a complete machine

    def with_room(free, *, kubelet="1.34.3", has_enforcer=True):
        cluster = Cluster.of("1.34.3", kubelet, workers=1)
        cluster.more = {
            "network": {"network": "bridge", "ignored_policies": []},
            "releases": {"enforcer_place": {"crowded": {}, "rivals": []}},
        }
        defaults = action.wanted_of({"network_objects": [], "scope": []}, inventory())
        enforcer = defaults.default_enforcer if has_enforcer else None
        wanted = cluster.wanted(defaults.version, network="bridge", default_enforcer=enforcer)
        seen = {**cluster.looks(), "w1": replace(node(unrequested_memory=free), endpoint_answers=True)}
        result = plan(request(wanted, seen, upgrade.Ask()), check_mode=False)
        assert not result.refusals
        assert ("network_policies" in result.values["protections"]) == has_enforcer
        return result

    return with_room


@pytest.mark.parametrize(
    ("free", "has_enforcer", "reserves"),
    [(RESERVATION + KUBE_ROUTER, True, True), (RESERVATION + KUBE_ROUTER - 1, True, False), (RESERVATION, False, True)],
)
def test_node_reserves_only_what_kube_router_leaves(planned, free, has_enforcer, reserves):
    result = planned(free, has_enforcer=has_enforcer)
    reserved = result.values["protections"]["kubelet_defaults"]["options"]["w1"]["defaults"]["systemReserved"]
    assert ("memory" in reserved) == reserves
    assert ("leaves out the reservations for the system on w1" in result.text) != reserves


@pytest.mark.parametrize(("kubelet", "at_drain"), [("1.34.3", False), ("1.33.4", True)])
def test_plan_tells_the_forecast_what_a_node_reserves_and_when(planned, kubelet, at_drain):
    expected = [{"node": "w1", "memory_bytes": RESERVATION, "at_drain": at_drain}]
    assert planned(2 * RESERVATION, kubelet=kubelet).values["reservations"] == expected
    assert planned(KUBE_ROUTER, kubelet=kubelet).values["reservations"] == []


@pytest.mark.parametrize(
    ("batches", "reserved", "at_drain", "fits"),
    [
        ([["w1"]], 512, False, True),
        ([["w1"]], 513, False, False),
        ([["w2"], ["w1"]], 513, True, False),
        ([["w1"], ["w2"]], 513, True, True),
        ([["w1"], ["w2"]], 513, False, False),
    ],
)
def test_evicted_pod_does_not_get_memory_that_is_reserved_by_then(batches, reserved, at_drain, fits):
    status = {"conditions": [{"type": "Ready", "status": "True"}], "allocatable": {"memory": "1Gi"}}
    nodes = {name: {"metadata": {"name": name, "labels": {}}, "spec": {}, "status": status} for name in ("w1", "w2")}
    workload = Workload("ReplicaSet a/a", Counter(w1=1, w2=1), needs=Counter(memory=512 * MIB * 1000))
    reservations = [{"node": "w2", "memory_bytes": reserved * MIB, "at_drain": at_drain}]
    forecast = Forecast(Census(nodes, [Pod("a/a-0", "w1", workload)]), batches, 300, "upgrade", reservations)
    expected = [] if fits else ["no other node for a/a-0, because of no free memory"]
    assert [finding["found"] for finding in forecast.findings()] == expected
