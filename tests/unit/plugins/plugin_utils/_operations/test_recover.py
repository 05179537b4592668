# SPDX-License-Identifier: GPL-3.0-or-later
"""The diagnosis and the repair: properties over damaged clusters in memory, then each problem by example."""

from __future__ import annotations

import copy
import dataclasses
import functools
import random
from typing import Any

import pytest
from hypothesis import assume, given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, describe
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Details
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover import recover, recover_outcome, triage
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build, site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.findings import FAIL, Finding
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import (
    Damaged,
    Failed,
    SimulatedCluster,
)
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_etcd_hosts import (
    CA_KEY,
    CONTROL_PLANE,
    SimulatedEtcdHosts,
)

API_SERVER = constants.POD_MANIFESTS[0]
ID = "0" * 12


@functools.cache
def _built(control_plane: int, workers: int) -> Damaged:
    cluster = Damaged(control_plane, workers)
    cluster.converge()
    return cluster


def built(control_plane: int = 3, workers: int = 1) -> Damaged:
    """A healthy cluster."""
    return copy.deepcopy(_built(control_plane, workers))


DAMAGES = ("die", "reinstall", "die and reinstall", "lose_data", "be_taken_out")


@st.composite
def damaged(draw: st.DrawFn) -> Damaged:
    """A cluster of three or five control planes, with random damages."""
    cluster = built(draw(st.sampled_from((3, 5))), draw(st.integers(0, 2)))
    for name in draw(st.lists(st.sampled_from(sorted(cluster.hosts)), max_size=4, unique=True)):
        damage = draw(st.sampled_from(DAMAGES))
        if name in cluster.workers and damage in ("lose_data", "be_taken_out"):
            continue
        if damage == "be_taken_out":
            try:
                cluster.be_taken_out(name)
            except Failed:
                continue
        elif damage == "die and reinstall":
            cluster.die(name)
            cluster.pass_time()
            cluster.reinstall(name)
        else:
            getattr(cluster, damage)(name)
    for learner in draw(st.lists(st.booleans(), max_size=1)):
        cluster.leave_unstarted(learner=learner)
    if draw(st.booleans()):
        cluster.pass_time()
    return cluster


def is_well(cluster: Damaged) -> bool:
    """Whether all running hosts are complete, and the cluster has no other members."""
    living = {name for name, host in cluster.hosts.items() if host.up}
    return (
        all(cluster.is_complete(name) for name in living)
        and all(map(cluster.healthy, cluster.members))
        and {member.host.name for member in cluster.members} == living & cluster.control_plane
    )


@given(damaged())
def test_repairs_every_cluster_with_a_quorum(cluster: Damaged) -> None:
    cluster.pass_time()
    assume(cluster.has_quorum and cluster.works)
    made = cluster.recover()
    assert not made.refusals, describe(made.refusals)
    assert is_well(cluster)


@given(damaged())
def test_removes_no_healthy_voter(cluster: Damaged) -> None:
    had = cluster.has_quorum
    cluster.recover()
    assert cluster.removed == []
    assert cluster.has_quorum == had


@given(damaged())
def test_second_run_finds_nothing_to_repair(cluster: Damaged) -> None:
    cluster.pass_time()
    assume(not cluster.recover().refusals)
    again = cluster.diagnose()
    assert [str(case) for case in again.cases if case.repaired] == []
    assert [action.kind for action in again.actions] == [recover.BUILD]


@given(damaged())
def test_does_not_change_healthy_hosts(cluster: Damaged) -> None:
    healthy = {member.host.name for member in filter(cluster.healthy, cluster.members)} | cluster.workers
    whole = {name for name, host in cluster.hosts.items() if host.up and cluster.is_complete(name) and name in healthy}
    made = cluster.diagnose()
    changes = (recover.REMOVE_MEMBER, recover.DELETE_NODE, recover.WIPE)
    touched = {action.title.split()[0] for action in made.actions if action.kind in changes}
    assert not whole & (touched | made.skipped_hosts | {case.subject for case in made.cases})
    assert made.kept <= {name for name, host in cluster.hosts.items() if host.up and name in cluster.nodes}


