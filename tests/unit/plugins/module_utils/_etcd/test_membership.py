# SPDX-License-Identifier: GPL-3.0-or-later
"""Which changes of members are allowed: no allowed change costs the cluster its quorum."""

from __future__ import annotations

from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.membership import Add, Change, Move, Promote, Remove

URL = "https://10.0.0.99:2380"


def member(number: int, *, healthy: bool = True, learner: bool = False, started: bool = True) -> Member:
    return Member(
        id=str(2**63 + number),
        name=f"m{number}" if started else "",
        peer_urls=(f"https://10.0.0.{number}:2380",),
        client_urls=(f"https://10.0.0.{number}:2379",) if started else (),
        learner=learner,
        healthy=healthy and started,
    )


kinds = st.tuples(st.sampled_from((True, True, False)), st.sampled_from((False, False, True)), st.booleans())
memberships = st.lists(kinds, min_size=1, max_size=7).map(
    lambda found: [
        member(number, healthy=healthy, learner=learner, started=healthy or started)
        for number, (healthy, learner, started) in enumerate(found)
    ]
)


@st.composite
def changes(draw: st.DrawFn) -> tuple[list[Member], Change]:
    found = draw(memberships)
    one = draw(st.sampled_from(found))
    change = draw(
        st.sampled_from([Add((URL,), True), Add((URL,), False), Promote(one), Remove(one), Move(one, (URL,))])
    )
    return found, change


def has_quorum(members: list[Member]) -> bool:
    """Whether the healthy voters are a majority. Counts them one by one, unlike the tested code."""
    return sum(1 if one.healthy else -1 for one in members if not one.learner) > 0


def worst(change: Change, members: list[Member]) -> list[Member]:
    """The members after the change, while the new or moved member does not answer yet."""
    others = [one for one in members if isinstance(change, Add) or one.id != change.member.id]
    if isinstance(change, Add):
        return [*others, member(99, started=False, learner=change.learner)]
    if isinstance(change, Promote):
        return [*others, replace(change.member, learner=False)]
    if isinstance(change, Move) and len(membership.voters(members)) > 1:
        return [*others, replace(change.member, healthy=False)]
    return others if isinstance(change, Remove) else members


@given(changes())
def test_allowed_change_keeps_the_quorum(situation: tuple[list[Member], Change]) -> None:
    members, change = situation
    if membership.problem(change, members, "host") is None:
        assert has_quorum(members)
        assert has_quorum(worst(change, members))


@given(changes())
def test_no_change_is_allowed_without_a_quorum(situation: tuple[list[Member], Change]) -> None:
    members, change = situation
    if not has_quorum(members):
        problem = membership.problem(change, members, "host")
        assert problem
        assert problem.code == "EtcdQuorum"


@pytest.mark.parametrize(
    ("change", "members"),
    [
        (Remove(member(2, healthy=False)), [member(0), member(1), member(2, healthy=False)]),
        (Remove(member(2)), [member(0), member(1), member(2)]),
        (Remove(member(2, learner=True, started=False)), [member(0), member(2, learner=True, started=False)]),
        (Add((URL,), True), [member(0)]),
        (Add((URL,), False), [member(0), member(1), member(2)]),
        (Promote(member(1, learner=True)), [member(0), member(1, learner=True)]),
        (Promote(replace(member(1, learner=True), index=900)), [replace(member(0), index=1000)]),
        (Promote(member(3, learner=True)), [member(0), member(1), member(2, healthy=False), member(3, learner=True)]),
        (Move(member(0), (URL,)), [member(0)]),
        (Move(member(2, healthy=False), (URL,)), [member(0), member(1), member(2, healthy=False)]),
    ],
    ids=str,
)
def test_safe_change_is_allowed(change: Change, members: list[Member]) -> None:
    assert membership.problem(change, members, "host") is None


