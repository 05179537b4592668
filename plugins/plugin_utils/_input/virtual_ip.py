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
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import API_PORT
from ansible_collections.kubeadm.ha.plugins.module_utils._common.names import find_address
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import is_host_address

from .wanted import VirtualIp, Wanted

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
        taken(host, address, f"in use by {host}, as its {name}")
        for host, names in sorted(places.items())
        for name, value in sorted(names.items())
        if find_address(value) == find_address(address)
    ]


def taken(host: str, address: str, found: str) -> Problem:
    return Problem(
        host=host,
        subject=f"cluster_virtual_ip {address}",
        found=found,
        expected="a free address",
        action="Choose another one, or remove it from this machine.",
        code="VirtualIPInUse",
    )
