# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the keys in etcd's database.

The database is a B+tree of pages. Pages 0 and 1 have the last two transactions. Branch pages point to other pages. Leaf
pages have keys and values, and a value can be a bucket with a tree of its own. Only little-endian files are supported.

Sources: internal/common of go.etcd.io/bbolt; server/storage/schema and server/storage/mvcc of etcd.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import socket
import struct
from collections.abc import Collection, Iterator
from typing import IO, Any

from .._common.problems import Problem, Refusal
from .._etcd import protobuf
from . import database

KUBE_SYSTEM = "/namespaces/kube-system"
CLIENT_CA = "/configmaps/kube-system/extension-apiserver-authentication"

_MAGIC, _BRANCH, _LEAF = 0xED0CDAED, 1, 2
_HEAD_BYTES = 16  # of a page, of an element in a page, and of a bucket
_DELETED = b"t"
# Damaged JSON and protocol buffers can have fields of any type.
_MALFORMED = (ValueError, LookupError, TypeError, AttributeError, RecursionError)


def read(path: str, prefix: str = "/registry", keys: Collection[str] = ()) -> tuple[dict[str, Any], dict[str, bytes]]:
    """Return the figures, IDs and members of a database that is not encrypted, and the values of these keys.

    Args:
        path: of a snapshot, or of the database of a member that does not run. That one has no checksum.
        prefix: of the API server's keys.
        keys: those that do not exist are left out.

    Raises:
        Refusal: the file is damaged, or not a database of etcd.
        OSError: it cannot be read.
    """
    size, digest = os.path.getsize(path), hashlib.sha256()
    namespace, client_ca = prefix.rstrip("/") + KUBE_SYSTEM, prefix.rstrip("/") + CLIENT_CA
    with open(path, "rb") as file, refusing_damage(socket.gethostname(), path):
        data, end = View(file), size - size % 512
        for start in range(0, end, database.PIECE_BYTES):
            digest.update(data[start : min(end, start + database.PIECE_BYTES)])
        if data[end:size] not in (b"", digest.digest()):
            raise ValueError("wrong checksum")
        info, values = _scan(Tree(data), {*keys, namespace, client_ca})
        info |= {"path": path, "size_bytes": size, "sha256": digest.hexdigest(), "digest": data[end:size].hex()}
    info["cluster_id"] = min(database.cluster_ids(values.get(client_ca, b"")), default="")
    info["kube_system_uid"] = uid(values.get(namespace, b""))
    return info, {key: values[key] for key in keys if key in values}


@contextlib.contextmanager
def refusing_damage(host: str, path: str) -> Iterator[None]:
    """Turn the errors of reading a damaged database into a refusal."""
    try:
        yield
    except (*_MALFORMED, struct.error, OverflowError) as error:
        found, action = f"a damaged file or another one ({error})", "Use another copy."
        raise Refusal([Problem(host, path, found, "a database of etcd", action, "SnapshotChecksum")]) from None


def uid(value: bytes) -> str:
    """Return ``metadata.uid`` of an object as etcd stores it. It is empty if the object is encrypted."""
    with contextlib.suppress(*_MALFORMED):
        if value.startswith(b"{"):
            return str(json.loads(value)["metadata"]["uid"])
        return str(protobuf.message(protobuf.message(_object(value))[1])[5].decode())
    return ""


def config_map(value: bytes) -> dict[str, str]:
    """Return the data of a ConfigMap as etcd stores it. It is empty if the ConfigMap is encrypted."""
    if value.startswith(b"{"):
        return dict(json.loads(value).get("data") or {})
    pairs = (protobuf.message(entry) for number, entry in protobuf.fields(_object(value)) if number == 2)
    return {pair[1].decode(): pair.get(2, b"").decode() for pair in pairs}


def _object(value: bytes) -> bytes:
    return bytes(protobuf.message(value[4:]).get(2, b"")) if value.startswith(b"k8s\0") else b""


