# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The contents of a cluster's snapshot: a tar file with a manifest, the shared certificates and keys, and etcd's data.

``age -d -i key.txt FILE | tar x`` unpacks it without this collection.
"""

from __future__ import annotations

import contextlib
import io
import json
import os
import re
import tarfile
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import IO, Any, Protocol, cast

from .._common import constants
from .._common.age import AgeError
from .._common.files import read_text
from .._common.problems import Problem, Refusal
from .._node import self_hosted, static_pods
from .._pki import files as pki

MANIFEST, ETCD = "manifest.json", "etcd.db"
# With etcd hosts. The one that has this key has encrypted it for the recipients of the snapshot.
ETCD_CA_KEY = f"{pki.ETCD_CA.private}.age"
SUFFIX = ".tar.age"
_SUFFIXES = "|".join(map(re.escape, (SUFFIX, ".snapshot")))  # the second one is that of format 1

_LONGEST_MANIFEST = 1 << 20
_IN_NAMES = re.compile(r"[^A-Za-z0-9._-]")


@dataclass(frozen=True)
class ApiServer:
    """How the API server of this host connects to etcd.

    Attributes:
        endpoints: https URLs.
        client: the paths of etcd's CA, of the API server's client certificate and of its key.
        prefix: of its keys in etcd.
        encryption: path of its EncryptionConfiguration. Empty if there is none.
    """

    endpoints: tuple[str, ...]
    client: tuple[str, str, str]
    prefix: str
    encryption: str


def api_server(flags: Mapping[str, str], manifest: str, host: str) -> ApiServer | list[Problem]:
    """Read how an API server connects to etcd, or why that is not supported.

    Args:
        flags: of the API server. Empty if it has no manifest.
        manifest: path of the manifest, for messages.
        host: for messages.
    """
    if not flags:
        return [Problem(host, manifest, "none", "an API server", "Use a control plane.", "NotAControlPlane")]
    endpoints = tuple(one for one in flags.get("etcd-servers", "").split(",") if one)
    names = ("etcd-cafile", "etcd-certfile", "etcd-keyfile")
    action = "Configure the API server to use TLS and a client certificate for etcd."
    problems = [
        Problem(host, f"{manifest}: --{name}", "none", "a file", action, "EtcdTLS")
        for name in names
        if not flags.get(name)
    ]
    if not endpoints or not all(one.startswith("https://") for one in endpoints):
        found = ",".join(endpoints) or "none"
        problems.append(Problem(host, f"{manifest}: --etcd-servers", found, "https URLs", action, "EtcdTLS"))
    if problems:
        return problems
    ca, certificate, key = (flags[name] for name in names)
    prefix = flags.get("etcd-prefix", "/registry")
    return ApiServer(endpoints, (ca, certificate, key), prefix, flags.get("encryption-provider-config", ""))


def own_api_server(host: str, text: str = "") -> ApiServer:
    """How the API server of this host connects to etcd.

    Args:
        host: for messages.
        text: its manifest, if that is not in its place.

    Raises:
        Refusal: this is not a control plane with static pods, or its API server does not use TLS for etcd.
    """
    if self_hosted.replaced():
        raise Refusal([self_hosted.problem()])
    manifest = constants.POD_MANIFESTS[0]
    server = api_server(static_pods.flags_of(text or read_text(manifest) or ""), manifest, host)
    if not isinstance(server, ApiServer):
        raise Refusal(server)
    return server


def wanted_files(server: ApiServer, *, stacked: bool) -> list[str]:
    """The paths of the files that belong in the snapshot."""
    found = pki.paths(pki.shared_pairs(() if stacked else server.client))
    return [*found, server.encryption] if server.encryption else found


def in_file_names(cluster_name: str) -> str:
    return _IN_NAMES.sub("_", cluster_name)


def name(cluster_name: str, cluster_id: str, taken_at: str) -> str:
    """The name of the file on the controller.

    Args:
        cluster_name: characters that are not allowed are replaced.
        cluster_id: of the cluster.
        taken_at: UTC time as digits.
    """
    return f"{in_file_names(cluster_name)}-{cluster_id}-{taken_at}{SUFFIX}"


def newest_first(names: Iterable[str], cluster_id: str) -> list[str]:
    """The file names that ``name`` makes for this cluster, the latest time first. All others are left out."""
    own = re.compile(rf"[A-Za-z0-9_-][A-Za-z0-9._-]*-{re.escape(cluster_id)}-(\d{{8}}T\d{{6}}Z)(?:{_SUFFIXES})")
    times = {one: found[1] for one in names if (found := own.fullmatch(one))}
    return sorted(times, key=lambda one: (times[one], one), reverse=True)


def stored(folder: str, cluster_id: str) -> list[str]:
    """The paths of this cluster's snapshots in a folder, the newest first. Empty if there is no such folder."""
    try:
        names = [entry.name for entry in os.scandir(folder) if entry.is_file(follow_symlinks=False)]
    except FileNotFoundError:
        return []
    return [os.path.join(folder, one) for one in newest_first(names, cluster_id)]


