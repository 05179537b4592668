# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes get the address of their host. Addresses that work do not change."""

from __future__ import annotations

import ipaddress
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import node_registration
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation

NAT = "10.0.2.15"
FLAGS = 'KUBELET_KUBEADM_ARGS="--hostname-override=w1"\n'


def look(
    name: str, address: str, *, nat: str = NAT, node_ip: str = "", flags: str = FLAGS, **machine: Any
) -> Observation:
    kubelet = {"node_ip": node_ip, "flags": flags}
    return Observation(name, address, machine={"addresses": [nat, address], **machine}, kubelet=kubelet)


def node(address: str, ready: bool = True) -> dict[str, Any]:
    return {"address": address, "ready": ready}


def test_node_ip_has_both_families_if_pods_have_both() -> None:
    both = [ipaddress.ip_network("10.244.0.0/16"), ipaddress.ip_network("fd00::/48")]
    dual = look("w1", "192.168.56.21", second_address="2001:db8::21")
    assert node_registration.node_ip(dual, both) == "192.168.56.21,2001:db8::21"
    assert node_registration.node_ip(dual, both[:1]) == "192.168.56.21"
    assert node_registration.node_ip(look("w1", "192.168.56.21", second_address=None), both) == "192.168.56.21"
    floating = look("w1", "203.0.113.21", addresses=["192.168.56.21"], second_address="2001:db8::21")
    assert node_registration.node_ip(floating, both) == ""


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("", "--node-ip=192.0.2.1"),
        ("--a=b --c=d", "--a=b --c=d --node-ip=192.0.2.1"),
        ("--node-ip=10.0.2.15 --a=b", "--a=b --node-ip=192.0.2.1"),
        ("--a=b --node-ip 10.0.2.15", "--a=b --node-ip=192.0.2.1"),
        (r"--node-labels=\"a=b\"", r"--node-labels=\"a=b\" --node-ip=192.0.2.1"),
    ],
)
def test_other_flags_of_the_kubelet_stay(before: str, after: str) -> None:
    changed = node_registration.flags(f'KUBELET_KUBEADM_ARGS="{before}"\n', "192.0.2.1")
    assert changed == f'KUBELET_KUBEADM_ARGS="{after}"\n'
    assert node_registration.flags(changed, "192.0.2.1") == changed


RIGHT = "192.168.56.21"


@pytest.mark.parametrize(
    ("own", "registered", "said", "corrected", "warned"),
    [
        # The address is correct without --node-ip: no reason to restart the kubelet.
        (look("w1", RIGHT), RIGHT, False, False, False),
        (look("w1", RIGHT), NAT, False, True, True),
        # No other host has the address, and the cluster may depend on it.
        (look("w1", RIGHT, nat="172.16.0.21"), "172.16.0.21", False, False, True),
        (look("w1", RIGHT, nat="172.16.0.21"), "172.16.0.21", True, True, True),
        # The kubelet has the flag already, and the controller of a cloud may choose the address.
        (look("w1", RIGHT, node_ip=f"{RIGHT},2001:db8::1"), NAT, True, False, False),
        # The flag comes from another file.
        (look("w1", RIGHT, node_ip=NAT), NAT, True, False, True),
        (look("w1", RIGHT, node_ip=NAT, flags=f'KUBELET_KUBEADM_ARGS="--node-ip={NAT}"'), NAT, True, True, True),
        # An earlier run was killed between the file and the restart of the kubelet.
        (look("w1", RIGHT, node_ip=NAT, flags=f'KUBELET_KUBEADM_ARGS="--node-ip={RIGHT}"'), NAT, True, True, True),
        (look("w1", RIGHT, flags=""), NAT, True, False, True),
        (look("w1", RIGHT, flags='KUBELET_KUBEADM_ARGS="--cloud-provider=external"'), NAT, True, False, True),
    ],
)
def test_wrong_addresses(own: Observation, registered: str, said: bool, corrected: bool, warned: bool) -> None:
    seen = {"w1": own, "cp1": look("cp1", "192.168.56.11")}
    nodes = {"w1": node(registered), "cp1": node("192.168.56.11")}
    hosts, warnings = node_registration.wrong_addresses({"w1": own}, seen, nodes, {"w1"} if said else set())
    assert hosts == ({"w1"} if corrected else set())
    assert [(one.host, one.found.split(",")[0], one.expected) for one in warnings] == (
        [("w1", registered, RIGHT)] if warned else []
    )


@pytest.mark.parametrize(("control_plane", "corrected"), [(False, {"w1"}), (True, set())])
def test_worker_follows_a_new_address_from_dhcp(control_plane: bool, corrected: set[str]) -> None:
    old = "192.168.56.99"
    own = look("w1", RIGHT, node_ip=old, flags=f'KUBELET_KUBEADM_ARGS="--node-ip={old}"')
    nodes = {"w1": {**node(old), "control_plane": control_plane}}
    hosts, warnings = node_registration.wrong_addresses({"w1": own}, {"w1": own}, nodes, set())
    assert hosts == corrected
    assert len(warnings) == len(corrected)


def test_address_that_the_host_does_not_have_is_ignored() -> None:
    """With a floating address in the inventory, the node has the host's own address."""
    floating = look("w1", "203.0.113.21", addresses=["192.168.56.21"])
    assert node_registration.wrong_addresses({"w1": floating}, {}, {"w1": node("192.168.56.21")}, {"w1"}) == (set(), [])


def test_old_node_with_the_same_address_is_ignored() -> None:
    """The host was reinstalled with another name, and its old node still exists."""
    own = look("w1", RIGHT, nat="172.16.0.21")
    nodes = {"w1": node("172.16.0.21"), "old": node("172.16.0.21", ready=False)}
    corrected, (warning,) = node_registration.wrong_addresses({"w1": own}, {"w1": own}, nodes, set())
    assert corrected == set()
    assert warning.found == "172.16.0.21"


def test_address_of_a_ready_node_is_an_error() -> None:
    joining = {"w1": look("w1", NAT)}
    (problem,) = node_registration.addresses_in_use(
        joining, {"w1": node(NAT), "w2": node(NAT), "old": node(NAT, ready=False)}
    )
    assert (problem.found, problem.code) == (f"{NAT}, which the node w2 has", "DuplicateHost")
