# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read snapshots of format 1. Nothing writes them any more.

The first 8192 bytes are a header in JSON. It has the file key, encrypted with X25519 or RSA, and a MAC. Chunks follow,
each encrypted with AES-256-GCM. The nonce is the number of the chunk, and marks the last one. The chunks contain etcd's
snapshot, and then JSON with the other files.
"""

from __future__ import annotations

import base64
import contextlib
import hashlib
import hmac
import io
import json
import os
import tarfile
from collections.abc import Iterator, Mapping
from typing import IO, Any, BinaryIO, cast

from .._common.age import AgeError
from . import archive, pem_keys

with contextlib.suppress(ImportError):  # age.IMPORT_ERROR reports it
    from cryptography.exceptions import InvalidTag
    from cryptography.hazmat.primitives import hashes
    from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM
    from cryptography.hazmat.primitives.kdf.hkdf import HKDF

Header = Mapping[str, Any]

_FORMAT, _SEALED = "kubeadm.ha/snapshot/1", "kubeadm.ha/sealed/1"
_BEGINNING = f'{{"format": "{_FORMAT}"'.encode()
_HEADER_BYTES, _CHUNK_BYTES = 8192, 65536 + 16
_FIELDS = {"id", "mac", "sealed", "bytes", "prefix", "etcd", "kube_system_uid"}
_IN_MANIFEST = ("cluster_id", "cluster_name", "kubernetes_version", "taken_at")


def read_header(path: str) -> Header | None:
    """Return the header, or None if the file has another format. Only ``check`` shows that it is the original.

    Raises:
        AgeError: the header is damaged, or the file is cut off.
    """
    with open(path, "rb") as file:
        text, size = file.read(_HEADER_BYTES), os.fstat(file.fileno()).st_size
    if not text.startswith(_BEGINNING):
        return None
    try:
        header: Header = json.loads(text)
        is_complete = {*header} >= {*_FIELDS, *_IN_MANIFEST} and all(
            isinstance(header["sealed"][name], str) for name in ("for", "key")
        )
    except (ValueError, TypeError, KeyError, RecursionError):
        is_complete = False
    if not is_complete:
        raise _damaged(path, "a damaged header")
    if size != header["bytes"]:
        raise _damaged(path, f"{size} of {header['bytes']} bytes")
    return header


def manifest(header: Header) -> dict[str, Any]:
    """Return the header as a manifest of format 2. It does not have the version of etcd."""
    return {**{name: header[name] for name in _IN_MANIFEST}, "etcd": {"version": "", **header["etcd"]}}


def file_key(path: str, header: Header, private: pem_keys.PrivateKey) -> bytes:
    """Decrypt the file key, and check the header with it.

    Raises:
        AgeError: it is another private key, or the header was changed.
    """
    fingerprint, expected = pem_keys.fingerprint(private.public_key()), header["sealed"]["for"]
    if fingerprint != expected:
        raise AgeError(
            f"{path}: private key: found the one of {fingerprint}, expected that of {expected} [EncryptionKey]. "
            "Use the key that belongs to snapshot_public_key."
        )
    try:
        sealed = base64.b64decode(header["sealed"]["key"], validate=True)
        if isinstance(private, X25519PrivateKey):
            share, nonce, data = sealed[:32], sealed[32:44], sealed[44:]
            secret = private.exchange(X25519PublicKey.from_public_bytes(share))
            cipher = AESGCM(_derive(secret, _SEALED.encode() + share + pem_keys.raw(private.public_key())))
            purpose = json.dumps({"format": _SEALED, "snapshot": header["id"]}).encode()
            key = base64.b64decode(json.loads(cipher.decrypt(nonce, data, purpose))["key"])
        else:
            key = private.decrypt(sealed, pem_keys.oaep(None))
    except (InvalidTag, ValueError):
        raise _damaged(path, "a changed header") from None
    check(path, header, key)
    return key


def check(path: str, header: Header, key: bytes) -> None:
    """Refuse a header that was not written with this file key.

    Raises:
        AgeError: it was changed.
    """
    signed = json.dumps({name: value for name, value in header.items() if name != "mac"}, sort_keys=True).encode()
    mac = hmac.new(_derive(key, f"{_FORMAT} header".encode()), signed, hashlib.sha256).hexdigest()
    if not hmac.compare_digest(mac.encode(), str(header["mac"]).encode()):
        raise _damaged(path, "a changed header")


def entries(file: BinaryIO, header: Header, key: bytes) -> Iterator[tuple[tarfile.TarInfo, IO[bytes]]]:
    """Yield the files in a snapshot, as ``archive.entries`` does.

    Raises:
        AgeError: the file was changed or cut off.
    """
    check(file.name, header, key)
    data = _Data(_chunks(file, key), header["etcd"]["bytes"])
    yield tarfile.TarInfo(archive.ETCD), cast(IO[bytes], data)
    for path, stored in json.loads(data.rest())["files"].items():
        entry = tarfile.TarInfo(path)
        entry.mode = 0o600 if "PRIVATE KEY" in stored["text"] else int(stored["mode"], 8)
        yield entry, io.BytesIO(stored["text"].encode())


class _Data:
    """A file with the first bytes of the chunks. A read returns at most one chunk."""

    def __init__(self, chunks: Iterator[bytes], size: int) -> None:
        self._chunks, self._left, self._beyond = chunks, size, b""

    def read(self, _size: int) -> bytes:
        if not self._left:
            return b""
        chunk = next(self._chunks, b"")
        part, self._beyond = chunk[: self._left], chunk[self._left :]
        self._left -= len(part)
        return part

    def rest(self) -> bytes:
        return self._beyond + b"".join(self._chunks)


def _chunks(file: BinaryIO, key: bytes) -> Iterator[bytes]:
    cipher = AESGCM(_derive(key, f"{_FORMAT} pieces".encode()))
    file.seek(_HEADER_BYTES)
    chunk, number = file.read(_CHUNK_BYTES), 0
    while chunk or number == 0:
        following = file.read(_CHUNK_BYTES)
        try:
            data = cipher.decrypt(number.to_bytes(11, "big") + bytes([not following]), chunk, None)
        except InvalidTag:
            raise _damaged("encrypted data", f"chunk {number} changed or cut off") from None
        yield data
        chunk, number = following, number + 1


def _derive(secret: bytes, use: bytes) -> bytes:
    return HKDF(algorithm=hashes.SHA256(), length=32, salt=None, info=use).derive(secret)


def _damaged(subject: str, found: str) -> AgeError:
    return AgeError(f"{subject}: found {found}, expected the original snapshot [SnapshotChecksum]. Use another copy.")
