# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts that could not be checked, and the groups for each play of recover.yml."""

from __future__ import annotations

from typing import Any

import pytest
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import approval
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover import diagnosis, recover, request
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover.plan import plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover.recover import Action, Recovery
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover.restore import steps
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import access, build
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.hostvars import task_vars

WANTED = build.Wanted(
    versions.parse("1.20.2"),
    "192.0.2.10:6443",
    frozenset({"cp1", "cp2", "cp3"}),
    workers=frozenset({"w1"}),
    load_balancers=frozenset({"lb1"}),
)
EVERYONE = ("cp1", "cp2", "cp3", "lb1", "w1")


def inventory():
    groups = {"control_plane": ["cp1", "cp2", "cp3"], "workers": ["w1"], "load_balancers": ["lb1"], "etcd": []}
    variables = {"cluster_kubernetes_version": "1.20.2", "cluster_control_plane_endpoint": WANTED.endpoint}
    return Inventory({**groups, "scope": EVERYONE}, task_vars(dict.fromkeys(EVERYONE, variables)), Templar(None))


@pytest.fixture
def groups_of(monkeypatch):
    """Returns the groups of the plan for a given diagnosis."""

    def groups_of(recovery, **given):
        monkeypatch.setattr(diagnosis, "diagnose", lambda *_given: diagnosis.Diagnosis(recovery))
        planned = plan(request.Request(inventory(), WANTED, dict.fromkeys(EVERYONE), **given))
        return {host: sorted(names) for host, names in planned.groups.items()}

    return groups_of


def made(*actions: Action, skipped_hosts: set[str] | None = None, restores: str | None = None) -> Recovery:
    return Recovery(actions=list(actions), skipped_hosts=skipped_hosts or set(), restores=restores)


@pytest.mark.parametrize("given", [{}, {"apply": True, "check_mode": True}])
def test_without_apply_no_host_is_contacted(groups_of, given):
    groups = groups_of(made(Action(recover.WIPE, "cp2", "cp2", "cp2")), **given)
    assert groups == dict.fromkeys(EVERYONE, ["cluster_dead"])


def test_diagnosis_warns_about_a_user_whom_the_repair_leaves_out(monkeypatch):
    former = Problem("cluster", "cluster_users, joe", "a former user", "a new one", "Rename it.", "FormerUser")
    monkeypatch.setattr(access, "read", lambda *_given: access.Access(former_users={"joe": former}))
    recovery = made(Action(recover.WIPE, "cp2", "cp2", "cp2"))
    monkeypatch.setattr(diagnosis, "diagnose", lambda *_given: diagnosis.Diagnosis(recovery))
    assert plan(request.Request(inventory(), WANTED, dict.fromkeys(EVERYONE))).warnings == [former]


def test_groups_of_actions(groups_of):
    actions = (
        Action(recover.SNAPSHOT, "cp2", "cp2", "cp2"),
        Action(recover.REMOVE_MEMBER, "1", "cp1", "cp2"),
        Action(recover.DELETE_NODE, "cp1", "cp1", "cp3"),
        Action(recover.WIPE, "cp3", "cp3", "cp3"),
        Action(recover.BUILD, "", "", ""),
    )
    groups = groups_of(made(*actions, skipped_hosts={"cp1"}), apply=True)
    assert groups == {
        "cp1": ["cluster_dead"],
        "cp2": ["recover_members"],
        "cp3": ["recover_nodes", "recover_wipe"],
    }


@pytest.mark.parametrize("apply", [True, False])
def test_groups_of_kept_hosts(groups_of, apply):
    groups = groups_of(Recovery(kept={"cp1", "w1"}), apply=apply)
    assert {host for host, names in groups.items() if "cluster_kept" in names} == ({"cp1", "w1"} if apply else set())


def test_groups_of_a_restore(groups_of):
    actions = (Action(recover.RESTORE, "cp3", "", "cp3"), Action(recover.REJOIN, "cp2", "", "cp2"))
    groups = groups_of(made(*actions, skipped_hosts={"cp1"}, restores="cp3"), apply=True)
    assert groups == {
        "cp1": ["cluster_dead"],
        "cp2": ["recover_kubelets", "recover_rejoin", "recover_stop_api_server"],
        "cp3": ["recover_kubelets", "recover_restore", "recover_stop_api_server"],
        "w1": ["recover_kubelets"],
    }


def test_restore_in_place_checks_the_addresses_of_pods_with_calico(groups_of, monkeypatch):
    monkeypatch.setattr(steps, "hosts_with_calico", lambda _hosts: frozenset({"cp1", "w1"}))
    planned = made(Action(recover.RESTORE, "cp3", "", "cp3"), skipped_hosts={"cp1"}, restores="cp3")
    groups = groups_of(planned, apply=True)
    assert [host for host, names in groups.items() if "recover_pod_addresses" in names] == ["w1"]


@pytest.mark.parametrize("private_key", [True, False])
def test_encrypted_snapshot_is_opened_on_the_host_of_the_restore(groups_of, private_key):
    ask = recover.Ask(snapshot=True, private_key=private_key)
    groups = groups_of(made(Action(recover.RESTORE, "cp3", "", "cp3"), restores="cp3"), options=ask, apply=True)
    assert ("recover_open_snapshot" in groups["cp3"]) is private_key
    assert not any("recover_open_snapshot" in names for host, names in groups.items() if host != "cp3")


@pytest.mark.parametrize(
    ("message", "why"),
    [
        (
            "Failed to connect to the host via ssh: ssh: connect to host cp1 port 22: No route to host",
            "No route to host",
        ),
        (
            'Task failed: Data could not be sent to remote host "10.0.0.1". Make sure this\nhost can be reached over '
            "ssh: ssh: connect to host 10.0.0.1 port 22: Connection timed out.",
            "connect to host 10.0.0.1 port 22: Connection timed out",
        ),
        ("", ""),
    ],
)
def test_reason_of_an_unreachable_host_is_the_message_of_ssh(message: str, why: str) -> None:
    assert request.message_of_ssh({"unreachable": True, "msg": message}).endswith(why)
    assert "Make sure" not in request.message_of_ssh({"msg": message})


def test_limit_is_an_error() -> None:
    groups: dict[str, Any] = {"control_plane": ["cp1", "cp2"], "workers": [], "load_balancers": ["lb1"], "etcd": []}
    assert request.hosts_left_out({**groups, "scope": ["cp1", "cp2", "lb1"]}) == []
    (problem,) = request.hosts_left_out({**groups, "scope": ["cp1"]})
    assert (problem.found, problem.code) == ("cp2, lb1 left out", "HostLeftOut")


def test_snapshot_has_a_step_whose_host_does_not_change_the_digest():
    on_cp2, on_cp3 = (Action(recover.SNAPSHOT, host, host, host).step.changes for host in ("cp2", "cp3"))
    assert approval.lines(on_cp2) == ["Step for cp2: take a snapshot of etcd on cp2"]
    assert approval.digest("goal", "id", on_cp2) == approval.digest("goal", "id", on_cp3)


def test_text_lists_the_actions_only_if_a_refusal_leaves_out_the_steps():
    recovery = made(Action(recover.WIPE, "cp2", "cp2", "cp2"), Action(recover.BUILD, "", "", ""))
    assert "rename its data" not in recover.text(WANTED, recovery)
    recovery.refusals.append(Problem("cp1", "disk", "no space", "some", "Free it.", "DiskSpace"))
    assert "rename its data" not in recover.text(WANTED, recovery, apply=False)
    assert "rename its data" in recover.text(WANTED, recovery)
