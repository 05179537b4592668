# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan for etcd hosts: properties over generated states, then each error and warning by example."""

from __future__ import annotations

import dataclasses
import random
from collections.abc import Mapping
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, describe
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.etcd_settings import EtcdSettings
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.machine_needs import Needs
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import build, site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import EtcdLook, Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import etcd_hosts
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_etcd_hosts import (
    CA_CERTIFICATE,
    CA_KEY,
    CONTROL_PLANE,
    SimulatedEtcdHosts,
)

HOSTS = ("etcd1", "etcd2", "etcd3")
Looks = dict[str, "Observation | None"]


def built(size: int = 3) -> SimulatedEtcdHosts:
    """A running etcd with a Kubernetes cluster."""
    etcd = SimulatedEtcdHosts(size)
    etcd.run()
    assert etcd.initialised
    return etcd


def looks(etcd: SimulatedEtcdHosts) -> Looks:
    return {name: etcd.look(name) for name in (CONTROL_PLANE, *etcd.hosts)}


def changed(seen: Looks, host: str, **values: Any) -> Looks:
    """The same with changes on one host. Names that begin with ``its_`` are fields of its member."""
    look = seen[host]
    assert look is not None
    of_member = {name[len("its_") :]: value for name, value in values.items() if name.startswith("its_")}
    others = {name: value for name, value in values.items() if not name.startswith("its_")}
    member = dataclasses.replace(look.etcd, **of_member)
    return {**seen, host: dataclasses.replace(look, etcd=member, **others)}


def decide(simulated: SimulatedEtcdHosts, seen: Looks, **wanted: Any) -> build.Plan:
    return site.make(dataclasses.replace(simulated.wanted(), **wanted), seen)


def only(made: build.Plan, code: str, subject: str | None = None) -> Problem:
    """The only error, which has this code."""
    (problem,) = made.refusals
    assert (problem.code, problem.subject) == (code, subject or problem.subject)
    return problem


def refused_member(made: build.Plan) -> str:
    """The host of the only error, which is about its etcd member."""
    (problem,) = made.refusals
    assert problem.subject == "etcd member"
    return problem.host


def warned(made: build.Plan, code: str) -> Problem:
    (problem,) = (problem for problem in made.warnings if problem.code == code)
    return problem


def actions(made: build.Plan) -> dict[str, str]:
    return {host: step.action for host, step in made.steps.items() if step.role == build.ETCD_MEMBER}


# Generated situations.


@st.composite
def members(draw: st.DrawFn) -> tuple[Member, ...]:
    found = []
    for number, kind in enumerate(
        draw(st.lists(st.sampled_from(["whole", "unwell", "unstarted", "born", "learner"]), max_size=4))
    ):
        address, started = f"https://10.0.1.{number + 1}", kind in ("whole", "unwell", "learner")
        found.append(
            Member(
                id=str(100 + number),
                name="" if kind == "unstarted" else f"etcd{number + 1}",
                peer_urls=(f"{address}:2380",),
                client_urls=(f"{address}:2379",) if started else (),
                learner=kind == "learner",
                healthy=kind == "whole",
            )
        )
    return tuple(found)


CLUSTERS = st.sampled_from(("", "7", "7", "8"))
INITIAL = st.sampled_from(
    (
        "",
        "etcd1=https://10.0.1.1:2380,etcd2=https://10.0.1.2:2380,etcd3=https://10.0.1.3:2380",
        "etcd1=https://10.0.1.1:2380",
        "other=https://10.9.9.9:2380",
    )
)
STATES = st.sampled_from(("new", "existing"))
FILES = st.sampled_from(
    (
        frozenset[str](),
        frozenset((CA_CERTIFICATE,)),
        frozenset((CA_CERTIFICATE, CA_KEY)),
        frozenset((CA_KEY,)),
        frozenset(pki.ETCD_HOST_FILES),
        frozenset((*pki.ETCD_HOST_FILES, CA_KEY, constants.ETCD_MANIFEST)),
        frozenset((constants.KUBELET_CONF,)),
    )
)


