# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and change a few fields of Kubernetes objects in the form in which etcd stores them. Pure.

An object that is encrypted, or stored as JSON, has no fields here.
Source of the numbers: generated.proto of k8s.io/api/core/v1 and of k8s.io/apimachinery.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from .._etcd import protobuf
from .._kubernetes import kubeconfig

_MAGIC = b"k8s\0"
_RAW, _METADATA, _SPEC, _DATA, _STATUS, _LABELS = 2, 1, 2, 2, 3, 11
_TAINTS, _ADDRESSES, _NODE_INFO = 5, 5, 7
_UNREACHABLE = b"node.kubernetes.io/unreachable"
_PROVIDER_ID, _UNINITIALISED = 3, b"node.cloudprovider.kubernetes.io/uninitialized"
_ROLES = (b"node-role.kubernetes.io/control-plane", b"node-role.kubernetes.io/master")


def is_readable(value: bytes) -> bool:
    return value.startswith(_MAGIC)


def _at(value: bytes, *path: int) -> list[bytes]:
    found = [value[len(_MAGIC) :]] if is_readable(value) else []
    for wanted in (_RAW, *path):
        found = [inner for outer in found for number, inner in protobuf.fields(outer) if number == wanted]
    return found


def _pairs(value: bytes, *path: int) -> list[tuple[bytes, bytes]]:
    return [(pair[1], pair.get(2, b"")) for pair in map(protobuf.message, _at(value, *path))]


def labels(value: bytes) -> dict[bytes, bytes]:
    return dict(_pairs(value, _METADATA, _LABELS))


def node(value: bytes) -> dict[str, Any]:
    """What a restore compares with the host of a Node."""
    found = {
        "control_plane": bool(labels(value).keys() & _ROLES),
        "addresses": [one.decode() for kind, one in _pairs(value, _STATUS, _ADDRESSES) if kind == b"InternalIP"],
        "subnets": [one.decode() for one in _at(value, _SPEC, 7)],
        "machine_id": b"".join(_at(value, _STATUS, _NODE_INFO, 1)).decode(),
    }
    return found if is_readable(value) else {}


def node_of_pod(value: bytes) -> str:
    return b"".join(_at(value, _SPEC, 10)).decode()


def is_mirror_pod(value: bytes) -> bool:
    return b"kubernetes.io/config.mirror" in dict(_pairs(value, _METADATA, 12))


def image_of_daemon_set(value: bytes) -> str:
    return b"".join(_at(value, _SPEC, 2, _SPEC, 2, 2)[:1]).decode()


def as_unregistered(value: bytes, *, is_of_cloud: bool = False) -> bytes:
    """A Node that is not Ready, and has no address, version or role. It keeps its pods, subnet, labels and taints.

    It also keeps its capacity. Without one, a kubelet that starts would refuse all its pods, also the static ones.
    """
    for number in (_ADDRESSES, _NODE_INFO):
        value = _changed(value, (_STATUS, number), lambda _old: None)
    value = _changed(value, (_STATUS, 4, 2), lambda condition: b"Unknown" if condition == b"True" else condition)
    # The controller manager sets and removes this taint, but the scheduler can be faster.
    value = _tainted(value, _UNREACHABLE)
    if is_of_cloud and any(_at(value, _SPEC, _PROVIDER_ID)):
        # A cloud controller manager gives such a node its addresses at once, and any other only every five minutes.
        value = _tainted(value, _UNINITIALISED, b"true")
    return _changed(value, (_METADATA, _LABELS), lambda pair: None if protobuf.message(pair)[1] in _ROLES else pair)


def _tainted(node: bytes, key: bytes, value: bytes = b"") -> bytes:
    if key in dict(_pairs(node, _SPEC, _TAINTS)):
        return node
    taint = _field(_TAINTS, _field(1, key) + _field(2, value) + _field(3, b"NoSchedule"))
    return _changed(node, (_SPEC,), lambda spec: spec + taint)


def with_server(value: bytes, server: str) -> bytes:
    """A ConfigMap whose kubeconfig has this server."""
    return _changed(value, (_DATA, 2), lambda text: kubeconfig.with_server(text.decode(), server).encode())


def _changed(value: bytes, path: tuple[int, ...], change: Callable[[bytes], bytes | None]) -> bytes:
    """The messages on these paths have no field of a fixed length."""

    def rewritten(data: bytes, rest: tuple[int, ...]) -> bytes:
        result = b""
        for number, found in protobuf.fields(data):
            inner = found if number != rest[0] else rewritten(found, rest[1:]) if rest[1:] else change(found)
            if isinstance(inner, int):
                result += _varint(number << 3) + _varint(inner)
            elif inner is not None:
                result += _field(number, inner)
        return result

    return _MAGIC + rewritten(value[len(_MAGIC) :], (_RAW, *path))


def _field(number: int, content: bytes) -> bytes:
    return _varint(number << 3 | 2) + _varint(len(content)) + content


def _varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + _varint(number >> 7)
