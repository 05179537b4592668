# SPDX-License-Identifier: GPL-3.0-or-later
"""Snapshots: only the owner can open them, and nothing stays on the nodes."""

from __future__ import annotations

import json
import os
import re
import stat
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
import support
from canary import CHECKED
from owner import OPENED, Owner, create_owner
from release import RELEASE
from support import CANARY, CONTROL_PLANES, ROOT, Run, api, host, lab, succeed

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import database, rehearsal

pytestmark = pytest.mark.state("stacked")

CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
SECRET_VALUE = "canary-in-a-snapshot"
# Folders in which Ansible, the collection or a killed process may leave files.
LEFT = "/var/spool /tmp /var/tmp /run /root /dev/shm"
SPOOL = "/var/spool/kubeadm.ha"


@pytest.fixture(scope="module")
def owner(tmp_path_factory: pytest.TempPathFactory) -> Owner:
    return create_owner(tmp_path_factory.mktemp("owner"))


@pytest.fixture(scope="module")
def cluster_id() -> str:
    return support.cluster_id()


@pytest.fixture(scope="module")
def secret() -> Iterator[None]:
    """A value that the snapshot contains. etcd has a Secret only encrypted, so no search would find that."""
    api().create(CONFIG_MAPS, {"metadata": {"name": "canary"}, "data": {"value": SECRET_VALUE}})
    yield
    api().delete(f"{CONFIG_MAPS}/canary")


@pytest.fixture(scope="module")
def taken(owner: Owner, secret: None) -> Run:
    """A snapshot, after a run in check mode. One control plane is unreachable."""
    checked = succeed(owner.take("--check", "--diff"))
    assert "an encrypted snapshot, 0600" in checked.output
    assert owner.snapshots == []
    try:
        lab("cut", "cp1", "--from", "controller")
        return succeed(owner.take("-vvvv", "--diff"))
    finally:
        lab("heal", "cp1")


def found_in_clear(name: str) -> str:
    """Files of a host that contain the secret value or the CA's key, outside etcd's and kubeadm's folders."""
    key = host(name).check_output("sed -n 2p /etc/kubernetes/pki/ca.key")
    pattern = f"-e {SECRET_VALUE} -e {key[:40]}"
    return host(name).run(f"grep -rlaF --devices=skip --exclude-dir=containerd {pattern} {LEFT}").stdout


def test_age_and_tar_open_the_snapshot(taken: Run, owner: Owner, cluster_id: str, tmp_path: Path) -> None:
    (path,) = owner.snapshots
    assert re.fullmatch(rf"lab-{cluster_id}-\d{{8}}T\d{{6}}Z\.tar\.age", path.name)
    assert stat.S_IMODE(path.stat().st_mode) == 0o600
    assert f'"file": "{path}"' in taken.output or f"file: {path}" in taken.output
    assert SECRET_VALUE.encode() not in path.read_bytes()
    tar = subprocess.run(["age", "-d", "-i", owner.private, path], check=True, capture_output=True).stdout
    subprocess.run(["tar", "-x", "-C", tmp_path], input=tar, check=True)
    manifest = json.loads((tmp_path / "manifest.json").read_text())
    assert (manifest["cluster_id"], manifest["kubernetes_version"]) == (cluster_id, RELEASE.tag)
    assert database.verify(str(tmp_path / "etcd.db"), cluster_id) == []
    assert SECRET_VALUE.encode() in (tmp_path / "etcd.db").read_bytes()


def test_snapshot_leaves_no_secret_on_nodes_or_in_the_output(taken: Run, owner: Owner) -> None:
    for name in CONTROL_PLANES:
        assert host(name).run(f"find {SPOOL} -type f").stdout == ""
        assert found_in_clear(name) == ""
    keys = [line for name in ("ca", "sa", "etcd/ca") for line in key_lines("cp1", f"/etc/kubernetes/pki/{name}.key")]
    assert [line for line in (*keys, SECRET_VALUE) if line in taken.output] == []


