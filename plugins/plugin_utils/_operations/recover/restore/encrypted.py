# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read an encrypted snapshot on the controller. Nothing of it is written to a disk in clear."""

from __future__ import annotations

import calendar
import contextlib
import datetime
import io
import os
import tempfile
import time
from collections.abc import Iterable, Iterator, Mapping
from typing import IO, Any, BinaryIO

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age, constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._rebuild import steps, summary
from ansible_collections.kubeadm.ha.plugins.module_utils._security import keys
from ansible_collections.kubeadm.ha.plugins.module_utils._security.state import FILES_WITH_SETTINGS
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import archive, contents, database, format1, pem_keys

from ...._input import documents
from .source import Source

with contextlib.suppress(ImportError):  # age.IMPORT_ERROR reports it
    from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes

Files = dict[str, tuple[int, bytes]]

_LONGEST_KEY_FILE = 1 << 20


def chosen(src: str, cluster_id: str) -> str:
    """Return the path of a snapshot: ``src``, or the newest one of this cluster if it is a folder.

    Raises:
        Refusal: there is none.
    """
    src = os.path.expanduser(src)
    if os.path.isfile(src):
        return src
    snapshots = archive.stored(src, cluster_id)
    if not snapshots:
        expected = f"a snapshot of cluster {cluster_id}" if cluster_id else "a snapshot"
        action = "Correct the path, or take a snapshot."
        shown = "a private key instead of a path" if "PRIVATE KEY" in src or "SECRET-KEY" in src.upper() else src
        raise Refusal([Problem("controller", shown, "none", expected, action, "SnapshotMissing")])
    return snapshots[0]


def read_manifest(src: str, private_key: str, cluster_id: str, passphrase: str = "") -> tuple[dict[str, Any], bytes]:
    """Return the manifest of a snapshot, and the key of the file.

    Args:
        src: path of the snapshot.
        private_key: path of the private key.
        cluster_id: the expected one. Empty accepts any cluster.
        passphrase: of a private key in PEM.

    Raises:
        AgeError: this is not a snapshot, or not one for this private key.
        Refusal: it is a snapshot of another cluster.
        OSError: a file cannot be read.
    """
    identity = _read_private_key(private_key)
    if format1_header := format1.read_header(src):
        file_key = format1.file_key(src, format1_header, pem_keys.private_key(identity, passphrase))
        manifest = format1.manifest(format1_header)
    else:
        with open(src, "rb") as file:
            file_key = _file_key(file, identity, passphrase)
            manifest = archive.manifest_of(age.decrypt(file, file_key))
    if cluster_id not in ("", manifest["cluster_id"]):
        subject, found, action = f"{src}: cluster ID", manifest["cluster_id"], "Use a snapshot of this cluster."
        raise Refusal([Problem("controller", subject, found, cluster_id, action, "ForeignCluster")])
    return manifest, file_key


def passphrase_in(task_vars: Mapping[str, Any], templar: Any) -> str:
    """Return the passphrase of a private key in PEM."""
    return str(templar.template(task_vars.get("open_snapshot_passphrase_secret")) or "")


def _read_private_key(private_key: str) -> str:
    with open(private_key, "rb") as file:
        return documents.decoded(file.read(_LONGEST_KEY_FILE), errors="replace")  # a comment can have any encoding


def _file_key(file: BinaryIO, identity: str, passphrase: str = "") -> bytes:
    header = age.read_header(file)
    if "-----BEGIN " in identity:
        return pem_keys.decrypt_header(header, pem_keys.private_key(identity, passphrase))
    return age.decrypt_header(header, identity)


def _read(src: str, private_key: str, passphrase: str, files: Files, *, with_data: bool) -> Iterator[bytes]:
    """Fill in the files of a snapshot by their paths, and yield the pieces of etcd's data."""
    format1_header, key = format1.read_header(src), read_manifest(src, private_key, "", passphrase)[1]
    with open(src, "rb") as file:
        if format1_header:
            entries = format1.entries(file, format1_header, key)
        else:
            age.read_header(file)
            entries = archive.entries(age.decrypt(file, key))
        for entry, data in entries:
            if entry.name == archive.ETCD and not (with_data or format1_header):
                break  # in format 2, it is the last one
            if entry.name == archive.ETCD:
                yield from database.checked(database.pieces_of(data), src)
            elif entry.name != archive.MANIFEST:
                files[os.path.normpath(f"/{entry.name.lstrip('/')}")] = (entry.mode, data.read())
    if sealed := files.pop(f"{pki.ETCD_CA.private}.age", None):
        with contextlib.suppress(age.AgeError):  # it can be for former recipients; the restore then makes a new CA
            inner = io.BytesIO(sealed[1])
            content = b"".join(age.decrypt(inner, _file_key(inner, _read_private_key(private_key), passphrase)))
            files[str(pki.ETCD_CA.private)] = (0o600, content)


def files_of(src: str, private_key: str, passphrase: str) -> Files:
    """Return the mode and content of each file in a snapshot. For the errors, see ``read_manifest``."""
    files: Files = {}
    for _piece in _read(src, os.path.expanduser(private_key), passphrase, files, with_data=False):
        pass
    return files


def source_of(src: str, private_key: str, passphrase: str) -> Source:
    """Verify a whole snapshot, and describe it. For the errors, see ``read_manifest``."""
    files: Files = {}
    manifest = read_manifest(src, private_key, "", passphrase)[0]
    # /tmp can be in memory.
    folder = os.environ.get("TMPDIR") or ("/var/tmp" if os.access("/var/tmp", os.W_OK) else None)
    with tempfile.TemporaryFile(dir=folder) as copy:
        data = _EncryptedCopy(copy, _read(src, private_key, passphrase, files, with_data=True))
        with contents.refusing_damage("controller", src):
            fields = summary.of_data(data)
    texts = {path: content.decode(errors="replace") for path, (_mode, content) in files.items()}
    judged = pki.judge(pki.shared_pairs(), texts, datetime.datetime.now(datetime.timezone.utc))
    damaged = {problem.subject for problem in judged.problems}
    keyrings = (keys.parse(texts.get(path, "")) or {} for path in (constants.ENCRYPTION_FILE, keys.RETIRED))
    return Source(
        **fields,
        path=src,
        taken_at=calendar.timegm(time.strptime(manifest["taken_at"], "%Y%m%dT%H%M%SZ")),
        files=frozenset(files),
        public_keys={path: key for path, key in judged.public_keys.items() if path not in damaged},
        labels=[label for keyring in keyrings for label in keyring],
        key_names=[name for text in texts.values() if "EncryptionConfig" in text for name in steps.key_names(text)],
        contents={path: texts[path] for path in FILES_WITH_SETTINGS if path in texts},
    )


class _EncryptedCopy(contents.View):
    """A database has to be read in any order. This copy allows that, and is encrypted with a key in memory."""

    def __init__(self, file: IO[bytes], pieces: Iterable[bytes]) -> None:
        self._key = algorithms.AES(os.urandom(32))
        file.writelines(map(self._cipher(0).update, pieces))
        file.flush()
        super().__init__(file)

    def _cipher(self, block: int) -> Any:
        return Cipher(self._key, modes.CTR(block.to_bytes(16, "big"))).encryptor()

    def __getitem__(self, part: slice) -> bytes:
        start, end, _step = part.indices(len(self))
        block, skipped = divmod(start, 16)
        return bytes(self._cipher(block).update(super().__getitem__(slice(start - skipped, end)))[skipped:])