@pytest.mark.parametrize(
    ("change", "members", "found", "code"),
    [
        (Remove(member(1)), [member(0), member(1)], "1 after the removal of m1", "EtcdVoters"),
        (
            Remove(member(0)),
            [member(0), member(1), member(2, healthy=False)],
            "1 healthy of 2 voters after",
            "EtcdQuorum",
        ),
        (Add((URL,), True), [member(0), member(1), member(2, healthy=False)], "m2 not healthy", "EtcdMemberUnhealthy"),
        (Add((URL,), True), [member(0), member(1, learner=True)], "the learner m1", "EtcdLearner"),
        (Add((URL,), False), [member(0)], "1 healthy of 2 voters", "EtcdQuorum"),
        (Promote(member(1)), [member(0), member(1)], "a voter, healthy", "EtcdMemberUnhealthy"),
        (
            Promote(member(1, learner=True, started=False)),
            [member(0), member(1, learner=True, started=False)],
            "a learner, not started",
            "EtcdMemberUnhealthy",
        ),
        (
            Promote(replace(member(1, learner=True), index=899)),
            [replace(member(0), index=1000), replace(member(1, learner=True), index=899)],
            "a learner with 899 of 1000 log entries",
            "EtcdLearner",
        ),
        (Move(member(0), ("https://10.0.0.1:2380",)), [member(0), member(1)], "URLs of m1", "EtcdPeerURL"),
        (Move(member(0), (URL,)), [member(0), member(1)], "1 healthy of 2 voters while m0 moves", "EtcdQuorum"),
        (Move(member(1, learner=True), (URL,)), [member(0), member(1, learner=True)], "a learner", "EtcdLearner"),
    ],
    ids=str,
)
def test_error_has_the_numbers(change: Change, members: list[Member], found: str, code: str) -> None:
    problem = membership.problem(change, members, "host")
    assert problem
    assert problem.found.startswith(found)
    assert problem.code == code


@pytest.mark.parametrize(
    ("members", "advice"),
    [
        ([member(0), member(1)], "Add a third member"),
        ([member(0), member(1, healthy=False)], "Start the other members"),
        ([member(0), member(1), member(2, healthy=False)], "Start the other members"),
    ],
)
def test_refused_restart_names_a_step_that_helps(members: list[Member], advice: str) -> None:
    problem = membership.restart_problem("m0", members)
    assert problem
    assert advice in problem.action


def test_single_voter_is_allowed_on_request() -> None:
    members = [member(0), member(1)]
    assert membership.problem(Remove(members[1]), members, "host", least_voters=1) is None


@given(memberships)
def test_member_is_found_by_id_name_or_address(members: list[Member]) -> None:
    for one in members:
        assert membership.find(members, member_id=one.id) == one
        assert membership.find(members, peer_urls=[one.peer_urls[0].replace(":2380", "")]) == one
        if one.name:
            assert membership.find(members, name=one.name, peer_urls=["https://10.0.0.200:2380"]) == one
        else:
            assert membership.find(members, name="m200", peer_urls=one.peer_urls) == one
    assert membership.find(members, name="") is None
    assert membership.find(members, name="m200", peer_urls=["https://10.0.0.200:2380"]) is None


@given(st.permutations([replace(member(1), name="m2"), replace(member(2), name="m1")]))
def test_name_decides_if_two_hosts_have_swapped_their_addresses(members: list[Member]) -> None:
    """This does not depend on the order of the member list."""
    for name in ("m1", "m2"):
        found = membership.find(members, name=name, peer_urls=[f"https://10.0.0.{name[1]}:2380"])
        assert found
        assert found.name == name


def test_member_with_another_name_at_the_same_address_is_an_error() -> None:
    members = [member(1), member(2)]
    assert membership.find(members, name="m9", peer_urls=members[1].peer_urls) is None
    problem = membership.problem(Add(members[1].peer_urls, True), members, "m9")
    assert problem
    assert (problem.found, problem.code) == ("URLs of m2", "EtcdPeerURL")


def test_member_is_found_by_its_port_and_ipv6_address() -> None:
    one = replace(member(1, started=False), peer_urls=("https://[2001:db8::2]:12380",))
    assert membership.find([one], name="m1", peer_urls=[membership.peer_url("2001:db8::2", 12380)]) == one
    assert membership.find([one], name="m1", peer_urls=[membership.peer_url("2001:db8::2")]) is None
    assert membership.find([member(11, started=False)], peer_urls=["https://10.0.0.1:2380"]) is None
