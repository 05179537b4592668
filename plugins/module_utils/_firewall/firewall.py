# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the host's firewall blocks for all other hosts.

firewalld and nftables.service have their rules in nftables, and ufw has them in iptables. A rule can have conditions
that this module cannot evaluate, such as the source address. The module then assumes that the packet is accepted.
So all that it returns is blocked, but more can be blocked for some hosts.

Connections from other hosts would show less: without a server on the port, a firewall that rejects packets looks like
one that lets them in.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from fnmatch import fnmatchcase
from typing import Any, NamedTuple

from .._system import commands

# What happens to a packet: the greater value lets it get further. END is the end of a chain.
DROP, END, ACCEPT = range(3)
_VERDICTS = {"ACCEPT": ACCEPT, "DROP": DROP, "REJECT": DROP, "RETURN": END}

# Stands for the packets that the host forwards to pods.
POD_TRAFFIC = "pod traffic"
# Stands for the packets between hosts that share a virtual IP.
VRRP = "VRRP"
# The interface of pods in the networks that the collection configures, and a port that rules do not name.
POD_INTERFACE, _NO_PORT = "cni0", 65535
# Without /etc/protocols, rules show numbers.
_PROTOCOLS = {"6": "tcp", "17": "udp", "112": "vrrp"}
# kube-proxy's mark on packets for Services that it masquerades. Other packets for pods do not have it.
_SERVICE_MARK = "0x4000/0x4000"

# Tables that block nothing for the host, and that grow with the cluster.
_UNREAD_TABLES = ("nat", "kube-proxy")
# On Debian, firewalld installs this library without the program nft.
_NFT_LIBRARY = "/usr/lib/python3/dist-packages/nftables"
_NFT_PROGRAM = """
import sys, nftables
nft = nftables.Nftables()
nft.set_json_output(True)
print(nft.cmd(sys.argv[1])[1])
"""


class Packet(NamedTuple):
    """The first packet of a connection, from another host.

    Attributes:
        interface: at which it arrives.
        port: to which it goes.
        protocol: ``tcp``, ``udp`` or ``vrrp``.
        hook: ``input`` if it is for the host, ``forward`` if it is for a pod.
    """

    interface: str
    port: int
    protocol: str = "tcp"
    hook: str = "input"


class Rule(NamedTuple):
    """One rule.

    Attributes:
        applies: whether it applies to the packet; None if that is unknown.
        target: one of ``_VERDICTS``, or a chain. With another target, the packet continues.
        returns: at the end of that chain, the packet continues with the next rule.
    """

    applies: bool | None
    target: str
    returns: bool = True


Chains = Mapping[str, Sequence[Rule]]


def blocked(ports: Collection[str], interface: str, virtual_ip_interface: str = "") -> list[str]:
    """What the firewall blocks for all other hosts.

    Args:
        ports: such as ``10250/tcp``.
        interface: to which other hosts connect.
        virtual_ip_interface: at which VRRP packets arrive; empty without a virtual IP.

    Returns:
        Those of the ports that it blocks, ``POD_TRAFFIC`` if it blocks packets for pods, and ``VRRP``.
    """
    packets = {POD_TRAFFIC: Packet(interface, _NO_PORT, hook="forward")}
    if virtual_ip_interface:
        packets[VRRP] = Packet(virtual_ip_interface, _NO_PORT, "vrrp")
    for text in ports:
        port, _separator, protocol = text.partition("/")
        packets[text] = Packet(interface, int(port), protocol)
    iptables = _output("iptables", "--wait", "--list-rules")
    try:
        objects = _nft_tables()
        return [name for name, one in packets.items() if nft_blocks(objects, one) or iptables_blocks(iptables, one)]
    except (AttributeError, IndexError, KeyError, TypeError, ValueError):  # a rule of another form: nothing is known
        return []


