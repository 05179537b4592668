# SPDX-License-Identifier: GPL-3.0-or-later
"""A reset tells the cluster's data from that of other programs, with the databases of a real etcd."""

import base64
import io
import shutil
import tarfile
from types import SimpleNamespace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age, constants
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import client as etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import x509
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import contents, copies
from ansible_collections.kubeadm.ha.plugins.modules import etcd_snapshot, kubeadm_reset
from ansible_collections.kubeadm.ha.plugins.modules.internal import etcd_former_data
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import certificates, protobuf

CA = certificates.authority("kubernetes").pem
ID, OTHER_ID = pki.cluster_id(x509.parse(CA).public_key_hash), "0123456789ab"
TIME = "20260102T030405Z"
MANIFEST = """apiVersion: v1
kind: Pod
spec:
  containers:
  - command:
    - etcd
    - --data-dir=/data
    name: etcd
    volumeMounts:
    - mountPath: /data
      name: etcd-data
  volumes:
  - hostPath:
      path: FOLDER
      type: DirectoryOrCreate
    name: etcd-data
"""


@pytest.fixture
def host(local_etcd, tmp_path, monkeypatch):
    """A folder that stands for a host, with a function that puts the cluster's database there."""
    local_etcd.begin(1)
    (member,) = local_etcd.processes.values()
    body = {
        "key": etcd.encoded(f"/registry{contents.CLIENT_CA}"),
        "value": base64.b64encode(protobuf.config_map({"client-ca-file": CA})).decode(),
    }
    etcd.call(member.client_url, local_etcd.context, "/kv/put", 10.0, body)
    files = {"ca_file": "ca.crt", "cert_file": "member.crt", "key_file": "member.key"}
    options = {"endpoints": [member.client_url], "dest": f"{tmp_path}/db", "quorum": True, "timeout_seconds": 5}
    etcd_snapshot.take(
        options | {name: f"{local_etcd.folder}/{file}" for name, file in files.items()}, check_mode=False
    )
    root = tmp_path / "host"
    for name, path in (("SNAPSHOTS", "backups"), ("ETCD_DATA_DIR", "etcd"), ("ETCD_MANIFEST", "etcd.yaml")):
        monkeypatch.setattr(constants, name, str(root / path))
    monkeypatch.setattr(kubeadm_reset.backup, "local_removal", tuple)
    monkeypatch.setitem(kubeadm_reset.ASIDE, constants.ETCD_MANIFEST, str(root / "etcd.yaml.reset"))
    monkeypatch.setattr(copies, "_MEMBER_FILES", [str(root / "peer.crt")])

    def put(*names, text=None):
        for path in (root / name for name in names):
            path.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(tmp_path / "db", path) if text is None else path.write_text(text)

    def reset(cluster_id=ID, *, keep_snapshots=False, etcd_data_dir=str(root / "etcd")):
        """Run only the parts for etcd, because the others would look at this machine. Return the files that stay."""
        params = {"cluster_id": cluster_id, "keep_snapshots": keep_snapshots, "etcd_data_dir": etcd_data_dir}
        parts = kubeadm_reset.Reset(SimpleNamespace(params=params, get_bin_path=lambda *_, **__: None), None)
        for change in [*parts._snapshots(), *parts._etcd_data()]:
            change.apply()
        assert [*parts._snapshots(), *parts._etcd_data()] == []
        return {str(path.relative_to(root)) for path in root.rglob("*") if path.is_file()}

    return SimpleNamespace(root=root, put=put, reset=reset)


def test_data_without_a_member_is_deleted_only_if_it_is_of_this_cluster(host):
    host.put("etcd/member/snap/db")
    assert host.reset(OTHER_ID) == {"etcd/member/snap/db"}
    assert host.reset(etcd_data_dir="") == {"etcd/member/snap/db"}  # an etcd that the user operates
    assert host.reset() == set()


def test_damaged_data_of_a_member_is_deleted_and_files_of_others_stay(host):
    host.put("etcd/member/snap/db", "etcd/notes", text="other bytes")
    assert host.reset() == {"etcd/member/snap/db", "etcd/notes"}
    host.put("peer.crt", text="")
    host.put("etcd/by-hand.db")
    assert host.reset() == {"peer.crt", "etcd/notes"}


def test_member_in_another_folder_does_not_own_the_default_one(host):
    host.put("etcd/member/snap/db", "disk/member/snap/db", f"disk/before-{TIME}/db", "peer.crt", text="other bytes")
    host.put("etcd.yaml", text=MANIFEST.replace("FOLDER", str(host.root / "disk")))
    assert host.reset() == {"etcd/member/snap/db", "etcd.yaml", "peer.crt"}


def test_copies_are_deleted_and_the_backups_of_the_user_stay(host):
    snapshots = {f"backups/{name}.db" for name in (f"{ID}-{TIME}", f"{OTHER_ID}-{TIME}-v1.33.4", "etcd")}
    others = {"backups/notes.db", f"backups/shop-{ID}-{TIME}.tar.age", f"backups/line/shop-{ID}-{TIME}.tar.age"}
    host.put(*snapshots, f"etcd-before-{TIME}/member/snap/db", "backups-rehearsal/etcd.db")
    host.put(*others, "backups/recover.db", "backups/.etcd.db.part", "etcd-before-lunch", text="other bytes")
    assert host.reset(keep_snapshots=True) == {*snapshots, *others, "etcd-before-lunch"}
    assert host.reset() == {*others, "etcd-before-lunch"}


def test_former_data_becomes_an_archive_that_the_private_key_opens(host):
    identity, folder = age.new_identity(), host.root / f"etcd-before-{TIME}"
    host.put(f"{folder.name}/member/snap/db")
    data = (folder / "member/snap/db").read_bytes()
    etcd_former_data.encrypt(str(folder), age.recipient_of(identity))
    (path,) = host.root.iterdir()
    with path.open("rb") as file:
        plain = b"".join(age.decrypt(file, age.decrypt_header(age.read_header(file), identity)))
    with tarfile.open(fileobj=io.BytesIO(plain)) as tar:
        assert tar.extractfile(f"{folder.name}/member/snap/db").read() == data
    assert host.reset() == set()
