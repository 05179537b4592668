# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The local backups: snapshots on the disk of a control plane, encrypted for a key that never leaves this host."""

from __future__ import annotations

import io
import os
import shutil
import socket
from collections.abc import Iterator
from pathlib import Path
from typing import BinaryIO

from .._common import age
from .._common.files import replacing, write_atomic
from .._common.problems import Problem, Refusal
from .._snapshot import archive, database, stream
from . import installed, stores

# The kubelet evicts pods when less than 15 % of the disk is free.
_RESERVED_SHARE, _LARGEST_RESERVE = 0.15, 20 << 30


def public_key() -> str:
    """Return the public key of this host. The first call creates the key."""
    if not os.path.exists(installed.KEY):
        write_atomic(installed.KEY, f"{age.new_identity()}\n".encode(), 0o600)
    return age.recipient_of(Path(installed.KEY).read_text())


def _decrypted(file: BinaryIO) -> Iterator[bytes]:
    return age.decrypt(file, age.decrypt_header(age.read_header(file), Path(installed.KEY).read_text()))


def damage(path: str, *, whole: bool = True) -> str:
    """Return why a backup cannot be decrypted, or an empty text. Without ``whole``, only its header is read."""
    if age.IMPORT_ERROR:
        return "no python3-cryptography on this host"
    try:
        with open(os.path.join(installed.LOCAL, path), "rb") as file:
            pieces = _decrypted(file)
            for _piece in pieces if whole else ():
                pass
    except age.AgeError:
        return f"a file that is damaged, or is for another key than {installed.KEY}"
    except OSError as error:
        return f"an error ({error.strerror}: {error.filename})"
    return ""


def _space_for(size: int, disk_size: int) -> int:
    """A defragmentation and a restore write another copy of the database."""
    return size + stream.with_reserve(size) + min(int(disk_size * _RESERVED_SHARE), _LARGEST_RESERVE)


def has_room_for_one_like(path: str) -> bool:
    """Return whether one more backup of the same size fits, without the deletion of another one."""
    disk = shutil.disk_usage(installed.LOCAL)
    return disk.free >= _space_for(os.path.getsize(f"{installed.LOCAL}/{path}"), disk.total)


def make_room(size: int) -> None:
    """Make sure that a new backup of this size leaves enough space to etcd and the kubelet.

    If that is enough, the oldest backups are deleted for it. The newest one always stays.

    Raises:
        Refusal: there is not enough space. Nothing was deleted.
    """
    folder = stores.Folder(installed.LOCAL)
    folder.create()
    disk = shutil.disk_usage(folder.name)
    needed = _space_for(size, disk.total)
    sizes = {path: os.path.getsize(f"{folder.name}/{path}") for path in installed.local_backups()[:-1]}
    if disk.free + sum(sizes.values()) < needed:
        found, expected = f"{disk.free >> 20} MiB", f"{needed >> 20} MiB, so that a backup leaves enough to etcd"
        action = "Free some space, or set cluster_backup."
        subject = f"free space at {folder.name}"
        raise Refusal([Problem(socket.gethostname(), subject, found, expected, action, "DiskSpace")])
    free = disk.free
    for path, freed in sizes.items():
        if free >= needed:
            break
        folder.delete(path)
        free += freed


def add(path: str, source: str) -> None:
    """Make this file a local backup, if the key of this host opens it. The file has to be in ``installed.LOCAL``."""
    if found := damage(source):
        raise Refusal([Problem(socket.gethostname(), path, found, "a backup", "Check the disk.", "BackupStore")])
    target = f"{installed.LOCAL}/{path}"
    os.makedirs(os.path.dirname(target), mode=0o700, exist_ok=True)
    os.chown(source, os.getuid(), -1)  # with sudo, a new snapshot belongs to the login user
    os.link(source, target)  # unlike a rename, this replaces no file


def receive(path: str, source: str) -> None:
    """Store a backup that another host has encrypted for this one."""
    make_room(os.path.getsize(source))
    spool = f"{installed.LOCAL}/.received"
    try:
        with open(source, "rb") as received, replacing(spool) as file:
            shutil.copyfileobj(received, file)
        add(path, spool)
    finally:
        Path(spool).unlink(missing_ok=True)


def encrypt_for(recipient: str, path: str, dest: str) -> None:
    """Write a copy of a backup that only this recipient can open.

    The key of an external etcd's CA is encrypted a second time, for this host. The copy has it like the other keys.
    """
    with open(f"{installed.LOCAL}/{path}", "rb") as file:
        manifest = archive.manifest_of(_decrypted(file))
        file.seek(0)
        files: dict[str, tuple[int, bytes]] = {}
        with replacing(dest) as copy:
            writer = age.Writer(copy, recipient)
            for entry, data in archive.entries(_decrypted(file)):
                if entry.name == archive.ETCD:  # it is the last entry
                    archive.write(writer, manifest, files, entry.size, database.pieces_of(data))
                elif f"/{entry.name}" == archive.ETCD_CA_KEY:
                    files[entry.name.removesuffix(".age")] = (entry.mode, b"".join(_decrypted(io.BytesIO(data.read()))))
                elif entry.name != archive.MANIFEST:
                    files[entry.name] = (entry.mode, data.read())
            writer.finish()