@st.composite
def etcd_looks(draw: st.DrawFn, name: str, listed: tuple[Member, ...]) -> Observation | None:
    if not draw(st.integers(0, 7)):
        return None
    files, answers, data = draw(FILES), draw(st.booleans()), draw(st.booleans())
    initial = draw(INITIAL) if constants.ETCD_MANIFEST in files else ""
    return Observation(
        node_name=name,
        address=f"10.0.1.{name[-1]}",
        files=files,
        public_keys={CA_CERTIFICATE: draw(st.sampled_from(("a", "a", "b")))} if CA_CERTIFICATE in files else {},
        members=listed if answers else (),
        etcd=EtcdLook(
            answers=answers,
            leader=answers and draw(st.booleans()),
            cluster_id=draw(CLUSTERS),
            flags={"initial-cluster": initial, "initial-cluster-state": draw(STATES)} if initial else {},
            data=data,
            formed=data and draw(st.booleans()),
            member_id=draw(st.sampled_from(("", f"{99 + int(name[-1])}", "555"))) if data else "",
            data_cluster=draw(INITIAL) if data else "",
            service_manager=draw(st.booleans()),
            ca_in_the_making=draw(st.integers(0, 5)) == 0,
        ),
    )


@st.composite
def situations(draw: st.DrawFn) -> tuple[build.Wanted, Looks]:
    etcd = SimulatedEtcdHosts(draw(st.integers(1, 4)))
    everyone = (CONTROL_PLANE, *etcd.hosts)
    scope = draw(st.none() | st.sets(st.sampled_from(everyone), min_size=1))
    listed = draw(members())
    seen: Looks = {name: draw(etcd_looks(name, listed)) for name in etcd.hosts}
    kind = draw(st.sampled_from(("bare", "bare", "dead", "ran", "endpoint")))
    seen[CONTROL_PLANE] = (
        None
        if kind == "dead"
        else Observation(
            CONTROL_PLANE,
            "10.0.0.1",
            has_run=kind == "ran",
            files=frozenset((constants.KUBELET_CONF,) if kind == "ran" else ()),
            endpoint_answers=kind == "endpoint",
        )
    )
    return etcd.wanted(scope), seen


def said(made: build.Plan, wanted: build.Wanted) -> tuple[Any, ...]:
    """The whole result."""
    etcd = made.etcd
    told = (etcd.authority, etcd.clients, etcd.external(), etcd.places, etcd.initial_cluster)
    return (made.steps, made.api_host, describe(made.refusals), describe(made.warnings), site.text(wanted, made), told)


@given(situations(), st.integers())
def test_order_of_input_does_not_matter(situation: tuple[build.Wanted, Looks], seed: int) -> None:
    wanted, seen = situation
    luck = random.Random(seed)
    other: Looks = dict(luck.sample([*seen.items()], len(seen)))
    for host, look in other.items():
        if look:
            shuffled = tuple(luck.sample(look.members, len(look.members)))
            other[host] = dataclasses.replace(look, members=shuffled)
    names = {
        name: frozenset(luck.sample(sorted(getattr(wanted, name)), len(getattr(wanted, name))))
        for name in ("etcd", "scope")
    }
    mixed = dataclasses.replace(wanted, **names)
    assert said(site.make(wanted, seen), wanted) == said(site.make(mixed, other), mixed)


@given(situations())
def test_first_start_needs_all_hosts_and_no_old_cluster(situation: tuple[build.Wanted, Looks]) -> None:
    wanted, seen = situation
    made = site.make(wanted, seen)
    starts = {host for host, action in actions(made).items() if action == phases.START}
    if made.refusals or not starts:
        return
    assert starts == wanted.etcd
    for look in seen.values():
        assert look is not None
        assert not (look.etcd.formed or any(member.client_urls for member in look.members))
        assert not (look.has_run or look.api_answers or look.endpoint_answers)
    told = {look.etcd.flags.get("initial-cluster") for look in seen.values() if look} - {None}
    assert told <= {made.etcd.initial_cluster}


@given(situations())
def test_members_are_added_only_with_a_quorum(situation: tuple[build.Wanted, Looks]) -> None:
    wanted, seen = situation
    made = site.make(wanted, seen)
    adds = {host for host, action in actions(made).items() if action == phases.ADD}
    if made.refusals or not adds:
        return
    speaking = [look for look in seen.values() if look and look.etcd.answers and look.etcd.leader]
    voters = [member for member in speaking[0].members if not member.learner]
    assert 2 * sum(member.healthy for member in voters) > len(voters)
    for host in adds:
        look = seen[host]
        assert look is not None
        listed = [one for one in speaking[0].members if one.peer_urls == (f"https://{look.address}:2380",)]
        assert not (look.etcd.data and not listed), "over data of another member"
        assert not any(one.started and not one.learner for one in listed), "instead of a voter"


