# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The address by which the cluster reaches a host, which may have several network interfaces. Pure."""

from __future__ import annotations

import ipaddress
from collections.abc import Mapping, Sequence
from typing import Any

from .._common.names import find_address

# What ``ip -json address`` prints.
Interfaces = Sequence[Mapping[str, Any]]


def choose(configured: str | None, node_ip: str, towards_endpoint: str | None, interfaces: Interfaces) -> str | None:
    """The host's address.

    Args:
        configured: ``cluster_node_address``, which has precedence.
        node_ip: the ``--node-ip`` of the running kubelet, or empty. It comes next, so that a node keeps its address.
        towards_endpoint: the source address of connections to the control plane endpoint.
        interfaces: of the host. A ``--node-ip`` that none of them has is out of date.
    """
    if configured:
        return _canonical(configured)
    first = _canonical(node_ip.partition(",")[0])
    return first if _interface(interfaces, first) else towards_endpoint


def name(interfaces: Interfaces, address: str | None) -> str:
    """The name of the interface that has this address; empty if none has it."""
    return (_interface(interfaces, address) or {}).get("ifname", "")


def mac(interfaces: Interfaces, address: str | None) -> str | None:
    """The MAC address of the interface that has this address; None for the loopback interface, which has none."""
    interface = _interface(interfaces, address) or {}
    return None if interface.get("link_type") == "loopback" else interface.get("address")


def link(interfaces: Interfaces, address: str | None) -> dict[str, Any]:
    """The ``subnet`` of this address, and the ``mtu`` of its interface; empty if no interface has it."""
    interface = _interface(interfaces, address) or {}
    for entry in interface.get("addr_info", ()):
        if entry.get("local") == _canonical(address or ""):
            subnet = ipaddress.ip_interface(f"{entry['local']}/{entry['prefixlen']}").network
            return {"subnet": str(subnet), "mtu": interface.get("mtu")}
    return {}


def temporary(interfaces: Interfaces, address: str | None) -> str:
    """The address if it is a temporary one (RFC 8981), which changes each day. Otherwise empty."""
    entries = (entry for interface in interfaces for entry in interface.get("addr_info", ()))
    return next((entry["local"] for entry in entries if entry["local"] == address and entry.get("temporary")), "")


def second(interfaces: Interfaces, address: str | None, virtual_ip: str | None = None) -> str | None:
    """The address of the other IP family on the interface that has this one, for nodes with both.

    Args:
        interfaces: of the host.
        address: its first address.
        virtual_ip: an address that the host may lose.
    """
    interface = _interface(interfaces, address) or {}
    return next(
        (
            entry["local"]
            for entry in interface.get("addr_info", ())
            if entry.get("scope") == "global"
            and entry["local"] != virtual_ip
            and (":" in entry["local"]) != (":" in str(address))
            and not (entry.get("temporary") or entry.get("deprecated"))  # temporary addresses (RFC 8981)
        ),
        None,
    )


def _interface(interfaces: Interfaces, address: str | None) -> Mapping[str, Any] | None:
    wanted = _canonical(address or "")
    has = (link for link in interfaces if any(entry.get("local") == wanted for entry in link.get("addr_info", ())))
    return next(has, None)


def _canonical(address: str) -> str:
    """An address as the kernel and Kubernetes write it; any other text as it is."""
    return str(find_address(address) or address)
