# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts can have the virtual IP, and on which interface. Pure."""

from __future__ import annotations

import ipaddress
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, by_value, listed

from ..._input.virtual_ip import taken
from ..._input.wanted import VirtualIp, Wanted
from ..._state.observation import Observation


@dataclass
class Placement:
    """The hosts that can have the virtual IP address.

    Attributes:
        hosts: by inventory name, the ``interface`` for it (empty if unknown) and the host's own ``address`` there.
        refusals: errors.
        warnings: warnings.
    """

    hosts: dict[str, dict[str, str]] = field(default_factory=dict)
    refusals: list[Problem] = field(default_factory=list)
    warnings: list[Problem] = field(default_factory=list)


def place(wanted: Wanted, seen: Mapping[str, Observation | None]) -> Placement:
    """Check the hosts that can have the address, with the results of ``virtual_ip_probe.look``."""
    placed = Placement()
    virtual = wanted.virtual_ip
    if virtual is None or not wanted.virtual_ip_hosts & wanted.scope:
        return placed
    looks = {host: look for host, look in seen.items() if look}
    probes = {host: looks[host].virtual_ip for host in wanted.virtual_ip_hosts & looks.keys() if looks[host].virtual_ip}
    # For hosts that do not answer: their address in the inventory, or in keepalived.conf of the other hosts.
    known = {host: address for shown in probes.values() for host, address in shown["peers"].items()}
    known.update(wanted.addresses)
    for host in sorted(wanted.virtual_ip_hosts):
        if host in probes:
            shown = probes[host]
            if shown["address"]:
                # The certificate of an API server is valid for the address that it advertises.
                own = looks[host].address if virtual.in_pods else shown["address"]
                placed.hosts[host] = {"interface": shown["interface"], "address": own}
            else:
                placed.refusals.append(_other_subnet(host, virtual.address, shown))
        elif host in known:
            placed.hosts[host] = {"interface": "", "address": known[host]}
        else:
            placed.refusals.append(_no_address(host))
    placed.refusals += _outside(placed.hosts, probes)
    placed.refusals += _other_machines(virtual, wanted, looks, probes)
    placed.refusals += _other_routers(virtual, probes, placed.hosts)
    placed.refusals += [] if wanted.local_proxy else _other_name(wanted, virtual.address, looks)
    if len(wanted.virtual_ip_hosts) == 1:
        placed.warnings.append(
            Problem(
                host=CLUSTER,
                subject=f"cluster_virtual_ip {virtual.address}",
                found=f"only {', '.join(wanted.virtual_ip_hosts)} for it",
                expected="at least two hosts",
                action="Add another host. If this one fails, the address is lost.",
                code="NoRedundancy",
            )
        )
    return placed


def _other_subnet(host: str, address: str, shown: Mapping[str, Any]) -> Problem:
    networks = ", ".join(f"{entry['network']} on {entry['device']}" for entry in shown["networks"]) or "none"
    return Problem(
        host=host,
        subject=f"cluster_virtual_ip {address}",
        found=f"networks {networks}",
        expected=f"a network with this address{' on ' if shown['wanted'] else ''}{shown['wanted']}",
        action="Choose an address in the subnet of the hosts"
        + (", or correct cluster_virtual_ip_interface." if shown["wanted"] else "."),
        code="VirtualIPSubnet",
    )


def _no_address(host: str) -> Problem:
    return Problem(
        host=host,
        subject="address",
        found="none: the host does not answer, and the inventory has no address",
        expected="its address in the subnet of cluster_virtual_ip",
        action="Start the host, set its cluster_node_address, or remove it from the inventory.",
        code="UnknownAddress",
    )