@given(situations())
def test_authority_has_the_key_or_creates_it(situation: tuple[build.Wanted, Looks]) -> None:
    wanted, seen = situation
    made = site.make(wanted, seen)
    authority = made.etcd.authority
    if made.refusals or authority is None:
        return
    pair = frozenset((CA_CERTIFICATE, CA_KEY))
    held = {host: look.files & pair for host, look in seen.items() if look}
    half = {host for host, look in seen.items() if look and look.etcd.ca_in_the_making and held[host] != pair}
    holders = {host for host, files in held.items() if CA_KEY in files} - half
    assert authority in (holders or half or wanted.etcd)
    assert holders or not any(CA_CERTIFICATE in files for host, files in held.items() if host not in half)


# The host that signs certificates.


def test_authority_is_the_host_with_the_key() -> None:
    etcd = SimulatedEtcdHosts()
    etcd.give_ca("etcd2")
    assert etcd.plan().etcd.authority == "etcd2"
    etcd.run()
    assert etcd.created_cas == 0
    assert {host.ca for host in etcd.hosts.values()} == {"sha256:given"}
    assert etcd.plan().etcd.authority == "etcd2"


def test_interrupted_creation_of_the_ca_continues_on_its_host() -> None:
    etcd = SimulatedEtcdHosts()
    etcd.hosts["etcd3"].making_ca = True
    etcd.hosts["etcd3"].files.add(CA_KEY)
    made = etcd.plan()
    assert made.etcd.authority == "etcd3"
    assert not made.refusals
    etcd.give_ca("etcd2")
    assert etcd.plan().etcd.authority == "etcd2", "an incomplete CA has not signed anything"


def test_copies_of_the_key_are_a_warning() -> None:
    etcd = built()
    etcd.hosts["etcd3"].files.add(CA_KEY)
    made = etcd.plan()
    assert not made.refusals
    problem = warned(made, "CAKeyCopies")
    assert (problem.host, problem.subject, problem.found) == (CLUSTER, CA_KEY, "on etcd1, etcd3")


def test_different_etcd_cas_are_an_error() -> None:
    etcd = built()
    seen = changed(looks(etcd), "etcd2", public_keys={CA_CERTIFICATE: "sha256:other"})
    problem = only(decide(etcd, seen), "DifferentKeys", CA_CERTIFICATE)
    assert problem.found == "public key sha256:1… on cp1, etcd1, etcd3; public key sha256:other… on etcd2"


def test_other_etcd_ca_on_a_control_plane_is_an_error() -> None:
    etcd = SimulatedEtcdHosts()
    etcd.give_ca("etcd1")
    seen = looks(etcd)
    seen = changed(seen, CONTROL_PLANE, files=frozenset((CA_CERTIFICATE,)), public_keys={CA_CERTIFICATE: "sha256:old"})
    assert "sha256:old… on cp1" in only(decide(etcd, seen), "DifferentKeys", CA_CERTIFICATE).found


def test_key_without_certificate_is_an_error() -> None:
    etcd = SimulatedEtcdHosts()
    etcd.hosts["etcd2"].files.add(CA_KEY)
    problem = only(etcd.plan(), "MissingCA", CA_KEY)
    assert (problem.host, problem.expected) == ("etcd2", CA_CERTIFICATE)


def test_missing_key_is_an_error_only_if_it_has_to_sign() -> None:
    etcd = built()
    etcd.hosts["etcd1"].files.remove(CA_KEY)
    assert not etcd.plan().refusals, "no host needs a certificate"
    etcd.grow()
    problem = only(etcd.plan(), "MissingCAKey", CA_KEY)
    assert problem.found == "no key on etcd1, etcd2, etcd3"
    assert problem.expected.endswith(" for etcd4")


def test_key_may_be_on_an_unreachable_host() -> None:
    etcd = built(5)
    etcd.hosts["etcd1"].up = False
    etcd.control_plane.files -= {*pki.ETCD_CLIENT_FILES}
    etcd.initialised = False
    etcd.control_plane.files.clear()
    problem = only(etcd.plan({CONTROL_PLANE, "etcd2", "etcd3", "etcd4", "etcd5"}), "MissingCAKey", CA_KEY)
    assert "no answer from etcd1" in problem.found


def test_first_control_plane_needs_a_client_certificate() -> None:
    etcd = SimulatedEtcdHosts()
    assert etcd.plan().etcd.clients == [CONTROL_PLANE]
    etcd.run()
    assert etcd.plan().etcd.clients == []


