# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes of membership as modules make them, on real etcd."""

from __future__ import annotations

import pytest
from conftest import EtcdKind, LocalEtcd

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import guarded
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.cluster import EtcdCluster
from ansible_collections.kubeadm.ha.plugins.modules.etcd_member import needed

OPTIONS = {"state": "present", "name": "", "id": "", "peer_urls": []}


def change(cluster: EtcdCluster, least_voters: int = 2, **options: object) -> list[str]:
    """Make the module's changes for these options. Return their descriptions."""
    wanted = {**OPTIONS, **options}
    made = cluster.change(lambda members: needed(wanted, members), "test", least_voters=least_voters)
    return [str(one) for one in made]


def test_new_member_becomes_a_voter_and_can_leave(local_etcd: LocalEtcd) -> None:
    local_etcd.begin(1)
    added = local_etcd.new()
    cluster = local_etcd.cluster()
    assert change(cluster, peer_urls=[added.peer_url]) == [f"add a learner at {added.peer_url}"]
    assert change(cluster, peer_urls=[added.peer_url]) == []
    others = [f"m0={local_etcd.processes['m0'].peer_url}", f"{added.name}={added.peer_url}"]
    added.start(",".join(others))
    with added.kept_running():
        assert change(cluster, name=added.name, peer_urls=[added.peer_url], state="voting") == [f"promote {added.name}"]
    assert [member.learner for member in cluster.members()] == [False, False]
    with pytest.raises(Refusal, match="EtcdVoters"):
        change(cluster, name=added.name, state="absent")
    assert change(cluster, name=added.name, state="absent", least_voters=1) == [f"remove {added.name}"]
    assert change(cluster, name=added.name, state="absent", least_voters=1) == []
    assert local_etcd.accepts_writes()


def test_dead_voter_must_be_removed_before_an_addition(local_etcd: LocalEtcd) -> None:
    local_etcd.begin(3)
    local_etcd.processes["m2"].kill()
    local_etcd.wait_until(local_etcd.is_healthy)
    added = local_etcd.new()
    cluster = local_etcd.cluster(silence=3)  # enough time for the others to answer on a busy machine
    with pytest.raises(Refusal, match="m2 not healthy.*remove it first"):
        change(cluster, peer_urls=[added.peer_url])
    with pytest.raises(Refusal, match=r"1 healthy of 2 voters after .*, expected at least 2 \[EtcdQuorum\]"):
        change(cluster, name="m0", state="absent")
    assert change(cluster, name="m2", state="absent") == ["remove m2"]
    assert change(cluster, peer_urls=[added.peer_url]) == [f"add a learner at {added.peer_url}"]
    assert local_etcd.accepts_writes()


def test_error_for_a_lost_quorum_has_the_numbers(local_etcd: LocalEtcd) -> None:
    local_etcd.begin(3)
    for name in ("m1", "m2"):
        local_etcd.processes[name].kill()
    with pytest.raises(Refusal, match=r"[01] healthy of 3 voters \(.*m1, m2\), expected at least 2 \[EtcdQuorum\]"):
        change(local_etcd.cluster(silence=0), name="m2", state="absent")


def test_leader_can_be_removed_through_its_own_endpoint(local_etcd: LocalEtcd) -> None:
    local_etcd.begin(3)
    leader = next(member for member in local_etcd.cluster().members() if member.leader)
    cluster = EtcdCluster(list(leader.client_urls), local_etcd.context, timeout=1.5, patience=60.0)
    assert change(cluster, id=leader.id, state="absent") == [f"remove {leader.name}"]
    local_etcd.processes[leader.name].kill()
    assert leader.name not in {member.name for member in local_etcd.cluster().members()}


def test_member_without_a_name_is_found_by_its_url_or_id(local_etcd: LocalEtcd) -> None:
    local_etcd.begin(1)
    added = local_etcd.new()
    cluster = local_etcd.cluster()
    change(cluster, peer_urls=[added.peer_url])
    unstarted = membership.find(cluster.members(), peer_urls=[added.peer_url])
    assert unstarted
    assert not unstarted.started
    assert membership.find(cluster.members(), member_id=unstarted.id) == unstarted
    elsewhere = added.peer_url.replace("127.0.0.1", "127.0.0.2")
    with pytest.raises(Refusal, match="a learner.*Remove it, and add it"):
        change(cluster, id=unstarted.id, peer_urls=[elsewhere])
    assert change(cluster, id=unstarted.id, state="absent") == [f"remove {int(unstarted.id):x}"]


def test_voter_gets_a_new_address(local_etcd: LocalEtcd) -> None:
    local_etcd.begin(3)
    moved = local_etcd.processes["m1"]
    moved.kill()
    moved.move()
    cluster = local_etcd.cluster()
    assert change(cluster, name="m1", peer_urls=[moved.peer_url]) == [f"move m1 to {moved.peer_url}"]
    moved.start()
    local_etcd.wait_until(local_etcd.is_healthy)
    with pytest.raises(Refusal, match="found URLs of m0"):
        change(cluster, name="m1", peer_urls=[local_etcd.processes["m0"].peer_url])


@pytest.mark.parametrize("local_etcd", [EtcdKind(heartbeat=300)], indirect=True)
def test_leadership_moves_to_a_member_that_runs(local_etcd):
    local_etcd.begin(3)
    cluster = local_etcd.cluster()
    leader = leader_of(cluster)
    dead, running = sorted(local_etcd.processes.keys() - {leader})
    local_etcd.processes[dead].kill()
    cluster.move_leader_from(leader)
    assert leader_of(cluster) == running


def leader_of(cluster):
    (leader,) = (member.name for member in cluster.members() if member.leader)
    return leader


@pytest.mark.parametrize("local_etcd", [EtcdKind(heartbeat=300)], indirect=True)
def test_leader_hands_over_before_its_removal(local_etcd):
    local_etcd.begin(3)
    cluster = local_etcd.cluster()
    leader = leader_of(cluster)
    assert change(cluster, name=leader, state="absent") == [f"remove {leader}"]
    assert "transfer leadership" in local_etcd.processes[leader].data.with_suffix(".log").read_text()
    assert local_etcd.accepts_writes()


@pytest.mark.parametrize("local_etcd", [EtcdKind(heartbeat=300)], indirect=True)
def test_leader_hands_over_before_a_guarded_restart_and_a_follower_changes_nothing(local_etcd):
    local_etcd.begin(3)
    cluster = local_etcd.cluster()
    leader = leader_of(cluster)
    follower = min(local_etcd.processes.keys() - {leader})
    with guarded.turn(10, cluster, stops_api_server=False, stops_member=follower):
        assert leader_of(cluster) == leader
    with guarded.turn(10, cluster, stops_api_server=False, stops_member=leader):
        assert leader_of(cluster) != leader
