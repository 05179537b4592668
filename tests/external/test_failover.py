# SPDX-License-Identifier: GPL-3.0-or-later
"""Important hosts lose their power while a client writes. No acknowledged write is lost."""

from __future__ import annotations

import time
from collections.abc import Callable

import pytest
from external import BALANCERS, ETCD, FIGURES, holders, is_healthy, leader, make_leader, wait_for_quorum
from lookups import looking_up
from release import has_coredns
from support import api, eventually, host, lab, playbook, succeed
from traffic import WRITES_PER_SECOND, Writer

pytestmark = pytest.mark.state("external_etcd")

AUTHORITY = "etcd1"
"""The host with the key of etcd's CA."""

BOTH = "both at once"

# The hosts that lose their power, and the goal for the longest gap between writes, in seconds.
FAILURES: dict[str, tuple[Callable[[], list[str]], int]] = {
    "host of etcd's leader": (lambda: [leader()], 10),
    "active load balancer": (holders, 3),
    BOTH: (lambda: [make_leader(AUTHORITY), *holders()], 10),
}


def expect_route_to_a_new_node() -> None:
    """A worker still watches the nodes, although its connection has ended without a packet."""
    status = {"addresses": [{"type": "InternalIP", "address": "10.210.0.99"}]}
    api().create(
        "/api/v1/nodes", {"metadata": {"name": "new"}, "spec": {"podCIDR": "10.244.99.0/24"}, "status": status}
    )
    try:
        eventually(lambda: "10.244.99.0/24" in host("w1").check_output("ip route"), "w1 has a route to the node", 30)
    finally:
        api().delete("/api/v1/nodes/new")


@pytest.mark.parametrize("what", [*sorted(FAILURES.keys() - {BOTH}), pytest.param(BOTH, marks=pytest.mark.on_demand)])
def test_no_acknowledged_write_is_lost(what: str) -> None:
    find, goal = FAILURES[what]
    eventually(is_healthy, "the cluster is healthy")
    victims = find()
    with Writer("failover") as client:
        try:
            lab("power-off", *victims)
            client.goes_on(10 * WRITES_PER_SECOND)
            if set(victims) <= set(BALANCERS):
                expect_route_to_a_new_node()
            if len(victims) > 1:
                wait_for_quorum(tuple(name for name in ETCD if name not in victims))
                # The other hosts do not need etcd's CA.
                others = succeed(playbook("--limit", ":!".join(["all", *victims])))
                assert set(others.changed.values()) == {0}
        finally:
            lab("power-on", *victims)
        eventually(is_healthy, f"{' and '.join(victims)} are healthy after their boot")
        client.goes_on()
    FIGURES.append(
        f"{what} off ({', '.join(victims)}): longest gap {client.longest_gap:.1f} s, goal {goal} s; "
        f"{client.started - len(client.written)} of {client.started} writes not acknowledged"
    )
    assert client.wrong == []
    assert client.lost() == []
    assert not set(holders()) & set(victims), "the virtual IP must not move back when its old host returns"


@pytest.mark.on_demand
def test_api_and_dns_answer_within_five_seconds_without_the_leader_of_etcd() -> None:
    if not has_coredns():
        pytest.skip("this lab has no CoreDNS")
    eventually(is_healthy, "the cluster is healthy")
    victim = leader()
    try:
        with Writer("leader") as client, looking_up("w1") as waits:
            time.sleep(5)
            lab("power-off", victim)
            time.sleep(60)  # longer than Kubernetes waits for a node
            client.goes_on()
    finally:
        lab("power-on", victim)
        eventually(is_healthy, f"{victim} is healthy after its boot")
    FIGURES.append(f"{victim} off: longest gap {client.longest_gap:.1f} s, longest DNS lookup {max(waits):.1f} s")
    assert client.longest_gap <= 5
    assert max(waits) <= 5