def test_unreadable_client_certificate_is_replaced() -> None:
    etcd = SimulatedEtcdHosts()
    etcd.run(set(etcd.hosts))
    etcd.control_plane.files |= {*pki.ETCD_CLIENT_FILES}
    etcd.control_plane.ca = etcd.hosts["etcd1"].ca
    cut = (str(pki.ETCD_CLIENT.private), "no content", "a complete file", "Restore it.", "UnreadableFile")
    seen = changed(looks(etcd), CONTROL_PLANE, unusable=(cut,))
    made = decide(etcd, seen)
    assert not made.refusals
    assert made.etcd.clients == [CONTROL_PLANE]


def test_incomplete_certificates_of_etcd_hosts_are_replaced() -> None:
    etcd = SimulatedEtcdHosts()
    etcd.give_ca("etcd1")
    seen = looks(etcd)
    seen = changed(
        seen,
        "etcd2",
        unusable=((pki.ETCD_HOST_FILES[0], "no content", "a complete file", "Restore it.", "UnreadableFile"),),
    )
    assert not decide(etcd, seen).refusals
    seen = changed(
        seen, "etcd2", unusable=((CA_CERTIFICATE, "no content", "a complete file", "Restore it.", "UnreadableFile"),)
    )
    assert only(decide(etcd, seen), "UnreadableFile", CA_CERTIFICATE).host == "etcd2"


# The first start.


def test_first_start_is_the_same_on_all_hosts() -> None:
    made = SimulatedEtcdHosts().plan()
    assert actions(made) == dict.fromkeys(HOSTS, phases.START)
    assert made.etcd.initial_cluster == ",".join(f"etcd{n}=https://10.0.1.{n}:2380" for n in (1, 2, 3))
    authority, certificate, key = pki.ETCD_CLIENT_FILES
    assert made.etcd.external() == {
        "endpoints": [f"https://10.0.1.{n}:2379" for n in (1, 2, 3)],
        "caFile": authority,
        "certFile": certificate,
        "keyFile": key,
    }


def test_first_start_needs_all_hosts_in_the_run() -> None:
    etcd = SimulatedEtcdHosts()
    problem = only(etcd.plan({"etcd1", "etcd3"}), "EtcdHostLeftOut")
    assert problem.found.startswith("etcd2 left out")


def test_first_start_needs_no_control_plane_in_the_run() -> None:
    etcd = SimulatedEtcdHosts()
    made = etcd.plan({*HOSTS})
    assert not made.refusals
    assert actions(made) == dict.fromkeys(HOSTS, phases.START)


@pytest.mark.parametrize(
    ("sign", "said_of_it"),
    [
        (
            {"has_run": True, "files": frozenset((constants.KUBELET_CONF,))},
            "a control plane (cp1)",
        ),
        ({"endpoint_answers": True}, "an API server at the endpoint (cp1)"),
        ({"api_answers": True}, "an API server (cp1)"),
    ],
    ids=["has run", "endpoint", "API server"],
)
def test_existing_cluster_prevents_the_first_start(sign: dict[str, Any], said_of_it: str) -> None:
    etcd = SimulatedEtcdHosts()
    made = decide(etcd, changed(looks(etcd), CONTROL_PLANE, **sign), scope=frozenset(HOSTS))
    (problem,) = (problem for problem in made.refusals if problem.code == "EtcdDataLost")
    assert said_of_it in problem.found


def test_unreachable_control_plane_prevents_the_first_start() -> None:
    etcd = SimulatedEtcdHosts()
    problem = only(decide(etcd, {**looks(etcd), CONTROL_PLANE: None}, scope=frozenset(HOSTS)), "Unreachable")
    assert problem.found.startswith("no answer from cp1")


def test_interrupted_start_with_other_members_is_an_error() -> None:
    etcd = SimulatedEtcdHosts()
    seen = changed(looks(etcd), "etcd1", its_flags={"initial-cluster": "etcd1=https://10.0.1.1:2380"})
    problem = only(decide(etcd, seen), "ForeignEtcdData", constants.ETCD_MANIFEST)
    assert problem.host == "etcd1"
    assert "etcd1=https://10.0.1.1:2380" in problem.found
    assert problem.expected == etcd.plan().etcd.initial_cluster
    seen = changed(looks(etcd), "etcd2", its_data=True, its_data_cluster="etcd2=https://10.0.1.2:2380")
    assert only(decide(etcd, seen), "ForeignEtcdData", "/var/lib/etcd/member").host == "etcd2"


def test_manifest_of_an_unknown_cluster_is_an_error() -> None:
    etcd = SimulatedEtcdHosts()
    flags = {"initial-cluster": etcd.plan().etcd.initial_cluster, "initial-cluster-state": "existing"}
    problem = only(decide(etcd, changed(looks(etcd), "etcd3", its_flags=flags)), "ForeignEtcdData")
    assert (problem.host, problem.subject) == ("etcd3", constants.ETCD_MANIFEST)


