# SPDX-License-Identifier: GPL-3.0-or-later
"""Which restarts and changes are allowed while members differ, or do not reach each other."""

from __future__ import annotations

import itertools

from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import agreement, membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member


def member(number, **values):
    return Member(str(number), f"m{number}", (f"https://m{number}:2380",), ("url",), False, healthy=True, **values)


@given(st.lists(st.integers(0, 3), min_size=2, max_size=5), st.sets(st.integers(1, 3)))
def test_only_a_quorum_with_the_objects_outvotes_others(data, with_objects):
    members = [member(n, data_group=group, has_objects=group in with_objects) for n, group in enumerate(data)]
    differ = len({*data} - {0}) > 1
    assert bool(agreement.problems(members)) == differ
    for outvoted in agreement.outvoted(members):
        (winner,) = {one.data_group for one in agreement.majority(members)}
        assert 2 * data.count(winner) > len(data)
        assert outvoted.data_group not in (0, winner)
        assert winner in with_objects or not outvoted.has_objects
    for one in members if differ else ():
        assert membership.restart_problem(one.name, members, unavoidable=True)
        is_spare = agreement.majority(members) and one not in agreement.majority(members)
        assert (membership.problem(membership.Remove(one), members, "") is None) == bool(is_spare)


@given(st.sampled_from((3, 4, 5)), st.sets(st.tuples(st.integers(0, 4), st.integers(0, 4))))
def test_member_restarts_only_if_a_quorum_of_the_others_reach_each_other(size, cut):
    members = [member(n, unreached=tuple(str(other) for one, other in cut if one == n)) for n in range(size)]
    quorums = itertools.combinations(range(1, size), size // 2 + 1)
    is_safe = any(cut.isdisjoint(itertools.permutations(quorum, 2)) for quorum in quorums)
    problem = membership.restart_problem("m0", members)
    assert (problem is None) == is_safe
    assert is_safe or (problem.code, "m0" in problem.found) == ("EtcdLinkBroken", False)


def test_member_survives_the_result_of_a_module():
    examined = member(1, data_group=2, revision=7, hashed=True, has_objects=True, unreached=("2",))
    assert Member.from_dict(examined.as_dict()) == examined
