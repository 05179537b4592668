# SPDX-License-Identifier: GPL-3.0-or-later
"""Only hosts that need it are rebooted, and none while the cluster cannot spare it."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.virtual_ip import VirtualIp
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Wanted
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.reboot import reboot
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.reboot.plan import plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.reboot.request import Request
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.findings import FAIL, Finding
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation

CONTROL_PLANES, WORKERS, ETCD = ("cp1", "cp2", "cp3"), ("w1", "w2"), ("etcd1", "etcd2", "etcd3")


def member(name: str, *, healthy: bool = True, error: str = "") -> Member:
    return Member(name, name, (), (f"https://{name}:2379",), False, healthy=healthy and not error, error=error)


def state_of(
    *,
    silent: str = "",
    not_ready: str = "",
    unhealthy: str = "",
    drained: str = "",
    error: str = "",
    external: bool = False,
    endpoint: bool = True,
    limit: tuple[str, ...] = (),
) -> State:
    """A cluster in which these hosts do not answer, are not Ready, or have an unhealthy member."""
    hosts = {*CONTROL_PLANES, *WORKERS, *(ETCD if external else ())}
    with_etcd = ETCD if external else CONTROL_PLANES
    members = tuple(member(name, healthy=name != unhealthy, error=error) for name in with_etcd)
    nodes = {
        name: {"ready": name != not_ready, "control_plane": name in CONTROL_PLANES, "drained": name == drained}
        for name in (*CONTROL_PLANES, *WORKERS)
    }
    wanted = Wanted(
        versions.parse("1.36.2"),
        "192.0.2.10:6443",
        frozenset(CONTROL_PLANES),
        workers=frozenset(WORKERS),
        etcd=frozenset(ETCD if external else ()),
        scope=frozenset(limit or hosts),
        external_etcd=external,
    )

    def look(name: str) -> Observation:
        more: dict[str, Any] = {"api_answers": True, "nodes": nodes} if name in CONTROL_PLANES else {}
        return Observation(name, "", members=members if name in with_etcd else (), endpoint_answers=endpoint, **more)

    return State(wanted, {name: None if name == silent else look(name) for name in hosts})


def decide(ask, **changes):
    state = state_of(**changes)
    return state.wanted, reboot.decide(state.wanted, state.seen, ask)


def planned(ask, *, check_mode=False, **changes):
    return plan(Request(state_of(**changes), ask), check_mode=check_mode)


@given(
    st.sets(st.sampled_from((*CONTROL_PLANES, *WORKERS))),
    st.sets(st.sampled_from((*CONTROL_PLANES, *WORKERS))),
    st.booleans(),
)
def test_hosts_reboot_once_if_they_need_it_and_control_planes_one_by_one(
    needing: set[str], updated: set[str], force: bool
) -> None:
    updates = dict.fromkeys(updated, ["openssl"])
    ask = reboot.Ask(dict.fromkeys(needing, ["kernel"]), updates, force, updates_with_reboot=updates)
    wanted, made = decide(ask)
    assert made.refusals == []
    assert made.hosts.keys() == (wanted.scope if force else needing | updated)
    assert made.members == [*CONTROL_PLANES]
    applied, checked = planned(ask), planned(ask, check_mode=True)
    assert {*applied.values["turns"]["servers"]} == made.hosts.keys() - {*WORKERS}
    assert {*applied.values["turns"]["workers"]} == made.hosts.keys() & {*WORKERS}
    steps = {change.subject: change.action for change in applied.changes}
    assert steps == {host: "update openssl, and reboot" if host in updated else "reboot" for host in made.hosts}
    assert (checked.groups, checked.changes) == ({}, applied.changes)


def test_updates_that_need_no_reboot_follow_the_reboots_and_drain_no_node():
    updates = {"cp1": ["tzdata"], "cp2": ["libc6", "tzdata"], "cp3": ["tzdata"], "w1": ["vim"], "w2": ["vim"]}
    made = planned(reboot.Ask(updates=updates, updates_with_reboot={"cp2": ["libc6"]}, batch="2"))
    assert [(change.subject, change.action) for change in made.changes] == [
        ("cp2", "update libc6, tzdata, and reboot"),
        ("cp1", "update tzdata"),
        ("cp3", "update tzdata"),
        ("w1", "update vim"),
        ("w2", "update vim"),
    ]
    assert (made.values["turns"]["drains"], made.values["turns"]["in_place_sizes"]) == ([["cp2"]], [1, 1, 2])


@pytest.mark.parametrize(("most", "updated", "later"), [("1", [], ["cp1", "w1"]), ("2", ["cp1"], ["w1"])])
def test_max_nodes_also_counts_the_hosts_that_only_get_updates(most, updated, later):
    turns = planned(reboot.Ask({"w2": ["kernel"]}, {"cp1": ["vim"], "w1": ["vim"]}, max_nodes=most)).values["turns"]
    assert (turns["workers"], turns["in_place"], turns["later"]) == (["w2"], updated, later)


@pytest.mark.parametrize(
    ("state", "code"),
    [
        ({"silent": "w1"}, "Unreachable"),
        ({"not_ready": "cp2"}, "ControlPlaneNodesReady"),
        ({"unhealthy": "cp3"}, "EtcdMemberUnhealthy"),
        ({"unhealthy": "etcd3", "external": True}, "EtcdMemberUnhealthy"),
    ],
)
def test_no_host_reboots_in_a_cluster_that_cannot_spare_it(state: dict[str, Any], code: str) -> None:
    _wanted, made = decide(reboot.Ask(force=True), **state)
    assert {problem.code for problem in made.refusals} == {code}


def test_members_on_their_own_hosts_reboot_one_by_one() -> None:
    _wanted, made = decide(reboot.Ask(force=True), external=True)
    assert (made.refusals, made.members) == ([], [*ETCD])
    turns = planned(reboot.Ask(force=True), external=True).values["turns"]
    assert {*turns["servers"]} == {*CONTROL_PLANES, *ETCD}


def test_workers_reboot_although_a_member_of_etcd_is_not_healthy() -> None:
    _wanted, made = decide(reboot.Ask({"w1": ["kernel"]}), unhealthy="cp3")
    assert (made.refusals, made.hosts) == ([], {"w1": "kernel"})


@pytest.mark.parametrize(("control_planes", "codes"), [(("cp1", "cp2"), ["EtcdVoters"]), (CONTROL_PLANES, [])])
def test_reboot_warns_if_etcd_cannot_keep_its_quorum(control_planes: tuple[str, ...], codes: list[str]) -> None:
    members = tuple(map(member, control_planes))
    nodes = {name: {"ready": True, "control_plane": True} for name in control_planes}
    hosts = frozenset(control_planes)
    wanted = Wanted(versions.parse("1.36.2"), "192.0.2.10:6443", hosts, scope=hosts)
    seen = {
        name: Observation(name, "", members=members, api_answers=True, endpoint_answers=True, nodes=nodes)
        for name in hosts
    }
    made = reboot.decide(wanted, seen, reboot.Ask(force=True))
    assert ([problem.code for problem in made.warnings], made.refusals) == (codes, [])


@pytest.mark.parametrize("name", ["cp2", "w1"])
@pytest.mark.parametrize("force", [False, True])
def test_waits_for_the_host_that_an_interrupted_run_has_rebooted(name: str, force: bool) -> None:
    ask = reboot.Ask({"cp1": ["kernel"], "w2": ["kernel"]}, force=force)
    _wanted, made = decide(ask, not_ready=name, unhealthy=name, drained=name)
    assert made.refusals == []
    assert name in made.nodes
    assert made.members == [*CONTROL_PLANES]
    printed = reboot.text(made)
    assert f"uncordons nodes that an interrupted run left cordoned: {name}" in printed
    assert [(one.host, one.code) for one in made.warnings] == [(f"node {name}", "NodeNotReady")]


@pytest.mark.parametrize("name", ["cp2", "w1"])
def test_alarm_of_etcd_stops_each_reboot_because_a_drain_writes(name: str) -> None:
    _wanted, made = decide(reboot.Ask({name: ["kernel"]}), error="memberID:1 alarm:NOSPACE")
    assert [problem.code for problem in made.refusals] == ["EtcdAlarm"]


def test_plan_says_that_it_has_found_no_update():
    _wanted, made = decide(reboot.Ask(installs_updates=True))
    assert "no host of this run needs an update or a reboot" in reboot.text(made)


def test_dead_endpoint_is_refused_also_if_no_host_needs_a_reboot():
    _wanted, made = decide(reboot.Ask(), endpoint=False)
    assert [problem.code for problem in made.refusals] == ["EndpointUnreachable"]
    assert "Nothing to do" not in reboot.text(made)


@pytest.mark.parametrize("due", ["cp1", "w1", "w2"])
@pytest.mark.parametrize("limit", [(), ("cp1", "w2")])
def test_run_uncordons_only_a_node_that_it_tests(due, limit):
    _wanted, made = decide(reboot.Ask({due: ["kernel"]}), drained="w1", limit=limit)
    is_tested = "w1" in made.hosts or "w1" in made.order.resumed
    assert (is_tested, made.cordoned) == ((False, []) if limit else (True, ["w1"]))
    assert ("CordonedNode" in {problem.code for problem in made.warnings}) == bool(limit)


def with_balancers(names, ask, *, silent=(), address=True):
    nodes = {name: {"ready": True, "control_plane": True} for name in CONTROL_PLANES}
    server = Observation("", "", api_answers=True, endpoint_answers=True, nodes=nodes)
    seen = {name: replace(server, node_name=name) for name in CONTROL_PLANES}
    seen |= {name: Observation(name, "", virtual_ip={"has_address": name == "lb1"}) for name in names}
    wanted = Wanted(
        versions.parse("1.36.2"),
        "192.0.2.10:6443",
        frozenset(CONTROL_PLANES),
        load_balancers=frozenset(names),
        scope=frozenset(seen),
        virtual_ip=VirtualIp("192.0.2.10", 32, 10) if address else None,
    )
    return reboot.decide(wanted, seen | dict.fromkeys(silent), ask)


def test_load_balancers_reboot_by_default_and_the_holder_is_last():
    made = with_balancers(("lb1", "lb2"), reboot.Ask({"lb1": ["kernel"], "lb2": ["kernel"]}))
    assert (made.refusals, made.order.batches["load_balancers"]) == ([], [["lb2"], ["lb1"]])
    assert made.hands_over == ["lb1", "lb2"]


@pytest.mark.parametrize(("names", "address"), [(("lb1",), True), (("lb1", "lb2"), False)])
def test_load_balancer_without_a_successor_needs_consent(names, address):
    ask = reboot.Ask({"lb1": ["kernel"]})
    refused = with_balancers(names, ask, address=address)
    assert [(problem.host, problem.code) for problem in refused.refusals] == [("lb1", "NoRedundancy")]
    left_out = with_balancers(names, replace(ask, balancers=False), address=address)
    assert (left_out.refusals, left_out.hosts) == ([], {})


def test_load_balancer_that_does_not_answer_may_need_a_reboot():
    made = with_balancers(("lb1", "lb2"), reboot.Ask(), silent=["lb2"])
    assert [(problem.host, problem.code) for problem in made.refusals] == [("lb2", "Unreachable")]


def test_plan_lists_the_hosts_in_the_order_of_the_run():
    state = state_of()
    seen = {**state.seen, "cp1": replace(state.seen["cp1"], virtual_ip={"has_address": True})}
    made = reboot.decide(state.wanted, seen, reboot.Ask(force=True))
    assert [line.split()[0] for line in reboot.text(made).splitlines()[1:6]] == ["cp2", "cp3", "cp1", "w1", "w2"]


@pytest.mark.parametrize(("rebooted", "codes"), [("w1", ["MountAtBoot"]), ("w2", [])])
def test_loss_at_boot_stops_only_the_reboot_of_its_host(rebooted, codes):
    loss = Finding(FAIL, Problem("w1", "/var/lib/kubelet", "a mount", "none", "Correct it.", "MountAtBoot"))
    _wanted, made = decide(reboot.Ask(reasons={rebooted: ["a kernel"]}, losses=[loss]))
    assert [problem.code for problem in made.refusals] == codes
