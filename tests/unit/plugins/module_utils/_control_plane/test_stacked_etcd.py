# SPDX-License-Identifier: GPL-3.0-or-later
"""Where the data of a member is after a move. The files are real; tests/operations has etcd and the kubelet."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import (
    manifest_rewrite,
    pod_restart,
    stacked_etcd,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._facts import facts
from ansible_collections.kubeadm.ha.plugins.module_utils._node import stopped_pods
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.manifests import pod as pod_with

LOG = "member/wal/0000000000000000-0000000000000000.wal"


class Host:
    def __init__(self, root, monkeypatch):
        self.root, self.old, self.new, self.manifest = root, root / "old", root / "new", root / "etcd.yaml"
        self.full_disk, self.alarm, self.meanwhile = None, False, lambda: None
        (self.old / LOG).parent.mkdir(parents=True)
        (self.old / LOG).write_text("entries")
        self.write(self.old)
        own = {"flags": {"data-dir": str(self.old), "name": "cp1"}, "folder": str(self.old), "patched": []}
        monkeypatch.setattr(constants, "ETCD_MANIFEST", str(self.manifest))
        monkeypatch.setattr(facts, "etcd_files", lambda: own)
        monkeypatch.setattr(manifest_rewrite, "for_configuration", lambda *_: pod_with(f"--data-dir={self.new}"))
        monkeypatch.setattr(stopped_pods, "end", lambda *_, **__: None)
        monkeypatch.setattr(stacked_etcd.space, "is_full", lambda _: self.alarm)
        monkeypatch.setattr(stacked_etcd.etcd_data, "look", lambda at: Path(at, LOG).exists() and {"member_id": "1"})
        monkeypatch.setattr(pod_restart, "own_member", lambda *_: ("cp1", None))
        monkeypatch.setattr(pod_restart, "is_healthy_member", lambda *_, full=False: full or not self.alarm)
        monkeypatch.setattr(pod_restart, "change_member", self.change_and_undo)

    def write(self, folder):
        self.manifest.write_text(pod_with(f"--data-dir={folder}"))

    def run(self, argv):
        if argv[0] == "cp" and self.full_disk and argv[-1].startswith(str(self.full_disk)):
            return 1, "", "cp: No space left on device"
        return subprocess.call(argv) if argv[0] == "cp" else 0, "", ""

    def change_and_undo(self, *arguments, **_):
        write, put_back = arguments[-2:]
        write()
        self.meanwhile()
        put_back()
        raise Refusal(
            [Problem("cp1", "etcd member cp1", "it down", "it healthy", "Correct it.", "EtcdMemberUnhealthy")]
        )

    def refusal(self):
        local = {"dataDir": str(self.new), "extraArgs": {"quota-backend-bytes": "8589934592"}}
        with pytest.raises(Refusal) as refused:
            stacked_etcd.apply(None, self.run, "cp1", {"etcd": {"local": local}}, 0.0)
        return refused.value.problems[0]

    def logs(self):
        return {str(path.relative_to(self.root)): path.read_text() for path in self.root.glob("*/member*/wal/*")}


@pytest.fixture
def host(tmp_path, monkeypatch):
    return Host(tmp_path, monkeypatch)


@pytest.mark.parametrize("alarm", [False, True])
def test_undone_move_keeps_what_the_member_wrote_in_the_new_folder_and_no_copy(host, alarm):
    host.alarm, host.meanwhile = alarm, lambda: (host.new / LOG).write_text("entries, and a vote")
    assert host.refusal().code == "EtcdMemberUnhealthy"
    assert host.logs() == {f"old/{LOG}": "entries, and a vote"}


@pytest.mark.parametrize("lost", ["member", "member/wal"])
def test_undone_move_keeps_the_former_data_if_the_new_folder_has_lost_its_own(host, lost):
    host.meanwhile = lambda: shutil.rmtree(host.new / lost)
    assert host.refusal().code == "EtcdMemberUnhealthy"
    assert host.logs() == {f"old/{LOG}": "entries"}
    assert str(host.old) in host.manifest.read_text()


def test_member_that_has_not_started_returns_to_a_full_disk(host):
    host.full_disk = host.old
    assert host.refusal().code == "EtcdMemberUnhealthy"
    assert host.logs() == {f"old/{LOG}": "entries"}
    assert str(host.old) in host.manifest.read_text()


def test_failed_way_back_names_the_folder_with_the_latest_data(host):
    host.full_disk, host.meanwhile = host.old, lambda: (host.new / LOG).write_text("entries, and a vote")
    assert f"keeps its data in {host.new}." in host.refusal().action
    assert host.logs()[f"new/{LOG}"] == "entries, and a vote"
    assert str(host.new) in host.manifest.read_text()


def test_one_folder_with_two_paths_is_not_moved_onto_itself(host, monkeypatch):
    host.new.symlink_to(host.old)
    monkeypatch.setattr("os.path.realpath", lambda path, **_: path)  # as for a bind mount
    assert host.refusal().code == "EtcdMemberUnhealthy"
    assert set(host.logs()) == {f"old/{LOG}", f"new/{LOG}"}
