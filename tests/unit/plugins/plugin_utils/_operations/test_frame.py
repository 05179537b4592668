# SPDX-License-Identifier: GPL-3.0-or-later
"""The approval of a plan, changes that wait in the inventory, and the table of the operations."""

from dataclasses import replace
from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import advice, approval, records, rules
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.approval import Change
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import split_brain
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.unfinished import unfinished

PLAN = [Change("cp1", "change the kubelet's settings"), Change("w3", "join", rebuilds=True)]
APPROVED = approval.digest("inventory", "id", PLAN)


def refused(steps, stored=None, goal="inventory", cluster="id"):
    return approval.check(APPROVED, approval.digest(goal, cluster, steps), steps, stored or {})


def test_only_the_same_plan_begins():
    assert not refused(PLAN[::-1])
    assert refused(PLAN[:1])
    assert refused(PLAN, cluster="another")
    assert "another inventory" in refused(PLAN, goal="changed")[0].action


def test_interrupted_plan_continues_but_does_nothing_else():
    stored = approval.record(APPROVED, PLAN)
    assert not refused([Change("w3", "finish the join", rebuilds=True), Change("cp1", "prepare the host")], stored)
    assert "Not approved: cp1: join." in refused([Change("cp1", "join", rebuilds=True)], stored)[0].action
    assert refused([Change("cp2", "prepare the host")], stored)
    assert refused(PLAN[:1], stored, goal="changed")
    assert refused(PLAN[:1], stored | {"digest": "of another approval"})


def test_command_of_a_finished_plan_can_be_repeated():
    assert not refused([])
    assert refused([], goal="changed")


@pytest.mark.parametrize("name", ["remove_node", "reboot", "upgrade", "certificates"])
def test_endpoint_that_does_not_exist_yet_is_refused_with_the_way_on(name):
    look = Observation("cp1", "", api_answers=True, servers={"kube-public/cluster-info": "https://192.0.2.10:6443"})
    operation = records.OPERATIONS[name]
    found = [*rules.check(operation, {"cp1": look}, [], "192.0.2.10:8443")]
    assert advice.after(name, found, []) == advice.Command("site", {"cluster_endpoint_confirm": "192.0.2.10:8443"})
    assert not [*rules.check(operation, {"cp1": look}, [], "192.0.2.10:6443")]
    assert not [*rules.check(operation, {"cp1": replace(look, endpoint_answers=True)}, [], "api.example.com:6443")]


def test_upgrade_names_the_settings_that_it_would_apply_but_not_its_sources():
    changed = ["/etc/hosts", "cluster_containerd_settings", "cluster_kubernetes_version", "cluster_registry_mirrors"]
    found = [
        *rules.before_upgrade({"w1": Observation("w1", "", preparation={"differences": changed})}, ["w1"], "1.33.4")
    ]
    assert [one.subject for one in found] == ["cluster_containerd_settings"]
    assert advice.after("upgrade", found, []) == advice.Command("site", {"cluster_kubernetes_version": "1.33.4"})


def test_due_reboot_is_the_next_command_when_nothing_else_is_wrong():
    due = Problem("w1", "", "", "", "Run reboot.yml.", "RebootDue")
    assert advice.after("health", [due], []) == advice.Command("reboot")
    assert advice.after("health", [due, replace(due, action="Run site.yml.", code="PodRoutes")], []).playbook == "site"


def test_rollback_is_never_the_next_command_after_a_mistyped_version():
    older = Problem("cp1", "", "", "", "Set a later version. For a rollback, use recover.yml.", "Downgrade")
    assert advice.after("upgrade", [older], []) is None


def test_advice_keeps_a_snapshot_with_a_space_in_its_path(monkeypatch):
    monkeypatch.setattr(
        split_brain, "unfinished", lambda looks: {"clusters": ["1234"], "source": "/my backups/a, b.tar"}
    )
    [work] = unfinished({})
    command = advice.after("site", work.problems, [work])
    assert command.variables["recover_snapshot"] == "/my backups/a, b.tar"
    for text in (str(command), work.problems[0].action):
        assert """-e '{"recover_snapshot": "/my backups/a, b.tar"}'""" in text


def table():
    for name, one in records.OPERATIONS.items():
        lease = {records.ALWAYS: "always", records.NEVER: "never"}.get(
            one.changes, f"with `{'` or `'.join(one.changes)}`"
        )
        lease = lease if one.groups else "never"  # the lease is on the hosts of a cluster
        dead = "refused" if one.refuses_dead else "not contacted"
        yield f"| `{name}.yml` | {lease} | {one.limit} | {dead} | {'yes' if one.result else 'no'} |\n"


def test_manual_has_the_table_of_the_records():
    assert "".join(table()) in (Path(__file__).resolve().parents[5] / "docs/operations/runs.md").read_text()
