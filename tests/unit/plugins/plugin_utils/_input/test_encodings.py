# SPDX-License-Identifier: GPL-3.0-or-later
"""A file gives the same result however an editor has saved it. Each key file that 1.2.0 opens still opens."""

import io

import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import archive
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import local_files, snapshot_keys
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover.restore import encrypted

SECRET = bytes(range(32))
KEY, OTHER = age.identity_from(SECRET), age.identity_from(bytes(range(1, 33)))
PEM = X25519PrivateKey.from_private_bytes(SECRET).private_bytes(
    serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
)
EDITORS = {
    "plain": lambda text: text.encode(),
    "Notepad": lambda text: text.replace("\n", "\r\n").encode("utf-8-sig"),
    "PowerShell": lambda text: f"\ufeff{text}".replace("\n", "\r\n").encode("utf-16-le"),
    "big endian": lambda text: f"\ufeff{text}".encode("utf-16-be"),
}
KEY_FILES = {
    **{f"age, {editor}": save(f"# Zoë\n{KEY}\n") for editor, save in EDITORS.items()},
    **{f"PEM, {editor}": save(PEM.decode()) for editor, save in EDITORS.items()},
    "comment in Latin-1": f"# Zoë\n{KEY}\n".encode("latin-1"),
    "comment with control characters": f"#\0\x1b\n{KEY}\n".encode(),
    "joined": EDITORS["Notepad"](f"{OTHER}\n") + EDITORS["Notepad"](f"{KEY}\n"),
    "joined in UTF-16": EDITORS["PowerShell"](OTHER) + EDITORS["PowerShell"](KEY),
    "UTF-16 that ends within a character": EDITORS["PowerShell"](f"{KEY}\n# end")[:-1],
}


@pytest.mark.parametrize("name", KEY_FILES)
def test_private_key_opens_a_snapshot(tmp_path, name):
    tar, manifest = io.BytesIO(), b'{"cluster_id": "a"}'
    archive._add(tar, archive.MANIFEST, 0o600, len(manifest), [manifest])
    with open(tmp_path / "snapshot", "wb") as file:
        writer = age.Writer(file, age.recipient_of(KEY))
        writer.write(tar.getvalue() + bytes(1024))
        writer.finish()
    (tmp_path / "key").write_bytes(KEY_FILES[name])
    assert encrypted.read_manifest(f"{tmp_path}/snapshot", f"{tmp_path}/key", "a")[0] == {"cluster_id": "a"}


@pytest.mark.parametrize("editor", EDITORS)
def test_public_key_is_read(tmp_path, editor):
    public = age.recipient_of(KEY)
    (tmp_path / "key").write_bytes(EDITORS[editor](f"# Zoë\n{public}\n"))
    assert snapshot_keys.of(None, f"{tmp_path}/key") == (public, [])


@pytest.mark.parametrize("content", ["Zoë\n".encode("latin-1"), b"\0\x91\x4e\x2d" * 8, b"\x91\0\x4e\x2d" * 8])
def test_file_that_is_no_text_is_refused_instead_of_converted(tmp_path, content):
    (tmp_path / "file").write_bytes(content)
    with pytest.raises(Refusal, match="expected text in UTF-8"):
        local_files.Reader("cp1", str(tmp_path), bytes).text("src", "file")
