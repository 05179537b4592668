# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of site.yml, from which the printed list, the result and the digest come."""

import ast
import re
from dataclasses import replace
from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import approval
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.plan import Plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Details
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build, etcd_protection, site, steps
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster

TIMER = {"installed": True, "runs": True, "status": {"settings": "old"}}


# The steps of these groups come from other parts of the plan.
COVERED = {
    "the action of a host": "initialise join join_control_plane receive copy_files kubespray_folder",
    "its preparation": "kubelet_start virtual_ip kube_vip",
    "settings and the profile": "cluster_settings settings_record files cryptography security kubelets_first",
    "their own": "backup renewal network charts manifests early_manifests coredns",
}


def steps_for(observed, **wanted):
    cluster = SimulatedCluster(1, 0).converge()
    seen = {host: replace(observation, **observed) for host, observation in cluster.looks().items()}
    plan = site.make(replace(cluster.wanted(), **wanted), seen)
    assert not plan.refusals
    return [step for step in Plan(plan.work).changes if step.action != "prepare the host"]


def test_each_play_of_site_has_a_step():
    plays = "".join(
        path.read_text() for path in (Path(__file__).resolve().parents[5] / "playbooks/_site").glob("*.yml")
    )
    calls = [node for node in ast.walk(ast.parse(Path(steps.__file__).read_text())) if isinstance(node, ast.Call)]
    literals = [[getattr(argument, "value", None) for argument in call.args[:3]] for call in calls]
    described = {values[2] for values in literals if len(values) == 3 and values[0]}
    described |= {steps.PREPARE, etcd_protection.RESTART, etcd_protection.WATCH}
    covered = {f"plan_{name}" for names in COVERED.values() for name in names.split()}
    assert set(re.findall(r"\bplan_\w+", plays)) - described == covered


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
    planned = [{"name": "base", "action": action, "early": False} for action in ("apply", "compare", "remove")]
    found = Plan(steps.of(SimulatedCluster(1, 0).wanted(), {}, build.Plan(manifests={"steps": planned}))).changes
    assert [step.action for step in found if not step.is_routine] == [
        "apply the manifest base",
        "remove the manifest base",
    ]