@given(damaged(), st.integers())
def test_order_of_input_does_not_matter(cluster: Damaged, seed: int) -> None:
    luck = random.Random(seed)
    wanted, seen = cluster.wanted(), cluster.looks()
    other = {
        name: look
        and dataclasses.replace(
            look,
            members=tuple(luck.sample(look.members, len(look.members))),
            nodes=dict(luck.sample(sorted(look.nodes.items()), len(look.nodes))),
        )
        for name, look in luck.sample(sorted(seen.items()), len(seen))
    }
    told = [recover.text(wanted, triage.diagnose(wanted, looks, recover.Ask())) for looks in (seen, other)]
    assert told[0] == told[1]


@given(damaged(), st.text(max_size=12))
def test_restore_needs_the_cluster_id(cluster: Damaged, said: str) -> None:
    assume(not cluster.has_quorum and said != ID)
    made = cluster.diagnose(confirm=said)
    assert made.actions == []
    assert made.refusals


FAULTS = (
    {"unavailable": {"kubeadm": "https://mirror.example.com"}},
    {"package_manager": "dnf"},
    {"settings": {"cluster": "networking: {dnsDomain: example.org}"}},
    {},
)


@given(damaged(), st.sampled_from(FAULTS))
def test_diagnosis_has_the_errors_of_site_yml_after_the_repair(cluster: Damaged, fault: dict[str, Any]) -> None:
    def state() -> tuple[build.Wanted, dict[str, build.Observation | None]]:
        details = Details(packaged_runtimes=dict.fromkeys(cluster.hosts, "docker"), dns_domain="cluster.local")
        seen = {name: look and dataclasses.replace(look, **fault) for name, look in cluster.looks().items()}
        return cluster.wanted(details=details), seen

    cluster.pass_time()
    assume(cluster.has_quorum and cluster.works)
    made = triage.diagnose(*state(), recover.Ask())
    for action in made.actions:
        cluster._act(action)
    cluster.given_up = frozenset(made.skipped_hosts)
    assert describe(made.refusals) == describe(site.make(*state()).refusals)
    assert bool(made.refusals) == bool(fault)


# Examples.


def codes(made: recover.Recovery) -> set[str]:
    return {problem.code for problem in made.refusals}


def kinds(made: recover.Recovery) -> dict[str, str]:
    return {case.subject: case.kind for case in made.cases}


def steps(made: recover.Recovery) -> list[str]:
    return [action.kind for action in made.actions]


def test_healthy_cluster_has_no_problems() -> None:
    cluster = built()
    made = cluster.recover()
    assert (made.cases, steps(made), made.skipped_hosts) == ([], [recover.BUILD], set())
    assert "No problems." in recover.text(cluster.wanted(), made)


@pytest.mark.parametrize("name", ["cp1", "cp2", "cp3"])
def test_any_control_plane_can_die(name: str) -> None:
    cluster = built()
    cluster.die(name)
    cluster.pass_time()
    made = cluster.diagnose()
    assert kinds(made) == {name: recover.DEAD}
    assert steps(made) == [recover.SNAPSHOT, recover.REMOVE_MEMBER, recover.DELETE_NODE, recover.BUILD]
    assert made.skipped_hosts == {name}
    assert name not in {made.api_host, made.etcd_host}


def test_host_that_has_just_failed_is_unreachable() -> None:
    cluster = built()
    cluster.die("cp1")
    made = cluster.diagnose()
    assert kinds(made) == {"cp1": recover.UNREACHABLE}
    assert made.cases[0].remedy.endswith("run again.")
    assert steps(made) == [recover.BUILD]


def test_unreachable_host_with_a_ready_node_is_not_dead() -> None:
    cluster = built()
    seen = {**cluster.looks(), "cp1": None, "w1": None}
    ask = recover.Ask(silence={"cp1": "Connection timed out"})
    made = triage.diagnose(cluster.wanted(), seen, ask)
    assert kinds(made) == {"cp1": recover.UNREACHABLE, "w1": recover.UNREACHABLE}
    assert "no answer over SSH (Connection timed out), etcd member cp1" in made.cases[0].evidence
    assert made.skipped_hosts == {"cp1", "w1"}
    assert steps(made) == [recover.BUILD]


@pytest.mark.parametrize("noticed", [True, False])
def test_reinstalled_control_plane_joins_again(noticed: bool) -> None:
    cluster = built()
    cluster.reinstall("cp1")
    if noticed:
        cluster.pass_time()
    made = cluster.recover()
    assert kinds(made) == {"cp1": recover.REINSTALLED}
    assert is_well(cluster)


