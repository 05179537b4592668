# SPDX-License-Identifier: GPL-3.0-or-later
"""Only hosts that need it are rebooted, and none while the cluster cannot spare it."""

from __future__ import annotations

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.action import reboot_plan
from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Wanted
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations import reboot
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation

CONTROL_PLANES, WORKERS, ETCD = ("cp1", "cp2", "cp3"), ("w1", "w2"), ("etcd1", "etcd2", "etcd3")


def member(name: str, *, healthy: bool = True, error: str = "") -> Member:
    return Member(name, name, (), (f"https://{name}:2379",), False, healthy=healthy and not error, error=error)


def decide(
    ask: reboot.Ask,
    *,
    silent: str = "",
    not_ready: str = "",
    unhealthy: str = "",
    drained: str = "",
    error: str = "",
    external: bool = False,
) -> tuple[Wanted, reboot.Reboot]:
    """Decide for a cluster in which these hosts do not answer, are not Ready, or have an unhealthy member."""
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
        scope=frozenset(hosts),
        external_etcd=external,
    )

    def look(name: str) -> Observation:
        more: dict[str, Any] = {"api_answers": True, "nodes": nodes} if name in CONTROL_PLANES else {}
        return Observation(name, "", members=members if name in with_etcd else (), **more)

    return wanted, reboot.decide(wanted, {name: None if name == silent else look(name) for name in hosts}, ask)


@given(
    st.sets(st.sampled_from((*CONTROL_PLANES, *WORKERS))),
    st.sets(st.sampled_from((*CONTROL_PLANES, *WORKERS))),
    st.booleans(),
)
def test_hosts_reboot_once_if_they_need_it_and_control_planes_one_by_one(
    needing: set[str], updated: set[str], force: bool
) -> None:
    ask = reboot.Ask(dict.fromkeys(needing, ["kernel"]), dict.fromkeys(updated, ["openssl"]), force)
    wanted, made = decide(ask)
    assert made.refusals == []
    assert made.hosts.keys() == (wanted.scope if force else needing | updated)
    assert made.members == [*CONTROL_PLANES]
    groups = reboot_plan.groups(wanted, made, apply=True)
    assert {host for host, names in groups.items() if "reboot_one_by_one" in names} == made.hosts.keys() - {*WORKERS}
    assert {host for host, names in groups.items() if "reboot_workers" in names} == made.hosts.keys() & {*WORKERS}
    assert not any(reboot_plan.groups(wanted, made, apply=False).values())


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
    wanted, made = decide(reboot.Ask(force=True), external=True)
    assert (made.refusals, made.members) == ([], [*ETCD])
    groups = reboot_plan.groups(wanted, made, apply=True)
    assert {host for host, names in groups.items() if "reboot_one_by_one" in names} == {*CONTROL_PLANES, *ETCD}


def test_workers_reboot_although_a_member_of_etcd_is_not_healthy() -> None:
    _wanted, made = decide(reboot.Ask({"w1": ["kernel"]}), unhealthy="cp3")
    assert (made.refusals, made.hosts) == ([], {"w1": "kernel"})


@pytest.mark.parametrize(("control_planes", "codes"), [(("cp1", "cp2"), ["EtcdVoters"]), (CONTROL_PLANES, [])])
def test_reboot_warns_if_etcd_cannot_keep_its_quorum(control_planes: tuple[str, ...], codes: list[str]) -> None:
    members = tuple(map(member, control_planes))
    nodes = {name: {"ready": True, "control_plane": True} for name in control_planes}
    hosts = frozenset(control_planes)
    wanted = Wanted(versions.parse("1.36.2"), "192.0.2.10:6443", hosts, scope=hosts)
    seen = {name: Observation(name, "", members=members, api_answers=True, nodes=nodes) for name in hosts}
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