def _scan(tree: Tree, wanted_keys: Collection[str]) -> tuple[dict[str, Any], dict[str, bytes]]:
    """Read all changes once. Return the figures of the database, and the last values of the wanted keys."""
    alive: set[int] = set()  # hashes, because there can be a million keys
    values: dict[str, bytes] = {}
    revision, revisions = 1, 0
    for number, key, value in tree.changes():
        revision, revisions = number, revisions + 1
        if value is None:
            alive.discard(hash(key))
            values.pop(key, None)
            continue
        alive.add(hash(key))
        if key in wanted_keys:
            values[key] = value
    meta = {name: int.from_bytes(value[:8], "big") for name, value in tree.bucket(b"meta")}
    compacted = max(meta.get(b"finishedCompactRev", 0), meta.get(b"scheduledCompactRev", 0))
    members = [
        {
            "id": str(member["id"]),
            "name": member.get("name", ""),
            "peer_urls": member.get("peerURLs") or [],
            "client_urls": member.get("clientURLs") or [],
            "learner": member.get("isLearner", False),
        }
        for member in (json.loads(value) for _id, value in tree.bucket(b"members"))
    ]
    info = {
        "revision": max(revision, compacted),
        "compacted_revision": compacted,
        "keys": len(alive),
        "revisions": revisions,
        "members": sorted(members, key=lambda member: (member["name"], member["id"])),
        "consistent_index": meta.get(b"consistent_index", 0),
        "cluster_version": dict(tree.bucket(b"cluster")).get(b"clusterVersion", b"").decode(),
    }
    return info, values


class View:
    """Slices of a file. A memory map would make the process as large as the database."""

    def __init__(self, file: IO[bytes]) -> None:
        self._descriptor, self._size = file.fileno(), os.fstat(file.fileno()).st_size

    def __len__(self) -> int:
        return self._size

    def __getitem__(self, part: slice) -> bytes:
        start, end, _step = part.indices(self._size)
        return os.pread(self._descriptor, end - start, start)


def _unpack(form: str, data: bytes | View, start: int) -> tuple[int, ...]:
    return struct.unpack(form, data[start : start + struct.calcsize(form)])


class Tree:
    """The buckets of the last transaction."""

    def __init__(self, data: View) -> None:
        magic, _version, self._page_bytes = _unpack("<III", data, _HEAD_BYTES)
        if magic != _MAGIC:
            raise ValueError("unknown format")
        self._data = data
        states = (_unpack("<32xQ16xQQ", data, start) for start in (0, self._page_bytes))
        root, pages, _transaction = max(states, key=lambda state: state[2])
        if pages * self._page_bytes > len(data):
            raise ValueError("cut off")
        self._buckets = dict(self._items(data, root * self._page_bytes, set()))

    def changes(self) -> Iterator[tuple[int, str, bytes | None]]:
        """Yield the revision, key and value of each change, the oldest first. A deletion has no value."""
        for change, stored in self.bucket(b"key"):
            fields = protobuf.message(stored) if stored else {1: b""}  # a restore marks its new revision like this
            value = None if change[17:] == _DELETED or not stored else b"" + fields.get(5, b"")  # refuses a number
            yield int.from_bytes(change[:8], "big"), fields[1].decode(errors="replace"), value

    def bucket(self, name: bytes) -> Iterator[tuple[bytes, bytes]]:
        """Yield the keys and values of a bucket in their order. A small bucket has its page in its value."""
        value = self._buckets[name]
        (root,) = struct.unpack_from("<Q", value)
        data, page = (self._data, root * self._page_bytes) if root else (value, _HEAD_BYTES)
        return self._items(data, page, set())

    def _items(self, data: bytes | View, page: int, visited_pages: set[int]) -> Iterator[tuple[bytes, bytes]]:
        if page in visited_pages:
            raise ValueError("a page twice")
        visited_pages.add(page)
        kind, count = _unpack("<8xHH", data, page)
        if kind not in (_BRANCH, _LEAF):
            raise ValueError("unknown page")
        for element in range(page + _HEAD_BYTES, page + (count + 1) * _HEAD_BYTES, _HEAD_BYTES):
            if kind == _BRANCH:
                yield from self._items(data, _unpack("<8xQ", data, element)[0] * self._page_bytes, visited_pages)
                continue
            distance, key_bytes, value_bytes = _unpack("<4xIII", data, element)
            value = element + distance + key_bytes
            if value + value_bytes > len(data):
                raise ValueError("a value beyond the end")
            yield data[element + distance : value], data[value : value + value_bytes]
