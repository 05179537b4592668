# SPDX-License-Identifier: GPL-3.0-or-later
"""A manifest that differs from the cluster is a change, and one that does not stays routine."""

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import approval, result
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.plan import Plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import differences, site, steps
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster

SAME = {"changed_objects": [], "changed_by_entry": {"base": [], "web": []}}


def planned(action="compare", **record):
    cluster = SimulatedCluster(1, 0).converge()
    wanted, looks = cluster.wanted(network="calico", network_objects=frozenset("a")), cluster.looks()
    plan = site.decide(wanted, looks)
    plan.network = record
    manifests = [{"name": name, "action": action, "early": name == "base", "reason": "why"} for name in ("base", "web")]
    plan.manifests = {"steps": manifests}
    plan.work = [
        step for step in steps.of(wanted, looks, plan) if step.group == "plan_network" or "why" in step.description
    ]
    return plan


def completed(of_network, of_manifests):
    plan = planned(network="calico")
    return differences.completed(Plan(plan.work).changes, differences.to_compare(plan), of_network, of_manifests)


@pytest.mark.parametrize(
    ("of_network", "of_manifests", "actions"),
    [
        (SAME, SAME, []),
        (
            {"changed_objects": ["DaemonSet calico-node"]},
            SAME,
            ["apply the objects of the pod network: the cluster differs in DaemonSet calico-node"],
        ),
        (
            SAME,
            {"changed_objects": ["Service web"], "changed_by_entry": {"base": [], "web": ["Service web"]}},
            ["apply the manifest web: the cluster differs in Service web"],
        ),
        (SAME | {"failed": True}, SAME, ["apply the objects of the pod network: its dry run has failed"]),
        (SAME, {"failed": True}, [f"apply the manifest {name}: its dry run has failed" for name in ("base", "web")]),
    ],
)
def test_difference_is_drift_and_needs_an_approval(of_network, of_manifests, actions):
    changes = completed(of_network, of_manifests)
    assert len(changes) == 3
    assert [change.action for change in changes if not change.is_routine] == actions
    assert bool(result.drift({"fails_on_drift": True, "steps": list(map(vars, changes))})) == bool(actions)
    assert (approval.digest("goal", "id", changes) != approval.digest("goal", "id", [])) == bool(actions)


def test_one_dry_run_has_the_early_manifests_too():
    compared = differences.to_compare(planned(network="calico"))
    assert [(step["name"], step["early"]) for step in compared["manifests"]["steps"]] == [
        ("base", False),
        ("web", False),
    ]
    assert compared["network"] == "cp1"


def test_what_the_run_applies_anyway_has_no_dry_run():
    assert differences.to_compare(planned("apply")) == {}
