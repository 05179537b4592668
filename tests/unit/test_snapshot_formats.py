# SPDX-License-Identifier: GPL-3.0-or-later
"""The snapshots of all releases open, with their keys."""

from __future__ import annotations

import hashlib
import io
import shutil
from collections.abc import Callable
from pathlib import Path

import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa, x25519

from ansible_collections.kubeadm.ha.plugins.action import open_snapshot
from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import sealing
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import (
    archive,
    contents,
    database,
    decryption,
    pem_keys,
)
from ansible_collections.kubeadm.ha.plugins.modules import cluster_snapshot_info, cluster_snapshot_open
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover.restore import encrypted

SAMPLES = Path(__file__).parent / "fixtures/snapshots"
CLUSTER, UID, PASSPHRASE = "8b3ca1ea017b", "0a6de3b4-94cf-4a1d-b1c2-4f3c54d1a7f0", "throwaway"
SECRET = "/registry/secrets/default/canary"
FILES = [f"{name}.{end}" for name in ("ca", "etcd/ca", "front-proxy-ca") for end in ("crt", "key")] + [
    "sa.key",
    "sa.pub",
]
# Of the files in this order, as they were on the host.
FILES_SHA256 = "19169d700b56c9e1ff89eb5e39931f8c581510535f968a3061dfa88ed7447ec7"
REVISIONS = {"format1-rsa": 7, "format1-x25519": 37, "format2": 7}
PEM = serialization.Encoding.PEM

