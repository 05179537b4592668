# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the lab's traffic on this machine. Outside of the lab, hosts reach only the package mirror and name servers.

A host sends packets for Service and pod addresses without a rule to its default route, which is this machine.
"""

from __future__ import annotations

import contextlib
import functools
import re
import socket
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from urllib.parse import urlsplit

from . import packages, shell
from .settings import BRIDGE, CONTROLLER_ADDRESS, PREFIX6, SUBNET

CHAIN = "KUBELAB-OUTSIDE"
GAP = "KUBELAB-GAP"
"""Has the hosts that reach nothing but each other."""
DEFAULT_MIRRORS = "http://deb.debian.org http://security.debian.org"
"""mmdebstrap uses these if this machine has no sources of Debian."""

_IPTABLES = ("iptables", "--wait")
_TAG = ("-m", "comment", "--comment", "kubeadm-ha-lab")
_RULES = (
    # With bridge-nf-call-iptables, frames between hosts also pass this chain. They must keep their source, also if they
    # go to a pod or service.
    ("nat", "POSTROUTING", ("-s", SUBNET, "!", "-o", BRIDGE, *_TAG, "-j", "MASQUERADE")),
    # Other rules of this machine may deny forwarding.
    ("filter", "FORWARD", ("-o", BRIDGE, *_TAG, "-j", "ACCEPT")),
    ("filter", "FORWARD", ("-i", BRIDGE, "!", "-o", BRIDGE, *_TAG, "-j", CHAIN)),
    ("filter", "FORWARD", ("-i", BRIDGE, "!", "-o", BRIDGE, *_TAG, "-j", GAP)),
    ("filter", "INPUT", ("-i", BRIDGE, "-m", "conntrack", "--ctstate", "NEW", *_TAG, "-j", GAP)),
    # This machine has no route to pods, so its answer would leave it.
    ("filter", "INPUT", ("-i", BRIDGE, "!", "-s", SUBNET, *_TAG, "-j", "DROP")),
)
"""Table, chain, rule."""

_IP6TABLES = ("ip6tables", "--wait")
_RULES6 = (
    ("FORWARD", "-o", BRIDGE, *_TAG, "-j", "ACCEPT"),
    ("FORWARD", "-i", BRIDGE, "!", "-o", BRIDGE, *_TAG, "-j", "DROP"),
    # This machine would answer pods and Services over its own default route.
    ("OUTPUT", "-s", f"{PREFIX6}/64", "!", "-d", f"{PREFIX6}/64", "!", "-o", BRIDGE, *_TAG, "-j", "DROP"),
)

_REFUSALS: tuple[tuple[str, ...], ...] = (
    ("!", "-s", SUBNET, "-j", "DROP"),  # a rejection is an answer, too
    ("-p", "tcp", "-j", "REJECT", "--reject-with", "tcp-reset"),
    ("-j", "REJECT"),
)


def resolvers() -> str:
    """The resolv.conf of this machine, without a stub resolver that only listens on loopback."""
    behind_stub = Path("/run/systemd/resolve/resolv.conf")
    return (behind_stub if behind_stub.exists() else Path("/etc/resolv.conf")).read_text()


@functools.cache
def mirrors() -> dict[tuple[str, int], list[str]]:
    """By name and port, the addresses of the package mirrors and of apt's proxies.

    Hosts get them in /etc/hosts, because the name of a mirror can have other addresses at each lookup.
    """
    text = f"{' '.join(packages.debian_sources()) or DEFAULT_MIRRORS} {packages.apt_settings()}"
    found = {}
    for url in map(urlsplit, re.findall(r"https?://[^\s\"]+", text)):
        port = url.port or (443 if url.scheme == "https" else 80)
        with contextlib.suppress(OSError):  # behind a proxy, the name of the mirror may not resolve
            found[url.hostname or "", port] = socket.gethostbyname_ex(url.hostname or "")[2]
    return found


def exceptions(resolv_conf: str, servers: Mapping[tuple[str, int], Sequence[str]]) -> list[tuple[str, ...]]:
    """The rules that let hosts reach these name servers and mirrors."""
    name_servers = re.findall(r"^nameserver\s+([\d.]+)\s*$", resolv_conf, re.MULTILINE)
    targets = {(address, protocol, 53) for address in name_servers for protocol in ("udp", "tcp")}
    targets |= {(address, "tcp", port) for (_name, port), addresses in servers.items() for address in addresses}
    return [
        ("-s", SUBNET, "-d", address, "-p", protocol, "--dport", str(port), "-j", "ACCEPT")
        for address, protocol, port in sorted(targets)
    ]


def up() -> None:
    """Create the rules, unless they exist."""
    for chain in (CHAIN, GAP):
        shell.succeeds([*_IPTABLES, "-N", chain])
    for rule in _REFUSALS:
        _ensure("filter", CHAIN, rule, "-A")
    for rule in exceptions(resolvers(), mirrors()):
        _ensure("filter", CHAIN, rule)
    for table, chain, rule in _RULES:
        _ensure(table, chain, rule)


def isolate(addresses: Iterable[str]) -> None:
    """Refuse all connections from these addresses to this machine and beyond it, until ``down``."""
    for address in addresses:
        _ensure("filter", GAP, ("-s", address, "-j", "REJECT"))


def spare_udp_port(port: str) -> None:
    """Let isolated hosts reach a name server of a test, until ``down``."""
    shell.output([*_IPTABLES, "-I", GAP, "-d", CONTROLLER_ADDRESS, "-p", "udp", "--dport", port, "-j", "RETURN"])


def up6() -> None:
    """The same for IPv6, for which there are no exceptions."""
    for rule in _RULES6:
        if not shell.succeeds([*_IP6TABLES, "-C", *rule]):
            shell.output([*_IP6TABLES, "-I", *rule])


def down() -> None:
    for rule6 in _RULES6:
        shell.succeeds([*_IP6TABLES, "-D", *rule6])
    for table, chain, rule in _RULES:
        while _has(table, chain, rule):
            shell.output([*_IPTABLES, "-t", table, "-D", chain, *rule])
    for chain in (CHAIN, GAP):
        if shell.succeeds([*_IPTABLES, "-F", chain]):
            shell.output([*_IPTABLES, "-X", chain])


def _ensure(table: str, chain: str, rule: Sequence[str], where: str = "-I") -> None:
    if not _has(table, chain, rule):
        shell.output([*_IPTABLES, "-t", table, where, chain, *rule])


def _has(table: str, chain: str, rule: Iterable[str]) -> bool:
    return shell.succeeds([*_IPTABLES, "-t", table, "-C", chain, *rule])
