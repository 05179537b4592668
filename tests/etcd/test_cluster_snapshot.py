# SPDX-License-Identifier: GPL-3.0-or-later
"""Encrypted snapshots of a real etcd: only the owner of the private key can decrypt them."""

from __future__ import annotations

import base64
import io
import json
import os
import signal
import subprocess
import sys
import tarfile
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from conftest import LocalEtcd, Program
from cryptography.hazmat.primitives import serialization

from ansible_collections.kubeadm.ha.plugins.action import open_snapshot as action
from ansible_collections.kubeadm.ha.plugins.module_utils._common import age, constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import sealing, x509
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import database, decryption, stream, taking
from ansible_collections.kubeadm.ha.plugins.modules import cluster_snapshot
from ansible_collections.kubeadm.ha.plugins.modules import etcd_snapshot as plain
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import certificates, protobuf

ROOT = Path(__file__).resolve().parents[2]
# Stored as by an API server. No file may contain it unencrypted.
CANARY = "canary-in-a-secret"
SECRET = "/registry/secrets/default/canary"
CONFIGURATION = "apiVersion: kubeadm.k8s.io/v1beta2\nclusterName: the lab\nkubernetesVersion: v1.20.2\n"


@dataclass
class ControlPlane:
    """A host with the API server's manifest and keys that a snapshot needs."""

    etcd: LocalEtcd
    folder: Path
    ca: certificates.Identity

    @property
    def cluster_id(self) -> str:
        return pki.cluster_id(x509.parse(self.ca.pem).public_key_hash)

    def put(self, key: str, value: bytes) -> None:
        body = {"key": base64.b64encode(key.encode()).decode(), "value": base64.b64encode(value).decode()}
        etcd.call(self.url, self.etcd.context, "/kv/put", 10.0, body)

    @property
    def url(self) -> str:
        return next(one.client_url for one in self.etcd.processes.values() if one.runs)

    def fill(self) -> None:
        """Write what Kubernetes writes."""
        prefix = "/registry/configmaps/kube-system"
        self.put(f"{prefix}/extension-apiserver-authentication", protobuf.config_map({"client-ca-file": self.ca.pem}))
        self.put(f"{prefix}/kubeadm-config", protobuf.config_map({"ClusterConfiguration": CONFIGURATION}))
        self.put(SECRET, CANARY.encode())

    def options(self, public: str, **more: Any) -> dict[str, Any]:
        dest = self.folder / "spool" / "cluster.tar.age"
        return {"dest": str(dest), "public_key": public, "timeout_seconds": 5, **more}


@pytest.fixture
def control_plane(
    local_etcd: LocalEtcd, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, authority: certificates.Identity
) -> ControlPlane:
    """A host of a cluster with three members."""
    local_etcd.begin(3)
    host = ControlPlane(local_etcd, tmp_path, certificates.authority("kubernetes"))
    folder = tmp_path / "pki"
    for one in ("ca", "front-proxy-ca", "etcd/ca"):
        (folder / one).parent.mkdir(parents=True, exist_ok=True)
        (host.ca if one == "ca" else certificates.authority(one)).write(folder, one)
    key = certificates.authority("sa").key
    public, private = serialization.PublicFormat.SubjectPublicKeyInfo, serialization.PrivateFormat.PKCS8
    encoding = serialization.Encoding.PEM
    (folder / "sa.pub").write_bytes(key.public_key().public_bytes(encoding, public))
    (folder / "sa.key").write_bytes(key.private_bytes(encoding, private, serialization.NoEncryption()))
    (folder / "sa.key").chmod(0o600)

    def moved(pair: pki.Pair) -> pki.Pair:
        public, private = (path.replace(pki.FOLDER, str(folder)) for path in (pair.public, str(pair.private)))
        return pki.Pair(public, private, pair.authority)

    monkeypatch.setattr(pki, "COMMON", tuple(map(moved, pki.COMMON)))
    monkeypatch.setattr(pki, "ETCD_CA", moved(pki.ETCD_CA))
    monkeypatch.setattr(pki, "CLUSTER_CA", moved(pki.CLUSTER_CA))
    manifests = tmp_path / "manifests"
    manifests.mkdir()
    files = local_etcd.folder
    flags = {
        "etcd-servers": ",".join(one.client_url for one in local_etcd.processes.values()),
        "etcd-cafile": f"{files}/ca.crt",
        "etcd-certfile": f"{files}/member.crt",
        "etcd-keyfile": f"{files}/member.key",
    }
    lines = "".join(f"    - --{name}={value}\n" for name, value in flags.items())
    (manifests / "kube-apiserver.yaml").write_text(f"spec:\n  containers:\n  - command:\n    - kube-apiserver\n{lines}")
    (manifests / "etcd.yaml").write_text("")
    monkeypatch.setattr(constants, "POD_MANIFESTS", (str(manifests / "kube-apiserver.yaml"),))
    monkeypatch.setattr(constants, "ETCD_MANIFEST", str(manifests / "etcd.yaml"))
    monkeypatch.setattr(decryption, "KEY", str(tmp_path / "receiver.key"))
    host.fill()
    return host


