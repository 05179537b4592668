# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules of a cluster in firewalld.

Each rule goes into the runtime and into the permanent configuration, without a reload. A reload loses the user's
runtime rules, and some versions also empty iptables. New zones and policies need one, so this uses existing zones.
"""

from __future__ import annotations

import contextlib
import ipaddress
import itertools
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import NamedTuple

from .._common.files import find_program
from .request import Edit, Request, Runner, output

RUNTIME, PERMANENT = "runtime", "permanent"
_TRUSTED = "trusted"
_ONLINE, _OFFLINE = "firewall-cmd", "firewall-offline-cmd"
# Exit codes of firewall-cmd: firewalld does not run, or D-Bus does not.
_NOT_RUNNING = (252, 36)
# Only one zone can have each of these.
_BINDINGS = ("source", "interface")

Zones = Mapping[str, Mapping[str, list[str]]]


class Rule(NamedTuple):
    """One setting of a zone. firewalld merges ranges of ports, so only single ports can have an owner."""

    scope: str
    zone: str
    kind: str
    value: str = ""


def needed_edit(run: Runner, request: Request, owned: Collection[str], *, closes: bool) -> Edit:
    """Return the changes of firewalld. While it is stopped, it only loses rules, and only if the caller ``closes``.

    Args:
        run: runs a command.
        request: what to open.
        owned: the rules that this collection has added, as in ``Edit.after``.
        closes: see above.
    """
    program = find_program(_ONLINE)
    if program is None:
        return Edit()
    if run([program, "--state"])[0] not in _NOT_RUNNING:
        runtime = parse(output(run, [_ONLINE, "--list-all-zones"]))
        permanent = parse(output(run, [_ONLINE, "--permanent", "--list-all-zones"]))
        default = output(run, [_ONLINE, "--get-default-zone"]).strip()
        return edit({RUNTIME: runtime, PERMANENT: permanent}, default, request, owned)
    if not closes or not owned:
        return Edit([*owned], [*owned])
    before = _read(owned) & _present({PERMANENT: parse(output(run, [_OFFLINE, "--list-all-zones"]))})
    needed = {value for _kind, value in _openings(request)}
    after = {rule for rule in before if rule.value in needed}
    commands = [[_OFFLINE, *options] for _scope, options in _options("remove", before - after)]
    return Edit(_lines(before), _lines(after), commands)


def parse(listing: str) -> Zones:
    """Return the settings of each zone, from the output of ``--list-all-zones``."""
    zones: dict[str, dict[str, list[str]]] = {}
    settings: dict[str, list[str]] = {}
    for line in filter(str.strip, listing.splitlines()):
        if line[0].isspace():
            name, _colon, values = line.strip().partition(":")
            settings[name] = values.split()
        else:
            settings = zones[line.split()[0]] = {}
    return zones


def edit(scopes: Mapping[str, Zones], default: str, request: Request, owned: Collection[str]) -> Edit:
    """Return the changes that open what a request asks for, and close the other owned rules."""
    present = _present(scopes)
    before = _read(owned) & present
    user_rules = present - before
    bound = {(rule.kind, rule.value): rule.zone for rule in user_rules if rule.kind in _BINDINGS}
    wanted = {
        Rule(scope, zone, kind, value)
        for zone, kind, value in _wanted(scopes, default, request)
        for scope in scopes
        if bound.get((kind, value), zone) == zone
    }
    # The runtime rule for a permanent rule of the user is the user's, too.
    after = {rule for rule in wanted - user_rules if rule._replace(scope=PERMANENT) not in user_rules}
    commands = [
        [_ONLINE, *(["--permanent"] if scope == PERMANENT else []), *options]
        for scope, options in (*_options("remove", before - wanted), *_options("add", wanted - present))
    ]
    return Edit(_lines(before), _lines(after), commands)


def _wanted(scopes: Mapping[str, Zones], default: str, request: Request) -> Iterator[tuple[str, str, str]]:
    """Yield the zone, kind and value of each rule."""
    for subnet in request.subnets:
        yield _TRUSTED, "source", subnet
    zones = _zones_of_hosts(scopes, default, request)
    for zone in zones:
        if scopes[RUNTIME][zone].get("target") == ["ACCEPT"]:
            continue
        yield from ((zone, kind, value) for kind, value in _openings(request))
        if request.pod_interface and zone == zones[0]:
            # Packets from nodes to pods: firewalld forwards them only within a zone.
            yield zone, "interface", request.pod_interface
            yield zone, "forward", ""


def _openings(request: Request) -> list[tuple[str, str]]:
    protocols = [*request.protocols, *(["vrrp"] if request.vrrp_peers else [])]
    return [
        *(("port", value) for value in _single_ports(request.all_ports)),
        *(("protocol", value) for value in protocols),
    ]


def _zones_of_hosts(scopes: Mapping[str, Zones], default: str, request: Request) -> list[str]:
    """Return the zones in which the packets of other hosts arrive. A zone for the host's network has precedence."""
    zones = [pair for scope in (RUNTIME, PERMANENT) for pair in sorted(scopes[scope].items())]
    names = [
        name for name, zone in zones if any(_contains(source, request.address) for source in zone.get("sources", ()))
    ]
    for interface in request.interfaces or [""]:
        if not any(interface in zone.get("interfaces", ()) for zone in scopes[RUNTIME].values()):
            names.append(default)
        names += [name for name, zone in zones if interface in zone.get("interfaces", ())]
    return [name for name in dict.fromkeys(names) if all(name in scope for scope in scopes.values())]


