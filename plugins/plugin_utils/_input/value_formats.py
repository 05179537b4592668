# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of values that several variables share, or that go into units and configuration files as they are."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.names import is_dns_name, is_node_name
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import TYPES, Type, is_address, like

# systemd splits a command at spaces, removes quotes and backslashes, and replaces what follows % and $.
_WORD = r"""[^\s'"\\%$]"""
_HAPROXY_TIME = re.compile(r"([0-9]{1,16})(us|ms|s|m|h|d|)")
_MILLISECONDS = {"us": 0.001, "ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000, "d": 86_400_000, "": 1}
_URL = re.compile(r"[a-z]+://[^\s@]+")
_ARMOUR = re.compile(r"(?m)^\ufeff?-----BEGIN PGP PUBLIC KEY BLOCK-----\s*$(?:(?!\n-----)[\s\S])*\n-----END PGP")

SERVER_URL = Type(
    "a URL without a password and query, such as https://mirror.example.com",  # the run adds paths to it
    like(re.compile(r"[a-z]+://[^\s@?#]+")),
    action="Correct it. The server must not require a password.",
)
REPOSITORY_KEY = Type(
    "the key itself, or a URL without a password",
    lambda value: _URL.fullmatch(value) is not None or _ARMOUR.search(value) is not None,
    action="Correct it. A file on the hosts needs file://. The server must not require a password.",
)
DIGEST = Type("the digest of a plan, such as 0123456789-abcdef0123", like(re.compile(r"[0-9a-f]{10}-[0-9a-f]{10}")))
PROGRAMS = Type(
    "an absolute path without spaces, quotes, backslashes, % and $, such as /opt/bin",
    like(re.compile(f"/{_WORD}*")),
    action="Choose such a path. systemd starts the kubelet from it.",
)
SOCKET = Type(
    f"{TYPES['socket'].expected}, and without spaces, quotes and any of \\ % $ ? #",
    like(re.compile(rf"(unix://)?/((?![?#]){_WORD})*(?<!:)")),
)
INTERFACE = Type("the name of one network interface, such as eth1", like(re.compile(r"\w[\w.:@+-]*", re.ASCII)))
SERVER_NAME = Type(
    "a name of letters, digits and . _ - :, because HAProxy names its servers with it",
    like(re.compile(r"[\w.:-]+", re.ASCII)),
    action="Rename the host in the inventory. ansible_host can have its address.",
)


def is_bind_address(value: str) -> bool:
    """Return whether the value is ``*``, or an IP address with or without brackets."""
    return value == "*" or is_address(re.sub(r"^\[(.*)]$", r"\1", value))


def _is_haproxy_time(value: Any) -> bool:
    match = _HAPROXY_TIME.fullmatch(str(value))
    if not match:
        return False
    milliseconds = int(match[1]) * _MILLISECONDS[match[2]]
    # Without a unit, HAProxy reads milliseconds. Nobody means seconds with five or more whole minutes of them.
    is_clear = bool(match[2]) or milliseconds == 0 or (milliseconds >= 300_000 and milliseconds % 60_000 == 0)
    return is_clear and milliseconds < 2**31 - 1


def _number(minimum: int, maximum: int) -> Type:
    return Type(
        f"a whole number from {minimum} to {maximum}",
        lambda value: re.fullmatch(r"[0-9]{1,10}", str(value)) is not None and minimum <= int(value) <= maximum,
    )


def _is_interval(value: Any) -> bool:
    return re.fullmatch(r"[0-9]+(\.[0-9]+)?", str(value)) is not None and 0.01 <= float(value) <= 40.95


def _mapping(name_pattern: str, accepts: Callable[[Any], object]) -> Callable[[Any], bool]:
    """Return a test for mappings with such names and values. Text is left to the modules, which convert it."""
    return lambda mapping: (
        not isinstance(mapping, Mapping)
        or all(re.fullmatch(name_pattern, str(name), re.ASCII) and accepts(value) for name, value in mapping.items())
    )


def _is_line(value: Any) -> bool:
    return isinstance(value, (str, int)) and not isinstance(value, bool) and re.search(r"[\0\r\n]", str(value)) is None


def _is_host(value: Any) -> bool:
    return is_address(value) or (isinstance(value, str) and is_dns_name(value.lower()))


PORT = _number(1, 65535)
TIMEOUT = Type("a whole number of seconds, at least 1", _number(1, 2**31 - 1).accepts)
BATCH = Type(
    "a number from 1 on, or a percentage such as 20%",
    lambda value: re.fullmatch(r"[1-9][0-9]*|([1-9][0-9]?|100)%", str(value)) is not None,
)
HOST_COUNT = Type("a number from 1 on", lambda value: re.fullmatch(r"[1-9][0-9]*", str(value)) is not None)
IMAGE = Type("an image such as registry.example.com/name:1.0", like(re.compile(r"[\w\[][\w.:/@\[\]-]*", re.ASCII)))
NODE_NAME = Type("lower case letters, digits, hyphens and dots", lambda value: is_node_name(str(value)))
LIST = Type("a list", lambda value: isinstance(value, (list, tuple)), action="Write a list, even for one item.")
# The filter "bool" reads y and t as false.
BOOLEAN = Type("true or false", lambda value: str(value).lower() not in ("y", "t"))
ENVIRONMENT = Type(
    "names of environment variables, each with one line of text",
    _mapping(r"[A-Za-z_]\w*", lambda value: isinstance(value, str) and _is_line(value)),
)
KUBELET_PATH = Type(PROGRAMS.expected, like(re.compile(f"kubelet|/{_WORD}+")), action=PROGRAMS.action)
BACKENDS = Type("names without spaces, each with an address", _mapping(r"[\w.:-]+", _is_host))
BIND_HOST = Type("an address without a port, or *", lambda value: is_bind_address(str(value)) or _is_host(value))
HAPROXY_TIMEOUT = Type(
    "a whole number and one unit, such as 1h or 90m, at most 24d",
    _is_haproxy_time,
    action="Write it with the unit s, m, h or d. Without a unit, HAProxy reads milliseconds.",
)
CONNECTIONS = _number(0, 2**31 - 1)
PORT_OR_ZERO = _number(0, 65535)
ENDPOINT = TYPES["endpoint"]
HOSTS_ENTRIES = Type("names without spaces, each with an IP address", _mapping(r"[\w.-]+", is_address))
KERNEL_MODULES = Type(
    "names of kernel modules, each with a path or a file system", _mapping(r"\w[\w-]*", lambda _value: True)
)
SYSCTLS = Type(
    "names of kernel parameters, each with a whole number or one line of text",
    _mapping(r"\w[\w./:@+-]*", _is_line),
    action="Correct it. Write 1 and 0 instead of true and false.",
)
VRRP_INTERVAL = Type("seconds from 0.01 to 40.95", _is_interval)