@pytest.fixture
def key(tmp_path: Path) -> Path:
    return new_key(tmp_path)


def new_key(folder: Path) -> Path:
    path = folder / "key.txt"
    subprocess.run(["age-keygen", "-o", path], check=True, capture_output=True)
    return path


def take(host: ControlPlane, key: Path) -> dict[str, Any]:
    result, warnings = cluster_snapshot.take(host.options(age.recipient_of(key.read_text())), check_mode=False)
    assert warnings == []
    return result


def opened(host: ControlPlane, path: str, key: Path, folder: Path | None = None, cluster_id: str = "") -> list[str]:
    """Decrypt a snapshot as the action plugin does."""
    public_key = sealing.request(decryption.KEY)
    _manifest, file_key = action.read_manifest(path, str(key), cluster_id)
    header = age.encrypt_header(file_key, public_key).decode()
    return decryption.unpack(path, header, str(host.folder / "opened.db"), str(folder) if folder else None)


def test_age_and_tar_unpack_a_snapshot_that_etcdctl_accepts(
    control_plane: ControlPlane, key: Path, program: Program
) -> None:
    result = take(control_plane, key)
    assert result["missing"] == []
    assert result["name"].startswith(f"the_lab-{control_plane.cluster_id}-")  # the name in kubeadm's configuration
    assert os.stat(result["path"]).st_mode & 0o777 == 0o600
    assert CANARY.encode() not in Path(result["path"]).read_bytes()

    folder = control_plane.folder / "unpacked"
    folder.mkdir()
    tar = subprocess.run(["age", "-d", "-i", key, result["path"]], check=True, capture_output=True).stdout
    subprocess.run(["tar", "-x", "-C", folder], input=tar, check=True)

    manifest = json.loads((folder / "manifest.json").read_text())
    assert manifest == result["manifest"]
    assert (manifest["cluster_name"], manifest["kubernetes_version"]) == ("the lab", "v1.20.2")
    assert database.verify(str(folder / "etcd.db"), control_plane.cluster_id) == []
    origin = control_plane.folder / "pki/ca.key"
    assert (folder / str(origin).lstrip("/")).read_text() == origin.read_text()
    command = [program("bookworm").with_name("etcdctl"), "snapshot", "status", "-w", "json", folder / "etcd.db"]
    environment = {**os.environ, "ETCDCTL_API": "3"}
    status = json.loads(subprocess.run(command, check=True, capture_output=True, env=environment).stdout)
    assert status["revision"] >= manifest["etcd"]["revision"]


def unpacked(path: str, key: Path) -> dict[str, bytes]:
    """The files of a snapshot in their order, without this collection."""
    plain_tar = subprocess.check_output(["age", "-d", "-i", key, path])
    with tarfile.open(fileobj=io.BytesIO(plain_tar)) as tar:
        return {f"/{entry.name}": (tar.extractfile(entry) or io.BytesIO()).read() for entry in tar}