def test_host_without_an_address_is_an_error() -> None:
    etcd = SimulatedEtcdHosts()
    made = decide(etcd, changed(looks(etcd), "etcd2", address=""), needs=Needs(ignored=frozenset(("all",))))
    assert [problem.host for problem in made.refusals if problem.code == "UnknownAddress"] == ["etcd2"]


def test_files_of_a_node_on_an_etcd_host_are_an_error() -> None:
    etcd = SimulatedEtcdHosts()
    problem = only(
        decide(etcd, changed(looks(etcd), "etcd2", files=frozenset((constants.KUBELET_CONF,)))), "LeftoverFiles"
    )
    assert (problem.host, problem.found) == ("etcd2", constants.KUBELET_CONF)


# A running cluster.


def test_empty_host_is_added_to_members_and_endpoints() -> None:
    etcd = built()
    etcd.grow()
    etcd.grow()
    made = etcd.plan({"etcd5"})
    assert not made.refusals
    assert actions(made) == {"etcd5": phases.ADD}
    assert made.etcd.external()["endpoints"] == [f"https://10.0.1.{n}:2379" for n in (1, 2, 3, 5)]


def test_dead_voter_prevents_additions() -> None:
    etcd = built()
    etcd.hosts["etcd2"].up = False
    etcd.grow()
    made = etcd.plan({"etcd4"})
    (problem,) = made.refusals
    assert (problem.host, problem.subject) == ("etcd4", "etcd members")
    assert "etcd2" in problem.found


def test_dead_member_stays_an_endpoint() -> None:
    etcd = built()
    etcd.hosts["etcd2"].up = False
    made = etcd.plan({CONTROL_PLANE})
    assert not made.refusals
    assert "https://10.0.1.2:2379" in made.etcd.external()["endpoints"]


def test_unhealthy_voter_is_a_warning() -> None:
    etcd = built()
    etcd.hosts["etcd2"].files.remove(constants.ETCD_MANIFEST)
    made = etcd.plan()
    assert not made.refusals
    assert actions(made) == dict.fromkeys(HOSTS, phases.NOTHING)
    assert warned(made, "EtcdMemberUnhealthy").subject == "etcd member etcd2"


def test_member_outside_the_inventory_is_a_warning() -> None:
    etcd = built(5)
    seen = looks(etcd)
    del seen["etcd5"]
    made = decide(etcd, seen, etcd=frozenset(etcd.hosts) - {"etcd5"}, scope=frozenset((*HOSTS, "etcd4")))
    assert not made.refusals
    assert warned(made, "NotInInventory").found.startswith("etcd5,")
    assert "https://10.0.1.5:2379" in made.etcd.external()["endpoints"]


def test_lost_data_is_an_error() -> None:
    etcd = built()
    etcd.hosts["etcd2"].data = None
    assert only(etcd.plan(), "EtcdDataLost").host == "etcd2"


def test_empty_database_counts_as_lost_data() -> None:
    """etcd creates an empty database, or a log with only its own ID, before it stops."""
    etcd = built()
    etcd2 = looks(etcd)["etcd2"]
    assert etcd2 is not None
    for member_id in ("", etcd2.etcd.member_id):
        seen = changed(looks(etcd), "etcd2", its_answers=False, its_formed=False, its_member_id=member_id)
        assert refused_member(decide(etcd, seen)) == "etcd2"


@pytest.mark.parametrize("shown", ["its_without_log", "its_log_cut"])
def test_incomplete_data_is_an_error(shown: str) -> None:
    """A voter that starts without data leaves an empty database."""
    etcd = built()
    seen = changed(looks(etcd), "etcd2", its_answers=False, its_formed=True, its_member_id="", **{shown: True})
    assert refused_member(decide(etcd, seen)) == "etcd2"


def test_learner_without_data_joins_again() -> None:
    etcd = built()
    etcd.grow()
    etcd.run(killed_before=10)
    etcd.hosts["etcd4"].data = None
    seen = looks(etcd)
    first = seen["etcd1"]
    assert first is not None
    assert [one.learner for one in first.members] == [False, False, False, True]
    made = decide(etcd, seen)
    assert not made.refusals
    assert actions(made)["etcd4"] == phases.ADD


