# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tables of nftables, sets of ipset and entries of IPVS. Many hosts lack the programs for them.

The numbers are those of the kernel's headers netlink.h, genetlink.h, if_addr.h, nf_tables.h, ip_set.h and ip_vs.h.
"""

from __future__ import annotations

import contextlib
import errno
import functools
import ipaddress
import os
import socket
import struct
from collections.abc import Callable, Iterator, Mapping
from typing import NamedTuple

Attributes = Mapping[int, bytes]
Delete = Callable[[], None]

_NETFILTER, _GENERIC = 12, 16
_REQUEST, _ACKNOWLEDGE, _DUMP, _NESTED = 1, 4, 0x300, 0x8000
_ERROR, _DONE, _BATCH_BEGIN, _BATCH_END = 2, 3, 16, 17
_NFTABLES, _GET_TABLE, _DELETE_TABLE = 10, 0xA01, 0xA02
_DESTROY_SET, _LIST_SETS, _SET_PROTOCOL, _ONLY_NAMES = 0x603, 0x607, {1: b"\6"}, {0x4006: struct.pack("!I", 2)}
_CONTROL, _GET_FAMILY, _DELETE_SERVICE, _GET_SERVICE = 16, 3, 3, 4
_ROUTE, _GET_ADDRESS, _ADDRESS, _LOCAL_ADDRESS, _ADDRESS_TIMES = 0, 22, 1, 2, 6
_PROTOCOLS = {6: "TCP", 17: "UDP", 132: "SCTP"}


class VirtualServer(NamedTuple):
    protocol: str
    address: str
    port: int


def tables() -> dict[str, Delete]:
    """Map each table for IPv4 or IPv6, such as ``ip filter``, to a function that deletes it."""
    begin, end = (_message(kind, 0, struct.pack("!2xH", _NFTABLES), {}) for kind in (_BATCH_BEGIN, _BATCH_END))
    deleters: dict[str, Delete] = {}
    for family, number in (("ip", 2), ("ip6", 10)):
        for attributes in _query(_NETFILTER, _message(_GET_TABLE, _DUMP, bytes([number]), {})):
            request = begin + _message(_DELETE_TABLE, _ACKNOWLEDGE, bytes([number]), {1: attributes[1]}) + end
            deleters[f"{family} {_text(attributes[1])}"] = functools.partial(_delete, _NETFILTER, request)
    return deleters


def sets() -> dict[str, Delete]:
    deleters: dict[str, Delete] = {}
    for attributes in _query(_NETFILTER, _message(_LIST_SETS, _DUMP, b"", {**_SET_PROTOCOL, **_ONLY_NAMES})):
        request = _message(_DESTROY_SET, _ACKNOWLEDGE, b"", {**_SET_PROTOCOL, 2: attributes[2]})
        deleters[_text(attributes[2])] = functools.partial(_delete, _NETFILTER, request)
    return deleters


def virtual_servers() -> dict[VirtualServer, Delete]:
    """Map each IPVS entry to a function that deletes it. Those that match a firewall mark are left out."""
    deleters: dict[VirtualServer, Delete] = {}
    for ipvs in _query(_GENERIC, _message(_CONTROL, _ACKNOWLEDGE, bytes([_GET_FAMILY, 1]), {2: b"IPVS\0"})):
        (kind,) = struct.unpack("=H", ipvs[1])
        for entry in _query(_GENERIC, _message(kind, _DUMP, bytes([_GET_SERVICE, 1]), {})):
            key = {number: value for number, value in _parsed(entry[1]).items() if 1 <= number <= 4}
            if len(key) == 4:
                family, protocol = struct.unpack("=HH", key[1] + key[2])
                address = socket.inet_ntop(family, key[3][: 4 if family == socket.AF_INET else 16])
                server = VirtualServer(_PROTOCOLS.get(protocol, ""), address, int.from_bytes(key[4], "big"))
                request = _message(kind, _ACKNOWLEDGE, bytes([_DELETE_SERVICE, 1]), {_NESTED | 1: _packed(key)})
                deleters[server] = functools.partial(_delete, _GENERIC, request)
    return deleters


def address_times() -> dict[str, float]:
    """Map each IP address to when it was added, in seconds since the start of the kernel. ``ip`` does not show it."""
    times = {}
    for attributes in _query(_ROUTE, _message(_GET_ADDRESS, _DUMP, bytes(8), {}), header_bytes=8):
        packed = attributes.get(_LOCAL_ADDRESS) or attributes.get(_ADDRESS, b"")
        if len(packed) in (4, 16) and _ADDRESS_TIMES in attributes:
            _preferred, _valid, created, _updated = struct.unpack("=4I", attributes[_ADDRESS_TIMES])
            times[str(ipaddress.ip_address(packed))] = created / 100
    return times


def _query(protocol: int, request: bytes, header_bytes: int = 4) -> list[Attributes]:
    """Return the kernel's answers; none if it lacks the feature."""
    try:
        return [*_answers(protocol, request, header_bytes)]
    except OSError as error:
        if error.errno in (errno.ENOENT, errno.EINVAL, errno.EOPNOTSUPP, errno.EPROTONOSUPPORT):
            return []
        raise


def _delete(protocol: int, request: bytes) -> None:
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # kube-proxy was faster
        list(_answers(protocol, request))


def _answers(protocol: int, request: bytes, header_bytes: int = 4) -> Iterator[Attributes]:
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, protocol) as kernel:
        kernel.settimeout(30)
        kernel.send(request)
        data = b""
        while data := data or kernel.recv(1 << 16):
            length, kind = struct.unpack_from("=IH", data)
            if kind in (_ERROR, _DONE):
                if code := -struct.unpack_from("=i", data, 16)[0]:
                    raise OSError(code, os.strerror(code))
                return
            yield _parsed(data[16 + header_bytes : length])
            data = data[length + -length % 4 :]


def _message(kind: int, flags: int, header: bytes, attributes: Attributes) -> bytes:
    body = header.ljust(4, b"\0") + _packed(attributes)
    return struct.pack("=IHH8x", 16 + len(body), kind, _REQUEST | flags) + body


def _packed(attributes: Attributes) -> bytes:
    return b"".join(
        struct.pack("=HH", 4 + len(value), key) + value + bytes(-len(value) % 4) for key, value in attributes.items()
    )


def _parsed(data: bytes) -> Attributes:
    attributes = {}
    while data:
        length, key = struct.unpack_from("=HH", data)
        attributes[key & 0x3FFF], data = data[4:length], data[length + -length % 4 :]
    return attributes


def _text(value: bytes) -> str:
    return value.rstrip(b"\0").decode(errors="replace")
