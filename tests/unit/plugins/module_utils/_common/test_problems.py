# SPDX-License-Identifier: GPL-3.0-or-later
"""Problems contain subject, found value, expected value and advice. They are sorted, and have no duplicates."""

from __future__ import annotations

import random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal, describe

words = st.sampled_from(("a", "b", "c"))
problems = st.builds(Problem, words, words, words, words, words)


def test_text_has_all_parts_of_a_problem() -> None:
    problem = Problem("cp1", "clock", "3 s off", "under 1 s", "Start chrony.")
    assert str(problem) == "cp1: clock: found 3 s off, expected under 1 s. Start chrony."


@given(st.lists(problems), st.integers())
def test_describe_has_each_problem_once_in_a_fixed_order(found: list[Problem], seed: int) -> None:
    lines = describe(found).splitlines()
    assert sorted(lines) == sorted({str(problem) for problem in found})
    assert describe(random.Random(seed).sample(found, len(found))) == describe(found)


@given(st.lists(problems, min_size=1))
def test_describe_groups_problems_by_host(found: list[Problem]) -> None:
    hosts = [line.split(":")[0] for line in describe(found).splitlines()]
    assert hosts == sorted(hosts)


def test_refusal_has_all_problems_and_their_text() -> None:
    one, other = Problem("cp1", "a", "b", "c", "d."), Problem(CLUSTER, "e", "f", "g", "h.")
    refusal = Refusal(iter([one, other, one]))
    assert refusal.problems == sorted([one, other])
    assert str(refusal) == describe([one, other])


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        ("'https://robot:s3/cr@et@r.example.com/k8s'", "'https://***@r.example.com/k8s'"),
        ("'robot:s3cret@r.example.com'", "'***@r.example.com'"),
        ("https://example.com/pods?token=s3:cret: refused", "https://example.com/pods?***: refused"),
        ("port 6443: jane@example.com", "port 6443: jane@example.com"),
    ],
)
def test_password_before_a_host_name_is_hidden(text: str, shown: str) -> None:
    assert f"found {shown}," in str(Problem("cp1", "x", text, "y", "Correct it."))


def test_password_in_a_url_is_hidden() -> None:
    problem = Problem("w1", "URL", "https://robot:s3cret@example.com/x", "another", "See https://example.com/@docs.")
    assert "found https://***@example.com/x, expected another. See https://example.com/@docs." in str(problem)
