# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of site.yml, from which the printed list, the result and the digest come."""

from dataclasses import replace

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import approval
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.plan import Plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Details
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build, site, steps
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster

TIMER = {"installed": True, "runs": True, "status": {"settings": "old", "last": {"path": "a"}}}


def steps_for(observed, **wanted):
    cluster = SimulatedCluster(1, 0).converge()
    observed = {"preparation": {"differences": [], "plan": cluster.plan().given}, **observed}
    seen = {host: replace(observation, **observed) for host, observation in cluster.looks().items()}
    plan = site.make(replace(cluster.wanted(), **wanted), seen)
    assert not plan.refusals
    return Plan(plan.work).changes


@pytest.mark.parametrize(
    ("timer", "settings", "verbs"),
    [({}, "", []), ({}, "new", ["install"]), (TIMER, "old", []), (TIMER, "new", ["change"]), (TIMER, "", ["remove"])],
)
def test_timer_has_a_step_if_it_changes(timer, settings, verbs):
    planned = steps_for(
        {"backup": timer}, details=Details(backup="configured" if settings else "none", backup_digest=settings)
    )
    assert [step.action.split()[0] for step in planned] == verbs
    assert approval.lines(planned) == [f"Step for cp1: {step.action}" for step in planned]


@pytest.mark.parametrize(("applied", "count"), [(True, 0), (False, 1)])
def test_bridge_has_a_step_if_its_objects_differ(applied, count):
    record = {"network": "bridge", "objects": [], "applied": applied}
    assert [step.is_routine for step in steps_for({"network": record}, network="bridge")] == [False] * count


def test_manifests_have_a_step_and_a_finished_command_can_still_be_repeated():
    record = {"network": "calico", "objects": ["a"]}
    (step,) = steps_for({"network": record}, network="calico", network_objects=frozenset("a"))
    approved = approval.digest("goal", "id", [step, approval.Change("w1", "join", rebuilds=True)])
    assert not approval.check(approved, approval.digest("goal", "id", [step]), [step], {})
    assert approval.check(approved, approval.digest("other manifests", "id", [step]), [step], {})


def test_manifest_needs_an_approval_unless_it_is_only_compared():
    planned = [
        {"name": "base", "action": action, "early": False, "reason": "why"} for action in ("apply", "compare", "remove")
    ]
    found = Plan(steps.of(SimulatedCluster(1, 0).wanted(), {}, build.Plan(manifests={"steps": planned}))).changes
    assert [step.action for step in found if not step.is_routine] == [
        "apply the manifest base: why",
        "remove the manifest base: why",
    ]
