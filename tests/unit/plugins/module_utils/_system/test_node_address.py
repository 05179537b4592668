# SPDX-License-Identifier: GPL-3.0-or-later
"""The address of a host with several network interfaces."""

from __future__ import annotations

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._system import node_address

# Output of ``ip -json address`` in a virtual machine of VirtualBox.
INTERFACES = [
    {
        "ifname": "lo",
        "link_type": "loopback",
        "address": "00:00:00:00:00:00",
        "addr_info": [{"local": "127.0.0.1", "scope": "host"}, {"local": "198.51.100.11", "scope": "global"}],
    },
    {
        "ifname": "eth0",
        "address": "08:00:27:8d:c0:4d",
        "addr_info": [{"local": "10.0.2.15", "scope": "global"}, {"local": "fd17::15", "scope": "global"}],
    },
    {
        "ifname": "eth1",
        "address": "08:00:27:00:00:11",
        "addr_info": [
            {"local": "192.168.56.11", "scope": "global"},
            {"local": "fe80::11", "scope": "link"},
            {"local": "2001:db8::aaaa", "scope": "global", "temporary": True},
            {"local": "2001:db8::10", "scope": "global"},
            {"local": "2001:db8::11", "scope": "global"},
        ],
    },
]


@pytest.mark.parametrize(
    ("said", "node_ip", "chosen"),
    [
        ("192.0.2.1", "10.0.2.15", "192.0.2.1"),
        ("2001:0db8:0::1", "10.0.2.15", "2001:db8::1"),
        (None, "10.0.2.15", "10.0.2.15"),
        (None, "192.168.56.11,2001:db8::11", "192.168.56.11"),
        (None, "192.168.56.99", "192.168.56.11"),  # the host had it once
        (None, "::", "192.168.56.11"),
        (None, "", "192.168.56.11"),
    ],
)
def test_variable_comes_first_then_the_current_address_then_the_one_towards_the_endpoint(
    said: str | None, node_ip: str, chosen: str
) -> None:
    assert node_address.choose(said, node_ip, "192.168.56.11", INTERFACES) == chosen


def test_mac_address_is_that_of_the_interface_with_the_address() -> None:
    """In virtual machines, the first interface can have the same MAC address on all hosts."""
    assert node_address.mac(INTERFACES, "192.168.56.11") == "08:00:27:00:00:11"
    assert node_address.mac(INTERFACES, "2001:0db8:0::11") == "08:00:27:00:00:11"
    assert [node_address.mac(INTERFACES, nowhere) for nowhere in ("192.0.2.1", "", None, "cp1")] == [None] * 4
    # With BGP, a host can have its address on the loopback interface.
    assert node_address.mac(INTERFACES, "198.51.100.11") is None


def test_second_address_has_the_other_family_and_the_same_interface() -> None:
    assert node_address.second(INTERFACES, "192.168.56.11") == "2001:db8::10"
    assert node_address.second(INTERFACES, "192.168.56.11", virtual_ip="2001:db8::10") == "2001:db8::11"
    assert node_address.second(INTERFACES, "2001:db8::11") == "192.168.56.11"
    assert node_address.second(INTERFACES, "192.0.2.1") is None