def _output(program: str, *arguments: str) -> str:
    """The output of a program; empty if it is missing or fails."""
    try:
        return commands.output(program, *arguments)
    except (OSError, subprocess.SubprocessError):
        return ""


def _nft_tables() -> list[dict[str, Any]]:
    """The objects of all tables with rules for IPv4 that can block packets."""
    tables = [entry["table"] for entry in nft_objects(_nft("list tables")) if "table" in entry]
    return [
        one
        for table in tables
        if table["family"] in ("inet", "ip") and table["name"] not in _UNREAD_TABLES
        for one in nft_objects(_nft(f"list table {table['family']} {table['name']}"))
    ]


def _nft(command: str) -> str:
    """The output of a command of nft, as JSON."""
    found = _output("nft", "--json", command)
    if not found and os.path.isdir(_NFT_LIBRARY):
        return _output("/usr/bin/python3", "-c", _NFT_PROGRAM, command)
    return found


def _blocks(chains: Chains, name: str, policy: str) -> bool:
    """Whether a chain with this policy blocks the packet."""
    outcome = _outcome(chains, name)
    return (_VERDICTS[policy.upper()] if outcome == END else outcome) == DROP


def _outcome(chains: Chains, name: str) -> int:
    """What happens to the packet in a chain. From the last rule to the first, this is known for the rules behind."""
    result = END
    for applies, target, returns in reversed(chains.get(name, ())):
        taken = _VERDICTS[target] if target in _VERDICTS else _outcome(chains, target)
        if taken == END and returns and target != "RETURN":
            taken = result
        if applies is not False:
            result = taken if applies else max(taken, result)
    return result


def _all(tests: Iterable[bool | None]) -> bool | None:
    """Whether all conditions of a rule are true; None if that is unknown."""
    found = set(tests)
    return False if False in found else None if None in found else True


# iptables


def iptables_blocks(rules: str, packet: Packet) -> bool:
    """Whether the rules of iptables block a packet. They are the output of ``iptables --list-rules``."""
    policies: dict[str, str] = {}
    chains: dict[str, list[Rule]] = {}
    # shlex would take a second for the rules of a large cluster.
    lines = (re.findall(r'"(?:\\.|[^"\\])*"|\S+', line) for line in rules.splitlines() if line.startswith("-"))
    for command, name, *words in lines:
        if command == "-P":
            policies[name] = words[0]
        elif command == "-A":
            chains.setdefault(name, []).append(_iptables_rule(words, packet))
    base = packet.hook.upper()
    return _blocks(chains, base, policies.get(base, "ACCEPT"))


def _iptables_rule(words: Sequence[str], packet: Packet) -> Rule:
    """A rule from its options. An exclamation mark negates the next option."""
    tests: list[bool | None] = []
    for before, option, value in zip(["", *words], words, [*words[1:], ""]):
        if option in ("-j", "-g"):  # what follows are options of the target
            return Rule(_all(tests), value, returns=option == "-j")
        if option.startswith("-") and option not in ("-m", "--comment"):
            test = _iptables_test(option, value, packet)
            tests.append(test if test is None else test != (before == "!"))
    return Rule(applies=False, target="")


def _iptables_test(option: str, value: str, packet: Packet) -> bool | None:
    if option == "-p":
        return _contains(value, packet.protocol)
    if option in ("-i", "-o"):
        return fnmatchcase(packet.interface if option == "-i" else POD_INTERFACE, value.replace("+", "*"))
    if option in ("--dport", "--dports"):
        ranges = ([int(port) for port in part.split(":")] for part in value.split(","))
        return any(one[0] <= packet.port <= one[-1] for one in ranges)
    if option in ("--ctstate", "--state"):
        return "NEW" in value.split(",")
    return False if option == "--mark" and value == _SERVICE_MARK else None


# nftables


