# SPDX-License-Identifier: GPL-3.0-or-later
"""A new member becomes a learner and then a voter, also after an interrupted attempt."""

from __future__ import annotations

import threading
from collections.abc import Callable

import pytest
from conftest import EtcdKind, LocalEtcd, Member

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import join as etcd_join
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership


def join(local_etcd: LocalEtcd, process: Member, start: Callable[[str], object] | None = None) -> None:
    """Join with this process, as a module does."""
    with process.kept_running():
        etcd_join.join(
            local_etcd.cluster(),
            name=process.name,
            peer_url=process.peer_url,
            data=str(process.data / "member"),
            start=start or process.start,
        )


def voters(local_etcd: LocalEtcd) -> list[str]:
    """The names of the voters, after all of them are healthy."""
    names = [member.name for member in local_etcd.cluster().members() if not member.learner]
    local_etcd.wait_until(lambda: local_etcd.is_healthy(names), "healthy voters")
    return names


def test_new_member_is_a_voter_also_after_a_second_join(local_etcd: LocalEtcd) -> None:
    local_etcd.begin(1)
    process = local_etcd.new()
    join(local_etcd, process)
    assert voters(local_etcd) == ["m0", "m1"]
    join(local_etcd, process, start=lambda _initial_cluster: None)
    assert voters(local_etcd) == ["m0", "m1"]


@pytest.mark.on_demand  # tests/e2e joins control planes in parallel
@pytest.mark.parametrize("local_etcd", [EtcdKind(strict=True)], indirect=True, ids=["strict"])
def test_parallel_joins(local_etcd: LocalEtcd) -> None:
    local_etcd.begin(1)
    joins = [threading.Thread(target=join, args=(local_etcd, local_etcd.new())) for _number in range(4)]
    for one in joins:
        one.start()
    for one in joins:
        one.join()
    assert sorted(voters(local_etcd)) == ["m0", "m1", "m2", "m3", "m4"]


def test_member_that_cannot_start_is_removed_again(local_etcd: LocalEtcd) -> None:
    local_etcd.begin(1)

    def fail(_initial_cluster: str) -> None:
        raise OSError("no manifest")

    with pytest.raises(OSError, match="no manifest"):
        join(local_etcd, local_etcd.new(), start=fail)
    join(local_etcd, local_etcd.new())
    assert voters(local_etcd) == ["m0", "m2"]


class Killed(BaseException):
    """The run was killed, so that no error handling runs."""


def killed(_initial_cluster: str) -> None:
    raise Killed


def test_join_continues_after_a_killed_one(local_etcd: LocalEtcd) -> None:
    local_etcd.begin(1)
    process = local_etcd.new()
    with pytest.raises(Killed):
        join(local_etcd, process, start=killed)

    def start_and_die(initial_cluster: str) -> None:
        process.start(initial_cluster)
        raise Killed

    with pytest.raises(Killed):
        join(local_etcd, process, start=start_and_die)
    join(local_etcd, process, start=lambda _initial_cluster: None)
    assert voters(local_etcd) == ["m0", "m1"]


def test_learner_without_data_joins_again(local_etcd: LocalEtcd) -> None:
    local_etcd.begin(1)
    process = local_etcd.new()
    cluster = local_etcd.cluster()
    cluster.change(lambda _members: membership.Add((process.peer_url,), True) if len(_members) == 1 else None, "m1")
    process.start(f"m0={local_etcd.processes['m0'].peer_url},m1={process.peer_url}")
    local_etcd.wait_until(lambda: any(one.name == "m1" for one in cluster.members()))
    process.wipe()
    join(local_etcd, process)
    assert voters(local_etcd) == ["m0", "m1"]


def test_voter_without_data_is_an_error_and_does_not_start(local_etcd: LocalEtcd) -> None:
    local_etcd.begin(3)
    process = local_etcd.processes["m2"]
    process.wipe()
    with pytest.raises(Refusal, match="EtcdDataLost"):
        join(local_etcd, process)
    assert not process.runs


def test_data_of_a_removed_member_is_an_error(local_etcd: LocalEtcd) -> None:
    local_etcd.begin(3)
    process = local_etcd.processes["m2"]
    local_etcd.cluster().change(
        lambda members: next((membership.Remove(one) for one in members if one.name == "m2"), None), "m2"
    )
    with pytest.raises(Refusal, match="does not list"):
        join(local_etcd, process)
