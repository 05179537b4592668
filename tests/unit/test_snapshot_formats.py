# SPDX-License-Identifier: GPL-3.0-or-later
"""The snapshots of all releases open, with their keys."""

from __future__ import annotations

import hashlib
import shutil
from collections.abc import Callable
from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.action import open_snapshot
from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import sealing
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import (
    archive,
    contents,
    database,
    decryption,
    format1,
    taking,
)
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


@each_sample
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


# With 3072 bits, the last line of the encrypted file key is empty.
@pytest.mark.parametrize(
    ("sample", "key"),
    [("format2-x25519", "format1-x25519"), ("format2-rsa", "format1-rsa"), ("format2-rsa3072", "format2-rsa3072")],
)
def test_key_in_pem_opens_format_2(sample, key):
    manifest, _key = open_snapshot.read_manifest(f"{SAMPLES}/{sample}.bin", f"{SAMPLES}/{key}.key", "", PASSPHRASE)
    assert manifest == {"cluster_id": CLUSTER}


def test_key_in_pem_is_refused_for_a_new_snapshot(tmp_path):
    key = "-----BEGIN PUBLIC KEY-----\nMCowBQYDK2VuAyEA\n-----END PUBLIC KEY-----\n"
    with pytest.raises(age.AgeError, match=r"age1.*\[EncryptionKey]"):
        taking.take({"dest": f"{tmp_path}/new", "public_key": key, "timeout_seconds": 1}, check_mode=True)


@each_old_sample
def test_database_has_what_the_release_wrote_into_the_header(host: Path, sample: str) -> None:
    opened(host, sample)
    header, (found, _values) = format1.read_header(f"{SAMPLES}/{sample}.bin"), contents.read(str(host / "etcd.db"))
    assert (found["cluster_id"], found["kube_system_uid"]) == (CLUSTER, UID)
    assert (header["cluster_id"], header["kube_system_uid"]) == (CLUSTER, UID)
    for name in ("sha256", "revision", "keys"):
        assert found[name] == header["etcd"][name]


def test_damaged_database_is_refused(host: Path) -> None:
    opened(host, "format2")
    whole = (host / "etcd.db").read_bytes()
    for wrong in (b"", b"text", bytes(8192), whole[:8192], whole[:-1], flipped(whole, 20000)):
        (host / "etcd.db").write_bytes(wrong)
        with pytest.raises(Refusal, match=r"\[SnapshotChecksum]"):
            contents.read(str(host / "etcd.db"))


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
