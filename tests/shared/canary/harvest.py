# SPDX-License-Identifier: GPL-3.0-or-later
"""Collects the cluster's secrets from the hosts' disks, which are folders of this machine.

- Private keys are in files.
- Bootstrap tokens are in etcd's write-ahead log, which is not encrypted in the lab.
- Certificate keys are in the configuration that kubeadm reads from memory. As a check, they must decrypt every upload
  of certificates in etcd's log.
"""

from __future__ import annotations

import base64
import contextlib
import itertools
import os
import re
from collections.abc import Iterable, Iterator
from pathlib import Path

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age

from .shapes import Known

# Folders with keys, below the lab's folder for a host.
KEY_FOLDERS = ("upper/etc/kubernetes", "upper/root", "upper/var/backups", "kubelet/pki")
LARGEST_KEY_FILE = 1 << 20
CHUNK = OVERLAP = 1 << 16
NONCE = 12

# Data of Secrets as the API server stores them (protobuf), and tokens of service accounts.
_TOKEN_SECRET = re.compile(rb"\n\x0ctoken-secret\x12\x10([a-z0-9]{16})")
_UPLOADED = re.compile(rb"\n\x06ca\.key\x12([\x80-\xff]+[\x00-\x7f])")
_WEB_TOKEN = re.compile(rb"eyJ[\w-]{10,}\.eyJ[\w-]{10,}\.([\w-]{100,})")
# In kubeadm's configuration, as YAML or JSON.
_CONFIGURED_TOKEN = re.compile(rb"\"?token\"?: *['\"]?[a-z0-9]{6}\.([a-z0-9]{16})\b")
_CONFIGURED_KEY = re.compile(rb"\"?certificateKey\"?: *['\"]?([0-9a-f]{64})\b")


