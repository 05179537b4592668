# SPDX-License-Identifier: GPL-3.0-or-later
"""Repeated runs for etcd hosts end in one cluster with one CA, wherever earlier runs were interrupted."""

from __future__ import annotations

from dataclasses import dataclass, field

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_etcd_hosts import (
    CA_KEY,
    CONTROL_PLANE,
    SimulatedEtcdHosts,
)

HOSTS = ("etcd1", "etcd2", "etcd3")
STAGES = 20


@dataclass(frozen=True)
class Disturbed:
    """An interrupted or limited run.

    Attributes:
        killed_before: the stage before which it is killed, counted over all hosts.
        down: hosts that are off.
        scope: ``--limit``.
        grows: add a host to the inventory.
    """

    killed_before: int | None = None
    down: frozenset[str] = frozenset()
    scope: frozenset[str] | None = None
    grows: bool = field(default=False)


_names = st.frozensets(st.sampled_from((*HOSTS, CONTROL_PLANE)), min_size=1)
histories = st.lists(
    st.builds(
        Disturbed,
        st.none() | st.integers(0, STAGES),
        st.frozensets(st.sampled_from(HOSTS), max_size=2),
        st.none() | _names,
        st.integers(0, 9).map(lambda luck: luck == 0),
    ),
    max_size=5,
)


def run(etcd: SimulatedEtcdHosts, scope: frozenset[str] | None = None, killed_before: int | None = None) -> build.Plan:
    """One run, and what it must never do."""
    formed, had_quorum, initialised = list(etcd.formed), etcd.has_quorum and bool(etcd.members), etcd.initialised
    made = etcd.run(scope, killed_before=killed_before)
    starts = {host for host, step in made.steps.items() if step.action == phases.START}
    if starts and not made.refusals:
        assert starts == set(etcd.hosts), "all hosts start together"
        assert not formed, "a formed cluster is never started again"
        assert not initialised, "a cluster that uses another etcd gets no new one"
    assert len(etcd.formed) <= 1
    assert sum(CA_KEY in host.files for host in etcd.hosts.values()) <= 1
    assert etcd.has_quorum or not had_quorum, "etcd's quorum was taken"
    return made


def finish(etcd: SimulatedEtcdHosts) -> build.Plan:
    """Complete runs with all hosts, until one changes nothing."""
    for host in etcd.hosts.values():
        host.up = True
    etcd.settle()
    for _round in range(6):
        made = run(etcd)
        if not made.refusals and {step.action for step in made.steps.values()} == {phases.NOTHING}:
            break
    return made


def assert_whole(etcd: SimulatedEtcdHosts, made: build.Plan) -> None:
    assert made.refusals == []
    assert {step.action for step in made.steps.values()} == {phases.NOTHING}
    assert [name for name in etcd.hosts if not etcd.is_complete(name)] == []
    assert len(etcd.members) == len(etcd.hosts)
    assert made.etcd.external()["endpoints"] == sorted(f"https://{host.address}:2379" for host in etcd.hosts.values())
    assert len({host.ca for host in etcd.hosts.values()}) == 1
    assert etcd.initialised


@pytest.mark.parametrize("size", [1, 2, 3, 5])
def test_one_run_creates_the_cluster(size: int) -> None:
    etcd = SimulatedEtcdHosts(size)
    run(etcd)
    assert_whole(etcd, etcd.plan())
    assert etcd.created_cas == 1


@pytest.mark.parametrize("stage", range(STAGES))
def test_next_run_finishes_an_interrupted_start(stage: int) -> None:
    etcd = SimulatedEtcdHosts()
    run(etcd, killed_before=stage)
    run(etcd)
    assert_whole(etcd, etcd.plan())


@pytest.mark.parametrize("stage", range(STAGES))
def test_next_run_finishes_an_interrupted_addition(stage: int) -> None:
    etcd = SimulatedEtcdHosts()
    run(etcd)
    etcd.grow()
    etcd.grow()
    run(etcd, killed_before=stage)
    assert_whole(etcd, finish(etcd))


@given(histories, st.none() | st.sampled_from(HOSTS))
def test_full_runs_after_interrupted_ones_create_the_cluster(history: list[Disturbed], given_to: str | None) -> None:
    etcd = SimulatedEtcdHosts()
    if given_to:
        etcd.give_ca(given_to)
    for what in history:
        if what.grows and etcd.formed:  # before that, another inventory is another start
            etcd.grow()
        for name, host in etcd.hosts.items():
            host.up = name not in what.down
        run(etcd, what.scope, what.killed_before)
    assert_whole(etcd, finish(etcd))
    assert given_to is None or etcd.created_cas == 0


@given(_names)
def test_second_run_changes_nothing(scope: frozenset[str]) -> None:
    etcd = SimulatedEtcdHosts()
    run(etcd)
    made = etcd.plan(scope)
    assert {host: step.action for host, step in made.steps.items()} == dict.fromkeys(scope, phases.NOTHING)
    assert not made.refusals
    assert [problem for problem in made.warnings if problem.code == "EtcdMemberCount"] == []


def test_lost_data_is_an_error_after_a_run() -> None:
    etcd = SimulatedEtcdHosts()
    run(etcd)
    lost = etcd.hosts["etcd2"]
    lost.data = None
    etcd.settle()
    assert lost.data is None, "its peers know that it was there"
    made = run(etcd)
    assert [(problem.host, problem.subject) for problem in made.refusals] == [("etcd2", "etcd member")]


def test_cluster_without_a_quorum_is_not_started_again() -> None:
    etcd = SimulatedEtcdHosts()
    run(etcd)
    for name in ("etcd1", "etcd2"):
        etcd.hosts[name].data = None
        etcd.hosts[name].files.clear()
        etcd.hosts[name].ca = None
    made = run(etcd)
    assert {problem.code for problem in made.refusals} >= {"EtcdQuorum"}
    assert etcd.hosts["etcd1"].data is None


def test_new_host_during_an_interrupted_start_is_an_error() -> None:
    etcd = SimulatedEtcdHosts()
    run(etcd, killed_before=11)
    assert etcd.hosts["etcd1"].initial_cluster
    assert not etcd.formed
    etcd.grow()
    made = run(etcd)
    assert made.refusals
    assert {problem.code for problem in made.refusals} == {"ForeignEtcdData"}
