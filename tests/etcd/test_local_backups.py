# SPDX-License-Identifier: GPL-3.0-or-later
"""Local backups, with real etcd and age."""

import shutil
import stat
from pathlib import Path

import pytest
import test_cluster_snapshot
from test_cluster_snapshot import CANARY, unpacked

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import installed, job, local, verification
from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import backup

control_plane, key = test_cluster_snapshot.control_plane, test_cluster_snapshot.key


@pytest.fixture
def timer(control_plane, tmp_path, monkeypatch):
    """Return the function with which a host runs its timer. The first host has its first backup."""

    def become(name):
        for constant in ("LOCAL", "KEY", "STATUS"):
            monkeypatch.setattr(installed, constant, str(tmp_path / name / constant))
        settings = {**backup.of_timer(None), "keep": 3, "sealed_for": local.public_key(), "etcd_ca_keys": None}
        monkeypatch.setattr(installed, "settings", lambda: settings)
        return job.of(settings)

    def run(name="cp1", *, if_due=False):
        one = become(name)
        is_new = one.run(if_due=if_due)
        one.report(None)
        return is_new

    first = become("cp1")
    first.adopt(["192.0.2.1"], None, repair=False)
    first.report(None)
    return run


def files():
    return [Path(installed.LOCAL, path) for path in installed.local_backups()]


def test_each_host_keeps_its_newest_backups_encrypted_and_only_for_root(timer):
    (first,) = files()
    assert not timer(if_due=True)
    assert [timer() for _round in range(3)] == [True] * 3
    assert len(files()) == 3
    assert not first.exists()
    assert CANARY.encode() not in files()[-1].read_bytes()
    assert CANARY.encode() in unpacked(files()[-1], Path(installed.KEY))["/etcd.db"]
    for path in (Path(installed.KEY), Path(installed.LOCAL), *Path(installed.LOCAL).rglob("*")):
        assert not stat.S_IMODE(path.stat().st_mode) & 0o077
    assert timer("cp2", if_due=True)
    assert [path.parent.name for path in files()] == [first.parent.name]


@pytest.mark.parametrize("loss", ["file", "folder", "key"])
def test_lost_backup_is_not_good_and_the_timer_takes_a_new_one(timer, loss):
    assert "at" in verification.verify()
    if loss == "folder":
        shutil.rmtree(installed.LOCAL)
    else:
        {"file": files()[0], "key": Path(installed.KEY)}[loss].unlink()
    assert verification.verify()["problem"]["code"] == "BackupUnreadable"
    assert timer(if_due=True)
    assert "at" in verification.verify()


def test_backup_that_is_cut_off_is_not_good(timer):
    files()[0].write_bytes(files()[0].read_bytes()[:-1])
    assert verification.verify()["problem"]["code"] == "BackupUnreadable"


def test_scarce_disk_costs_the_oldest_backups_but_never_the_last_one(timer, monkeypatch):
    def with_free(free):
        monkeypatch.setattr(shutil, "disk_usage", lambda _path: usage._replace(total=100 << 30, free=free))

    timer(), timer()
    usage, before = shutil.disk_usage("/"), files()
    with_free(15 << 30)
    with pytest.raises(Refusal, match="DiskSpace"):
        timer()
    assert files() == before
    with_free((15 << 30) + (64 << 20) - 1)
    local.make_room(0)
    assert files() == before[1:]


def test_copy_opens_only_with_the_key_of_its_recipient_and_replaces_nothing(timer, key, tmp_path):
    (name,), copy = installed.local_backups(), tmp_path / "copy"
    local.encrypt_for(age.recipient_of(key.read_text()), name, str(copy))
    assert unpacked(copy, key) == unpacked(files()[0], Path(installed.KEY))
    with pytest.raises(Refusal, match="another key"):
        local.receive(name.replace("the_lab", "other"), str(copy))
    local.encrypt_for(local.public_key(), name, str(copy))
    with pytest.raises(FileExistsError):
        local.receive(name, str(copy))
    assert installed.local_backups() == [name]
