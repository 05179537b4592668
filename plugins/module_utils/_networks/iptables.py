# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the iptables rules of a cluster on a host.

Pure functions: they read the output of ``iptables-save`` and return input for ``iptables-restore --noflush``. It
contains only the cluster's chains and the rules that jump to them. So it keeps simultaneous changes by others.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field

from . import descriptions

FAMILIES = ("iptables", "ip6tables")
VARIANTS = tuple(f"{family}-{kind}" for family in FAMILIES for kind in ("legacy", "nft"))

# kube-proxy and the kubelet, and the pod networks.
_CHAINS = ("KUBE-", *(chain for network in descriptions.ALL for chain in network.chains))
# The CNI plugins bridge and portmap: a chain for each container, and the shared ones.
_CNI = "CNI-"
_CNI_SHARED = ("CNI-HOSTPORT-", "CNI-ADMIN", "CNI-FORWARD")
# Rules of Calico, Flannel, kube-router and the DNS cache in the kernel's chains that do not jump to their own chains.
_COMMENTS = ("cali:", "flanneld ", "allow outbound node port traffic on node interface", "NodeLocal DNS Cache:")
# Interfaces and sets in rules of kube-router.
_KUBE_ROUTER = ("kube-bridge", "kube-router-", "inet6:kube-router-")
_POLICY_CHAINS = ("KUBE-ROUTER-", "KUBE-POD-FW-", "KUBE-NWPLCY-")
# The comment of the plugins on rules for a container (containernetworking/plugins, utils.FormatComment).
_CONTAINER = re.compile(r'name: "([^"]*)" id: "')
# The chains that only one mode of kube-proxy has, and those that both have. KUBE-FIREWALL in filter is the kubelet's.
_OF_MODES = {
    "iptables": r"nat KUBE-(SVC|SVL|EXT|FW|XLB|SEP)-\w{16}|\w+ KUBE-(NODEPORTS|PROXY-CANARY)"
    r"|filter KUBE-(EXTERNAL-)?SERVICES",
    "ipvs": r"\w+ KUBE-(NODE-PORT|LOAD-BALANCER|SOURCE-RANGES-FIREWALL|IPVS-(OUT-)?FILTER)|nat KUBE-FIREWALL",
}
_OF_BOTH = r"nat KUBE-(SERVICES|POSTROUTING|MARK-MASQ)|filter KUBE-(FORWARD|PROXY-FIREWALL)"
# Each has its own jumps to KUBE-PROXY-FIREWALL.
_JUMPS = {"kubernetes load balancer firewall": "iptables", "kube-proxy firewall rules": "ipvs"}


@dataclass
class _Table:
    """One table: its chains except those of the kernel, and its rules as words and as text."""

    name: str
    chains: list[str] = field(default_factory=list)
    rules: list[tuple[list[str], str]] = field(default_factory=list)


def _tables(saved: str) -> Iterator[_Table]:
    table = None
    for line in saved.splitlines():
        if line.startswith("*"):
            table = _Table(line[1:].strip())
        elif table and line.startswith(":"):
            name, policy = line[1:].split()[:2]
            table.chains += [name] if policy == "-" else []
        elif table and line.startswith("-A "):
            table.rules.append((_words(line), line))
        elif table and line.startswith("COMMIT"):
            yield table
            table = None


def _words(rule: str) -> list[str]:
    try:
        return shlex.split(rule)
    except ValueError:  # an unclosed quote, which the cluster's rules do not have
        return rule.split()


def _after(words: list[str], *options: str) -> str:
    """The word after one of these options, or empty."""
    return next((words[at + 1] for at, word in enumerate(words[:-1]) if word in options), "")


def _target(words: list[str]) -> str:
    return _after(words, "-j", "-g")


def removal(saved: str, *, foreign_networks: Collection[str] = (), masquerade: str = "") -> str:
    """Return the input that removes a cluster's rules and keeps all others.

    Args:
        saved: what ``iptables-save`` or ``ip6tables-save`` printed.
        foreign_networks: names of CNI networks that do not belong to the cluster.
        masquerade: the pod subnet in the rule of this collection's bridge network, or empty.

    Returns:
        Input for ``iptables-restore --noflush``. Empty if there are no rules of a cluster.
    """
    text = ""
    for table in _tables(saved):
        chains = _owned_chains(table, foreign_networks)
        rules = [line for words, line in table.rules if words[1] not in chains and _owned(words, chains, masquerade)]
        text += _without(table, chains, rules)
    return text


