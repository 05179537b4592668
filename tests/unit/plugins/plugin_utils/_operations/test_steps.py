# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of site.yml, from which the printed list, the result and the digest come."""

import re
from dataclasses import replace
from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import approval
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.plan import Plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import variables
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.profile_parts import Profile
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Details
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build, site, steps
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import site_plays
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster, versions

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


def test_each_play_of_site_has_a_step():
    sources = "".join(path.read_text() for path in Path(steps.__file__).parent.glob("*.py"))
    groups = {group for play in site_plays.plays() for group in site_plays.groups_of(play) if group.startswith("plan_")}
    assert groups <= set(re.findall(r'"(plan_\w+)"', sources))


def hardened(cluster):
    given = {"cluster_security_profile": "hardened"}
    wanted = cluster.wanted(profile=Profile.of(variables.DEFAULTS | given, [], {}, given), certificate_renewal="weekly")
    return Plan(site.make(wanted, cluster.looks()).work)


def test_steps_of_a_new_cluster_are_in_the_order_of_the_plays():
    cluster = SimulatedCluster(3, 2, version=versions.parse("1.34.3"))
    plan = hardened(cluster)
    groups = {"control_plane": cluster.control_plane, "workers": cluster.workers}
    assert site_plays.steps_out_of_order(groups, plan) == []
    assert [line for line in approval.lines(plan.changes) if re.search("prepare|initialise|join", line)] == [
        "Step for cp1, cp2, cp3, w1, w2: prepare the host",
        "Step for cp1: initialise the cluster",
        "Step for cp2, cp3: join as control plane",
        "Step for w1, w2: join as worker",
    ]


def test_new_host_gets_the_profile_without_a_word_of_turning_it_on():
    changes = hardened(SimulatedCluster(1, 1, version=versions.parse("1.34.3"))).changes
    assert [change.subject for change in changes if "CIS benchmark" in change.action] == ["cp1", "w1"]
    assert not [change for change in changes if "turn on" in change.action]


def test_lines_keep_the_order_of_equal_steps():
    changes = [approval.Change(*step) for step in (("a", "reboot"), ("b", "update"), ("c", "reboot"), ("d", "reboot"))]
    assert approval.lines(changes) == ["Step for a: reboot", "Step for b: update", "Step for c, d: reboot"]


def test_stored_approval_covers_the_steps_that_follow_from_its_own():
    first = [approval.Change("w1", "join as worker", rebuilds=True)]
    approved = approval.digest("goal", "id", first)
    stored = approval.record(approved, first)
    rest = [approval.Change("cp1", "delete images that are no longer needed", covered_by="cluster")]
    other = [approval.Change("cp1", "prepare the host")]
    assert not approval.check(approved, approval.digest("goal", "id", rest), rest, stored)
    assert approval.check(approved, approval.digest("goal", "id", rest), rest, {})
    assert approval.check(approved, approval.digest("goal", "id", other), other, stored)