def test_kept_hosts_already_have_all_addresses() -> None:
    cluster = built()
    assert cluster.diagnose().kept == {"cp1", "cp2", "cp3", "w1"}
    cluster.reinstall("cp1")
    assert cluster.diagnose().kept == {"cp2", "cp3", "w1"}
    cluster.die("w1")
    cluster.pass_time()
    assert cluster.diagnose().kept == {"cp2", "cp3"}
    cluster.hosts["cp1"].address = "10.0.0.99"
    assert cluster.diagnose().kept == set()


def test_next_run_deletes_the_node_of_a_removed_member() -> None:
    """The node is still Ready."""
    cluster = built()
    cluster.reinstall("cp1")
    first = cluster.diagnose()
    for action in first.actions[: [action.kind for action in first.actions].index(recover.REMOVE_MEMBER) + 1]:
        cluster._act(action)
    made = cluster.recover()
    assert kinds(made) == {"cp1": recover.REINSTALLED}
    assert steps(made) == [recover.SNAPSHOT, recover.DELETE_NODE, recover.BUILD]
    assert is_well(cluster)


@pytest.mark.parametrize("noticed", [True, False])
def test_reinstalled_worker_joins_again(noticed: bool) -> None:
    cluster = built()
    cluster.reinstall("w1")
    if noticed:
        cluster.pass_time()
    made = cluster.recover()
    assert kinds(made) == {"w1": recover.REINSTALLED}
    assert is_well(cluster)


def test_empty_host_with_the_name_of_a_ready_node_is_an_error() -> None:
    cluster = built()
    look = cluster.look("cp1")
    assert look
    bare = build.Observation("cp1", "10.0.0.99")
    made = triage.diagnose(cluster.wanted(), {**cluster.looks(), "cp1": bare}, recover.Ask())
    assert "NodeNameInUse" in codes(made)


def test_member_with_lost_data_is_removed_first() -> None:
    cluster = built()
    cluster.lose_data("cp1")
    made = cluster.recover()
    assert kinds(made) == {"cp1": recover.DATA_LOST}
    assert steps(made) == [
        recover.STOP,
        recover.SNAPSHOT,
        recover.REMOVE_MEMBER,
        recover.WIPE,
        recover.BUILD,
    ]
    assert is_well(cluster)


def test_signs_of_lost_data() -> None:
    """The remaining data depends on the role of the member, and on the leader."""
    cluster = built()
    look = cluster.look("cp1")
    assert look
    silent = dataclasses.replace(look.etcd, answers=False, leader=False)
    listed = [dataclasses.replace(one, healthy=one.name != "cp1") for one in look.members]
    signs: tuple[tuple[dict[str, bool], str], ...] = (
        ({"began_alone": True}, recover.DATA_LOST),
        ({"without_log": True}, recover.DATA_LOST),
        ({"log_cut": True}, recover.DATA_LOST),
        ({}, recover.UNHEALTHY),
    )
    for sign, kind in signs:
        own = dataclasses.replace(silent, **sign)
        seen: dict[str, build.Observation | None] = {
            name: found and dataclasses.replace(found, members=tuple(listed)) for name, found in cluster.looks().items()
        }
        seen["cp1"] = dataclasses.replace(look, members=(), api_answers=False, nodes={}, etcd=own)
        made = triage.diagnose(cluster.wanted(), seen, recover.Ask())
        assert kinds(made) == {"cp1": kind}


def test_member_with_a_cluster_of_its_own_is_replaced() -> None:
    """It has started a new cluster, and its API server shows this one."""
    cluster = built()
    look = cluster.look("cp1")
    assert look
    own = tuple(member for member in look.members if member.name == "cp1")
    nodes = {"cp1": look.nodes["cp1"]}
    seen = {**cluster.looks(), "cp1": dataclasses.replace(look, members=own, nodes=nodes)}
    made = triage.diagnose(cluster.wanted(), seen, recover.Ask())
    assert kinds(made) == {"cp1": recover.DATA_LOST}
    assert (made.api_host, made.etcd_host, made.refusals) == ("cp2", "cp2", [])
    assert steps(made)[:3] == [recover.STOP, recover.SNAPSHOT, recover.REMOVE_MEMBER]
    assert made.subjects(recover.WIPE) == ["cp1"]
    refused = site.make(cluster.wanted(), seen)
    assert [(problem.host, problem.code) for problem in refused.refusals] == [("cp1", "EtcdDataLost")]
    assert refused.steps == {}


def test_member_that_has_never_started_is_removed() -> None:
    cluster = built()
    cluster.leave_unstarted()
    made = cluster.recover()
    assert [case.kind for case in made.cases] == [recover.INTERRUPTED_JOIN]
    assert is_well(cluster)