def test_learner_of_another_machine_stops_an_addition() -> None:
    etcd = built()
    etcd.grow()
    learner = Member("77", "", ("https://192.0.2.99:2380",), (), learner=True)
    seen = {
        host: dataclasses.replace(look, members=(*look.members, learner)) if look and look.members else look
        for host, look in looks(etcd).items()
    }
    (problem,) = decide(etcd, seen).refusals
    assert problem.code == "EtcdLearner"
    assert "192.0.2.99" in problem.subject


def test_data_of_another_cluster_is_an_error() -> None:
    etcd = built()
    etcd.grow()
    seen = changed(looks(etcd), "etcd4", its_data=True, its_formed=True, its_cluster_id="255", its_member_id="9")
    problem = only(decide(etcd, seen), "ForeignEtcdData", "/var/lib/etcd/member")
    assert (problem.host, problem.found) == ("etcd4", "the etcd cluster ff")
    assert "etcd1" in problem.expected


def test_data_of_a_removed_member_is_an_error() -> None:
    etcd = built()
    first = looks(etcd)["etcd1"]
    assert first is not None
    etcd.grow()
    own = first.etcd.cluster_id
    seen = changed(looks(etcd), "etcd4", its_data=True, its_formed=True, its_cluster_id=own, its_member_id="9")
    assert [(problem.host, problem.subject) for problem in decide(etcd, seen).refusals] == [
        ("etcd4", "/var/lib/etcd/member")
    ]
    seen = changed(looks(etcd), "etcd2", its_member_id="9")
    del seen["etcd4"]
    made = decide(etcd, seen, etcd=frozenset(HOSTS), scope=frozenset(HOSTS))
    assert [(problem.host, problem.subject) for problem in made.refusals] == [("etcd2", "/var/lib/etcd/member")]


def test_two_running_clusters_are_an_error() -> None:
    etcd = built()
    other = SimulatedEtcdHosts(1)
    other.hosts = {"etcd4": dataclasses.replace(next(iter(other.hosts.values())), name="etcd4", address="10.0.1.4")}
    other.run()
    etcd.grow()
    problem = only(decide(etcd, {**looks(etcd), "etcd4": other.look("etcd4")}), "EtcdClusterMismatch")
    assert "on etcd1, etcd2, etcd3" in problem.found
    assert "on etcd4" in problem.found


def test_manifest_of_another_cluster_is_an_error() -> None:
    etcd = built()
    etcd.grow()
    flags = {"initial-cluster": "etcd4=https://10.0.1.4:2380,x=https://10.9.9.9:2380"}
    problem = only(decide(etcd, changed(looks(etcd), "etcd4", its_flags=flags)), "ForeignEtcdData")
    assert (problem.host, problem.subject) == ("etcd4", constants.ETCD_MANIFEST)


def test_renamed_member_is_an_error() -> None:
    etcd = built()
    made = decide(etcd, changed(looks(etcd), "etcd2", node_name="other"))
    problem = only(made, "FixedSetting", "etcd member at https://10.0.1.2:2380")
    assert (problem.found, problem.expected) == ("etcd2", "other")


def test_other_data_directory_is_an_error() -> None:
    etcd = built()
    flags = {"name": "etcd2", "data-dir": "/srv/etcd"}
    (problem,) = decide(etcd, changed(looks(etcd), "etcd2", its_flags=flags)).refusals
    assert problem.host == "etcd2"
    assert problem.expected.startswith("/srv/etcd,")


def test_lost_quorum_is_an_error_with_the_state_of_each_host() -> None:
    etcd = built()
    etcd.hosts["etcd1"].up = etcd.hosts["etcd3"].up = False
    made = etcd.plan({CONTROL_PLANE})
    (problem,) = (problem for problem in made.refusals if problem.code == "EtcdQuorum")
    assert problem.found == (
        "0 healthy of 3 voters (etcd1: unreachable; etcd2: not running, has data; etcd3: unreachable)"
    )
    assert problem.expected.startswith("2 ")


def test_a_member_without_a_leader_does_not_represent_the_cluster() -> None:
    etcd = built()
    seen = changed({**looks(etcd), "etcd2": None, "etcd3": None}, "etcd1", its_leader=False)
    made = decide(etcd, seen, scope=frozenset((CONTROL_PLANE,)))
    (problem,) = (problem for problem in made.refusals if problem.code == "EtcdQuorum")
    assert "etcd1: running without a leader" in problem.found


def test_data_of_an_old_cluster_is_no_lost_quorum() -> None:
    etcd = SimulatedEtcdHosts()
    seen = changed(
        looks(etcd),
        "etcd2",
        its_data=True,
        its_formed=True,
        its_cluster_id="9",
        its_data_cluster="a=https://10.9.9.9:2380",
    )
    problem = only(decide(etcd, seen), "ForeignEtcdData", "/var/lib/etcd/member")
    assert problem.host == "etcd2"
    assert "a=https://10.9.9.9:2380" in problem.found