def nft_objects(ruleset: str) -> list[dict[str, Any]]:
    """Chains and rules, from the output of ``nft --json list table``. Sets and maps replace their names in rules."""
    objects = json.loads(ruleset)["nftables"] if ruleset else []
    for named in (entry.get("set") or entry.get("map") for entry in objects):
        if named:
            ruleset = ruleset.replace(f'"@{named["name"]}"', json.dumps({"set": named.get("elem", [])}))
    return json.loads(ruleset)["nftables"] if ruleset else []


def nft_blocks(objects: Collection[Mapping[str, Any]], packet: Packet) -> bool:
    """Whether these objects of nftables block a packet of IPv4."""
    chains: dict[str, list[Rule]] = {}
    for rule in (entry["rule"] for entry in objects if "rule" in entry):
        chains.setdefault(_chain_id(rule, rule["chain"]), []).extend(_nft_rules(rule, packet))
    return any(
        _blocks(chains, _chain_id(chain, chain["name"]), chain.get("policy", "accept"))
        for chain in (entry["chain"] for entry in objects if "chain" in entry)
        if chain.get("hook") == packet.hook and chain["family"] in ("inet", "ip")
    )


def _chain_id(owner: Mapping[str, Any], name: str) -> str:
    return f"{owner['family']} {owner['table']} {name}"


def _nft_rules(rule: Mapping[str, Any], packet: Packet) -> Iterator[Rule]:
    """A rule with a verdict map is one rule for each of its entries."""
    tests: list[bool | None] = []
    for statement in rule["expr"]:
        ((kind, content),) = statement.items()
        if kind == "match":
            test = _nft_test(content["left"], content["right"], packet)
            known = {"==": test, "in": test, "!=": test if test is None else not test}
            tests.append(known.get(content["op"]))
        elif kind == "vmap":
            for value, verdict in content["data"]["set"]:
                yield _nft_verdict(rule, _all([*tests, _nft_test(content["key"], value, packet)]), verdict)
        elif kind.upper() in _VERDICTS or kind in ("jump", "goto"):
            yield _nft_verdict(rule, _all(tests), statement)
        elif kind not in ("counter", "log"):
            tests.append(None)


def _nft_verdict(rule: Mapping[str, Any], applies: bool | None, verdict: Mapping[str, Any]) -> Rule:
    ((kind, content),) = verdict.items()
    if kind in ("jump", "goto"):
        return Rule(applies, _chain_id(rule, content["target"]), returns=kind == "jump")
    return Rule(applies, kind.upper())


def _nft_test(left: Any, right: Any, packet: Packet) -> bool | None:
    """Whether a field of the packet has one of the values on the right."""
    ((kind, field),) = left.items()
    if not isinstance(field, dict):
        return None
    protocol, name = field.get("protocol", kind), field.get("field") or field.get("key")
    if kind == "payload" and protocol not in (packet.protocol, "th", "ip", "ether", "vlan", kind):
        return False  # a field of another protocol
    value = {
        f"{packet.protocol} dport": packet.port,
        "th dport": packet.port,
        "ip protocol": packet.protocol,
        "meta l4proto": packet.protocol,
        "meta iif": packet.interface,
        "meta iifname": packet.interface,
        "meta oif": POD_INTERFACE,
        "meta oifname": POD_INTERFACE,
        "ct state": "new",
        "ct status": "",  # a new connection has none yet
    }.get(f"{protocol} {name}")
    return None if value is None else _contains(right, value)


def _contains(values: Any, value: int | str) -> bool | None:
    """Whether a value, a range or a set contains a value; None if that is unknown."""
    if isinstance(values, dict):
        if "range" in values:
            first, last = values["range"]
            return isinstance(value, int) and first <= value <= last
        values = values.get("set")
    if isinstance(values, list):
        found = {_contains(one, value) for one in values}
        return True if True in found else None if None in found else False
    if values is None:
        return None
    if isinstance(value, str):
        return fnmatchcase(value, _PROTOCOLS.get(str(values), str(values)))
    return values == value
