# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decrypt a snapshot on a host, with a header that the controller has encrypted for this host."""

from __future__ import annotations

import filecmp
import os
import socket
import tarfile
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import IO, BinaryIO

from .._common import age
from .._common.files import partial, replacing, write_atomic
from .._common.problems import Problem, refuse
from .._pki import sealing
from . import archive, contents, database, format1, stream

# With systemd, /run is in memory.
KEY = "/run/kubeadm-ha-snapshot.key"
# The key of format 1 is too long for a header of age, so it is sent as a sealed file.
_PURPOSE = {"key of": "snapshot"}


def header_for(public_key: str, src: str, file_key: bytes) -> str:
    """On the controller: the ``header`` for ``unpack`` on the host with this public key."""
    if format1.read_header(src):
        return sealing.seal({"key": file_key.hex()}, public_key, _PURPOSE)
    return age.encrypt_header(file_key, public_key).decode()


def _entries(file: BinaryIO, header: str, identity: str) -> Iterator[tuple[tarfile.TarInfo, IO[bytes]]]:
    if old := format1.read_header(file.name):
        return format1.entries(file, old, bytes.fromhex(sealing.unseal(header, identity, _PURPOSE)["key"]))
    age.read_header(file)
    return archive.entries(age.decrypt(file, age.decrypt_header(header.encode(), identity)))


def _configuration(etcd: str, prefix: str) -> bytes:
    """kubeadm's configuration in etcd's data. Release 0.1 wrote it beside the files of a snapshot."""
    key = f"{prefix.rstrip('/')}/configmaps/kube-system/kubeadm-config"
    data = contents.config_map(contents.read(etcd, prefix, [key])[1].get(key, b""))
    return "---\n".join(data[name] for name in sorted(data)).encode()


def missing(files: Mapping[str, tuple[int, bytes]]) -> list[str]:
    """The files that do not exist yet.

    Raises:
        Refusal: there are other files in their place.
    """
    found, problems = [], []
    for path, (_mode, content) in files.items():
        if not os.path.lexists(path):
            found.append(path)
            continue
        with open(path, "rb") as file:
            if file.read() != content:
                wanted, action = "none, or the one of the snapshot", "Move it away, or use another files_dest."
                problems.append(Problem(socket.gethostname(), path, "another file", wanted, action, "FileExists"))
    refuse(problems)
    return found


def _no_folder(path: Path) -> Problem | None:
    if not path.exists() or path.is_dir():
        return None
    return Problem(socket.gethostname(), str(path), "a file", "a folder", "Use another files_dest.", "FileExists")


def unpack(
    src: str, header: str, dest: str, folder: str | None, identity: str = "", seen: dict[str, bytes] | None = None
) -> list[str]:
    """Decrypt a snapshot.

    Args:
        src: its path on this host.
        header: its header, encrypted for this host.
        dest: where to write etcd's data.
        folder: for the other files; None does not write them.
        identity: the key of this host, if the caller has taken it.
        seen: gets the content of the other files, by their former paths.

    Returns:
        The files that were written and did not exist before.

    Raises:
        AgeError: the snapshot was changed, or the header is not for this host.
        Refusal: there are other files in their place, there is not enough space, or etcd's data are damaged.
        OSError: a file cannot be read or written.
    """
    identity = identity or sealing.take(KEY)
    refuse(stream.space_problems(dest, os.path.getsize(src)))
    refuse(_no_folder(path) for path in ([Path(folder), *Path(folder).parents] if folder else ()))
    files: dict[str, tuple[int, bytes]] = {}
    with open(src, "rb") as file, replacing(dest) as target:
        for entry, data in _entries(file, header, identity):
            if entry.name == archive.ETCD:
                target.writelines(database.checked(database.pieces_of(data), src))
            elif entry.name != archive.MANIFEST:
                # The normalized path cannot lead out of the folder.
                path, content = os.path.normpath(f"/{entry.name}").lstrip("/"), data.read()
                if folder:
                    files[os.path.join(folder, path)] = (entry.mode, content)
                if seen is not None:
                    seen[f"/{path}"] = content
        target.flush()
        if folder and (old := format1.read_header(src)):
            configuration = _configuration(partial(dest), old["prefix"])
            files[os.path.join(folder, "etc/kubernetes/kubeadm-config.yaml")] = (0o600, configuration)
        written = missing(files)
        if not os.path.exists(dest) or not filecmp.cmp(partial(dest), dest, shallow=False):
            written.append(dest)
    for path in written:
        if path != dest:
            mode, content = files[path]
            write_atomic(path, content, mode)
    return written
