# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of the virtual IP address, and of the hosts between which it moves.

keepalived moves it with VRRP (RFC 5798, or RFC 3768 with a password), or kube-vip does. The plan only decides which
hosts can have it, and with which address each of them reaches the others.
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import API_PORT
from ansible_collections.kubeadm.ha.plugins.module_utils._common.names import find_address
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, by_value, listed
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import is_host_address

from .state import Observation, VirtualIp, Wanted

KEEPALIVED = "keepalived"
KUBE_VIP = "kube-vip"
PROVIDERS = (KEEPALIVED, KUBE_VIP)

# The variables with the address of a host.
BIND = "cluster_load_balancer_bind_address"
PLACES = ("ansible_host", "cluster_node_address")
# RFC 2338, 5.3.10: authentication data has eight bytes. keepalived ignores the rest without a message.
PASSWORD_LENGTH = 8
# Characters without a special meaning in keepalived.conf, unlike quotes, comments and variables.
_PASSWORD = re.compile(r"^[A-Za-z0-9%&()*+,./:;<=>?@\[\]^_|~-]+$")


def parse(value: Any) -> tuple[str, int]:
    """Read ``address`` or ``address/prefix``.

    Returns:
        The address in its canonical form, and the prefix length. By default, this is the length of a single address,
        which adds no second route to the subnet.

    Raises:
        ValueError: it is neither, or an address that a host cannot have.
    """
    interface = ipaddress.ip_interface(str(value))
    address = interface.ip
    if "%" in str(value) or not is_host_address(str(address)):
        raise ValueError(f"other hosts cannot reach {address}")
    return str(address), interface.network.prefixlen


def default_router_id(address: str) -> int:
    """The last byte of the address. Two addresses of one subnet rarely have the same one."""
    return ipaddress.ip_address(address).packed[-1] or 255


def of(variables: Mapping[str, Any]) -> VirtualIp | None:
    """Read the ``cluster_*`` variables, which ``check`` has accepted. Returns None without a virtual IP address."""
    if not variables.get("cluster_virtual_ip"):
        return None
    address, prefix_length = parse(variables["cluster_virtual_ip"])
    return VirtualIp(
        address=address,
        prefix_length=prefix_length,
        router_id=variables.get("cluster_virtual_router_id") or default_router_id(address),
        in_pods=variables.get("cluster_virtual_ip_provider") == KUBE_VIP,
    )


def describe(wanted: Wanted) -> dict[str, Any]:
    """The values for the role: ``address``, ``prefix_length``, ``router_id`` and ``first_kubeconfig``.

    kube-vip uses the last one while ``kubeadm init`` runs. Since 1.29, admin.conf gets its rights late in this command
    (phases/kubeconfig of kubeadm, CHANGELOG-1.29).
    """
    virtual = wanted.virtual_ip
    if virtual is None:
        return {}
    return {
        "address": virtual.address,
        "prefix_length": virtual.prefix_length,
        "router_id": virtual.router_id,
        "first_kubeconfig": f"/etc/kubernetes/{'super-admin' if wanted.version.minor >= 29 else 'admin'}.conf",
    }


def check(variables: Mapping[str, Any], groups: Mapping[str, Collection[str]]) -> list[Problem]:
    """Every problem of the virtual IP address that the inventory alone shows."""
    value, router_id = variables.get("cluster_virtual_ip"), variables.get("cluster_virtual_router_id")
    if not value and not router_id:
        return []
    if not value:
        expected, action = "nothing without cluster_virtual_ip", "Set cluster_virtual_ip, or remove this variable."
        return [
            Problem(CLUSTER, "cluster_virtual_router_id", repr(router_id), expected, action, "UnusedVariable"),
        ]
    try:
        address, _prefix_length = parse(value)
    except ValueError:
        return [
            Problem(
                host=CLUSTER,
                subject="cluster_virtual_ip",
                found=repr(value),
                expected="an address such as 192.0.2.10, or with its prefix 192.0.2.10/24",
                action="Set a free address of the hosts' subnet, without brackets.",
                code="InvalidVariable",
            )
        ]
    return [
        *_other_endpoint(address, variables.get("cluster_control_plane_endpoint")),
        *(
            _in_pods(variables, groups)
            if variables.get("cluster_virtual_ip_provider") == KUBE_VIP
            else _on_hosts(groups)
        ),
    ]


def _other_endpoint(address: str, endpoint: Any) -> list[Problem]:
    host = str(endpoint or "").rpartition(":")[0].strip("[]")
    # Hosts resolve a name later, and input.py refuses a malformed endpoint.
    if find_address(host) in (None, find_address(address)):
        return []
    return [
        Problem(
            host=CLUSTER,
            subject="cluster_control_plane_endpoint",
            found=host,
            expected=f"{address}, as in cluster_virtual_ip, or a name with this address",
            action="Correct one of them.",
            code="ConflictingVariables",
        )
    ]


