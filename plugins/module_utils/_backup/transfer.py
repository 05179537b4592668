# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How a backup moves from one host to another. On its way, it is encrypted for a key that only the receiver has."""

from __future__ import annotations

import os
import shutil
from abc import ABC, abstractmethod

from .._common import age
from .._common.files import replacing
from .._common.problems import refuse
from .._pki import sealing
from .._snapshot import decryption, stream
from . import catalog, installed, local


class Transfer(ABC):
    """The transfer of one file, which has the same ``path`` on both hosts."""

    path: str
    description: str

    @abstractmethod
    def is_needed(self) -> bool:
        """On the receiver: return whether the file is of use to it."""

    @abstractmethod
    def public_key(self) -> str:
        """On the receiver: return the key for the copy."""

    @abstractmethod
    def encrypt(self, public_key: str, copy: str) -> None:
        """On the sender: write the copy."""

    @abstractmethod
    def receive(self, copy: str) -> None:
        """On the receiver: store the copy."""


class TimerBackup(Transfer):
    """A backup of the timer, by its path below ``installed.LOCAL``. It stays encrypted for the key of its new host."""

    description = "an encrypted snapshot, 0600"

    def __init__(self, name: str) -> None:
        self.name, self.path = name, f"{installed.LOCAL}/{name}"

    def is_needed(self) -> bool:
        """A backup is needed if it is the newest one, or if it lets the host go back further and fits on its disk."""
        own = installed.local_backups()
        if self.name in own:
            return False
        (offered,) = catalog.parse([self.name])
        of_line = catalog.of_line(own, offered.cluster, offered.line)
        newer = [backup for backup in of_line if backup > offered]
        if all(local.damage(backup.path) for backup in newer):
            return True
        return newer == of_line and local.has_room_for_one_like(newer[0].path)

    def public_key(self) -> str:
        return local.public_key()

    def encrypt(self, public_key: str, copy: str) -> None:
        local.encrypt_for(public_key, self.name, copy)

    def receive(self, copy: str) -> None:
        local.receive(self.name, copy)


class PlainFile(Transfer):
    """A file that is not encrypted on a disk. The receiver decrypts the copy, with a key that it uses only once."""

    description = "a file, 0600"

    def __init__(self, path: str) -> None:
        self.path = path

    def is_needed(self) -> bool:
        return not os.path.exists(self.path)

    def public_key(self) -> str:
        return sealing.request(decryption.KEY)

    def encrypt(self, public_key: str, copy: str) -> None:
        with open(self.path, "rb") as snapshot, replacing(copy) as file:
            writer = age.Writer(file, public_key)
            shutil.copyfileobj(snapshot, writer)
            writer.finish()

    def receive(self, copy: str) -> None:
        identity = sealing.take(decryption.KEY)
        refuse(stream.space_problems(self.path, os.path.getsize(copy)))
        with open(copy, "rb") as received, replacing(self.path) as file:
            file.writelines(age.decrypt(received, age.decrypt_header(age.read_header(received), identity)))
