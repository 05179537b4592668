# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of a control plane and its encryption keys, in folders of the test."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import sealing
from ansible_collections.kubeadm.ha.plugins.module_utils._security import file_transfer, files, keys

OLD, NEW = "aescbc:key1-00000000", "secretbox:key2-00000000"


@pytest.fixture(autouse=True)
def host(tmp_path, monkeypatch):
    monkeypatch.setattr(constants, "OWN_FILES", f"{tmp_path}/own")
    monkeypatch.setattr(constants, "ENCRYPTION_FILE", f"{tmp_path}/own/config.yaml")
    monkeypatch.setattr(constants, "CLUSTER_CA", f"{tmp_path}/kubernetes/pki/ca.crt")
    monkeypatch.setattr(constants, "POD_MANIFESTS", [f"{tmp_path}/manifest.yaml"])
    monkeypatch.setattr(keys, "RETIRED", f"{tmp_path}/own/retired.yaml")
    monkeypatch.setattr(files, "KEY", f"{tmp_path}/transfer.key")


def test_joining_host_gets_what_flags_and_volumes_name_but_no_logs_and_nothing_of_kubeadm(tmp_path):
    names = (
        "hook/config",
        "hook/inner/ca.crt",
        "logs/audit.log",
        "logs/policy",
        "kubernetes/admin.conf",
        "kubernetes/a",
        "ours",
    )
    for name in names:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(name)
    mounts = {"hook": "hook", "logs": "logs", "all": "kubernetes", "kubeadm-ha-ours": "ours"}
    flags = ["--audit-log-path=/logs/audit.log", "--audit-policy-file=/logs/policy", "--token-auth-file=/all/a"]
    places = {name: f"{tmp_path}/ours" if folder == "ours" else f"/{name}" for name, folder in mounts.items()}
    container = {"command": flags, "volumeMounts": [{"mountPath": places[name], "name": name} for name in mounts]}
    volumes = [{"hostPath": {"path": f"{tmp_path}/{folder}"}, "name": name} for name, folder in mounts.items()]
    (tmp_path / "manifest.yaml").write_text(yaml.safe_dump({"spec": {"containers": [container], "volumes": volumes}}))
    found = {str(Path(one["path"]).relative_to(tmp_path)): one["keep"] for one in files.listed()}
    assert found == {
        "hook/config": True,
        "hook/inner/ca.crt": True,
        "logs/policy": True,
        "kubernetes/a": True,
        "ours": False,
    }


def test_secret_file_is_in_no_diff_and_a_rollback_restores_it(tmp_path):
    path, kept = tmp_path / "secret", tmp_path / "kept"
    path.write_text("old password")
    kept.write_text("of this host")
    listed = [
        {"path": str(one), "digest": files.digest(str(one), b"new"), "mode": 0o600, "keep": one == kept}
        for one in (path, kept)
    ]
    replacement = file_transfer.Replacement(listed)
    replacement.apply(file_transfer.seal({str(path): b"new", str(kept): b"new"}, sealing.request(files.KEY)))
    assert (path.read_text(), path.stat().st_mode & 0o777, kept.read_text()) == ("new", 0o600, "of this host")
    assert [(one["before"], one["after"]) for one in replacement.diffs] == [("(a secret)\n", "(a new secret)\n")]
    assert file_transfer.Replacement(listed).paths == []
    replacement.undo()
    assert path.read_text() == "old password"


def test_dropped_key_is_kept_for_old_snapshots_and_no_api_server_reads_it():
    both = {OLD: keys.new_secret(), NEW: keys.new_secret()}
    keys.add(["identity", OLD, NEW], both)
    providers = yaml.safe_load(Path(constants.ENCRYPTION_FILE).read_text())["resources"][0]["providers"]
    assert providers[:2] == [{"identity": {}}, {"aescbc": {"keys": [{"name": "key1-00000000", "secret": both[OLD]}]}}]
    keys.write({NEW: both[NEW]})
    assert both[OLD] not in Path(constants.ENCRYPTION_FILE).read_text()
    assert Path(keys.RETIRED).stat().st_mode & 0o777 == 0o600
    keys.add([OLD])
    assert [*keys.read().items()] == [(NEW, both[NEW]), (OLD, both[OLD])]
    with pytest.raises(Refusal, match="EncryptionKeyLost"):
        keys.add(["secretbox:key3-00000000"])


@pytest.mark.parametrize(
    "damage",
    [lambda text: text.replace("- secrets", "- secrets\n      - configmaps"), lambda text: text[:-9], lambda _text: ""],
)
def test_file_that_was_changed_by_hand_is_never_written(damage):
    text = damage(keys.render({OLD: keys.new_secret()}))
    Path(constants.OWN_FILES).mkdir()
    Path(constants.ENCRYPTION_FILE).write_text(text)
    with pytest.raises(Refusal, match="DamagedFile"):
        keys.write({"identity": ""})
    assert Path(constants.ENCRYPTION_FILE).read_text() == text
