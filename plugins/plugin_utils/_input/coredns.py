# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of ``cluster_coredns``. Pure."""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.names import is_dns_name
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, invalid_variable
from ansible_collections.kubeadm.ha.plugins.module_utils._coredns import corefile
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import TYPES, is_address, show
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads.placement import thousandths

from . import security, subnets, units

VARIABLE = "cluster_coredns"
CACHE_ADDRESSES = {4: "169.254.20.10", 6: "fd00:a9fe:140a::10"}
_MAX_FORWARDERS = 15  # a limit of the plugin forward
_WITH_PORT = re.compile(r"(?:\[(?P<ipv6>.*:.*)]|(?P<ipv4>[0-9.]+)):(?P<port>[0-9]{1,5})")


def service_address(cluster: Mapping[str, Any]) -> str:
    """Return the address that kubeadm gives the Service kube-dns."""
    return str(subnets.parse(cluster["cluster_service_subnet"])[0].network_address + 10)


def check(variable: str, settings: Mapping[str, Any]) -> Iterator[Problem]:
    yield from security.unknown_keys(variable, settings, CHECKS)
    for name, check_value in CHECKS.items():
        if settings.get(name) not in (None, [], {}):
            yield from check_value(f"{variable}.{name}", settings[name])


def conflicts(cluster: Mapping[str, Any]) -> Iterator[Problem]:
    """Refuse the settings with which CoreDNS would start, and then fail to answer."""
    settings, domain = cluster[VARIABLE], cluster["cluster_dns_domain"]
    zones = settings.get("zones") or {}
    for zone in zones:
        if f".{domain}".endswith(f".{zone}") or f".{zone}".endswith((f".svc.{domain}", f".pod.{domain}")):
            action = "Name a narrower or another zone. This one would get the queries for Services."
            yield invalid_variable(f"{VARIABLE}.zones", zone, f"a zone apart from {domain}", action)
    cluster_dns_addresses = {service_address(cluster), *CACHE_ADDRESSES.values()}
    for servers in (settings.get("forwarders"), *zones.values()):
        if isinstance(servers, list) and (loops := cluster_dns_addresses & {*map(_address, servers)}):
            found = f"the name server {min(loops)}, which is cluster DNS itself"
            yield invalid_variable(
                VARIABLE, found, "another name server", "Remove it. Queries would go round in a loop."
            )


def _address(server: Any) -> str:
    """Return the address of a name server without its port, or an empty text if it has another form."""
    if isinstance(server, str) and (match := _WITH_PORT.fullmatch(server)) and 0 < int(match["port"]) < 65536:
        server = match["ipv6"] or match["ipv4"]
    return str(ipaddress.ip_address(server)) if is_address(server) else ""


def _check_servers(subject: str, servers: Any) -> Iterator[Problem]:
    if not isinstance(servers, list) or not 0 < len(servers) <= _MAX_FORWARDERS:
        expected = f"a list of 1 to {_MAX_FORWARDERS} name servers"
        yield invalid_variable(subject, show(servers), expected, "Write it like [192.0.2.53, 192.0.2.54].")
        return
    for server in servers:
        if not _address(server):
            yield invalid_variable(subject, show(server), "an IP address, with or without :PORT")
        elif (address := ipaddress.ip_address(_address(server))).is_loopback or address.is_unspecified:
            action = "In a pod, this is CoreDNS itself. `resolvectl dns` shows the servers behind systemd-resolved."
            yield invalid_variable(subject, show(server), "the address of another machine", action)


def _check_zones(subject: str, zones: Any) -> Iterator[Problem]:
    if not isinstance(zones, Mapping):
        yield invalid_variable(subject, show(zones), "a mapping", "Write it like {corp.example.com: [192.0.2.53]}.")
        return
    for zone, content in zones.items():
        zone_subject = f"{subject}[{zone}]"
        if not is_dns_name(zone):
            expected = "a DNS name in lower case, without a port and without a dot at its end"
            yield invalid_variable(subject, show(zone), expected, "Correct it. For all other names, set forwarders.")
        elif isinstance(content, list):
            yield from _check_servers(zone_subject, content)
        else:
            yield from _check_body(zone_subject, zone, content)


def _check_body(subject: str, zone: str, content: Any) -> Iterator[Problem]:
    """No message shows the text, because plugins can have a password."""
    expected = "the body of a server block"
    first_line = next(iter(corefile.lines(content)), [""]) if isinstance(content, str) else [""]
    is_plugin = re.fullmatch(r"[a-z][a-z0-9_]*", first_line[0]) is not None
    if first_line[-1].endswith(("{", "}")) and (not is_plugin or first_line[0] == zone):
        action = "Write only the plugins, without the name of the zone and the outer braces."
        yield invalid_variable(subject, "a whole server block", expected, action)
    elif not is_plugin:
        action = "Write it like [192.0.2.53, 192.0.2.54], or as lines that each begin with a plugin."
        yield invalid_variable(subject, "another form", f"a list of name servers, or {expected}", action)
    elif not corefile.is_body(content):
        action = "Write only the plugins of the zone, with spaces around each brace."
        yield invalid_variable(subject, "a brace or a quote without its partner", expected, action)


def _check_replicas(subject: str, replicas: Any) -> Iterator[Problem]:
    if not re.fullmatch(r"[1-9][0-9]{0,2}", str(replicas)):
        yield invalid_variable(subject, show(replicas), "a whole number from 1 to 999")


def _check_resources(subject: str, resources: Any) -> Iterator[Problem]:
    if not isinstance(resources, Mapping) or not all(isinstance(amounts, Mapping) for amounts in resources.values()):
        yield invalid_variable(subject, "another form", "requests and limits", "Write it like {limits: {memory: 1Gi}}.")
        return
    yield from security.unknown_keys(subject, resources, ("requests", "limits"))
    for kind, amounts in resources.items():
        yield from security.unknown_keys(f"{subject}.{kind}", amounts, ("cpu", "memory"))
        for name, amount in amounts.items():
            if not _is_amount(str(amount)):
                yield invalid_variable(f"{subject}.{kind}.{name}", show(amount), "an amount such as 100m or 300Mi")
            elif meant := units.probably_meant(str(name), amount):
                action = f"Did you mean {meant}?"
                yield invalid_variable(f"{subject}.{kind}.{name}", show(amount), units.EXPECTED[name], action)
    for name, request in resources.get("requests", {}).items():
        request, limit = str(request), str(resources.get("limits", {}).get(name, ""))
        if _is_amount(request) and _is_amount(limit) and thousandths(request) > thousandths(limit):
            yield invalid_variable(f"{subject}.requests.{name}", request, f"at most its limit of {limit}")


def _is_amount(text: str) -> bool:
    try:
        return TYPES["quantity"].accepts(text) and thousandths(text) > 0
    except OverflowError:
        return False


CHECKS = {
    "forwarders": _check_servers,
    "zones": _check_zones,
    "replicas": _check_replicas,
    "resources": _check_resources,
}
