# SPDX-License-Identifier: GPL-3.0-or-later
"""Repeated runs always end in one complete cluster, wherever earlier runs were interrupted.

Random interrupted or limited runs change a simulated cluster. Complete runs follow.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass, field
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build as plan
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster

CONTROL_PLANE = ("cp1", "cp2", "cp3")
WORKERS = ("w1", "w2")
HOSTS = (*CONTROL_PLANE, *WORKERS)
# Control planes join in a different order of stages in each of them.
FLAVOURS: dict[str, dict[str, Any]] = {
    "1.20": {"version": versions.parse("1.20.2")},
    "1.29": {"version": versions.parse("1.29.3")},
    "1.33": {"version": versions.parse("1.33.4")},
    "external etcd": {"external_etcd": True},
    "1.20, sealed": {"version": versions.parse("1.20.2"), "sealed": True},
    "1.29, sealed": {"version": versions.parse("1.29.3"), "sealed": True},
}
STAGES = 18


@dataclass(frozen=True)
class Disturbed:
    """An interrupted or limited run.

    Attributes:
        kills: the stage before which kubeadm is killed, by host.
        kubelets_continue: started kubelets continue to work.
        order: of the joining hosts.
        time_passes: before the next run, dead nodes become not Ready.
        down: hosts that are off.
        scope: ``--limit``.
    """

    kills: dict[str, int]
    kubelets_continue: bool
    order: tuple[str, ...]
    time_passes: bool
    down: frozenset[str] = frozenset()
    scope: frozenset[str] = field(default_factory=lambda: frozenset(HOSTS))


_kills = st.dictionaries(st.sampled_from(HOSTS), st.integers(0, STAGES), max_size=len(HOSTS))
_orders = st.permutations(HOSTS).map(tuple)
killed_runs = st.builds(Disturbed, _kills, st.booleans(), _orders, st.booleans())
limited_runs = st.builds(
    Disturbed,
    _kills,
    st.booleans(),
    _orders,
    st.booleans(),
    down=st.frozensets(st.sampled_from(HOSTS), max_size=2),
    scope=st.frozensets(st.sampled_from(HOSTS), min_size=1),
)


def serving_members(cluster: SimulatedCluster) -> set[str]:
    """Voters that have their data, on hosts that are nodes."""
    return {
        one.id
        for one in cluster.voters
        if one.started and one.host.name in cluster.nodes and constants.KUBELET_CONF in one.host.files
    }


def run(cluster: SimulatedCluster, scope: Collection[str] = HOSTS, **disturbance: Any) -> plan.Plan:
    """One run. It must not create a second CA, or damage complete hosts and the quorum."""
    whole, serving, had_quorum = set(filter(cluster.is_complete, HOSTS)), serving_members(cluster), cluster.has_quorum
    made = cluster.run(scope, **disturbance)
    assert cluster.created_cas <= 1
    assert whole <= set(filter(cluster.is_complete, HOSTS)), "a whole host was taken apart"
    assert serving <= serving_members(cluster), "a member that votes for a registered node was taken out"
    assert cluster.has_quorum or not had_quorum, "etcd's quorum was taken"
    return made


def disturb(cluster: SimulatedCluster, what: Disturbed) -> None:
    for name, host in cluster.hosts.items():
        host.up = name not in what.down
    run(cluster, what.scope, kills=what.kills, kubelets_continue=what.kubelets_continue, order=what.order)
    if what.time_passes:
        cluster.pass_time()


def finish(cluster: SimulatedCluster) -> plan.Plan:
    """Complete runs with all hosts, until one changes nothing."""
    for host in cluster.hosts.values():
        host.up = True
    for _round in range(5):
        cluster.pass_time()
        made = run(cluster)
        if not made.refusals and {step.action for step in made.steps.values()} == {phases.NOTHING}:
            break
    return made


def assert_whole(cluster: SimulatedCluster, made: plan.Plan) -> None:
    assert not made.refusals
    assert {host: step.action for host, step in made.steps.items()} == dict.fromkeys(HOSTS, phases.NOTHING)
    assert [name for name in HOSTS if not cluster.is_complete(name)] == []
    assert cluster.finished_phases == set(phases.INIT_PHASES)
    assert cluster.created_cas == 1
    assert len(cluster.members) == len(cluster.voters) == (0 if cluster.external_etcd else len(CONTROL_PLANE))


each_flavour = pytest.mark.parametrize("flavour", FLAVOURS.values(), ids=FLAVOURS.keys())


def build(flavour: dict[str, Any]) -> SimulatedCluster:
    return SimulatedCluster(len(CONTROL_PLANE), len(WORKERS), **flavour)


@each_flavour
def test_one_run_creates_the_cluster(flavour: dict[str, Any]) -> None:
    cluster = build(flavour)
    run(cluster)
    assert_whole(cluster, cluster.plan())


@each_flavour
@given(history=st.lists(killed_runs, max_size=6))
def test_repeated_runs_after_interruptions_create_the_cluster(
    flavour: dict[str, Any], history: list[Disturbed]
) -> None:
    cluster = build(flavour)
    for what in history:
        disturb(cluster, what)
    assert_whole(cluster, finish(cluster))


@each_flavour
@given(history=st.lists(limited_runs, max_size=6))
def test_full_runs_after_limited_ones_create_the_cluster(flavour: dict[str, Any], history: list[Disturbed]) -> None:
    cluster = build(flavour)
    for what in history:
        disturb(cluster, what)
    assert_whole(cluster, finish(cluster))


@each_flavour
@given(scope=st.frozensets(st.sampled_from(HOSTS), min_size=1), order=_orders)
def test_second_run_changes_nothing(flavour: dict[str, Any], scope: frozenset[str], order: tuple[str, ...]) -> None:
    cluster = build(flavour)
    run(cluster, order=order)
    made = cluster.plan(scope)
    assert {host: step.action for host, step in made.steps.items()} == dict.fromkeys(scope, phases.NOTHING)
    assert not made.refusals
    assert not made.warnings


@pytest.mark.parametrize("continues", [True, False], ids=["kubelet continues", "kubelet dies too"])
@pytest.mark.parametrize("stage", range(15))
@each_flavour
def test_next_run_finishes_an_interrupted_init(flavour: dict[str, Any], stage: int, continues: bool) -> None:
    cluster = build(flavour)
    run(cluster, kills={"cp1": stage}, kubelets_continue=continues)
    cluster.pass_time()
    run(cluster)
    assert_whole(cluster, cluster.plan())


@each_flavour
@pytest.mark.parametrize("continues", [True, False], ids=["kubelet continues", "kubelet dies too"])
@pytest.mark.parametrize("stage", range(STAGES))
@pytest.mark.parametrize("host", ["cp3", "w1"])
def test_next_run_finishes_an_interrupted_join(flavour: dict[str, Any], host: str, stage: int, continues: bool) -> None:
    cluster = build(flavour)
    run(cluster, kills={host: stage}, kubelets_continue=continues)
    assert_whole(cluster, finish(cluster))


@each_flavour
@pytest.mark.parametrize("stage", range(STAGES))
def test_next_run_finishes_an_interrupted_reset(flavour: dict[str, Any], stage: int) -> None:
    cluster = build(flavour)
    run(cluster, kills={"cp3": 8}, kubelets_continue=False)
    cluster.pass_time()
    run(cluster, kills={"cp3": stage}, kubelets_continue=True)
    assert_whole(cluster, finish(cluster))


def test_deleted_node_of_a_single_control_plane_is_restored_or_an_error() -> None:
    cluster = SimulatedCluster(1, 0).converge()
    del cluster.nodes["cp1"]
    made = cluster.run()
    assert made.refusals or cluster.is_complete("cp1")
