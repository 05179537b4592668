# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Warnings about what the firewalls of hosts block, with the commands that open it."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._host.container_runtimes import DOCKER, RUNTIMES
from ansible_collections.kubeadm.ha.plugins.module_utils._host.firewall import POD_TRAFFIC, VRRP
from ansible_collections.kubeadm.ha.plugins.module_utils._host.machine import FIREWALLS

from . import pod_network

# Ports of pod networks between nodes, where they are known.
_NETWORK_PORTS: Mapping[str, Collection[str]] = {pod_network.BRIDGE: (), pod_network.FLANNEL: ("8472/udp",)}
_UNKNOWN = "the ports of the pod network"
# What Calico's own manifest needs. The rules of a firewall are not checked for it.
_CALICO = "179/tcp and IP-in-IP of Calico"


def needed(ports: Iterable[int], network: str | None = None, *, is_new: bool = True) -> list[str]:
    """What a firewall must accept: these TCP ports and, on nodes, the traffic of the pod network.

    Other pod networks than these add their own rules for pods when the node joins.
    """
    unchecked = _CALICO if network == pod_network.CALICO else _UNKNOWN
    of_pods = [*_NETWORK_PORTS.get(network, (unchecked,)), POD_TRAFFIC] if network else []
    return [*(f"{port}/tcp" for port in ports), *(of_pods if is_new or network in _NETWORK_PORTS else ())]


def check(
    host: str,
    machine: Mapping[str, Any],
    wanted: Collection[str],
    clients: str,
    pods: str = "",
    peers: Collection[str] = (),
) -> Iterator[Problem]:
    """A warning for each firewall of a host that blocks something, or whose needed ports are unknown.

    Args:
        host: its inventory name.
        machine: see ``machine.collect``.
        wanted: see ``needed``.
        clients: the hosts that connect to it.
        pods: the subnets of pods, separated by commas.
        peers: addresses of the hosts that send VRRP packets.
    """
    blocked = [one for one in wanted if one in machine.get("blocked", ())]
    active = sorted(set(machine.get("services", ())) & set(FIREWALLS))
    if not blocked and not (active and {_UNKNOWN, _CALICO} & {*wanted}):
        return
    drops = blocked == [POD_TRAFFIC] and RUNTIMES[DOCKER].command in machine.get("runtimes", ())
    for name in active or ["Docker" if drops else "firewall"]:
        commands = _commands(name, blocked, pods.replace(" ", "").split(","), peers, machine.get("interface", ""))
        if commands:
            action = f"Open them: `{' && '.join(commands)}`."
        else:
            action = "Add rules that accept them. `nft list ruleset` and `iptables --list-rules` show the present ones."
        if name == "firewalld" and _CALICO in wanted:
            action = "Calico does not support firewalld. Disable it: `systemctl disable --now firewalld`."
        yield Problem(
            host=host,
            subject=name,
            found=f"{', '.join(blocked)} blocked" if blocked else "active",
            expected=f"{', '.join(wanted)} open to {clients}",
            action=f"{action} This run does not change a firewall.",
            code="Firewalld",
        )


def _commands(
    firewall: str, blocked: Collection[str], pods: Collection[str], peers: Collection[str], interface: str
) -> list[str]:
    """The commands that open what a firewall blocks; none for a firewall without commands of its own."""
    ports = [one for one in blocked if one not in (POD_TRAFFIC, VRRP)]
    if firewall == "ufw":
        rules = [f"allow {port}" for port in ports]
        if POD_TRAFFIC in blocked:
            rules += [f"route allow {side} {subnet}" for subnet in pods for side in ("from", "to")]
        if VRRP in blocked:  # ufw 0.36.1 and older do not support this protocol
            rules += [f"allow from {address}" for address in peers]
        return [f"ufw {rule}" for rule in rules]
    if firewall == "Docker":
        # Docker drops all other forwarded packets if it turned forwarding on. After a reboot, sysctl does so.
        return [f"iptables -I DOCKER-USER {side} {subnet} -j ACCEPT" for subnet in pods for side in ("-s", "-d")]
    if firewall == "firewalld" and blocked:
        options = [" ".join(f"--add-port={port}" for port in ports)] if ports else []
        if POD_TRAFFIC in blocked:  # firewalld forwards packets within a zone
            options += [f"--add-interface={interface}", " ".join(f"--add-source={subnet}" for subnet in pods)]
        if VRRP in blocked:
            options.append("--add-protocol=vrrp")
        return [*(f"firewall-cmd --permanent {option}" for option in options), "firewall-cmd --reload"]
    return []