def _on_hosts(groups: Mapping[str, Collection[str]]) -> list[Problem]:
    if groups["load_balancers"]:
        return []
    return [
        Problem(
            host=CLUSTER,
            subject="group load_balancers",
            found="no host",
            expected="the hosts that can have cluster_virtual_ip",
            action="Add two hosts to the group. They can be control planes. Or set cluster_virtual_ip_provider to "
            f"{KUBE_VIP}.",
            code="MissingVariable",
        )
    ]


def _in_pods(variables: Mapping[str, Any], groups: Mapping[str, Collection[str]]) -> list[Problem]:
    """With kube-vip, clients connect to an API server directly."""
    problems = []
    port = str(variables.get("cluster_control_plane_endpoint") or "").rpartition(":")[2]
    if port and port != str(API_PORT):
        problems.append(
            Problem(
                host=CLUSTER,
                subject="cluster_control_plane_endpoint",
                found=f"port {port}",
                expected=f"port {API_PORT} of the API servers, because {KUBE_VIP} does not change ports",
                action="Correct it.",
                code="ConflictingVariables",
            )
        )
    if groups["load_balancers"]:
        problems.append(
            Problem(
                host=CLUSTER,
                subject="group load_balancers",
                found=", ".join(sorted(groups["load_balancers"])),
                expected=f"no host, because {KUBE_VIP} needs no load balancer",
                action=f"Empty the group, or set cluster_virtual_ip_provider to {KEEPALIVED}.",
                code="ConflictingVariables",
            )
        )
    return problems


def check_listeners(virtual_ip: str, bound: Mapping[str, Any]) -> list[Problem]:
    """Load balancers whose ``BIND`` does not fit an IPv6 virtual IP. The role compares the two as texts."""
    written = virtual_ip.partition("/")[0]
    return [
        Problem(
            host, BIND, str(value), f":: or {written}, as in cluster_virtual_ip", "Correct it.", "ConflictingVariables"
        )
        for host, value in sorted(bound.items())
        if ":" in written
        and value
        and value != written
        and (":" not in str(value) or find_address(str(value).strip("[]")) == find_address(written))
    ]


def check_passwords(passwords: Collection[Any], address: str = "") -> list[Problem]:
    """Check ``cluster_virtual_ip_password`` of all hosts. The problem never contains a part of it."""
    texts = {"" if password is None else str(password) for password in passwords}
    longest = max(map(len, texts), default=0)
    if longest and ":" in address:
        expected, action = "none, because VRRP for IPv6 has no passwords", "Remove it."
        return [Problem(CLUSTER, "cluster_virtual_ip_password", "a password", expected, action, "ConflictingVariables")]
    found = ""
    if len(texts) > 1:
        found = "different values on the hosts"
    elif longest > PASSWORD_LENGTH:
        found = f"{longest} characters"
    elif any(text and not _PASSWORD.match(text) for text in texts):
        found = "a character with a special meaning in keepalived.conf"
    if not found:
        return []
    return [
        Problem(
            host=CLUSTER,
            subject="cluster_virtual_ip_password",
            found=found,
            expected=f"at most {PASSWORD_LENGTH} letters, digits or simple punctuation, the same on all hosts",
            action="Change it, or remove it. VRRP sends it in plain text, and keepalived accepts only packets from the "
            "other hosts in any case.",
            code="InvalidVariable",
        )
    ]


def check_places(address: str, places: Mapping[str, Mapping[str, Any]]) -> list[Problem]:
    """Refuse an address that the inventory already gives to a host.

    Args:
        address: the virtual one.
        places: by inventory name, the values of ``PLACES`` that are set.
    """
    return [
        _taken(host, address, f"in use by {host}, as its {name}")
        for host, names in sorted(places.items())
        for name, value in sorted(names.items())
        if find_address(value) == find_address(address)
    ]


def _taken(host: str, address: str, found: str) -> Problem:
    return Problem(
        host=host,
        subject=f"cluster_virtual_ip {address}",
        found=found,
        expected="a free address",
        action="Choose another one, or remove it from this machine.",
        code="VirtualIPInUse",
    )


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
        _taken(host, virtual.address, f"in use on {shown['interface']}, where this collection did not add it")
        for host, shown in sorted(probes.items())
        if shown["has_address"] and not shown["configured"]
    ]
    problems += [
        _taken(host, virtual.address, "in use by this host")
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
            _taken(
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
