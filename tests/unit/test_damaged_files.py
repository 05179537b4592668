# SPDX-License-Identifier: GPL-3.0-or-later
"""The collection's own readers end quickly with their own error, whatever the damage of a file is."""

from __future__ import annotations

import base64
import contextlib
import io
import json
import os
import random
import signal
import struct
import textwrap
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec

from ansible_collections.kubeadm.ha.plugins.action import open_snapshot
from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._packages import openpgp
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import archive, contents, database
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import certificates
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.role_variables import evaluator

SAMPLES = Path(__file__).parent / "fixtures/snapshots"
ROUNDS = 3 * int(os.environ.get("UNIT_EXAMPLES", "100"))
CODE = r"\[(SnapshotChecksum|EncryptionKey)]"
KEY, OTHER = age.identity_from(bytes(range(32))), age.identity_from(bytes(range(1, 33)))


@pytest.fixture(autouse=True)
def no_hang() -> Iterator[None]:
    """Counts processor time, because other tests use the same machine."""

    def stop(*_arguments: object) -> None:
        pytest.fail("the reader hangs")

    before = signal.signal(signal.SIGVTALRM, stop)
    signal.setitimer(signal.ITIMER_VIRTUAL, 3 + ROUNDS / 100)
    yield
    signal.setitimer(signal.ITIMER_VIRTUAL, 0)
    signal.signal(signal.SIGVTALRM, before)


def damaged(original: bytes, within: int = 0) -> Iterator[bytes]:
    """Copies that are cut off, or have changed, lost or repeated bytes. They are the same in each run."""
    chance = random.Random(37)
    for _round in range(ROUNDS):
        at, size = chance.randrange(within or len(original)), chance.choice((1, 1, 2, 4, 16, 200))
        head, part, tail = original[:at], original[at : at + size], original[at + size :]
        flipped = bytes([part[0] ^ 1 << chance.randrange(8)]) + part[1:]
        middle = chance.choice((flipped, flipped, b"", part * 2, bytes(size), b"\xff" * size, chance.randbytes(size)))
        yield head if chance.random() < 0.15 else head + middle + tail


def armoured(label: str, data: bytes, headers: str = "") -> str:
    lines = "\n".join(textwrap.wrap(base64.b64encode(data).decode(), 64))
    return f"-----BEGIN {label}-----\n{headers}{lines}\n-----END {label}-----\n"


def encrypted(data: bytes) -> bytes:
    file = io.BytesIO()
    writer = age.Writer(file, age.recipient_of(KEY))
    writer.write(data)
    writer.finish()
    return file.getvalue()


def decrypted(content: bytes, identity: str = KEY) -> bytes:
    file = io.BytesIO(content)
    return b"".join(age.decrypt(file, age.decrypt_header(age.read_header(file), identity)))


def test_damaged_age_file_is_refused() -> None:
    original = encrypted(b"data" * 20)
    for content in {*damaged(original)} - {original}:
        with pytest.raises(age.AgeError, match=CODE):
            decrypted(content)


def test_damaged_age_key_is_refused_and_not_shown() -> None:
    original = encrypted(b"data")
    for key in damaged(KEY.encode()):
        try:
            assert decrypted(original, key.decode(errors="replace")) == b"data"
        except age.AgeError as error:
            assert "[EncryptionKey]" in str(error)
            assert KEY[20:40] not in str(error).upper()


def snapshot(path: Path, manifest: bytes) -> str:
    tar = io.BytesIO()
    archive._add(tar, archive.MANIFEST, 0o600, len(manifest), [manifest])
    path.write_bytes(encrypted(tar.getvalue() + bytes(1024)))
    return str(path)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize(
    "text",
    [
        f"# created: today\n# public key: age1\n{OTHER}\n\n# created: today\n{KEY}\n",
        f"{KEY}\r\n{OTHER}\r\n",
        f"AGE-PLUGIN-YUBIKEY-1QQQ\n  # the second one\n  {KEY}  ",
        f"{KEY[:40]}\n{KEY[40:]}\n",
    ],
    ids=["second", "first", "plugin", "wrapped"],
)
def test_each_key_of_a_file_opens_a_snapshot(tmp_path: Path, text: str, encoding: str) -> None:
    (tmp_path / "key.txt").write_bytes(text.encode(encoding))
    src = snapshot(tmp_path / "snapshot", b'{"cluster_id": "a"}')
    assert open_snapshot.read_manifest(src, str(tmp_path / "key.txt"), "a")[0] == {"cluster_id": "a"}