def test_search_for_secrets_knows_the_key_of_the_snapshot(taken: Run, owner: Owner) -> None:
    CANARY.harvest.collect_from_users([owner.private, *owner.snapshots])
    assert CANARY.harvest.data_keys


def key_lines(name: str, path: str) -> list[str]:
    return host(name).check_output(f"grep -v -- ---- {path}").splitlines()


def test_only_the_owners_key_opens_the_snapshot_on_a_host(
    taken: Run, owner: Owner, cluster_id: str, tmp_path: Path
) -> None:
    node, stranger = "cp2", create_owner(tmp_path)
    refused = owner.open(node, key=stranger.private)
    assert refused.code != 0
    assert "expected that of a recipient of this file" in refused.output
    assert not host(node).file(OPENED).exists
    checked = succeed(owner.open(node, "-vvvv", "--diff", "--check"))
    assert f"{OPENED}/etcd.db" in checked.output
    assert not host(node).file(OPENED).exists
    run = succeed(owner.open(node, "-e", f"open_snapshot_cluster_id={cluster_id}", "-vvvv", "--diff"))
    try:
        assert host(node).run(f"grep -q {SECRET_VALUE} {OPENED}/etcd.db").rc == 0
        assert host(node).file(f"{OPENED}/etcd.db").mode == 0o600
        for name in ("ca.key", "ca.crt", "sa.key", "etcd/ca.key", "front-proxy-ca.crt"):
            path = f"/etc/kubernetes/pki/{name}"
            same = host(node).run(f"cmp {path} {OPENED}{path}")
            assert same.rc == 0, same.stdout
            assert host(node).file(OPENED + path).mode == host(node).file(path).mode
        assert host(node).run(f"find {SPOOL} /run/kubeadm-ha-snapshot.key -type f").stdout == ""
        secrets = [
            *key_lines(node, "/etc/kubernetes/pki/ca.key"),
            owner.private.read_text().splitlines()[-1],
            SECRET_VALUE,
        ]
        assert [line for line in secrets if line in run.output] == []
    finally:
        host(node).check_output(f"rm -r {OPENED}")


def test_rehearses_a_restore_on_a_running_control_plane_and_leaves_nothing(taken: Run, owner: Owner) -> None:
    """The playbook uses the module rehearse_restore."""

    def programs() -> str:
        return str(host("cp1").check_output("pgrep --exact 'etcd|kube-apiserver'"))

    before = programs()
    checked = succeed(owner.rehearse("--check"))
    assert "can be restored" not in checked.output
    run = succeed(owner.rehearse("-vvvv"))
    assert f" {os.path.relpath(owner.snapshots[0], ROOT)} can be restored." in " ".join(run.output.split())
    assert {task.rpartition("| ")[2] for _host, task in run.changes} <= {"Install the encryption library"}
    assert programs() == before
    assert not host("cp1").file(rehearsal.FOLDER).exists
    assert SECRET_VALUE not in run.output


def test_search_for_secrets_has_seen_the_check_mode_of_both_readers() -> None:
    assert {("open_snapshot.yml", CHECKED), ("rehearse_restore.yml", CHECKED)} <= CANARY.ways


def test_refuses_a_private_key_as_public_key_and_sends_it_to_no_host(owner: Owner, secret: None) -> None:
    run = owner.take("-vvvv", key=age.new_identity())
    assert run.code != 0
    assert "snapshot_public_key: found a private key" in run.output
    assert '"public_key": "AGE-SECRET-KEY' not in run.output
    assert len(owner.snapshots) <= 1


def test_keeps_only_the_newest_snapshots_of_the_cluster(taken: Run, owner: Owner) -> None:
    (old,) = owner.snapshots
    note = old.with_name("notes.txt")
    note.write_text("not a snapshot")
    run = succeed(owner.take("--check", "--diff", "-e", "snapshot_keep=1"))
    assert str(old) in run.output
    assert old.exists()
    succeed(owner.take("-e", "snapshot_keep=1"))
    assert not old.exists()
    assert len(owner.snapshots) == 2
    assert note.exists()