class Target(Protocol):
    """What a snapshot is written to."""

    def write(self, data: bytes, /) -> object:
        """Take the next piece."""


def write(
    file: Target,
    manifest: Mapping[str, Any],
    files: Mapping[str, tuple[int, str | bytes]],
    etcd_bytes: int,
    etcd: Iterable[bytes],
) -> None:
    """Write a snapshot piece by piece.

    Args:
        file: where to write it.
        manifest: JSON.
        files: mode and content by absolute path.
        etcd_bytes: size of etcd's snapshot.
        etcd: its pieces.
    """
    first = f"{json.dumps(manifest, indent=2)}\n".encode()
    _add(file, MANIFEST, 0o600, len(first), [first])
    for path, (mode, text) in sorted(files.items()):
        content = text.encode() if isinstance(text, str) else text
        _add(file, path.lstrip("/"), mode, len(content), [content])
    _add(file, ETCD, 0o600, etcd_bytes, etcd)
    file.write(bytes(2 * tarfile.BLOCKSIZE))


def _add(file: Target, path: str, mode: int, size: int, pieces: Iterable[bytes]) -> None:
    entry = tarfile.TarInfo(path)
    entry.mode, entry.size = mode, size
    file.write(entry.tobuf())
    for piece in pieces:
        file.write(piece)
    file.write(bytes(-size % tarfile.BLOCKSIZE))


def entries(pieces: Iterator[bytes]) -> Iterator[tuple[tarfile.TarInfo, IO[bytes]]]:
    """The files in a snapshot. Each one has to be read before the next one.

    Args:
        pieces: of the decrypted snapshot.

    Raises:
        AgeError: it is not a tar file, or not complete.
    """
    try:
        with tarfile.open(fileobj=cast(IO[bytes], _Pieces(pieces)), mode="r|") as tar:
            for entry in tar:
                yield entry, tar.extractfile(entry) or io.BytesIO()
    except tarfile.TarError as error:
        raise AgeError(
            f"snapshot: found no tar file ({error}), expected one [SnapshotChecksum]. Check the path."
        ) from error
    for _piece in pieces:
        pass  # only the end shows that nothing was cut off


def manifest_of(pieces: Iterator[bytes]) -> dict[str, Any]:
    """The manifest of a snapshot. It is the first file, so only the beginning is decrypted.

    Raises:
        AgeError: this is not a snapshot.
    """
    for entry, data in entries(pieces):
        if entry.name == MANIFEST:
            text = data.read(_LONGEST_MANIFEST)
            with contextlib.suppress(ValueError, RecursionError):
                manifest = json.loads(text)
                if isinstance(manifest, dict) and "cluster_id" in manifest:
                    return manifest
            break
    raise AgeError(f"snapshot: found no valid {MANIFEST}, expected one [SnapshotChecksum]. Check the path.")


class _Pieces:
    """A file for tarfile, which accepts any number of bytes for each read."""

    def __init__(self, pieces: Iterator[bytes]) -> None:
        self._pieces = pieces

    def read(self, _size: int) -> bytes:
        piece = next(self._pieces, b"")
        if not piece:  # tarfile stops at the archive's own end
            raise AgeError(
                "snapshot: found a tar file without its end, expected a whole one [SnapshotChecksum]. Use another copy."
            )
        return piece