def test_file_with_only_other_keys_names_them_all() -> None:
    third = age.new_identity()
    with pytest.raises(age.AgeError, match=f"{age.recipient_of(OTHER)}, {age.recipient_of(third)}"):
        decrypted(encrypted(b""), f"{OTHER}\n{third}\n")


def test_file_with_public_keys_can_have_comments() -> None:
    one, other = age.recipient_of(KEY), age.recipient_of(OTHER)
    assert age.recipients(f"\ufeff# backups\r\n{one}\r\n{other}\n{one}") == [one, other]


def test_role_sends_only_files_with_public_keys_to_a_host() -> None:
    public = age.recipient_of(KEY)
    for text, is_sent in (
        (f"\ufeff{public}", True),
        (f"# backups\n{public}", True),
        (f"{public}\n{KEY.lower()}", False),
    ):
        assert evaluator("snapshot", __snapshot_given=text)("{{ __snapshot_recipient }}") == (text if is_sent else "")


@pytest.mark.parametrize("manifest", [b"", b"\xff", b"[]", b"7", b"{}", b"[" * 100_000], ids=range(6))
def test_age_file_with_another_manifest_is_refused(tmp_path: Path, manifest: bytes) -> None:
    (tmp_path / "key.txt").write_text(KEY)
    with pytest.raises(age.AgeError, match=CODE):
        open_snapshot.read_manifest(snapshot(tmp_path / "snapshot", manifest), str(tmp_path / "key.txt"), "")


def test_damaged_tar_file_is_read_or_refused() -> None:
    tar = io.BytesIO()
    archive.write(tar, {"cluster_id": "a"}, {"/" + "long/" * 30: (0o600, "text")}, 4, [b"etcd"])
    for content in damaged(tar.getvalue(), 3072):
        with contextlib.suppress(age.AgeError):
            archive.manifest_of(iter([content]))
        with contextlib.suppress(age.AgeError):
            for _entry, data in archive.entries(iter([content])):
                data.read()


def test_damaged_header_of_format_1_is_refused(tmp_path: Path) -> None:
    original, path = (SAMPLES / "format1-x25519.bin").read_bytes(), tmp_path / "snapshot"
    header = json.loads(original[:8192])
    others = [{**header, name: value} for name in header for value in (None, ["for", "key"], {"for": 1, "key": 1})]
    others.append({**header, "sealed": {**header["sealed"], "key": 1}})
    copies = [json.dumps(one).encode().ljust(8192) + original[8192:] for one in others]
    nested = original[:35] + b', "a":' + b"[" * 8000
    for content in (*copies, nested, *damaged(original, len(original[:8192].rstrip()))):
        path.write_bytes(content)
        if content != original:
            with pytest.raises(age.AgeError, match=CODE):
                open_snapshot.read_manifest(str(path), str(SAMPLES / "format1-x25519.key"), "", "throwaway")


def page(kind: int, elements: list[bytes], rest: bytes = b"") -> bytes:
    return struct.pack("<8xHH4x", kind, len(elements)) + b"".join(elements) + rest


def leaf(items: dict[bytes, bytes]) -> bytes:
    elements, rest = [], b""
    for place, (key, value) in enumerate(items.items()):
        elements.append(struct.pack("<4xIII", (len(items) - place) * 16 + len(rest), len(key), len(value)))
        rest += key + value
    return page(2, elements, rest)


def bolt(*pages: bytes) -> bytes:
    """A database of etcd with pages of 512 bytes. The first of these is its root."""
    meta = struct.pack("<16xIII4xQ16xQQ", 0xED0CDAED, 2, 512, 2, 2 + len(pages), 1)
    return b"".join(one.ljust(512, b"\0") for one in (meta, meta, *pages))


