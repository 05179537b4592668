# SPDX-License-Identifier: GPL-3.0-or-later
"""What the plans do with members of etcd that differ, that do not reach each other, or that are unprotected."""

from __future__ import annotations

from dataclasses import replace

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import checks, etcd_members
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.reboot import reboot
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover import recover, triage
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import etcd_protection, site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade import upgrade
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import EtcdLook
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import Damaged
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_etcd_hosts import (
    CONTROL_PLANE,
    SimulatedEtcdHosts,
)

ODD = {"data_group": 2, "has_objects": False}


def with_members(seen, changes):
    def changed(member):
        return replace(member, **{"data_group": 1, "hashed": True, "has_objects": True, **changes.get(member.name, {})})

    return {host: look and replace(look, members=tuple(map(changed, look.members))) for host, look in seen.items()}


@pytest.fixture(scope="module")
def cluster():
    built = Damaged(3, 1)
    built.converge()
    return built


def names(cluster):
    return sorted(cluster.control_plane)


def codes(problems):
    return {problem.code for problem in problems}


def test_outvoted_member_fails_health_stops_all_plans_and_is_replaced(cluster):
    first = names(cluster)[0]
    wanted, seen = cluster.wanted(), with_members(cluster.looks(), {first: ODD})
    (finding,) = checks.run(State(wanted, seen), [etcd_members.data])
    assert (finding.status, finding.problem.host) == ("fail", first)
    plans = (site.make(wanted, seen), reboot.decide(wanted, seen, reboot.Ask(force=True)))
    for plan in (*plans, upgrade.decide(wanted, seen, upgrade.Ask())):
        assert codes(plan.refusals) == {"EtcdDataDiffers"}

    made = triage.diagnose(wanted, seen, recover.Ask())
    assert ([(case.subject, case.kind) for case in made.cases], made.refusals) == ([(first, recover.OTHER_DATA)], [])
    kinds = [recover.STOP, recover.SNAPSHOT, recover.REMOVE_MEMBER, recover.WIPE, recover.BUILD]
    assert [action.kind for action in made.actions] == kinds
    assert first not in (made.api_host, made.etcd_host)


def test_two_emptied_members_are_named_and_nothing_is_removed(cluster):
    *emptied, good = names(cluster)
    made = triage.diagnose(cluster.wanted(), with_members(cluster.looks(), dict.fromkeys(emptied, ODD)), recover.Ask())
    (refusal,) = made.refusals
    assert made.actions == []
    assert f"the cluster's data on {good} " in refusal.found
    assert f"Switch off {', '.join(emptied)}," in refusal.action


def test_members_without_hashes_are_not_called_good(cluster):
    seen = with_members(cluster.looks(), {name: {"hashed": False} for name in names(cluster)})
    assert [finding.status for finding in checks.run(State(cluster.wanted(), seen), [etcd_members.data])] == ["unknown"]


def test_api_servers_restart_after_they_have_used_an_outvoted_etcd_host():
    cluster = SimulatedEtcdHosts()
    for _round in range(3):
        cluster.run()
    seen = with_members({name: cluster.look(name) for name in (CONTROL_PLANE, *cluster.hosts)}, {"etcd1": ODD})
    made = triage.diagnose(cluster.wanted(), seen, recover.Ask())
    assert made.refusals == []
    assert [(action.kind, action.on) for action in made.actions] == [
        (recover.STOP, CONTROL_PLANE),
        (recover.SNAPSHOT, "etcd2"),
        (recover.REMOVE_MEMBER, "etcd2"),
        (recover.WIPE, "etcd1"),
        (recover.START, CONTROL_PLANE),
        (recover.BUILD, ""),
    ]


def test_plan_of_a_reboot_names_the_link_that_the_others_need(cluster):
    first, second, third = names(cluster)
    third_id = next(member.id for member in cluster.look(first).members if member.name == third)
    seen = cluster.looks()
    seen[second] = replace(seen[second], etcd=replace(seen[second].etcd, unreachable=(third_id,)))

    def found(host):
        refusals = reboot.decide(cluster.wanted([host]), seen, reboot.Ask(force=True)).refusals
        return [refusal.found for refusal in refusals if refusal.code == "EtcdLinkBroken"]

    assert found(first) == [f"no connection between {second} and {third}"]
    assert found(second) == []


def test_only_a_member_that_the_run_creates_restarts_for_its_protection(cluster):
    def protected(plan):
        groups = (etcd_protection.RESTART, etcd_protection.WATCH)
        return {change.subject: step.group for step in plan.work if step.group in groups for change in step.changes}

    new, seen, first = Damaged(3, 1), cluster.looks(), names(cluster)[0]
    assert protected(site.make(new.wanted(), new.looks())) == {}  # kubeadm_init does it
    assert protected(site.make(cluster.wanted(), seen)) == {}
    seen[first] = replace(seen[first], etcd=replace(seen[first].etcd, unprotected=True))
    assert protected(site.make(cluster.wanted(), seen)) == {first: etcd_protection.WATCH}


def test_host_without_ssh_is_not_called_missing_from_the_inventory(cluster):
    wanted, seen = cluster.wanted(), {**cluster.looks(), names(cluster)[2]: None}
    balancer = replace(seen[min(cluster.workers)], node_name="lb", address="192.0.2.200", files=frozenset())
    wanted = replace(wanted, load_balancers=frozenset({"lb"}), scope=wanted.scope | {"lb"})
    made = triage.diagnose(wanted, {**seen, "lb": balancer}, recover.Ask())
    assert made.after.unlisted
    assert "NotInInventory" not in codes(made.warnings)


def test_members_that_have_refused_to_start_without_data_leave_the_restore_to_the_third(cluster):
    *emptied, good = names(cluster)
    seen = {host: replace(look, api_answers=False, members=()) for host, look in cluster.looks().items()}
    seen[good] = replace(seen[good], etcd=replace(seen[good].etcd, answers=False, leader=False))
    for host in emptied:
        seen[host] = replace(seen[host], etcd=EtcdLook(data=True, formed=True, without_log=True))
    confirm = triage.diagnose(cluster.wanted(), seen, recover.Ask()).cluster_id
    made = triage.diagnose(cluster.wanted(), seen, recover.Ask(confirm=confirm))
    assert (made.refusals, made.restores) == ([], good)
