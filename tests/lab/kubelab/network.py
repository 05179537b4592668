# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab's network: a bridge, and interrupted connections between hosts."""

from __future__ import annotations

import json
import re
import shutil
from pathlib import Path

from . import firewall, shell
from .settings import BRIDGE, CONTROLLER, CONTROLLER_ADDRESS, CONTROLLER_ADDRESS6, PREFIX_LENGTH, Host

FILTER = ("ebtables-nft", "--concurrent")
"""Filters frames on the bridge, outside of the hosts."""

IFF_UP = 1
"""The flag of an interface that is up."""


def exists() -> bool:
    return Path(f"/sys/class/net/{BRIDGE}").exists()


def usable() -> bool:
    """Whether the tools are installed. Without them, there can be no network to remove."""
    return all(shutil.which(tool) for tool in ("ip", "iptables", FILTER[0]))


def up() -> None:
    """Create the bridge and its firewall, unless they exist."""
    firewall.up()
    if not exists():
        shell.output(["ip", "link", "add", BRIDGE, "type", "bridge"])
    shell.output(["ip", "address", "replace", f"{CONTROLLER_ADDRESS}/{PREFIX_LENGTH}", "dev", BRIDGE])
    shell.output(["ip", "link", "set", BRIDGE, "up"])


def add_ipv6() -> None:
    """Give the bridge an IPv6 address. No packet of IPv6 leaves the lab."""
    firewall.up6()
    shell.output(["ip", "address", "replace", f"{CONTROLLER_ADDRESS6}/64", "dev", BRIDGE, "nodad"])


def filter_addresses(host: Host) -> None:
    """Drop the IPv4 packets at a host's port that have a foreign address, as clouds do. ``heal_all`` ends it."""
    for side, field in (("-i", "--ip-src"), ("-o", "--ip-dst")):
        shell.output([*FILTER, "-A", "FORWARD", "-p", "IPv4", side, host.port, field, "!", host.address, "-j", "DROP"])


def down() -> None:
    """Remove the bridge, its rules and all cuts."""
    for chain, rule in _cuts():
        shell.output([*FILTER, "-D", chain, *rule])
    for port in _ports():
        shell.succeeds(["ip", "link", "delete", port])
    if exists():
        shell.output(["ip", "link", "delete", BRIDGE])
    firewall.down()


def _ports() -> list[str]:
    """The interfaces of hosts on the bridge, also of hosts that have just ended."""
    links = json.loads(shell.output(["ip", "-json", "link", "show", "type", "veth"]) or "[]")
    return [link["ifname"] for link in links if link.get("master") == BRIDGE]


def cut(host: Host, peer: Host | None) -> None:
    """Drop every frame between two hosts, or every packet between a host and this machine if peer is None.

    The host still reaches the package mirror through this machine, because these packets have other addresses.
    """
    present = _cuts()
    for chain, rule in _cut_rules(host, peer):
        if (chain, rule) not in present:
            shell.output([*FILTER, "-A", chain, *rule])


def heal(host: Host, peer: Host | None) -> None:
    """Undo one cut, if it exists."""
    present = _cuts()
    for chain, rule in _cut_rules(host, peer):
        if (chain, rule) in present:
            shell.output([*FILTER, "-D", chain, *rule])


def heal_all(host: Host) -> None:
    """Undo all cuts of a host."""
    for chain, rule in _cuts():
        if host.port in rule:
            shell.output([*FILTER, "-D", chain, *rule])


def has_port(host: Host) -> bool:
    """Whether the host's interface on the bridge exists. It does while the host runs."""
    return Path(f"/sys/class/net/{host.port}").exists()


def unplug(host: Host) -> None:
    """Disconnect a host from all networks."""
    for cable in host.cables:
        shell.output(["ip", "link", "set", cable, "down"])


def plug(host: Host) -> None:
    for cable in host.cables:
        shell.output(["ip", "link", "set", cable, "up"])


def unplugged(host: Host) -> bool:
    """Whether the host is disconnected from all networks."""
    return has_port(host) and not int(Path(f"/sys/class/net/{host.port}/flags").read_text(), 16) & IFF_UP


def cut_from() -> dict[str, list[str]]:
    """By host name, the names of the hosts from which it is cut."""
    found: dict[str, set[str]] = {}
    for _number, rule in _cuts():
        if "!" in rule:  # see filter_addresses
            continue
        ends = [port.removeprefix("vb-") for port in rule if port.startswith("vb-")]
        first, second = ends if len(ends) == 2 else (ends[0], CONTROLLER)
        found.setdefault(first, set()).add(second)
        found.setdefault(second, set()).add(first)
    return {name: sorted(peers) for name, peers in found.items()}


def _cut_rules(host: Host, peer: Host | None) -> list[tuple[str, tuple[str, ...]]]:
    """Chain and rule for both directions, in the format in which the filter lists them."""
    if peer:
        return [
            ("FORWARD", ("-i", host.port, "-o", peer.port, "-j", "DROP")),
            ("FORWARD", ("-i", peer.port, "-o", host.port, "-j", "DROP")),
        ]
    return [
        ("INPUT", ("-p", "IPv4", "-i", host.port, "--ip-dst", CONTROLLER_ADDRESS, "-j", "DROP")),
        ("OUTPUT", ("-p", "IPv4", "-o", host.port, "--ip-src", CONTROLLER_ADDRESS, "-j", "DROP")),
    ]


def _cuts() -> list[tuple[str, tuple[str, ...]]]:
    """The current rules of the bridge's filter for the lab's hosts."""
    found = []
    chain = ""
    for line in shell.output([*FILTER, "-L"]).splitlines():
        if heading := re.match(r"Bridge chain: (\w+)", line):
            chain = heading[1]
        elif "vb-" in line:
            found.append((chain, tuple(line.split())))
    return found
