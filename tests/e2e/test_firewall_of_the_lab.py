# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab keeps its traffic to itself.

A network namespace of this machine stands for the outside. So no packet leaves the machine, even if a test fails.
"""

from __future__ import annotations

import subprocess

import pytest
from support import host

pytestmark = pytest.mark.state("empty")

NAME = "lab-outside"
# An address in each subnet of Services and pods that the tests use, and one in none of them.
ADDRESSES = ("10.111.255.254", "10.98.255.254", "10.244.255.254", "10.200.255.254", "198.51.100.254")
SETUP = f"""
ip netns add {NAME}
ip link add {NAME} up type veth peer name inside netns {NAME}
ip address add 198.51.100.253/32 dev {NAME}
ip -netns {NAME} link set inside up
for address in {" ".join(ADDRESSES)}; do
  ip -netns {NAME} address add $address/32 dev inside
  ip route add $address/32 dev {NAME}
done
ip -netns {NAME} route add default via 198.51.100.253 dev inside onlink
"""


def received():
    """The number of IPv4 packets that have arrived outside."""
    counters = subprocess.check_output(["ip", "netns", "exec", NAME, "grep", "^Ip:", "/proc/net/snmp"], text=True)
    names, values = map(str.split, counters.splitlines())
    return int(values[names.index("InReceives")])


@pytest.fixture(scope="module")
def outside(boot):
    boot("lb1", "w2")
    try:
        subprocess.run(["sh", "-ec", SETUP], check=True)
        subprocess.run(["bash", "-c", f"echo >/dev/udp/{ADDRESSES[0]}/9; sleep 0.2"], check=True)
        assert received(), "this machine itself reaches the outside"
        yield
    finally:
        subprocess.run(["sh", "-c", f"ip link delete {NAME}; ip netns delete {NAME}"], check=False)


@pytest.mark.parametrize("name", ["lb1", "w2"])  # w2 has its own router
def test_packets_without_a_rule_are_rejected(outside, name):
    before = received()
    for address in ADDRESSES:
        answer = host(name).run(f"echo >/dev/udp/{address}/53; timeout 5 bash -c 'echo >/dev/tcp/{address}/443'")
        assert answer.rc == 1, f"{address}: {answer.stderr}"
    assert received() == before


def test_this_machine_sends_no_answer_to_the_address_of_a_pod(outside):
    before = received()
    host("lb1").check_output(f"ip address add {ADDRESSES[2]}/32 dev lo")
    try:
        for target in ("10.210.0.1", ADDRESSES[0]):
            assert host("lb1").run(f"ping -c 1 -W 1 -I {ADDRESSES[2]} {target}").rc == 1
    finally:
        host("lb1").check_output(f"ip address delete {ADDRESSES[2]}/32 dev lo")
    assert received() == before
