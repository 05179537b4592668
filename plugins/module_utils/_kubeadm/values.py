# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The types of single values in configurations, which ``fields`` uses.

Sources: cmd/kubeadm/app/apis/kubeadm/validation of 1.20.2 and 1.36.0; time.ParseDuration of Go; the API's own
validation of taints, volumes and names (apimachinery's util/validation); the kubelet's validation of its numbers
(pkg/kubelet/apis/config/validation).
"""

from __future__ import annotations

import ipaddress
import math
import re
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from .._common.names import find_address, is_dns_name
from .._common.problems import without_secrets
from .._common.versions import NEWEST_MINOR, OLDEST_MINOR

_NANOSECONDS = {"h": 3600e9, "ms": 1e6, "m": 60e9, "s": 1e9, "us": 1e3, "\u00b5s": 1e3, "\u03bcs": 1e3, "ns": 1.0}
_DURATION_PART = re.compile(rf"(\d+\.?\d*|\.\d+)({'|'.join(_NANOSECONDS)})", re.ASCII)
_DURATION = re.compile(rf"[+-]?({_DURATION_PART.pattern})+|[+-]?0", re.ASCII)
_TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)", re.ASCII)
_TOKEN = re.compile(r"[a-z0-9]{6}\.[a-z0-9]{16}", re.ASCII)
_TOKEN_GROUP = re.compile(r"system:bootstrappers:[a-z0-9:-]{0,255}[a-z0-9]", re.ASCII)
_KEY = re.compile(r"[0-9a-fA-F]{64}", re.ASCII)
_HASH = re.compile(r"sha256:[0-9a-fA-F]{64}", re.ASCII)
_URL = re.compile(r"https?://(\[[0-9a-fA-F:.]+\]|[A-Za-z0-9.-]+)(:\d{1,5})?/?", re.ASCII)
_HTTPS = re.compile(r"https://[^\s/]+(/\S*)?")
_IMAGES = re.compile(r"(\[[0-9a-fA-F:.]+\]|[A-Za-z0-9.-]+)(:\d{1,5})?(/[a-z0-9]+([._-]+[a-z0-9]+)*)*", re.ASCII)
_QUANTITY = re.compile(r"[+-]?(\d+\.?\d*|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\d+)?", re.ASCII)
_ENDPOINT = re.compile(r"(\[[0-9a-fA-F:.]+\]|[A-Za-z0-9.-]+):\d{1,5}", re.ASCII)

_ALWAYS = (OLDEST_MINOR, NEWEST_MINOR)


class Type(NamedTuple):
    """One type of values.

    Attributes:
        expected: its description in messages.
        accepts: whether a value has this type.
        secret: messages must not show the value.
        action: what the user should do about another value.
    """

    expected: str
    accepts: Callable[[Any], bool]
    secret: bool = False
    action: str = "Correct it."


def _is_number(value: Any) -> bool:
    return isinstance(value, int) and not isinstance(value, bool) and -(2**63) <= value < 2**63


def _is_decimal(value: Any) -> bool:
    return _is_number(value) or (isinstance(value, float) and math.isfinite(value))


def find(body: Any, path: str) -> Any:
    """The value at a path such as ``apiServer.extraArgs``, or None."""
    for key in path.split("."):
        body = body.get(key) if isinstance(body, Mapping) else None
    return body


def arguments(value: Any) -> list[tuple[str, str]]:
    """Names and values of ``extraArgs``, which may be a mapping or a list of names and values.

    Entries of another form are left out: ``check`` refuses them.
    """
    if isinstance(value, Mapping):
        pairs = list(value.items())
    else:
        items = value if isinstance(value, (list, tuple)) else ()
        pairs = [(item.get("name"), item.get("value")) for item in items if isinstance(item, Mapping)]
    return [(name, _text(inner)) for name, inner in pairs if isinstance(name, str)]


def _text(value: Any) -> str:
    """The text of an argument. Components expect booleans in lower case."""
    if value is None:
        return ""
    return str(value).lower() if isinstance(value, bool) else str(value)


def like(pattern: re.Pattern[str]) -> Callable[[Any], bool]:
    """Accept text that matches the whole pattern."""
    return lambda value: isinstance(value, str) and pattern.fullmatch(value) is not None


def _is_path(value: Any) -> bool:
    return isinstance(value, str) and value.startswith("/")


def is_address(value: Any) -> bool:
    """Whether it is an IP address. Python would accept any text after a %, as the zone of IPv6."""
    return isinstance(value, str) and "%" not in value and find_address(value) is not None


def is_host_address(value: Any) -> bool:
    """Whether it is an IP address at which other hosts can reach a host."""
    if not is_address(value):
        return False
    address = ipaddress.ip_address(value)
    if getattr(address, "ipv4_mapped", None):
        return False
    return not (address.is_loopback or address.is_link_local or address.is_multicast or address.is_unspecified)


def _is_subject(value: Any) -> bool:
    return is_address(value) or is_dns_name(value, wildcard=True)


def _is_socket(value: Any) -> bool:
    return isinstance(value, str) and value.startswith(("/", "unix:///"))


def _whole_numbers(most: int | None = None) -> Type:
    return Type(
        f"a whole number from 0 {'on' if most is None else f'to {most}'}",
        lambda value: _is_number(value) and value >= 0 and (most is None or value <= most),
        action="Correct it, and write it without quotes. In a template, add `| int`.",
    )


_QUOTES = "Put it in quotes."
_NO_QUOTES = "Write it without quotes. In a template, add `| {}`."

TYPES: dict[str, Type] = {
    "text": Type("text", lambda value: isinstance(value, str), action=_QUOTES),
    "flag": Type("true or false", lambda value: isinstance(value, bool), action=_NO_QUOTES.format("bool")),
    "number": Type("a whole number", _is_number, action=_NO_QUOTES.format("int")),
    "count": _whole_numbers(),
    "percent": _whole_numbers(100),
    "port or 0": _whole_numbers(65535),
    "decimal": Type("a number", _is_decimal, action=_NO_QUOTES.format("float")),
    "quantity": Type("a quantity such as 500m or 1Gi", lambda value: _is_number(value) or like(_QUANTITY)(value)),
    "duration": Type("a duration such as 5m0s or 8760h", like(_DURATION), action="Write the unit: h, m, s or ms."),
    "duration or nanoseconds": Type("a duration such as 5s", lambda value: _is_number(value) or like(_DURATION)(value)),
    "time": Type("a time such as 2030-01-31T12:00:00Z", like(_TIME), action=_QUOTES),
    "path": Type("an absolute path", _is_path, action="Start it with /."),
    "path or url": Type("an absolute path, or a URL with https", lambda value: _is_path(value) or like(_HTTPS)(value)),
    "socket": Type("a path such as /run/containerd/containerd.sock, with or without unix://", _is_socket),
    "port": Type("a port, 1 to 65535", lambda value: _is_number(value) and 0 < value < 65536),
    "address": Type("an IP address", is_address),
    "endpoint": Type("host:port, an IPv6 address in brackets", like(_ENDPOINT)),
    "url": Type("a URL such as https://192.0.2.21:2379", like(_URL)),
    "images": Type(
        "a registry with or without a path, such as registry.example.com/kubernetes",
        like(_IMAGES),
        action="Remove the scheme, the tag, or the slash at the end.",
    ),
    "domain": Type("a DNS name in lower case", is_dns_name),
    "node name": Type("lower case letters, digits, hyphens and dots", is_dns_name),
    "SAN": Type("an IP address or a DNS name in lower case", _is_subject),
    "token": Type("a bootstrap token", like(_TOKEN), secret=True, action="Create one with kubeadm token generate."),
    "token group": Type("a group that begins with system:bootstrappers:", like(_TOKEN_GROUP)),
    "key": Type(
        "64 hexadecimal digits", like(_KEY), secret=True, action="Create one with kubeadm certs certificate-key."
    ),
    "hash": Type("sha256: and 64 hexadecimal digits", like(_HASH)),
}

# Types with a fixed list of values, each with the first and the last minor that supports it.
CHOICES: dict[str, Mapping[str, tuple[int, int]]] = {
    "pull policy": dict.fromkeys(("Always", "IfNotPresent", "Never"), _ALWAYS),
    "encryption algorithm": {
        **dict.fromkeys(("RSA-2048", "RSA-3072", "RSA-4096", "ECDSA-P256"), (31, NEWEST_MINOR)),
        "ECDSA-P384": (34, NEWEST_MINOR),
        **dict.fromkeys(("ML-DSA-44", "ML-DSA-65", "ML-DSA-87"), (38, NEWEST_MINOR)),
    },
    "path type": dict.fromkeys(
        ("", "DirectoryOrCreate", "Directory", "FileOrCreate", "File", "Socket", "CharDevice", "BlockDevice"), _ALWAYS
    ),
    "taint effect": dict.fromkeys(("NoSchedule", "PreferNoSchedule", "NoExecute"), _ALWAYS),
    "token usage": dict.fromkeys(("signing", "authentication"), _ALWAYS),
    "DNS type": {"CoreDNS": (20, 21), "kube-dns": (20, 20)},
    "cgroup driver": dict.fromkeys(("systemd", "cgroupfs"), _ALWAYS),
    # On Linux. nftables: KEP-3866. userspace was removed in 1.26 (release notes).
    "proxy mode": {
        **dict.fromkeys(("", "iptables", "ipvs"), _ALWAYS),
        "nftables": (29, NEWEST_MINOR),
        "userspace": (20, 25),
    },
}


def show(value: Any) -> str:
    """A short form of a value for messages."""
    if value is None:
        return "nothing"
    if isinstance(value, bool):
        return str(value).lower()
    if isinstance(value, Mapping):
        return "a mapping"
    if isinstance(value, (list, tuple)):
        return "a list"
    if isinstance(value, (str, int, float)):
        text = without_secrets(repr(str(value))) if isinstance(value, str) else repr(value)
        return text if len(text) <= 80 else f"{text[:77]}…"
    return f"a {type(value).__name__}"


def nanoseconds(value: Any) -> int | None:
    """Return the length of a duration of Go, or None for another value. kubeadm writes 5m as 5m0s."""
    if not like(_DURATION)(value):
        return None
    total = round(sum(float(number) * _NANOSECONDS[unit] for number, unit in _DURATION_PART.findall(value)))
    return -total if value.startswith("-") else total