def test_each_recipient_gets_the_mounted_files_and_the_key_of_external_etcd(
    control_plane: ControlPlane, key: Path, authority: certificates.Identity, monkeypatch: pytest.MonkeyPatch
) -> None:
    (own := control_plane.folder / "own").mkdir()
    (own / "binary").write_bytes(bytes(range(256)))
    (other := control_plane.folder / "other").mkdir()
    monkeypatch.setattr(constants, "OWN_FILES", str(own))
    os.unlink(constants.ETCD_MANIFEST)
    keys = [key, new_key(other)]
    public = "\n".join(age.recipient_of(one.read_text()) for one in keys)

    def taken() -> dict[str, Any]:
        options = control_plane.options(public, etcd_ca_keys=taking.sealed_etcd_key(public))
        return taking.take(options, check_mode=False)[0]

    assert taken()["missing"] == [pki.ETCD_CA.private]  # the key there is that of another CA
    authority.write(control_plane.folder / "pki", "etcd/ca")
    result = taken()
    assert result["missing"] == []
    for one in keys:
        files = unpacked(result["path"], one)
        assert (files[f"{own}/binary"], [*files][-1]) == (bytes(range(256)), "/etcd.db")
        pem = subprocess.check_output(["age", "-d", "-i", one], input=files["/etc/kubernetes/pki/etcd/ca.key.age"])
        assert pem == Path(str(pki.ETCD_CA.private)).read_bytes()


def test_snapshot_is_decrypted_on_a_host_without_the_private_key(control_plane: ControlPlane, key: Path) -> None:
    path, folder = take(control_plane, key)["path"], control_plane.folder / "files"
    written = opened(control_plane, path, key, folder, control_plane.cluster_id)
    assert CANARY.encode() in (control_plane.folder / "opened.db").read_bytes()
    for name in ("ca.key", "ca.crt", "sa.key", "etcd/ca.key", "front-proxy-ca.key"):
        origin = control_plane.folder / "pki" / name
        copy = folder / str(origin).lstrip("/")
        assert (copy.read_text(), copy.stat().st_mode) == (origin.read_text(), origin.stat().st_mode)
        assert str(copy) in written
    assert not os.path.exists(decryption.KEY)
    assert opened(control_plane, path, key, folder) == []
    copy.write_text("another cluster's")
    with pytest.raises(Refusal, match="FileExists"):
        opened(control_plane, path, key, folder)
    assert copy.read_text() == "another cluster's"