def test_damaged_database_is_read_or_refused(tmp_path: Path) -> None:
    """The database of a member has no checksum."""
    name, namespace = b"/registry/namespaces/kube-system", b"k8s\0\x12\x05\x0a\x03\x2a\x01u"
    buckets = {
        b"key": leaf({bytes(17): b"\x0a%c%b\x2a%c%b" % (len(name), name, len(namespace), namespace)}),
        b"meta": leaf({b"consistent_index": bytes(8)}),
        b"members": leaf({b"1": b'{"id":1,"peerURLs":["https://a:1"]}'}),
        b"cluster": leaf({}),
    }
    original, path = bolt(leaf({key: bytes(16) + value for key, value in buckets.items()})), tmp_path / "db"
    path.write_bytes(original)
    assert contents.read(str(path))[0]["kube_system_uid"] == "u"
    flipped = [original[:at] + bytes([original[at] ^ 2]) + original[at + 1 :] for at in range(1024, 1400)]
    for content in (b"", *flipped, *damaged(original)):
        path.write_bytes(content)
        assert database.verify(str(path), "a")
        database.client_urls(str(path), 2379)
        try:
            contents.read(str(path))
        except Refusal as refusal:
            assert refusal.problems[0].code == "SnapshotChecksum"


def test_database_whose_branches_share_their_pages_is_refused(tmp_path: Path) -> None:
    branches = [page(1, [struct.pack("<8xQ", number)] * 2) for number in range(3, 63)]
    (tmp_path / "db").write_bytes(bolt(*branches, leaf({})))
    with pytest.raises(Refusal, match=CODE):
        contents.read(str(tmp_path / "db"))


def der(pem: str) -> bytes:
    return base64.b64decode(pem.split("-----")[2])


def test_damaged_certificate_is_read_or_refused() -> None:
    pem = certificates.authority().issue("server").pem
    texts = [armoured("CERTIFICATE", content) for content in damaged(der(pem))]
    for text in (*texts, *(content.decode(errors="replace") for content in damaged(pem.encode()))):
        with contextlib.suppress(x509.MalformedCertificate):
            x509.parse_all(text)


@pytest.mark.parametrize("label", ["EC PRIVATE KEY", "PRIVATE KEY", "PUBLIC KEY"])
def test_damaged_key_is_read_or_refused(label: str) -> None:
    key, binary = ec.derive_private_key(37, ec.SECP256R1()), serialization.Encoding.DER
    form = getattr(serialization.PrivateFormat, "PKCS8" if label == "PRIVATE KEY" else "TraditionalOpenSSL")
    read: Callable[[str], object] = x509.private_key_hash
    original = key.private_bytes(binary, form, serialization.NoEncryption())
    if label == "PUBLIC KEY":
        read = x509.public_key_hash
        original = key.public_key().public_bytes(binary, serialization.PublicFormat.SubjectPublicKeyInfo)
    assert read(armoured(label, original))
    for content in damaged(original):
        with contextlib.suppress(x509.MalformedKey):
            read(armoured(label, content))


def test_many_beginnings_of_keys_are_refused() -> None:
    with pytest.raises(x509.MalformedKey):
        x509.private_key_hash("-----BEGIN PRIVATE KEY-----\n" * 30_000)


# A public key from second 1000, and a signature that lets it last for 500 seconds.
PGP = (
    b"\xc6\x26\x04\0\0\x03\xe8\x16"
    + bytes(32)
    + b"\xc2\x14\x04\x13\x16\x08\0\x0c\x05\x02\0\0\0\x01\x05\x09\0\0\x01\xf4\0\0"
)
PGP_TEXT = armoured("PGP PUBLIC KEY BLOCK", PGP, "Comment: a key of the tests\n\n")


@pytest.mark.parametrize("text", [PGP_TEXT, PGP_TEXT.replace("\n", "\r\n"), "\ufeff" + PGP_TEXT], ids=range(3))
def test_openpgp_key_is_read_as_editors_save_it(text: str) -> None:
    assert [key.expires for key in openpgp.read(text.encode())] == [1500]


def test_damaged_openpgp_key_is_read_or_refused() -> None:
    for content in (*damaged(PGP), *damaged(PGP_TEXT.encode())):
        try:
            assert openpgp.read(content)
        except ValueError as error:
            assert str(error).startswith("found ")


@pytest.mark.parametrize(
    "content",
    [PGP[:20], PGP[:-1], b"-----BEGIN PGP\n" + b"QUJD" * 16 + b"\nQUJDQUJD" * 50, b"-----BEGIN PGP\n\n" * 50_000],
    ids=range(4),
)
def test_openpgp_key_without_its_end_is_refused(content: bytes) -> None:
    with pytest.raises(ValueError, match="^found "):
        openpgp.read(content)