@pytest.mark.parametrize(("has_data", "healthy"), [(True, False), (True, True), (False, False)])
def test_only_learners_that_do_not_run_are_removed(has_data: bool, healthy: bool) -> None:
    cluster = built()
    look = cluster.look("cp3")
    assert look
    seen = dict(cluster.looks())
    for name, found in seen.items():
        if found and found.members:
            members = (
                dataclasses.replace(one, learner=True, healthy=healthy) if one.name == "cp3" else one
                for one in found.members
            )
            seen[name] = dataclasses.replace(found, members=tuple(members))
    own = dataclasses.replace(look.etcd, answers=False, leader=False, data=has_data)
    seen["cp3"] = dataclasses.replace(look, members=(), api_answers=False, nodes={}, etcd=own)
    made = triage.diagnose(cluster.wanted(), seen, recover.Ask())
    assert kinds(made) == {"cp3": recover.INTERRUPTED_JOIN}
    assert bool(made.subjects(recover.WIPE)) is (has_data and not healthy)
    assert made.after is not None
    assert made.after.steps["cp3"].action == phases.FINISH


def test_member_outside_the_inventory_is_removed_if_it_is_dead_and_named() -> None:
    cluster = built(5, 1)
    cluster.control_plane -= {"cp5"}
    cluster.die("cp5")
    made = cluster.diagnose(forget=frozenset({"cp5"}))
    assert codes(made) == {"StillAlive"}
    cluster.pass_time()
    made = cluster.diagnose()
    assert kinds(made) == {"etcd member cp5": recover.NOT_IN_INVENTORY, "node cp5": recover.NOT_IN_INVENTORY}
    assert steps(made) == [recover.BUILD]
    assert all("-e recover_forget=cp5" in case.remedy for case in made.cases)
    made = cluster.diagnose(forget=frozenset({"cp5"}))
    assert steps(made) == [recover.SNAPSHOT, recover.REMOVE_MEMBER, recover.DELETE_NODE, recover.BUILD]


def test_node_of_a_dead_worker_stays_unless_named() -> None:
    cluster = built(3, 2)
    cluster.die("w1")
    cluster.pass_time()
    made = cluster.diagnose()
    assert (kinds(made), made.skipped_hosts, steps(made)) == ({"w1": recover.DEAD}, {"w1"}, [recover.BUILD])
    assert "NotInInventory" not in {warning.code for warning in made.warnings}
    made = cluster.diagnose(forget=frozenset({"w1"}))
    assert made.subjects(recover.DELETE_NODE) == ["w1"]


def test_restore_is_not_offered_while_most_voters_run() -> None:
    """Overloaded members, and members that cannot reach each other, run without a leader."""
    cluster = built()
    cluster.die("cp1")
    cluster.die("cp2")
    seen = cluster.looks()
    seen["cp3"] = dataclasses.replace(seen["cp3"], etcd=dataclasses.replace(seen["cp3"].etcd, answers=True))
    seen["cp2"] = dataclasses.replace(seen["cp3"], node_name="cp2", identity="cp2", address="192.0.2.99")
    made = triage.diagnose(cluster.wanted(), seen, recover.Ask())
    assert (codes(made), made.actions) == ({"EtcdQuorum"}, [])
    assert "recover_confirm" not in recover.text(cluster.wanted(), made)


@pytest.mark.parametrize(("damaged", "code"), [(False, "EtcdQuorum"), (True, "Confirmation")])
def test_members_that_run_and_do_not_answer_in_time_need_no_restore(damaged, code):
    cluster = built()
    seen = cluster.looks()
    for name in cluster.control_plane:
        etcd = dataclasses.replace(seen[name].etcd, answers=False, leader=False, process=True, damaged=damaged)
        seen[name] = dataclasses.replace(seen[name], api_answers=False, members=(), etcd=etcd)
    made = triage.diagnose(cluster.wanted(), seen, recover.Ask())
    assert codes(made) == {code}
    assert ("recover_confirm" in recover.text(cluster.wanted(), made)) == damaged