def _outside(placed: Mapping[str, Mapping[str, str]], probes: Mapping[str, Mapping[str, Any]]) -> list[Problem]:
    """Hosts that do not answer, and whose address in the inventory is not in the subnet of the others."""
    networks = {ipaddress.ip_network(shown["network"]) for shown in probes.values() if shown["network"]}
    return [
        Problem(
            host=host,
            subject="cluster_node_address",
            found=entry["address"],
            expected=f"an address in {' or '.join(sorted(map(str, networks)))}, as cluster_virtual_ip",
            action="Correct it.",
            code="VirtualIPSubnet",
        )
        for host, entry in sorted(placed.items())
        if host not in probes
        and networks
        and not any(ipaddress.ip_address(entry["address"]) in network for network in networks)
    ]


def _other_machines(
    virtual: VirtualIp,
    wanted: Wanted,
    looks: Mapping[str, Observation],
    probes: Mapping[str, Mapping[str, Any]],
) -> list[Problem]:
    """Machines that already have the address: other hosts of the inventory, and others in the subnet."""
    ours = {shown["mac"] for shown in probes.values() if shown["has_address"]}
    problems = [
        taken(host, virtual.address, f"in use on {shown['interface']}, where this collection did not add it")
        for host, shown in sorted(probes.items())
        if shown["has_address"] and not shown["configured"]
    ]
    problems += [
        taken(host, virtual.address, "in use by this host")
        for host, look in sorted(looks.items())
        if host not in wanted.virtual_ip_hosts and virtual.address in look.machine.get("addresses", ())
    ]
    known = {look.machine.get("mac"): host for host, look in looks.items()}
    others: dict[str, list[str]] = {}
    for host, shown in sorted(probes.items()):
        for mac in shown["answered_by"]:
            if mac not in ours:
                others.setdefault(mac, []).append(host)
    if not problems:
        problems = [
            taken(
                CLUSTER,
                virtual.address,
                f"in use by MAC address {mac}"
                + (f" of {known[mac]}" if mac in known else "")
                + f", seen from {', '.join(hosts)}",
            )
            for mac, hosts in sorted(others.items())
        ]
    return problems


def _other_routers(
    virtual: VirtualIp, probes: Mapping[str, Mapping[str, Any]], placed: Mapping[str, Mapping[str, str]]
) -> list[Problem]:
    """Other machines that send VRRP packets with this router ID or address."""
    ours = {entry["address"] for entry in placed.values()}
    heard: dict[tuple[str, int, bool], list[str]] = {}
    for host, shown in sorted(probes.items()):
        for packet in shown["heard"]:
            about = virtual.address in packet["addresses"]
            # kube-vip does not use VRRP, and has no router ID.
            same = packet["router_id"] == virtual.router_id and not virtual.in_pods
            if packet["source"] not in ours and (about or same):
                heard.setdefault((packet["source"], packet["router_id"], about), []).append(host)
    return [
        Problem(
            host=CLUSTER,
            subject=f"cluster_virtual_router_id {virtual.router_id}",
            found=f"VRRP packets of {source} with router ID {router_id}"
            + (f" and address {virtual.address}" if about else "")
            + f" on {', '.join(hosts)}",
            expected="no other machine with this router ID or address",
            action="Choose another address."
            if about
            else "Set cluster_virtual_router_id to a number that is not in use in this subnet.",
            code="VRRPConflict",
        )
        for (source, router_id, about), hosts in sorted(heard.items())
    ]


def _other_name(wanted: Wanted, address: str, looks: Mapping[str, Observation]) -> list[Problem]:
    """Hosts that resolve the endpoint's name to another address."""
    resolved = {
        host: ", ".join(look.endpoint_addresses)
        for host, look in looks.items()
        if host in wanted.scope and look.endpoint_addresses and address not in look.endpoint_addresses
    }
    return [
        Problem(
            host=CLUSTER,
            subject=f"control plane endpoint {wanted.endpoint}",
            found=f"{addresses} on {listed(hosts)}",
            expected=f"{address}, as in cluster_virtual_ip",
            action="Correct the name in DNS or in /etc/hosts.",
            code="EndpointAddress",
        )
        for addresses, hosts in sorted(by_value(resolved).items())
    ]
