# SPDX-License-Identifier: GPL-3.0-or-later
"""No change of members puts the quorum at risk, whatever happens during a run.

The simulated etcd accepts every change. These events can occur between two requests of a run:

- Another run changes members.
- An answer is lost or late.
- The run stops for longer than its lock is valid.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import lock as etcd_lock
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.modules.etcd_member import needed
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_etcd import SimulatedEtcd

Options = dict[str, Any]

STOPS = ("freeze", "freeze", "pause")
ANSWERS = ("lost", "late", "dropped")


def goal(**options: Any) -> Options:
    return {"state": "present", "name": "", "id": "", "peer_urls": [], **options}


def goals(number: int) -> list[Options]:
    """The possible options for the member with this number."""
    url = f"https://10.0.0.{number}:2380"
    return [
        goal(name=f"m{number}", state="absent", peer_urls=[url]),
        goal(name=f"m{number}", state="voting", peer_urls=[url]),
        goal(name=f"m{number}", peer_urls=[url]),
    ]


kinds_of_members = ("voter", "voter", "voter", "voter", "dead", "learner", "unstarted")
clusters = st.lists(st.sampled_from(kinds_of_members), min_size=1, max_size=5).filter(
    lambda kinds: not {"voter", "dead"}.isdisjoint(kinds)
)
any_goal = st.integers(0, 4).flatmap(lambda number: st.sampled_from([*goals(number), goals(number)[0]]))


def build(kinds: list[str]) -> SimulatedEtcd:
    etcd = SimulatedEtcd()
    learners = 0
    for number, kind in enumerate(kinds):
        learners += kind in ("learner", "unstarted")
        if kind in ("learner", "unstarted") and learners > 1:
            continue  # etcd allows only one at a time
        etcd.add(
            "" if kind == "unstarted" else f"m{number}",
            number=number,
            learner=kind in ("learner", "unstarted"),
            alive=kind in ("voter", "learner"),
        )
    return etcd


def is_met(etcd: SimulatedEtcd, options: Options) -> bool:
    """Whether the cluster is in the wanted state. Does not use the tested code."""
    found = [one for one in etcd.processes if one.peer_url in options["peer_urls"]]
    if options["state"] == "absent":
        return not found
    return bool(found) and (options["state"] == "present" or not found[0].learner)


def run(etcd: SimulatedEtcd, options: Options, patience: float = 60.0) -> list[membership.Change] | None:
    """One run of the module. Returns None if it failed."""
    try:
        return etcd.client(patience).change(lambda members: needed(options, members), "host")
    except (Refusal, RequestFailed):
        return None


@dataclass
class Interference:
    """Events before some requests, by the number of the request."""

    etcd: SimulatedEtcd
    events: dict[int, tuple[str, Options]]
    requests: int = field(default=0)
    inside: bool = False

    def __call__(self, _method: str) -> None:
        if self.inside:
            return
        kind, options = self.events.get(self.requests, ("", {}))
        self.requests += 1
        if kind in ANSWERS:
            self.etcd.next_change = kind
        elif kind:
            self.inside = True
            if kind == "freeze":
                self.etcd.pass_time(etcd_lock.LIFETIME_SECONDS + 1)
            run(self.etcd, options, patience=5.0)
            self.inside = False


events = st.dictionaries(st.integers(0, 12), st.tuples(st.sampled_from(ANSWERS + STOPS), any_goal), max_size=4)


@given(clusters, any_goal, events)
@settings(max_examples=15 * settings().max_examples)
def test_every_change_keeps_the_quorum(
    kinds: list[str], wanted: Options, happens: dict[int, tuple[str, Options]]
) -> None:
    etcd = build(kinds)
    had_quorum = etcd.has_quorum
    with etcd.reachable():
        etcd.before = Interference(etcd, happens)
        made = run(etcd, wanted)
        if made is not None:
            assert had_quorum
            assert is_met(etcd, wanted)
        etcd.before = lambda _method: None
        etcd.pass_time(60.0)
    assert etcd.unsafe == []
    assert etcd.has_quorum == had_quorum


@pytest.mark.parametrize("moment", range(14))
@pytest.mark.parametrize("first", ["", *ANSWERS])
@pytest.mark.parametrize("kind", ["freeze", "pause"])
def test_two_runs_never_remove_two_of_three_members(first: str, kind: str, moment: int) -> None:
    etcd = build(["voter", "voter", "voter"])
    with etcd.reachable():
        etcd.next_change = first
        etcd.before = Interference(etcd, {moment: (kind, goals(2)[0])})
        run(etcd, goals(1)[0], patience=300.0)
        etcd.pass_time(60.0)
    assert len(etcd.accepted) == 1


@given(clusters, any_goal)
def test_safe_change_is_made_and_returned(kinds: list[str], wanted: Options) -> None:
    etcd = build(kinds)
    met, spare = is_met(etcd, wanted), len(etcd.voters) > 2
    healthy = all(one.alive for one in etcd.voters)
    waits = wanted["state"] != "absent" and any(one.learner for one in etcd.processes)
    with etcd.reachable():
        made = run(etcd, wanted)
    if made is not None:
        assert [change.request[0] for change in made] == [words.split()[0] for words in etcd.accepted]
        assert bool(made) != met
    elif healthy:
        # No process starts for a new member here, so it cannot become a voter.
        assert waits or not met
        assert waits or wanted["state"] == "voting" or (wanted["state"] == "absent" and not spare)


@given(clusters, any_goal)
def test_check_mode_shows_the_first_change_and_makes_none(kinds: list[str], wanted: Options) -> None:
    etcd, twin = build(kinds), build(kinds)
    with etcd.reachable():
        try:
            shown = etcd.client().change(lambda members: needed(wanted, members), "host", check_mode=True)
        except (Refusal, RequestFailed):
            shown = None
        assert etcd.accepted == []
        assert etcd.now == 0
    with twin.reachable():
        made = run(twin, wanted)
    if made is not None:
        assert shown is not None
        assert [str(change) for change in made[:1]] == [str(change) for change in shown]


def test_change_waits_for_a_voter_that_does_not_answer_for_a_moment() -> None:
    etcd = build(["voter", "voter", "voter"])
    etcd.processes[2].alive = False

    def recover(_method: str) -> None:
        etcd.processes[2].alive = etcd.now > 10

    etcd.before = recover
    with etcd.reachable():
        assert run(etcd, goals(4)[2])
    assert 10 < etcd.now < 20


def test_voter_that_does_not_answer_is_an_error_after_seconds() -> None:
    etcd = build(["voter", "voter", "dead"])
    with etcd.reachable(), pytest.raises(Refusal, match="m2 not healthy"):
        etcd.client(300.0).change(lambda members: needed(goals(4)[2], members), "host")
    assert etcd.now < 40


def test_removal_that_needs_more_voters_is_an_error_immediately() -> None:
    etcd = build(["voter", "voter"])
    with etcd.reachable(), pytest.raises(Refusal, match="EtcdVoters"):
        etcd.client(300.0).change(lambda members: needed(goals(1)[0], members), "host")
    assert etcd.now == 0


def test_run_that_waits_for_a_learner_holds_no_lock() -> None:
    """The run of the learner needs the lock to promote it."""
    etcd = build(["voter", "learner"])
    etcd.before = Interference(etcd, {5: ("pause", goals(1)[1])})
    with etcd.reachable():
        assert run(etcd, goals(4)[2])
    assert [words.split()[0] for words in etcd.accepted] == ["promote", "add"]


def test_change_with_a_lost_answer_is_not_repeated() -> None:
    etcd = build(["voter"])
    etcd.next_change = "lost"
    with etcd.reachable():
        made = run(etcd, goals(4)[2])
    assert made
    assert len(made) == len(etcd.accepted) == 1


def test_lock_is_free_after_each_run() -> None:
    etcd = build(["voter", "voter", "voter", "learner"])
    with etcd.reachable():
        assert run(etcd, goals(3)[1])
        assert run(etcd, goals(0)[0])
        assert run(etcd, goals(1)[0])
        assert run(etcd, goals(2)[0]) is None
        with etcd_lock.Lock(etcd.client().ask).held(patience=0):
            pass


def test_lock_can_be_checked_without_taking_it() -> None:
    etcd = build(["voter"])
    with etcd.reachable():
        ask = etcd.client().ask
        with etcd_lock.Lock(ask).held(patience=0), pytest.raises(Refusal, match="EtcdLocked"):
            etcd_lock.Lock(ask).check_free()
        etcd_lock.Lock(ask).check_free()


def test_lock_of_a_stopped_host_expires() -> None:
    etcd = build(["voter"])
    with etcd.reachable():
        ask = etcd.client().ask
        with etcd_lock.Lock(ask).held(patience=0, expires=True):
            pass
        with pytest.raises(Refusal, match="EtcdLocked"):
            etcd_lock.Lock(ask).check_free()
        etcd.pass_time(etcd_lock.LIFETIME_SECONDS)
        etcd_lock.Lock(ask).check_free()


def test_addition_waits_for_several_learners_one_after_the_other() -> None:
    """If five control planes join at the same time, the last one waits for all others."""
    etcd = build(["voter", "learner"])
    with etcd.reachable():

        def next_learner_after_50_seconds(_method: str) -> None:
            count = len(etcd.processes)
            if etcd.now > 50.0 * (count - 1) and count < 5:
                etcd.processes[-1].learner = False
                etcd.add(f"m{count}", number=count, learner=True)
            elif etcd.now > 50.0 * (count - 1):
                etcd.processes[-1].learner = False

        etcd.before = next_learner_after_50_seconds
        assert run(etcd, goal(peer_urls=["https://10.0.0.9:2380"]), patience=60.0) is not None
    assert etcd.now > 150.0


def test_addition_waits_for_one_learner_only_until_the_timeout() -> None:
    etcd = build(["voter", "learner"])
    with etcd.reachable():
        assert run(etcd, goal(peer_urls=["https://10.0.0.9:2380"]), patience=60.0) is None
    assert 60.0 <= etcd.now < 62.0