def test_lost_quorum_needs_confirmation() -> None:
    cluster = built()
    cluster.die("cp1")
    cluster.die("cp2")
    made = cluster.diagnose()
    assert kinds(made) == {"etcd": recover.QUORUM_LOST}
    assert "cp3: member" in made.cases[0].remedy
    assert f"recover_confirm={ID}" in made.cases[0].remedy
    assert codes(made) == {"Confirmation"}
    made = cluster.diagnose(confirm=ID)
    assert made.restores == "cp3"
    assert steps(made) == [recover.RESTORE, recover.DELETE_NODE, recover.DELETE_NODE, recover.BUILD]
    assert made.skipped_hosts == {"cp1", "cp2"}


def with_empty_etcd(cluster: Damaged) -> dict[str, build.Observation | None]:
    return {
        name: look and dataclasses.replace(look, api_emptied=look.api_answers) for name, look in cluster.looks().items()
    }


def test_single_member_without_data_needs_a_snapshot() -> None:
    cluster = built(1)
    wanted, seen = cluster.wanted(), with_empty_etcd(cluster)
    assert {problem.code for problem in site.make(wanted, seen).refusals} == {"EtcdDataLost"}
    for ask in (recover.Ask(), recover.Ask(confirm=ID), recover.Ask(snapshot=True, confirm="0" * 11)):
        made = triage.diagnose(wanted, seen, ask)
        assert (kinds(made), codes(made), made.actions) == ({"etcd": recover.DATA_LOST}, {"EtcdDataLost"}, [])
    made = triage.diagnose(wanted, seen, recover.Ask(snapshot=True, confirm=ID))
    assert (made.refusals, made.restores, steps(made)) == ([], "cp1", [recover.RESTORE, recover.BUILD])


def test_empty_etcd_with_other_members_is_not_restored() -> None:
    """The others may have the data."""
    cluster = built()
    made = triage.diagnose(cluster.wanted(), with_empty_etcd(cluster), recover.Ask(snapshot=True, confirm=ID))
    assert (codes(made), made.actions) == ({"EtcdDataLost"}, [])


def replacing_the_ca(cluster: Damaged, *signed_by_new: str) -> dict[str, build.Observation | None]:
    """What the hosts show after an interrupted second stage of the replacement of the cluster's CA."""
    return {
        name: look
        and dataclasses.replace(
            look,
            ca="sha256:" + ("1" if name in signed_by_new else "0") * 64,
            files=look.files | ({pki.SIGNING_CA} if name.startswith("cp") else set()),
        )
        for name, look in cluster.looks().items()
    }


def test_quorum_can_be_restored_while_the_ca_is_replaced() -> None:
    """certificates.yml cannot continue, because it needs an API server."""
    cluster = built()
    seen = replacing_the_ca(cluster, "cp1")
    assert codes(triage.diagnose(cluster.wanted(), seen, recover.Ask())) == {"UnfinishedCA"}
    cluster.die("cp2")
    cluster.die("cp3")
    seen = replacing_the_ca(cluster, "cp1")
    made = triage.diagnose(cluster.wanted(), seen, recover.Ask())
    assert (codes(made), made.cluster_id) == ({"Confirmation"}, "1" * 12)
    made = triage.diagnose(cluster.wanted(), seen, recover.Ask(confirm="1" * 12))
    assert (made.refusals, made.restores) == ([], "cp1")


def test_restore_leaves_no_control_plane_that_cannot_join_again() -> None:
    cluster = built()
    cluster.die("cp3")
    cluster.lose_data("cp2")
    for signed_by_new in ((), ("cp1",)):
        seen = replacing_the_ca(cluster, *signed_by_new)
        confirm = ("1" if signed_by_new else "0") * 12
        made = triage.diagnose(cluster.wanted(), seen, recover.Ask(confirm=confirm))
        assert [(one.code, one.found) for one in made.refusals] == [("UnfinishedCA", "cp2 running")]
        assert made.actions == []


def test_restores_the_latest_data() -> None:
    cluster = built(5)
    for name in ("cp1", "cp2", "cp3"):
        cluster.die(name)
    seen = cluster.looks()
    for name, index in (("cp4", 100), ("cp5", 200)):
        look = seen[name]
        assert look
        listed = tuple(
            Member(str(n), f"cp{n}", (), ("u",), False, index=index if f"cp{n}" == name else 0) for n in range(1, 6)
        )
        etcd = dataclasses.replace(look.etcd, answers=True, leader=False, member_id=name[-1])
        seen[name] = dataclasses.replace(look, members=listed, etcd=etcd)
    made = triage.diagnose(cluster.wanted(), seen, recover.Ask(confirm=ID))
    assert (made.restores, made.subjects(recover.REJOIN)) == ("cp5", ["cp4"])
    made = triage.diagnose(cluster.wanted(), seen, recover.Ask(confirm=ID, survivor="cp4"))
    assert (made.restores, made.subjects(recover.REJOIN)) == ("cp4", ["cp5"])
    made = triage.diagnose(cluster.wanted(), seen, recover.Ask(confirm=ID, survivor="cp1"))
    assert [(one.found, one.expected) for one in made.refusals] == [("cp1", "one of cp5, cp4")]