def _contains(source: str, address: str) -> bool:
    with contextlib.suppress(ValueError):  # a MAC address, or a set
        return ipaddress.ip_address(address) in ipaddress.ip_network(source, strict=False)
    return False


def _present(scopes: Mapping[str, Zones]) -> set[Rule]:
    rules = set()
    for scope, zones in scopes.items():
        for name, zone in zones.items():
            values = {kind: zone.get(f"{kind}s", []) for kind in (*_BINDINGS, "protocol")}
            values |= {
                "port": _single_ports(zone.get("ports", ())),
                "forward": [""] if zone.get("forward") == ["yes"] else [],
            }
            rules |= {Rule(scope, name, kind, value) for kind, kind_values in values.items() for value in kind_values}
    return rules


def _single_ports(ports: Iterable[str]) -> list[str]:
    """Return each port of these ports and ranges."""
    single_ports = []
    for text in ports:
        numbers, _slash, protocol = text.partition("/")
        first, _dash, last = numbers.partition("-")
        if first.isdigit():  # firewalld also accepts the names of /etc/services
            single_ports += [f"{port}/{protocol}" for port in range(int(first), int(last or first) + 1)]
    return single_ports


def _ranges(ports: Iterable[str]) -> Iterator[str]:
    """Yield these ports with consecutive ones merged into ranges. This is the reverse of ``_single_ports``."""
    ordered = sorted((protocol, int(port)) for port, protocol in (text.split("/") for text in ports))
    # Consecutive ports have the same distance from their index.
    entries = ((protocol, port - index, port) for index, (protocol, port) in enumerate(ordered))
    for (protocol, _distance), group in itertools.groupby(entries, lambda entry: entry[:2]):
        first, *later = (port for _protocol, _offset, port in group)
        yield f"{first}-{later[-1]}/{protocol}" if later else f"{first}/{protocol}"


def _grouped(rules: Iterable[Rule]) -> Iterator[tuple[str, str, str, list[str]]]:
    for (scope, zone, kind), group in itertools.groupby(sorted(rules), lambda rule: rule[:3]):
        values = [rule.value for rule in group]
        yield scope, zone, kind, [*_ranges(values)] if kind == "port" else values


def _options(verb: str, rules: Iterable[Rule]) -> Iterator[tuple[str, list[str]]]:
    """Yield the scope and the options of each command."""
    for scope, zone, kind, values in _grouped(rules):
        yield scope, [f"--zone={zone}", *(f"--{verb}-{kind}={value}".rstrip("=") for value in values)]


def _lines(rules: Iterable[Rule]) -> list[str]:
    return [
        f"{scope} {zone} {kind} {value}".strip() for scope, zone, kind, values in _grouped(rules) for value in values
    ]


def _read(lines: Iterable[str]) -> set[Rule]:
    """Return the rules in the lines of ``_lines``."""
    rules = (Rule(*line.split()) for line in lines)
    return {
        rule._replace(value=value)
        for rule in rules
        for value in (_single_ports([rule.value]) if rule.kind == "port" else [rule.value])
    }
