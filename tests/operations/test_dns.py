# SPDX-License-Identifier: GPL-3.0-or-later
"""The API and cluster DNS keep answering when any one host loses its power."""

from __future__ import annotations

from collections import Counter

import pytest
from power_loss import PROMISED_SECONDS, expect_answers_without, places
from release import has_coredns
from support import HOSTS, NODES, lab, playbook, succeed, wait_until_ready

pytestmark = pytest.mark.state("stacked")


@pytest.fixture(scope="module", autouse=True)
def dns() -> None:
    """Skip the tests if the lab has no CoreDNS."""
    if not has_coredns():
        pytest.skip("this lab has no CoreDNS")


def test_no_node_has_more_than_half_of_the_dns_pods() -> None:
    found = places()
    assert len(found) > 1
    assert 2 * max(Counter(found).values()) <= len(found), found


@pytest.mark.parametrize("name", HOSTS)
def test_api_and_dns_answer_when_a_host_loses_its_power(name: str, pytestconfig: pytest.Config) -> None:
    # If the controller managers lose their leader, the 50 s begin 15 s later.
    seconds = 85 if name in NODES else 25
    try:
        assert expect_answers_without(name, seconds, pytestconfig) <= PROMISED_SECONDS
    finally:
        lab("power-on", name)
        wait_until_ready()


def test_next_run_moves_no_pod() -> None:
    before = sorted(places())
    assert set(succeed(playbook()).changed.values()) == {0}
    assert sorted(places()) == before