def test_no_restore_while_enough_members_have_data() -> None:
    cluster = built()
    seen = {
        name: look
        and dataclasses.replace(
            look, api_answers=False, members=(), etcd=dataclasses.replace(look.etcd, answers=False, leader=False)
        )
        for name, look in cluster.looks().items()
    }
    made = triage.diagnose(cluster.wanted(), seen, recover.Ask(confirm=ID))
    assert codes(made) == {"EtcdQuorum"}
    made = triage.diagnose(cluster.wanted(), seen, recover.Ask(confirm=ID, snapshot=True))
    assert not made.refusals
    assert made.restores == "cp1"
    assert made.subjects(recover.REJOIN) == ["cp2", "cp3"]


def test_load_balancer_with_a_dead_server_is_reported() -> None:
    cluster = built()
    cluster.die("cp1")
    cluster.pass_time()
    addresses = tuple(cluster.hosts[name].address for name in ("cp1", "cp2", "cp3"))
    wanted = dataclasses.replace(cluster.wanted(), load_balancers=frozenset({"lb1", "lb2"}))
    wanted = dataclasses.replace(wanted, scope=wanted.scope | {"lb1", "lb2"})
    seen = {**cluster.looks(), "lb1": build.Observation("lb1", "10.0.1.1", back_ends=addresses), "lb2": None}
    made = triage.diagnose(wanted, seen, recover.Ask())
    assert kinds(made) == {"cp1": recover.DEAD, "lb1": recover.LOAD_BALANCER, "lb2": recover.UNREACHABLE}
    assert "10.0.0.11" in next(case.evidence for case in made.cases if case.subject == "lb1")
    assert made.skipped_hosts == {"cp1", "lb2"}
    assert sorted(error.host for error in recover_outcome.found_by(made, ()).problems) == ["cp1", "lb2"]


def test_faulty_clocks_disks_and_certificates_are_reported() -> None:
    cluster = built()
    seen = dict(cluster.looks())
    for name, moment, free in (("cp1", 0.0, 20000), ("cp2", 0.0, 3), ("cp3", 600.0, 20000), ("w1", 0.0, 20000)):
        look = seen[name]
        assert look
        machine = {"time": moment, "disks": {"/var/lib/etcd": {"free_mb": free, "size_mb": 40000}}}
        seen[name] = dataclasses.replace(look, machine=machine)
    ended = (("/etc/kubernetes/pki/ca.crt", "one that ended", "one that is valid", "Renew it.", "Expired"),)
    look = seen["w1"]
    assert look
    seen["w1"] = dataclasses.replace(look, unusable=ended)
    made = recover.Recovery()
    recover.check_machines(recover.Examination(cluster.wanted(), seen, recover.Ask(), made), 0.0)
    told = {case.subject: case.evidence for case in made.cases}
    assert "disk: found 3 MB free" in told["cp2"]
    assert "clock: found 600 s ahead" in told["cp3"]
    assert "ca.crt: found one that ended" in told["w1"]
    assert not any(case.repaired for case in made.cases)


@pytest.mark.parametrize("cause", ["CertificateExpired", "Swap"])
def test_cause_of_a_silent_cluster_is_reported_instead_of_a_restore(cause: str) -> None:
    """After a reboot of all hosts, swap or expired certificates look like a lost quorum."""
    cluster = built()
    seen = dict(cluster.looks())
    for name in cluster.control_plane:
        look = seen[name]
        assert look
        etcd = dataclasses.replace(look.etcd, answers=False, leader=False)
        seen[name] = dataclasses.replace(look, api_answers=False, members=(), etcd=etcd)
    silent = triage.diagnose(cluster.wanted(), seen, recover.Ask())
    assert codes(silent) == {"Confirmation"}
    expired = [Problem("cp1", "certificates", "apiserver", "valid ones", "Renew them.", cause)]
    if cause == "Swap":
        expired = []
        look = seen["cp1"]
        assert look
        machine = {"time": 0.0, "swap": ["/dev/sda2"]}
        seen["cp1"] = dataclasses.replace(look, machine=machine, preparation={"differences": ["swap"]})
    made = triage.diagnose(cluster.wanted(), seen, recover.Ask(), expired=expired)
    assert (codes(made), kinds(made), made.actions) == ({cause}, {"cp1": recover.UNHEALTHY}, [])
    # A cluster that has really lost its quorum can still be restored.
    asked = recover.Ask(confirm=silent.cluster_id)
    assert codes(triage.diagnose(cluster.wanted(), seen, asked, expired=expired)) == {"EtcdQuorum"}