def networks(saved: str) -> set[str]:
    """The names of the CNI networks whose containers have rules."""
    comments = (_after(words, "--comment") for table in _tables(saved) for words, _line in table.rules)
    return {match[1] for match in map(_CONTAINER.search, comments) if match}


def of_other_modes(saved: str, mode: str) -> str:
    """Like ``removal``, for the rules that kube-proxy does not have in this mode."""
    patterns = [one for name, one in _OF_MODES.items() if name != mode] + ([] if mode in _OF_MODES else [_OF_BOTH])
    text = ""
    for table in _tables(saved):
        chains = {chain for chain in table.chains if re.fullmatch("|".join(patterns), f"{table.name} {chain}")}
        if any(words[1] not in chains and _target(words) == "KUBE-MARK-MASQ" for words, _line in table.rules):
            chains -= {"KUBE-MARK-MASQ", "KUBE-POSTROUTING"}  # the plugin portmap can use them for host ports
        rules = [
            line
            for words, line in table.rules
            if words[1] not in chains
            and (_target(words) in chains or _JUMPS.get(_after(words, "--comment"), mode) != mode)
        ]
        text += _without(table, chains, rules)
    return text


def of_policies(saved: str) -> str:
    """Like ``removal``, for the rules with which kube-router enforces NetworkPolicy objects."""
    text = ""
    for table in _tables(saved):
        chains = {chain for chain in table.chains if chain.startswith(_POLICY_CHAINS)}
        rules = [line for words, line in table.rules if words[1] not in chains and _target(words) in chains]
        text += _without(table, chains, rules)
    return text


def of_network(saved: str, network: descriptions.Network, masquerade: str = "") -> str:
    """Like ``removal``, for the rules of one pod network."""
    text = ""
    for table in _tables(saved):
        chains = {chain for chain in table.chains if chain.startswith(network.chains)}
        rules = [
            line
            for words, line in table.rules
            if words[1] not in chains
            and (
                _target(words) in chains
                or (network.comment and _after(words, "--comment").startswith(network.comment))
                or _is_masquerade(words, masquerade)
            )
        ]
        text += _without(table, chains, rules)
    return text


def of_containers(saved: str, cni_network: str) -> str:
    """Like ``removal``, for the host ports of the containers in the CNI network with this name."""
    text = ""
    for table in _tables(saved):
        jumps = [
            (_target(words), line)
            for words, line in table.rules
            if (match := _CONTAINER.search(_after(words, "--comment"))) and match[1] == cni_network
        ]
        text += _without(table, {target for target, _line in jumps}, [line for _target, line in jumps])
    return text


def _without(table: _Table, chains: Collection[str], rules: Collection[str]) -> str:
    lines = [f"-D {line[len('-A ') :]}" for line in rules]
    lines += [f"-{step} {chain}" for step in "FX" for chain in table.chains if chain in chains]
    return "\n".join([f"*{table.name}", *lines, "COMMIT", ""]) if lines else ""


def names(saved: str) -> str:
    """The chains and rules of a removal, for users."""
    found = (line.split(" ", 1) for line in saved.splitlines() if line.startswith(("-D ", "-X ")))
    return "".join(f"{rest}\n" if step == "-X" else f"-A {rest}\n" for step, rest in found)


def _owned_chains(table: _Table, foreign_networks: Collection[str]) -> set[str]:
    owned = {chain for chain in table.chains if chain.startswith(_CHAINS)}
    cni = {chain for chain in table.chains if chain.startswith(_CNI)}
    foreign = {
        _target(words)
        for words, _line in table.rules
        if (match := _CONTAINER.search(_after(words, "--comment"))) and match[1] in foreign_networks
    }
    shared = {chain for chain in cni if chain.startswith(_CNI_SHARED)}
    return owned | (cni - foreign - shared if cni & foreign else cni)


def _owned(words: list[str], chains: Collection[str], masquerade: str) -> bool:
    """Whether a rule in a chain of another program belongs to the cluster."""
    if _target(words) in chains or _after(words, "--comment").startswith(_COMMENTS):
        return True
    if _after(words, "-i", "-o", "--match-set").startswith(_KUBE_ROUTER):
        return True
    return _is_masquerade(words, masquerade)


def _is_masquerade(words: list[str], masquerade: str) -> bool:
    own = ["-A", "POSTROUTING", "-s", masquerade, "!", "-d", masquerade, "-j", "MASQUERADE"]
    return bool(masquerade) and words == own
