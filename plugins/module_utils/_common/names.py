# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""DNS names as Kubernetes accepts them, and IP addresses."""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Mapping
from typing import Any

from . import constants

_LABEL = r"[a-z0-9]([a-z0-9-]*[a-z0-9])?"
_DNS_NAME = re.compile(rf"{_LABEL}(\.{_LABEL})*")


def find_address(value: Any) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    """The IP address in a text, or None."""
    try:
        return ipaddress.ip_address(str(value))
    except ValueError:
        return None


def is_node_name(value: str) -> bool:
    """Whether the kubelet can register a node with this name. It is also the value of a label."""
    return len(value) <= 63 and is_dns_name(value)


def is_dns_name(value: Any, *, wildcard: bool = False) -> bool:
    """Whether a value is a DNS name in lower case.

    This is the rule for names of nodes and of most other objects (``IsDNS1123Subdomain`` in apimachinery).

    Args:
        value: of any type.
        wildcard: also accept a name that begins with ``*.``, as certificates may have.
    """
    if not isinstance(value, str):
        return False
    name = value[2:] if wildcard and value.startswith("*.") else value
    return len(name) <= 253 and _DNS_NAME.fullmatch(name) is not None


def is_loopback_endpoint(text: str) -> bool:
    """Whether it is a loopback address with a port, such as ``127.0.0.1:7445`` or ``[::1]:7445``."""
    match = re.fullmatch(r"(?:(127\.[0-9.]+)|\[(::1)]):([1-9][0-9]{0,4})", text)
    return bool(match and find_address(match[1] or match[2]) and int(match[3]) < 65536)


def pool_in(node: str) -> str:
    """The pool in a node name such as ``batch-10-0-4-7``, or empty for a name of another form."""
    match = re.fullmatch(r"(.+)(-[0-9]+){4}", node)
    return match[1] if match else ""


def pool_of(metadata: Mapping[str, Any]) -> str:
    """The pool of a node, or empty. Some clouds give such names to all hosts, so the label has to agree."""
    pool = (metadata.get("labels") or {}).get(constants.POOL)
    return pool if pool and pool == pool_in(metadata["name"]) else ""