def test_expired_certificate_stops_a_repair_before_it_begins() -> None:
    cluster = built()
    expired = Problem("w1", "certificates", "kubelet", "valid ones", "Renew them.", "CertificateExpired")
    made = triage.diagnose(cluster.wanted(), cluster.looks(), recover.Ask(), expired=[expired])
    assert codes(made) == {"CertificateExpired"}


def test_no_cluster_is_an_error() -> None:
    bare = SimulatedCluster()
    made = triage.diagnose(bare.wanted(), bare.looks(), recover.Ask())
    assert codes(made) == {"NoCluster"}


def test_errors_of_site_yml_are_reported_first() -> None:
    cluster = built()
    cluster.die("cp1")
    cluster.pass_time()
    seen = cluster.looks()
    look = seen["w1"]
    assert look
    seen["w1"] = dataclasses.replace(
        look, unusable=(("ca.crt", "one that ended", "one that is valid", "Renew it.", "Expired"),)
    )
    made = triage.diagnose(cluster.wanted(), seen, recover.Ask())
    assert "w1: ca.crt: found one that ended" in describe(made.refusals)


def test_cluster_id() -> None:
    cluster = built()
    assert cluster.diagnose().cluster_id == pki.cluster_id(cluster.hosts["cp1"].ca)


# Etcd hosts.


def external() -> SimulatedEtcdHosts:
    cluster = SimulatedEtcdHosts()
    for _round in range(3):
        cluster.run()
    assert all(map(cluster.is_complete, cluster.hosts))
    cluster.hosts["etcd2"].files.add(CA_KEY)  # the one that signed may be lost
    return cluster


def judge(cluster: SimulatedEtcdHosts, **asked: Any) -> recover.Recovery:
    seen = {name: cluster.look(name) for name in (CONTROL_PLANE, *cluster.hosts)}
    return triage.diagnose(cluster.wanted(), seen, recover.Ask(**asked))


def mend(cluster: SimulatedEtcdHosts, made: recover.Recovery) -> None:
    assert not made.refusals, describe(made.refusals)
    for action in made.actions:
        if action.kind == recover.REMOVE_MEMBER:
            del cluster.members[action.subject]
        elif action.kind == recover.WIPE:
            cluster.hosts[action.on].data = None
            cluster.hosts[action.on].files.discard(constants.ETCD_MANIFEST)
    cluster.settle()
    for _round in range(2):
        cluster.run(frozenset((CONTROL_PLANE, *cluster.hosts)) - made.skipped_hosts)


def test_dead_etcd_host_is_removed() -> None:
    cluster = external()
    cluster.hosts["etcd1"].up = False
    made = judge(cluster)
    assert kinds(made) == {"etcd1": recover.DEAD}
    assert steps(made) == [recover.SNAPSHOT, recover.REMOVE_MEMBER, recover.BUILD]
    assert (made.api_host, made.etcd_host, made.skipped_hosts) == (CONTROL_PLANE, "etcd2", {"etcd1"})


@pytest.mark.parametrize("bare", [True, False])
def test_etcd_host_without_data_joins_again(bare: bool) -> None:
    cluster = external()
    host = cluster.hosts["etcd1"]
    host.data = None
    if bare:
        host.files, host.service_manager, host.ca = set(), False, None
    made = judge(cluster)
    assert kinds(made) == {"etcd1": recover.REINSTALLED if bare else recover.DATA_LOST}
    assert made.kept == {CONTROL_PLANE, *cluster.hosts} - {"etcd1"}
    mend(cluster, made)
    assert all(map(cluster.is_complete, cluster.hosts))
    assert judge(cluster).cases == []