each_sample = pytest.mark.parametrize("sample", REVISIONS)
each_old_sample = pytest.mark.parametrize("sample", ["format1-rsa", "format1-x25519"])


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The folder for everything that a host writes."""
    monkeypatch.setattr(decryption, "KEY", str(tmp_path / "host/once.key"))
    return tmp_path / "host"


def envelope(src: Path, key: Path, passphrase: str = PASSPHRASE) -> str:
    _manifest, file_key = open_snapshot.read_manifest(str(src), str(key), CLUSTER, passphrase)
    return decryption.header_for(sealing.request(decryption.KEY), str(src), file_key)


def unpack(host: Path, src: Path, header: str) -> list[str]:
    return decryption.unpack(str(src), header, str(host / "etcd.db"), str(host))


def opened(host: Path, sample: str) -> list[str]:
    return unpack(host, SAMPLES / f"{sample}.bin", envelope(SAMPLES / f"{sample}.bin", SAMPLES / f"{sample}.key"))


def info(path: Path, **options: object) -> dict[str, object]:
    defaults = {"cluster_id": "", "kube_system_uid": "", "least_revision": 0, "keys": [], "prefix": "/registry"}
    return cluster_snapshot_info.observe({**defaults, "path": str(path), **options})


@each_sample
def test_snapshot_opens_whole(host: Path, sample: str) -> None:
    written = opened(host, sample)
    paths = [host / "etc/kubernetes/pki" / name for name in FILES]
    assert {*map(str, paths), str(host / "etcd.db")} <= set(written)
    assert hashlib.sha256(b"".join(path.read_bytes() for path in paths)).hexdigest() == FILES_SHA256
    assert [path.stat().st_mode & 0o777 for path in paths] == [0o644, 0o600] * 3 + [0o600, 0o644]
    assert database.verify(str(host / "etcd.db"), CLUSTER) == []
    found, values = contents.read(str(host / "etcd.db"), keys=[SECRET])
    assert (found["revision"], values) == (REVISIONS[sample], {SECRET: b"canary-in-a-secret"})
    assert opened(host, sample) == []


@each_sample
def test_manifest_has_the_same_fields_in_each_format(sample: str) -> None:
    manifest, _key = open_snapshot.read_manifest(f"{SAMPLES}/{sample}.bin", f"{SAMPLES}/{sample}.key", "", PASSPHRASE)
    assert set(manifest) == {"cluster_id", "cluster_name", "kubernetes_version", "taken_at", "etcd"}
    assert (manifest["cluster_name"], manifest["kubernetes_version"]) == ("sample", "v1.20.2")
    assert manifest["etcd"]["revision"] == REVISIONS[sample]


@each_old_sample
def test_format_1_also_writes_the_configuration_of_kubeadm(host: Path, sample: str) -> None:
    opened(host, sample)
    assert "clusterName: sample" in (host / "etc/kubernetes/kubeadm-config.yaml").read_text()


@pytest.mark.parametrize(("sample", "key"), [(one, other) for one in REVISIONS for other in REVISIONS if one != other])
def test_another_key_is_refused(sample: str, key: str) -> None:
    with pytest.raises(age.AgeError, match=r"\[EncryptionKey]"):
        open_snapshot.read_manifest(f"{SAMPLES}/{sample}.bin", f"{SAMPLES}/{key}.key", "", PASSPHRASE)


@pytest.mark.parametrize(("passphrase", "found"), [("", "no passphrase"), ("another", "a wrong passphrase")])
def test_key_needs_its_passphrase(passphrase: str, found: str) -> None:
    with pytest.raises(age.AgeError, match=rf"{found}.*\[EncryptionKey]"):
        open_snapshot.read_manifest(f"{SAMPLES}/format1-rsa.bin", f"{SAMPLES}/format1-rsa.key", "", passphrase)


@each_old_sample
def test_snapshot_of_another_cluster_is_refused(sample: str) -> None:
    with pytest.raises(Refusal, match=r"\[ForeignCluster]"):
        open_snapshot.read_manifest(f"{SAMPLES}/{sample}.bin", f"{SAMPLES}/{sample}.key", "0123456789ab", PASSPHRASE)


def flipped(data: bytes, place: int) -> bytes:
    changed = bytearray(data)
    changed[place] ^= 1
    return bytes(changed)


DAMAGES: dict[str, Callable[[bytes], bytes]] = {
    "empty": lambda data: b"",
    "cut in the header": lambda data: data[:100],
    "only the header": lambda data: data[:8192],
    "cut after a chunk": lambda data: data[: 8192 + 65552],
    "one byte less": lambda data: data[:-1],
    "one byte more": lambda data: data + b"\0",
    "first chunk changed": lambda data: flipped(data, 9000),
    "last chunk changed": lambda data: flipped(data, -1),
    "value in the header changed": lambda data: data.replace(b'"revision": 37', b'"revision": 38'),
    "field in the header changed": lambda data: data.replace(b'"sealed"', b'"sealee"'),
    "file key changed": lambda data: flipped(data, data.index(b'"key": "') + 60),
}


@pytest.mark.parametrize("damage", DAMAGES)
@pytest.mark.parametrize("in_transfer", [False, True])
def test_damaged_snapshot_is_refused_and_leaves_nothing(
    host: Path, tmp_path: Path, damage: str, in_transfer: bool
) -> None:
    original, copy = SAMPLES / "format1-x25519.bin", tmp_path / "copy"
    copy.write_bytes(DAMAGES[damage](original.read_bytes()))
    with pytest.raises(age.AgeError, match=r"\[SnapshotChecksum]"):
        unpack(host, copy, envelope(original if in_transfer else copy, SAMPLES / "format1-x25519.key"))
    assert [path for path in host.rglob("*") if path.is_file()] == []


def test_folder_lists_both_formats_by_time(tmp_path: Path) -> None:
    names = [f"k-{CLUSTER}-20300103T000000Z.snapshot", f"k-{CLUSTER}-20300102T000000Z.tar.age"]
    names.append(f"k-{CLUSTER}-20300101T000000Z.snapshot")
    for name in (*names, "k-0123456789ab-20300104T000000Z.snapshot", f"{names[0]}.bak"):
        shutil.copy(SAMPLES / "format1-rsa.bin", tmp_path / name)
    assert archive.stored(str(tmp_path), CLUSTER) == [str(tmp_path / name) for name in names]
    assert open_snapshot.chosen(str(tmp_path), CLUSTER) == str(tmp_path / names[0])


def public_pem(key: rsa.RSAPrivateKey | x25519.X25519PrivateKey | ec.EllipticCurvePrivateKey) -> str:
    return key.public_key().public_bytes(PEM, serialization.PublicFormat.SubjectPublicKeyInfo).decode()


# With 3072 bits, the last line of the encrypted file key is empty.
@pytest.mark.parametrize("bits", [0, 2048, 3072])
def test_keys_in_pem_work_for_new_snapshots(tmp_path: Path, bits: int) -> None:
    key = rsa.generate_private_key(65537, bits) if bits else x25519.X25519PrivateKey.generate()
    form = serialization.PrivateFormat.TraditionalOpenSSL if bits else serialization.PrivateFormat.PKCS8
    (tmp_path / "key").write_bytes(key.private_bytes(PEM, form, serialization.BestAvailableEncryption(b"word")))
    file = io.BytesIO()
    writer = age.Writer(file, public_pem(key), pem_keys.encrypt_header)
    archive.write(writer, {"cluster_id": CLUSTER}, {}, 0, [])
    writer.finish()
    (tmp_path / "new").write_bytes(file.getvalue())
    assert open_snapshot.read_manifest(f"{tmp_path}/new", f"{tmp_path}/key", "", "word")[0] == {"cluster_id": CLUSTER}


def test_weak_and_unknown_public_keys_are_refused() -> None:
    for key in (rsa.generate_private_key(65537, 1024), ec.generate_private_key(ec.SECP256R1())):
        with pytest.raises(age.AgeError, match=r"\[EncryptionKey]"):
            pem_keys.public_key(public_pem(key))


@each_sample
def test_cluster_snapshot_open_decrypts_only_the_expected_cluster(host: Path, sample: str) -> None:
    src, key = SAMPLES / f"{sample}.bin", SAMPLES / f"{sample}.key"
    options = {"src": str(src), "dest": str(host / "etcd.db"), "files_dest": None}
    with pytest.raises(Refusal, match=r"\[ForeignCluster]"):
        cluster_snapshot_open.decrypt({**options, "envelope": envelope(src, key), "cluster_id": "0123456789ab"})
    header, written = cluster_snapshot_open.decrypt({**options, "envelope": envelope(src, key), "cluster_id": CLUSTER})
    assert (header["cluster_name"], written) == ("sample", [options["dest"]])


@each_old_sample
def test_info_reads_from_the_database_what_the_release_wrote_into_the_header(host: Path, sample: str) -> None:
    opened(host, sample)
    of_header, of_database = info(SAMPLES / f"{sample}.bin"), info(host / "etcd.db", keys=[SECRET])
    for name in ("cluster_id", "kube_system_uid", "sha256", "revision", "keys"):
        assert of_database[name] == of_header[name]
    assert (of_header["encrypted"], of_database["encrypted"], of_database["kube_system_uid"]) == (True, False, UID)


@pytest.mark.parametrize(
    ("options", "code"),
    [
        ({"cluster_id": "0123456789ab"}, "ForeignCluster"),
        ({"kube_system_uid": "another"}, "ForeignCluster"),
        ({"least_revision": 8}, "SnapshotIncomplete"),
        ({"keys": ["/registry/secrets/default/deleted"]}, "SnapshotIncomplete"),
    ],
)
def test_info_refuses_what_is_not_expected(host: Path, options: dict[str, object], code: str) -> None:
    opened(host, "format2")
    with pytest.raises(Refusal, match=rf"\[{code}]"):
        info(host / "etcd.db", **options)


def test_info_refuses_a_damaged_database(host: Path) -> None:
    opened(host, "format2")
    whole = (host / "etcd.db").read_bytes()
    for wrong in (b"", b"text", bytes(8192), whole[:8192], whole[:-1], flipped(whole, 20000)):
        (host / "etcd.db").write_bytes(wrong)
        with pytest.raises(Refusal, match=r"\[SnapshotChecksum]"):
            info(host / "etcd.db")


def test_info_names_the_replacement_for_format_2() -> None:
    assert info(SAMPLES / "format2.bin")["encrypted"] is True
    with pytest.raises(Refusal, match="kubeadm.ha.open_snapshot"):
        info(SAMPLES / "format2.bin", cluster_id=CLUSTER)


def test_file_in_place_of_the_folder_is_refused_before_anything_is_decrypted(host):
    src = SAMPLES / "format2.bin"
    header = envelope(src, SAMPLES / "format2.key")
    (host / "file").touch()
    with pytest.raises(Refusal, match=r"file: found a file, expected a folder \[FileExists]"):
        decryption.unpack(str(src), header, str(host / "etcd.db"), str(host / "file/below"))
    assert not (host / "etcd.db").exists()


@each_sample
def test_restore_reads_the_snapshot_of_each_release_on_the_controller(sample):
    given = (str(SAMPLES / f"{sample}.bin"), str(SAMPLES / f"{sample}.key"), PASSPHRASE)
    source, files = encrypted.source_of(*given), encrypted.files_of(*given)
    assert (source.cluster_ids, source.revision, source.prefix) == ({CLUSTER}, REVISIONS[sample], "/registry")
    content = b"".join(files[f"/etc/kubernetes/pki/{name}"][1] for name in FILES)
    assert hashlib.sha256(content).hexdigest() == FILES_SHA256


@each_sample
def test_key_in_the_place_of_the_snapshot_is_not_shown(sample):
    key = (SAMPLES / f"{sample}.key").read_text()
    with pytest.raises(Refusal, match="SnapshotMissing") as refused:
        encrypted.chosen(key, "")
    assert max(key.split(), key=len) not in str(refused.value)