@pytest.mark.parametrize(
    ("size", "found"),
    [
        (1, "1, of which 0 can fail"),
        (2, "2, of which 0 can fail, as with 1"),
        (4, "4, of which 1 can fail, as with 3"),
        (6, "6, of which 2 can fail, as with 5"),
    ],
)
def test_even_number_of_etcd_hosts_is_a_warning(size: int, found: str) -> None:
    made = SimulatedEtcdHosts(size).plan()
    assert not made.refusals
    assert warned(made, "EtcdMemberCount").found == found


@pytest.mark.parametrize("size", [3, 5, 7])
def test_odd_number_of_etcd_hosts_is_no_warning(size: int) -> None:
    assert not [problem for problem in SimulatedEtcdHosts(size).plan().warnings if problem.code == "EtcdMemberCount"]


# The configuration of a running Kubernetes cluster.


def recorded(simulated: SimulatedEtcdHosts, record: Mapping[str, Any], **wanted: Any) -> build.Plan:
    return decide(simulated, changed(looks(simulated), CONTROL_PLANE, etcd_record=record), **wanted)


def test_recorded_endpoints_of_another_cluster_are_an_error() -> None:
    made = recorded(built(), {"topology": "external", "endpoints": ["https://10.9.9.9:2379", "https://10.9.9.8:2379"]})
    problem = only(made, "EtcdClusterMismatch")
    assert "https://10.9.9.8:2379, https://10.9.9.9:2379" in problem.expected


def test_old_recorded_endpoints_are_updated() -> None:
    made = recorded(built(), {"topology": "external", "endpoints": ["https://10.0.1.1:2379", "https://10.9.9.8:2379"]})
    assert not made.refusals
    assert made.steps[CONTROL_PLANE].follows


@pytest.mark.parametrize(("record", "external"), [("stacked", True), ("external", False)])
def test_topology_cannot_change(record: str, external: bool) -> None:
    etcd = built()
    stacked = {"external_etcd": False, "etcd": frozenset[str](), "scope": frozenset((CONTROL_PLANE,))}
    wanted: dict[str, Any] = {} if external else stacked
    made = recorded(etcd, {"topology": record, "endpoints": []}, **wanted)
    (problem,) = (problem for problem in made.refusals if problem.subject == "cluster_etcd_topology")
    assert (problem.expected, problem.code) == (record, "FixedSetting")


# Other parts of the plan.


def test_run_for_workers_ignores_etcd() -> None:
    etcd = built()
    for host in etcd.hosts.values():
        host.up = False
    wanted = dataclasses.replace(etcd.wanted(), workers=frozenset(("w1",)), scope=frozenset(("w1",)))
    assert not etcd_hosts.are_asked(wanted)
    decision = etcd_hosts.decide(wanted, {})
    assert (decision.actions, decision.refusals, decision.external()) == ({}, [], {})


def test_text_has_a_line_for_each_etcd_host() -> None:
    etcd = built()
    etcd.grow()
    text = site.text(etcd.wanted(), etcd.plan())
    assert "external etcd" in text
    assert "etcd1  already joined" in text
    assert "etcd4  new etcd member" in text


def test_duplicate_names_and_addresses_are_errors() -> None:
    etcd = SimulatedEtcdHosts()
    made = decide(etcd, changed(looks(etcd), "etcd2", node_name=CONTROL_PLANE, address="10.0.0.1"))
    assert {(problem.host, problem.subject) for problem in made.refusals} == {
        (host, subject) for host in ("cp1", "etcd2") for subject in ("node name", "address")
    }


MACHINE = {
    "hostname": "etcd2",
    "os": "debian 12",
    "kernel": "6.1.0",
    "time": 0.0,
    "addresses": ["10.0.1.2"],
    "default_route": False,
    "listening": [2379, 2381, 10250, 30000],
    "owners": {"2379": "etcd"},
}


def test_ports_of_a_new_etcd_host_must_be_free() -> None:
    etcd = SimulatedEtcdHosts()
    made = decide(etcd, changed(looks(etcd), "etcd2", machine=MACHINE))
    assert [(problem.host, problem.subject) for problem in sorted(made.refusals)] == [
        ("etcd2", "port 10250"),
        ("etcd2", "port 2379"),
        ("etcd2", "port 2381"),
    ]
    seen = changed(looks(etcd), "etcd2", machine=MACHINE, its_service_manager=True)
    assert not decide(etcd, seen).refusals, "its own kubelet uses them"