def test_ports_of_the_own_kubelet_are_no_error() -> None:
    cluster = external()
    cluster.hosts["etcd1"].data = None
    seen = {name: cluster.look(name) for name in (CONTROL_PLANE, *cluster.hosts)}
    look = seen["etcd1"]
    assert look
    seen["etcd1"] = dataclasses.replace(look, machine={"time": 0.0, "listening": [10248, 10250]})
    made = triage.diagnose(cluster.wanted(), seen, recover.Ask())
    assert steps(made) == [recover.SNAPSHOT, recover.REMOVE_MEMBER, recover.WIPE, recover.BUILD]
    assert not made.refusals, describe(made.refusals)


def test_restores_etcd_on_an_etcd_host() -> None:
    cluster = external()
    for name in ("etcd1", "etcd2"):
        cluster.hosts[name].up = False
    made = judge(cluster)
    assert kinds(made) == {"etcd": recover.QUORUM_LOST}
    made = judge(cluster, confirm=made.cluster_id)
    assert (made.restores, steps(made)) == ("etcd3", [recover.RESTORE, recover.BUILD])


def test_next_run_starts_api_servers_after_an_interrupted_restore() -> None:
    cluster = external()
    seen = {name: cluster.look(name) for name in (CONTROL_PLANE, *cluster.hosts)}
    look = seen[CONTROL_PLANE]
    assert look
    seen[CONTROL_PLANE] = dataclasses.replace(look, files=look.files - {API_SERVER}, api_answers=False, nodes={})
    made = triage.diagnose(cluster.wanted(), seen, recover.Ask())
    assert kinds(made) == {CONTROL_PLANE: recover.INTERRUPTED_RESTORE}
    assert steps(made) == [recover.START, recover.BUILD]


def test_missing_admin_permissions_are_an_error() -> None:
    cluster = external()
    seen = {name: cluster.look(name) for name in (CONTROL_PLANE, *cluster.hosts)}
    look = seen[CONTROL_PLANE]
    assert look
    seen[CONTROL_PLANE] = dataclasses.replace(look, api_answers=False, api_forbids=True, nodes={})
    made = triage.diagnose(cluster.wanted(), seen, recover.Ask())
    assert made.actions == []
    assert codes(made) == {"AdminPermissions"}


def test_no_api_server_is_an_error() -> None:
    cluster = external()
    seen = {name: cluster.look(name) for name in (CONTROL_PLANE, *cluster.hosts)}
    look = seen[CONTROL_PLANE]
    assert look
    seen[CONTROL_PLANE] = dataclasses.replace(look, api_answers=False, nodes={})
    made = triage.diagnose(cluster.wanted(), seen, recover.Ask())
    assert made.actions == []
    (problem,) = made.refusals
    assert problem.code == "NoAPIServer"
    assert "etcd has a quorum (seen from etcd" in problem.found
    assert problem.action.startswith(build.WAIT)


def test_repair_is_refused_if_a_reinstalled_host_cannot_download() -> None:
    """Otherwise, the run would remove its member and its node, and then site.yml would refuse."""
    cluster = built()
    cluster.reinstall("cp1")
    seen = cluster.looks()
    look = seen["cp1"]
    assert look
    seen["cp1"] = dataclasses.replace(look, unavailable={"kubeadm": "https://mirror.example.com"})
    made = triage.diagnose(cluster.wanted(), seen, recover.Ask())
    assert codes(made) == {"PackageRepository"}
    assert recover.text(cluster.wanted(), made, apply=False).count("[PackageRepository]") == 1


def test_rejected_flags_stop_a_restore() -> None:
    cluster = built()
    cluster.die("cp1")
    cluster.die("cp2")
    seen = cluster.looks()
    look = seen["cp3"]
    assert look
    assert codes(triage.diagnose(cluster.wanted(), seen, recover.Ask(confirm=ID))) == set()
    seen["cp3"] = dataclasses.replace(look, control_plane={"rejected": {"kube-apiserver": "unknown flag: --x"}})
    assert codes(triage.diagnose(cluster.wanted(), seen, recover.Ask(confirm=ID))) == {"UnsupportedSetting"}


def test_diagnosis_does_not_advise_what_the_repair_runs_itself() -> None:
    cluster = built()
    cluster.leave_unstarted(learner=True)
    made = triage.diagnose(cluster.wanted(), cluster.looks(), recover.Ask())
    made.findings = [
        Finding(FAIL, Problem("cp1", "servers of HAProxy", "none", "three", "Run site.yml.", "LoadBalancer"))
    ]
    (line,) = (line for line in recover.text(cluster.wanted(), made).splitlines() if "HAProxy" in line)
    assert line.endswith("The repair runs site.yml.")
