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


def place(wanted: Wanted, observations: Mapping[str, Observation | None]) -> Placement:
    """Check the hosts that can have the address, with the results of ``virtual_ip_probe.look``."""
    placement = Placement()
    virtual = wanted.virtual_ip
    if virtual is None or not wanted.virtual_ip_hosts & wanted.scope:
        return placement
    reachable = {host: observation for host, observation in observations.items() if observation}
    candidates = wanted.virtual_ip_hosts & reachable.keys()
    probes = {host: reachable[host].virtual_ip for host in candidates if reachable[host].virtual_ip}
    # For hosts that do not answer: their address in the inventory, or in keepalived.conf of the other hosts.
    known_addresses = {host: address for probe in probes.values() for host, address in probe["peers"].items()}
    known_addresses.update(wanted.addresses)
    for host in sorted(wanted.virtual_ip_hosts):
        if host in probes:
            probe = probes[host]
            if probe["address"]:
                # The certificate of an API server is valid for the address that it advertises.
                host_address = reachable[host].address if virtual.in_pods else probe["address"]
                placement.hosts[host] = {"interface": probe["interface"], "address": host_address}
            else:
                placement.refusals.append(_other_subnet(host, virtual.address, probe))
        elif host in known_addresses:
            placement.hosts[host] = {"interface": "", "address": known_addresses[host]}
        else:
            placement.refusals.append(_no_address(host))
    placement.refusals += _outside(placement.hosts, probes)
    placement.refusals += _other_machines(virtual, wanted, reachable, probes)
    placement.refusals += _other_routers(virtual, probes, placement.hosts)
    if not wanted.local_proxy:
        placement.refusals += _other_name(wanted, virtual.address, reachable)
    if len(wanted.virtual_ip_hosts) == 1:
        placement.warnings.append(
            Problem(
                host=CLUSTER,
                subject=f"cluster_virtual_ip {virtual.address}",
                found=f"only {', '.join(wanted.virtual_ip_hosts)} for it",
                expected="at least two hosts",
                action="Add another host. If this one fails, the address is lost.",
                code="NoRedundancy",
            )
        )
    return placement


def _other_subnet(host: str, address: str, probe: Mapping[str, Any]) -> Problem:
    networks = ", ".join(f"{entry['network']} on {entry['device']}" for entry in probe["networks"]) or "none"
    return Problem(
        host=host,
        subject=f"cluster_virtual_ip {address}",
        found=f"networks {networks}",
        expected=f"a network with this address{' on ' if probe['wanted'] else ''}{probe['wanted']}",
        action="Choose an address in the subnet of the hosts"
        + (", or correct cluster_virtual_ip_interface." if probe["wanted"] else "."),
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
    """Find hosts that do not answer, and whose address in the inventory is not in the subnet of the others."""
    networks = {ipaddress.ip_network(probe["network"]) for probe in probes.values() if probe["network"]}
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
    observations: Mapping[str, Observation],
    probes: Mapping[str, Mapping[str, Any]],
) -> list[Problem]:
    """Find machines that already have the address: other hosts of the inventory, and others in the subnet."""
    our_macs = {probe["mac"] for probe in probes.values() if probe["has_address"]}
    problems = [
        taken(host, virtual.address, f"in use on {probe['interface']}, where this collection did not add it")
        for host, probe in sorted(probes.items())
        if probe["has_address"] and not probe["configured"]
    ]
    problems += [
        taken(host, virtual.address, "in use by this host")
        for host, observation in sorted(observations.items())
        if host not in wanted.virtual_ip_hosts and virtual.address in observation.machine.get("addresses", ())
    ]
    if problems:
        return problems
    host_by_mac = {observation.machine.get("mac"): host for host, observation in observations.items()}
    witnesses_by_mac: dict[str, list[str]] = {}
    for host, probe in sorted(probes.items()):
        for mac in probe["answered_by"]:
            if mac not in our_macs:
                witnesses_by_mac.setdefault(mac, []).append(host)
    for mac, hosts in sorted(witnesses_by_mac.items()):
        owner = f" of {host_by_mac[mac]}" if mac in host_by_mac else ""
        found = f"in use by MAC address {mac}{owner}, seen from {', '.join(hosts)}"
        problems.append(taken(CLUSTER, virtual.address, found))
    return problems


def _other_routers(
    virtual: VirtualIp, probes: Mapping[str, Mapping[str, Any]], placed: Mapping[str, Mapping[str, str]]
) -> list[Problem]:
    """Find other machines that send VRRP packets with this router ID or address."""
    our_addresses = {entry["address"] for entry in placed.values()}
    listeners: dict[tuple[str, int, bool], list[str]] = {}
    for host, probe in sorted(probes.items()):
        for packet in probe["heard"]:
            has_our_address = virtual.address in packet["addresses"]
            # kube-vip does not use VRRP, and has no router ID.
            has_our_router_id = packet["router_id"] == virtual.router_id and not virtual.in_pods
            if packet["source"] not in our_addresses and (has_our_address or has_our_router_id):
                listeners.setdefault((packet["source"], packet["router_id"], has_our_address), []).append(host)
    return [
        Problem(
            host=CLUSTER,
            subject=f"cluster_virtual_router_id {virtual.router_id}",
            found=f"VRRP packets of {source} with router ID {router_id}"
            + (f" and address {virtual.address}" if has_our_address else "")
            + f" on {', '.join(hosts)}",
            expected="no other machine with this router ID or address",
            action="Choose another address."
            if has_our_address
            else "Set cluster_virtual_router_id to a number that is not in use in this subnet.",
            code="VRRPConflict",
        )
        for (source, router_id, has_our_address), hosts in sorted(listeners.items())
    ]


def _other_name(wanted: Wanted, address: str, observations: Mapping[str, Observation]) -> list[Problem]:
    """Find hosts that resolve the endpoint's name to another address."""
    resolved = {
        host: ", ".join(observation.endpoint_addresses)
        for host, observation in observations.items()
        if host in wanted.scope and observation.endpoint_addresses and address not in observation.endpoint_addresses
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
