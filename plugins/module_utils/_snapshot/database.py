# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An etcd snapshot: its checksum, and the cluster that it belongs to.

A snapshot is a copy of etcd's database with its SHA-256 checksum at the end. ``etcdutl snapshot`` checks everything
else. Unless the API server encrypts ConfigMaps, their text can be found in the database, also as JSON.

Sources: Snapshot in etcd's server/etcdserver/api/v3rpc/maintenance.go; Member in server/etcdserver/api/membership.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import re
import socket
from collections.abc import Iterable, Iterator
from typing import IO
from urllib.parse import urlsplit

from .._common.https_json import url
from .._common.problems import Problem, Refusal
from .._pki import files as pki
from .._pki import x509

CHECKSUM_BYTES = 32
PIECE_BYTES = 1 << 20

# In the ConfigMap extension-apiserver-authentication, in which API servers publish the CA of their clients.
_PEM = rb"-----BEGIN CERTIFICATE-----.{1,16384}?-----END CERTIFICATE-----"
_CLIENT_CA = re.compile(rb"client-ca-file.{1,8}?(%b(?:(?:\\n|\s)*%b)*)" % (_PEM, _PEM), re.DOTALL)
# The value follows its key and three numbers. Encrypted values have this prefix (encryptionconfig/config.go).
_ENCRYPTED = re.compile(rb"/extension-apiserver-authentication.{1,40}?k8s:enc:", re.DOTALL)
_MEMBER = re.compile(rb'\{"id":\d+,"peerURLs":\["[^{}]*\}')


def pieces_of(file: IO[bytes]) -> Iterator[bytes]:
    return iter(lambda: file.read(PIECE_BYTES), b"")


def _windows(file: IO[bytes]) -> Iterator[bytes]:
    """Pieces from the start of a file. They overlap by more than the length of anything that is searched here."""
    file.seek(0)
    window = b""
    for piece in pieces_of(file):
        window = window[-PIECE_BYTES // 16 :] + piece
        yield window


def checked(pieces: Iterable[bytes], name: str) -> Iterator[bytes]:
    """Pass on a snapshot, and verify its checksum at the end.

    Args:
        pieces: of the snapshot.
        name: of the snapshot, for messages.

    Raises:
        Refusal: the snapshot is damaged.
    """
    digest, end = hashlib.sha256(), b""
    for piece in pieces:
        yield piece
        end += piece
        digest.update(end[:-CHECKSUM_BYTES])
        end = end[-CHECKSUM_BYTES:]
    if digest.digest() != end:
        found = f"a file whose SHA-256 checksum is {digest.hexdigest()}"
        action = "It is damaged, or not a snapshot. Use another one."
        raise Refusal(
            [Problem(socket.gethostname(), name, found, f"{end.hex()}, its last bytes", action, "SnapshotChecksum")]
        )


def cluster_ids(data: bytes) -> set[str]:
    """The IDs of the clusters whose CA is published in this part of a database. One cluster may have had several."""
    found = set()
    for match in _CLIENT_CA.finditer(data):
        if data[match.start() - 1 : match.start()] == b"-":
            continue  # requestheader-client-ca-file is the front proxy's
        with contextlib.suppress(x509.MalformedCertificate):
            pem = match[1].decode("ascii", "replace").replace("\\n", "\n")
            found.update(pki.cluster_id(one.public_key_hash) for one in x509.parse_all(pem))
    return found


def verify(path: str, cluster_id: str) -> list[Problem]:
    """Check a snapshot before a restore. With encrypted ConfigMaps, its cluster is unknown, and it is accepted.

    Args:
        path: of the snapshot, not encrypted.
        cluster_id: of the cluster to restore.
    """
    host = socket.gethostname()
    try:
        with open(path, "rb") as file:
            for _piece in checked(pieces_of(file), path):
                pass
            found = {one for data in _windows(file) for one in cluster_ids(data)}
            encrypted = not found and any(map(_ENCRYPTED.search, _windows(file)))
    except Refusal as error:
        return error.problems
    except OSError as error:
        return [Problem(host, path, str(error.strerror), "a snapshot", "Correct the path.", "SnapshotMissing")]
    if cluster_id in found or encrypted:
        return []
    action = "Use a snapshot of this cluster."
    return [
        Problem(host, f"{path}: cluster ID", ", ".join(sorted(found)) or "none", cluster_id, action, "ForeignCluster")
    ]


def client_urls(path: str, port: int) -> set[str]:
    """The client URLs of the etcd members that a database lists. It may also contain former members.

    Args:
        path: of the database.
        port: where members serve clients. etcd 3.5 keeps only the URLs for peers in the database.
    """
    found: set[str] = set()
    try:
        with open(path, "rb") as file:
            entries = [match[0] for data in _windows(file) for match in _MEMBER.finditer(data)]
    except OSError:  # there is no database
        return found
    for entry in entries:
        with contextlib.suppress(ValueError):  # a piece of a former entry
            member = json.loads(entry)
            peers = [urlsplit(peer).hostname for peer in member["peerURLs"]]
            found.update(member.get("clientURLs") or (url(peer, port) for peer in peers if peer))
    return found