def test_other_keys_other_clusters_and_damaged_files_are_refused(control_plane: ControlPlane, key: Path) -> None:
    path = take(control_plane, key)["path"]
    other = control_plane.folder / "other"
    other.mkdir()
    with pytest.raises(age.AgeError, match="expected that of a recipient"):
        opened(control_plane, path, new_key(other))
    with pytest.raises(Refusal, match="ForeignCluster"):
        opened(control_plane, path, key, cluster_id="0123456789ab")
    whole = Path(path).read_bytes()
    for wrong in (whole[:-1], whole[: len(whole) // 2], whole[:-1] + bytes([whole[-1] ^ 1])):
        Path(path).write_bytes(wrong)
        with pytest.raises(age.AgeError, match="changed or cut off"):
            opened(control_plane, path, key)
    assert not (control_plane.folder / "opened.db").exists()


def running(code: str, options: dict[str, Any], **more: Any) -> subprocess.Popen[str]:
    """Another process, which a test can kill or measure."""
    return subprocess.Popen(
        [sys.executable, "-c", f"import json, sys\noptions = json.loads(sys.argv[1])\n{code}", json.dumps(options)],
        env={**os.environ, "PYTHONPATH": str(ROOT / ".collections")},
        text=True,
        **more,
    )


INTERRUPTED = """
from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import replacing
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import stream
context = etcd.client_context(options["ca_file"], options["cert_file"], options["key_file"])
source = stream.choose(options["endpoints"], context, 5.0)
with replacing(options["dest"]) as file:
    writer = age.Writer(file, options["recipient"])
    for number, piece in enumerate(stream.receive(source, context, 5.0)[1]):
        writer.write(piece)
        if number == 40:
            file.flush()
            print("half", flush=True)
            sys.stdin.read()
"""


def client(host: ControlPlane, **more: Any) -> dict[str, Any]:
    files = host.etcd.folder
    return {
        "endpoints": [one.client_url for one in host.etcd.processes.values()],
        "ca_file": f"{files}/ca.crt",
        "cert_file": f"{files}/member.crt",
        "key_file": f"{files}/member.key",
        "quorum": True,
        "timeout_seconds": 5,
        **more,
    }


def test_killed_run_leaves_only_encrypted_data_and_the_next_one_removes_it(
    control_plane: ControlPlane, key: Path
) -> None:
    for number in range(60):
        control_plane.put(f"/registry/secrets/default/{number}", CANARY.encode() * 2000)
    recipient = age.recipient_of(key.read_text())
    dest = control_plane.options(recipient)["dest"]
    os.makedirs(os.path.dirname(dest))
    options = client(control_plane, dest=dest, recipient=recipient)
    process = running(INTERRUPTED, options, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    assert process.stdout is not None
    assert process.stdout.readline() == "half\n"
    with pytest.raises(Refusal, match="AnotherRun"):
        take(control_plane, key)
    process.send_signal(signal.SIGKILL)
    process.wait()
    (left,) = os.listdir(os.path.dirname(dest))
    content = (Path(dest).parent / left).read_bytes()
    assert len(content) > 1 << 20
    assert CANARY.encode() not in content
    take(control_plane, key)
    assert os.listdir(os.path.dirname(dest)) == [os.path.basename(dest)]


@pytest.mark.on_demand
def test_memory_does_not_grow_with_the_database(control_plane: ControlPlane, key: Path) -> None:
    megabytes = 64
    for number in range(megabytes):
        control_plane.put(f"/registry/large/{number}", os.urandom(1 << 20))
    code = """
import io, resource
from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import archive, stream
context = etcd.client_context(options["ca_file"], options["cert_file"], options["key_file"])
source = stream.choose(options["endpoints"], context, 5.0)
before = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
with open(options["dest"], "wb") as file:
    writer = age.Writer(file, options["recipient"])
    archive.write(writer, {}, {}, *stream.receive(source, context, 5.0))
    writer.finish()
print(resource.getrusage(resource.RUSAGE_SELF).ru_maxrss - before)
"""
    dest = str(control_plane.folder / "large.tar.age")
    options = client(control_plane, dest=dest, recipient=age.recipient_of(key.read_text()))
    grown, _nothing = running(code, options, stdout=subprocess.PIPE).communicate(timeout=120)
    assert os.path.getsize(dest) > megabytes << 20
    assert int(grown) < 40 << 10  # KiB


def test_too_little_free_space_is_refused(
    control_plane: ControlPlane, key: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    class Full:
        f_bavail, f_frsize = 70 << 8, 4096  # 70 MiB: enough for the database alone

    monkeypatch.setattr(os, "statvfs", lambda _path: Full)
    take(control_plane, key)
    Full.f_bavail = 60 << 8
    for check_mode in (True, False):
        with pytest.raises(Refusal) as refused:
            options = control_plane.options(age.recipient_of(key.read_text()))
            cluster_snapshot.take(options, check_mode=check_mode)
        assert [(one.code, one.found) for one in refused.value.problems] == [("DiskSpace", "60 MiB")]


def test_a_member_without_the_quorum_is_used_only_on_request(control_plane: ControlPlane, key: Path) -> None:
    with_quorum = plain.take(client(control_plane, dest=f"{control_plane.folder}/a.db"), check_mode=False)
    for name in ("m0", "m1"):
        control_plane.etcd.processes[name].kill()
    with pytest.raises(etcd.RequestFailed, match="expected one that reads with the quorum"):
        take(control_plane, key)
    options = client(control_plane, dest=f"{control_plane.folder}/b.db", quorum=False)
    alone = plain.take(options, check_mode=False)
    assert (alone["quorum"], alone["revision"]) == (False, with_quorum["revision"])
    assert database.verify(alone["path"], control_plane.cluster_id) == []


def test_etcd_that_stops_sending_is_reported(
    control_plane: ControlPlane, key: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    whole = etcd.stream

    def cut(*arguments: Any) -> Any:
        yield from list(whole(*arguments))[:-1]

    monkeypatch.setattr(stream.etcd, "stream", cut)
    with pytest.raises(etcd.RequestFailed, match=r"snapshot: found \d+ bytes, expected \d+"):
        take(control_plane, key)
    assert os.listdir(control_plane.folder / "spool") == []


def test_worker_and_etcd_with_the_data_of_another_cluster_are_refused(
    control_plane: ControlPlane, key: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    other = certificates.authority("kubernetes")
    control_plane.put(
        "/registry/configmaps/kube-system/extension-apiserver-authentication",
        protobuf.config_map({"client-ca-file": other.pem}),
    )
    with pytest.raises(Refusal, match=f"expected {control_plane.cluster_id} .ForeignCluster."):
        take(control_plane, key)
    monkeypatch.setattr(constants, "POD_MANIFESTS", ("/nowhere.yaml",))
    with pytest.raises(Refusal, match="NotAControlPlane"):
        take(control_plane, key)


def test_etcd_without_the_data_of_the_cluster_is_refused(control_plane: ControlPlane, key: Path) -> None:
    etcd.call(
        control_plane.url, control_plane.etcd.context, "/kv/deleterange", 10.0, {"key": "AA==", "range_end": "AA=="}
    )
    with pytest.raises(Refusal, match="EtcdDataLost"):
        take(control_plane, key)


def test_snapshot_with_encrypted_config_maps_can_be_restored(control_plane: ControlPlane, key: Path) -> None:
    for name in ("extension-apiserver-authentication", "kubeadm-config"):
        control_plane.put(f"/registry/configmaps/kube-system/{name}", b"k8s:enc:aescbc:v1:key1:" + os.urandom(2000))
    revision = etcd.call(control_plane.url, control_plane.etcd.context, "/kv/range", 10.0, {"key": "AA=="})["header"]
    compaction = {"revision": revision["revision"], "physical": True}
    etcd.call(control_plane.url, control_plane.etcd.context, "/kv/compaction", 10.0, compaction)
    for one in control_plane.etcd.processes.values():
        etcd.call(one.client_url, control_plane.etcd.context, "/maintenance/defragment", 30.0)
    opened(control_plane, take(control_plane, key)["path"], key)
    path = control_plane.folder / "opened.db"
    assert database.cluster_ids(path.read_bytes()) == set()
    assert database.verify(str(path), control_plane.cluster_id) == []


def test_snapshot_has_the_client_files_of_external_etcd_and_the_encryption_configuration(
    control_plane: ControlPlane, key: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Control planes do not have the key of etcd's CA then."""
    encryption = control_plane.folder / "encryption.yaml"
    encryption.write_text("kind: EncryptionConfiguration\n")
    encryption.chmod(0o600)
    manifest = Path(constants.POD_MANIFESTS[0])
    manifest.write_text(f"{manifest.read_text()}    - --encryption-provider-config={encryption}\n")
    monkeypatch.setattr(constants, "ETCD_MANIFEST", "/nowhere/etcd.yaml")
    (control_plane.folder / "pki" / "front-proxy-ca.key").unlink()
    result = take(control_plane, key)
    own, pki_folder, folder = control_plane.etcd.folder, control_plane.folder / "pki", control_plane.folder / "files"
    client_files = {f"{own}/ca.crt", f"{own}/member.crt", f"{own}/member.key"}
    common = {f"{pki_folder}/{name}" for name in ("ca.crt", "ca.key", "front-proxy-ca.crt", "sa.key", "sa.pub")}
    assert result["missing"] == [f"{pki_folder}/front-proxy-ca.key"]
    written = {path.removeprefix(str(folder)) for path in opened(control_plane, result["path"], key, folder)}
    assert written == client_files | common | {str(encryption), f"{control_plane.folder}/opened.db"}
    copy = Path(f"{folder}{encryption}")
    assert (copy.read_text(), copy.stat().st_mode & 0o777) == ("kind: EncryptionConfiguration\n", 0o600)