class Harvest:
    """The secrets found so far.

    Args:
        state: the lab's folder.
        known: receives the secrets.
    """

    def __init__(self, state: Path, known: Known) -> None:
        self._state, self._known = state, known
        self._seen: dict[Path, tuple[int, int, int]] = {}
        self._read: dict[tuple[Path, int], int] = {}
        self._uploaded: set[bytes] = set()
        self._unrecorded: set[bytes] = set()
        self._certificate_keys: set[bytes] = set()
        self._owners: list[str] = []
        self.keys = 0
        self.data_keys: set[bytes] = set()
        self.encryption_keys: set[bytes] = set()
        self.tokens: set[bytes] = set()

    @property
    def undecrypted_uploads(self) -> int:
        """The number of recorded uploads of certificates that no known certificate key decrypts."""
        uploads = self._uploaded - self._unrecorded
        return sum(not any(_decrypts(key, sealed) for key in self._certificate_keys) for sealed in uploads)

    @property
    def certificate_keys(self) -> int:
        return len(self._certificate_keys)

    def begin(self) -> None:
        """Collect before a recording starts. Certificate keys of earlier uploads may be unknown."""
        recorded = set(self._uploaded)
        self.collect()
        self._unrecorded |= self._uploaded - recorded

    def collect(self) -> None:
        """Collect from the hosts' disks, and from the kubeconfigs on this machine."""
        for folder in sorted((self._state / "hosts").glob("*")):
            for place in KEY_FOLDERS:
                for path in _files(folder / place):
                    self._file(f"{folder.name}: {path.relative_to(folder)}", path)
            for path in _files(folder / "etcd"):
                if path.suffix == ".wal":
                    self._log(f"{folder.name}'s etcd", path)
        for path in self._state.glob("*kubeconfig*"):
            self._file(str(path), path)

    def collect_from_users(self, paths: Iterable[Path]) -> None:
        """Collect the private keys in files of users, and the file keys of their snapshots."""
        snapshots = []
        for path in paths:
            self._file(str(path), path)
            if path.name.endswith(".tar.age"):
                snapshots.append(path)
            elif path.name == "key.txt":
                self._owners.append(path.read_text(encoding="utf-8"))
                self._known.secret(str(path), path.read_bytes().split()[-1])
        for path in snapshots:
            self._snapshot(path)

    def _snapshot(self, path: Path) -> None:
        with path.open("rb") as file:
            header = age.read_header(file)
        for identity in self._owners:
            with contextlib.suppress(age.AgeError):
                key = age.decrypt_header(header, identity)
                self._known.secret(f"file key of {path}", key)
                self.data_keys.add(key)

    def collect_from_configuration(self, label: str, config: bytes) -> None:
        """Collect from the configuration of one call of kubeadm."""
        for match in _CONFIGURED_TOKEN.finditer(config):
            self._token(label, match[1])
        for match in _CONFIGURED_KEY.finditer(config):
            self._certificate_keys.add(bytes.fromhex(match[1].decode()))
            self._known.secret(f"certificate key of {label}", match[1])
            self._known.secret(f"certificate key of {label}", bytes.fromhex(match[1].decode()))

    def _token(self, label: str, secret: bytes) -> None:
        self.tokens.add(secret)
        self._known.secret(f"bootstrap token of {label}", secret)

    def _file(self, label: str, path: Path) -> list[bytes]:
        """Collect from a file that is new or has changed. Return its private keys."""
        try:
            state = path.lstat()
            identity = (state.st_ino, state.st_mtime_ns, state.st_size)
            if self._seen.get(path) == identity or state.st_size > LARGEST_KEY_FILE:
                return []
            text = path.read_bytes()
        except OSError:  # it was just replaced or removed, or is a link to a path inside the host
            return []
        self._seen[path] = identity
        found = self._known.private_keys_in(label, text)
        self.keys += len(found)
        for key in re.findall(rb"secret: (\S{44})\n", text) if b"EncryptionConfiguration" in text else ():
            self.encryption_keys.add(key)
            self._known.secret(f"encryption key of {label}", key)
            self._known.secret(f"encryption key of {label}", base64.b64decode(key))
        if path.name.startswith("kubeadm-ha-"):
            self._known.secret(label, text)
        return found

    def collect_from_memory(self, host: str, run: Path) -> None:
        """Collect the keys that a host keeps in /run for a short time."""
        for path in run.glob("kubeadm-ha-*.key"):
            self._file(f"{host}: /run/{path.name}", path)

    def _log(self, label: str, path: Path) -> None:
        """Read the new part of a log. Zeros follow after its end."""
        try:
            with path.open("rb") as stream:
                place = (path, os.fstat(stream.fileno()).st_ino)
                begin = max(self._read.get(place, 0) - OVERLAP, 0)
                stream.seek(begin)
                chunks = iter(lambda: stream.read(CHUNK), b"")
                text = b"".join(itertools.takewhile(lambda chunk: chunk.strip(b"\0"), chunks))
        except OSError:
            return
        text = text.rstrip(b"\0")
        self._read[place] = begin + len(text)
        for match in _TOKEN_SECRET.finditer(text):
            self._token(label, match[1])
        for match in _WEB_TOKEN.finditer(text):
            self._known.secret(f"service account's token of {label}", match[1])
        for match in _UPLOADED.finditer(text):
            sealed = text[match.end() : match.end() + _varint(match[1])]
            if len(sealed) == _varint(match[1]):
                self._uploaded.add(sealed)


def _varint(text: bytes) -> int:
    return sum((byte & 0x7F) << 7 * index for index, byte in enumerate(text))


def _decrypts(key: bytes, sealed: bytes) -> bool:
    try:
        AESGCM(key).decrypt(sealed[:NONCE], sealed[NONCE:], None)
        return True
    except InvalidTag:
        return False


def _files(folder: Path) -> Iterator[Path]:
    """Files below a folder. Files that disappear during the search are skipped."""
    for place, _folders, names in os.walk(folder):
        for name in names:
            yield Path(place, name)