def test_ports_of_etcd_come_from_the_inventory() -> None:
    etcd = SimulatedEtcdHosts()
    said_of_it = {**etcd.wanted().etcd_settings, "etcd2": EtcdSettings(client_port=23790, peer_port=23800)}
    machine = {**MACHINE, "listening": [2379, 2380, 23800]}
    made = decide(etcd, changed(looks(etcd), "etcd2", machine=machine), etcd_settings=said_of_it)
    assert [problem.subject for problem in made.refusals] == ["port 23800"]
    assert "etcd2=https://10.0.1.2:23800" in made.etcd.initial_cluster
    assert "https://10.0.1.2:23790" in made.etcd.external()["endpoints"]


def test_ipv6_address_has_brackets_in_urls() -> None:
    etcd = SimulatedEtcdHosts(1)
    made = decide(etcd, changed(looks(etcd), "etcd1", address="fd00::1"))
    assert made.etcd.initial_cluster == "etcd1=https://[fd00::1]:2380"
    assert made.etcd.external()["endpoints"] == ["https://[fd00::1]:2379"]


def test_programs_of_etcd_hosts_are_checked() -> None:
    etcd = built()
    programs = {"kubelet": {"path": "/usr/local/bin/kubelet", "version": "1.19.0", "output": "v1.19.0", "held": False}}
    made = decide(etcd, changed(looks(etcd), "etcd2", programs=programs))
    (problem,) = made.refusals
    assert (problem.host, problem.found) == ("etcd2", "v1.19.0")


# The first control plane, after an interrupted kubeadm init.

CUT = (constants.CLUSTER_CA, "no content", "a complete file", "Restore it.", "UnreadableFile")


def begun(etcd: SimulatedEtcdHosts, *more: str) -> Looks:
    """A control plane that lost its power during kubeadm init. Its CA is empty."""
    files = {*pki.CLUSTER_CA.paths, *pki.ETCD_CLIENT_FILES, *more}
    bare = {"api_answers": False, "nodes": {}, "ca": None, "has_run": False, "identity": None}
    seen = {
        name: dataclasses.replace(look, endpoint_answers=False, endpoint_ca=None)
        for name, look in looks(etcd).items()
        if look
    }
    return changed(seen, CONTROL_PLANE, files=frozenset(files), unusable=(CUT,), **bare)


def test_interrupted_init_with_an_empty_ca_continues_if_etcd_is_empty() -> None:
    etcd = SimulatedEtcdHosts()
    etcd.run(frozenset(HOSTS))
    assert etcd.members and not etcd.initialised
    made = decide(etcd, begun(etcd))
    assert not made.refusals, describe(made.refusals)
    assert made.steps[CONTROL_PLANE].action == phases.RESUME


@pytest.mark.parametrize("change", ["keys", "no count", "manifest", "other etcd"])
def test_empty_ca_is_an_error_if_it_may_have_been_used(change: str) -> None:
    etcd = SimulatedEtcdHosts()
    etcd.run(frozenset(HOSTS))
    seen, wanted = begun(etcd, *constants.POD_MANIFESTS[:1] if change == "manifest" else ()), {}
    if change in ("keys", "no count"):
        seen = changed(seen, "etcd2", its_keys=7 if change == "keys" else None)
    if change == "other etcd":
        wanted = {"foreign_etcd": {"endpoints": ["https://10.9.0.1:2379"]}}
    assert constants.CLUSTER_CA in {problem.subject for problem in decide(etcd, seen, **wanted).refusals}


def test_etcd_with_keys_prevents_initialisation() -> None:
    etcd = built()
    seen = changed(begun(etcd), CONTROL_PLANE, files=frozenset(), unusable=())
    problem = only(decide(etcd, seen), "EtcdNotEmpty")
    assert problem.found == "100 keys of a Kubernetes cluster on etcd1, etcd2, etcd3"


@pytest.mark.parametrize("grows", [False, True])
def test_members_without_space_can_get_a_higher_quota_but_no_new_member(grows):
    etcd = built()
    if grows:
        etcd.grow()
    full = {"healthy": False, "error": "memberID:1 alarm:NOSPACE"}
    seen = {
        host: look
        and dataclasses.replace(look, members=tuple(dataclasses.replace(one, **full) for one in look.members))
        for host, look in looks(etcd).items()
    }
    made = decide(etcd, seen, scope=frozenset(etcd.hosts))
    assert {one.code for one in made.refusals} == ({"EtcdAlarm"} if grows else set())
