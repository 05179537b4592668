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

from .._common import constants
from .._etcd import protobuf
from .._kubernetes import kubeconfig

_MAGIC = b"k8s\0"
_RAW, _METADATA, _SPEC, _DATA, _STATUS, _LABELS = 2, 1, 2, 2, 3, 11
_TAINTS, _ADDRESSES, _NODE_INFO = 5, 5, 7
_ANNOTATIONS, _POD_CIDRS, _MACHINE_ID, _NODE_NAME = 12, 7, 1, 10
_CONDITIONS, _CONDITION_STATUS = 4, 2
_TEMPLATE, _CONTAINERS, _IMAGE = 2, 2, 2
_UNREACHABLE = b"node.kubernetes.io/unreachable"
_PROVIDER_ID, _UNINITIALISED = 3, b"node.cloudprovider.kubernetes.io/uninitialized"
_ROLES = (b"node-role.kubernetes.io/control-plane", b"node-role.kubernetes.io/master")


def is_readable(value: bytes) -> bool:
    return value.startswith(_MAGIC)


def _values_at(value: bytes, *path: int) -> list[bytes]:
    """Return the values of all fields at this path of field numbers."""
    values = [value[len(_MAGIC) :]] if is_readable(value) else []
    for wanted in (_RAW, *path):
        values = [inner for outer in values for number, inner in protobuf.fields(outer) if number == wanted]
    return values


def _pairs(value: bytes, *path: int) -> list[tuple[bytes, bytes]]:
    return [(pair[1], pair.get(2, b"")) for pair in map(protobuf.message, _values_at(value, *path))]


def labels(value: bytes) -> dict[bytes, bytes]:
    return dict(_pairs(value, _METADATA, _LABELS))


def node(value: bytes) -> dict[str, Any]:
    """Return what a restore compares with the host of a Node."""
    summary = {
        "control_plane": bool(labels(value).keys() & _ROLES),
        "addresses": [text.decode() for kind, text in _pairs(value, _STATUS, _ADDRESSES) if kind == b"InternalIP"],
        "subnets": [text.decode() for text in _values_at(value, _SPEC, _POD_CIDRS)],
        "machine_id": b"".join(_values_at(value, _STATUS, _NODE_INFO, _MACHINE_ID)).decode(),
    }
    if pool := labels(value).get(constants.POOL.encode()):
        summary["pool"] = pool.decode()
    return summary if is_readable(value) else {}


def node_of_pod(value: bytes) -> str:
    return b"".join(_values_at(value, _SPEC, _NODE_NAME)).decode()


def is_mirror_pod(value: bytes) -> bool:
    return b"kubernetes.io/config.mirror" in dict(_pairs(value, _METADATA, _ANNOTATIONS))


def image_of_daemon_set(value: bytes) -> str:
    return b"".join(_values_at(value, _SPEC, _TEMPLATE, _SPEC, _CONTAINERS, _IMAGE)[:1]).decode()


def as_unregistered(value: bytes, *, is_of_cloud: bool = False) -> bytes:
    """Return this Node as not Ready, and without address, version or role.

    It keeps its pods, subnet, labels and taints. It also keeps its capacity. Without one, a kubelet that starts would
    refuse all its pods, also the static ones.
    """
    for number in (_ADDRESSES, _NODE_INFO):
        value = _changed(value, (_STATUS, number), lambda _old: None)
    value = _changed(
        value, (_STATUS, _CONDITIONS, _CONDITION_STATUS), lambda status: b"Unknown" if status == b"True" else status
    )
    # The controller manager sets and removes this taint, but the scheduler can be faster.
    value = _tainted(value, _UNREACHABLE)
    if is_of_cloud and any(_values_at(value, _SPEC, _PROVIDER_ID)):
        # A cloud controller manager gives such a node its addresses at once, and any other only every five minutes.
        value = _tainted(value, _UNINITIALISED, b"true")
    return _changed(value, (_METADATA, _LABELS), lambda pair: None if protobuf.message(pair)[1] in _ROLES else pair)


def _tainted(node: bytes, key: bytes, value: bytes = b"") -> bytes:
    if key in dict(_pairs(node, _SPEC, _TAINTS)):
        return node
    taint = _field(_TAINTS, _field(1, key) + _field(2, value) + _field(3, b"NoSchedule"))
    return _changed(node, (_SPEC,), lambda spec: spec + taint)


def with_server(value: bytes, server: str) -> bytes:
    """Return this ConfigMap with another server in its kubeconfig.

    cluster-info also has a signature for each bootstrap token. The controller manager renews these itself.
    """

    def changed_entry(entry: bytes) -> bytes:
        fields = protobuf.message(entry)
        if fields[1].startswith(b"jws-kubeconfig-"):
            return entry
        return _field(1, fields[1]) + _field(2, kubeconfig.with_server(fields.get(2, b"").decode(), server).encode())

    return _changed(value, (_DATA,), changed_entry)


def _changed(value: bytes, path: tuple[int, ...], change: Callable[[bytes], bytes | None]) -> bytes:
    """Apply ``change`` to each field at this path. If it returns None, the field is removed.

    The messages on these paths have no field of a fixed length.
    """

    def rewritten(message: bytes, remaining_path: tuple[int, ...]) -> bytes:
        result = b""
        for number, old in protobuf.fields(message):
            if number != remaining_path[0]:
                new = old
            elif len(remaining_path) > 1:
                new = rewritten(old, remaining_path[1:])
            else:
                new = change(old)
            if isinstance(new, int):
                result += _varint(number << 3) + _varint(new)
            elif new is not None:
                result += _field(number, new)
        return result

    return _MAGIC + rewritten(value[len(_MAGIC) :], (_RAW, *path))


def _field(number: int, content: bytes) -> bytes:
    return _varint(number << 3 | 2) + _varint(len(content)) + content


def _varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + _varint(number >> 7)
