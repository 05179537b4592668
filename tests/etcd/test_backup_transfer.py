# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups move to a host that stays, with real etcd and age."""

import os
import re
import shutil
from pathlib import Path

import pytest
import test_local_backups
from test_cluster_snapshot import CANARY, unpacked

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import installed
from ansible_collections.kubeadm.ha.plugins.module_utils._backup.transfer import PlainFile, TimerBackup
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import decryption

control_plane, timer = test_local_backups.control_plane, test_local_backups.timer


def test_snapshot_of_an_upgrade_is_encrypted_on_its_way_for_a_key_that_does_not_stay(tmp_path, monkeypatch):
    monkeypatch.setattr(decryption, "KEY", str(tmp_path / "key"))
    snapshot, copy = tmp_path / "snapshot.db", tmp_path / "copy"
    sender, receiver = PlainFile(str(snapshot)), PlainFile(str(tmp_path / "heir/snapshot.db"))
    snapshot.write_text(CANARY)
    assert receiver.is_needed()
    sender.encrypt(receiver.public_key(), str(copy))
    assert CANARY.encode() not in copy.read_bytes()
    receiver.receive(str(copy))
    assert Path(receiver.path).read_text() == CANARY
    assert os.stat(receiver.path).st_mode & 0o777 == 0o600
    assert not receiver.is_needed()
    assert not os.path.exists(decryption.KEY)


def test_local_backup_opens_with_the_key_of_its_new_host(timer, tmp_path, monkeypatch):
    def on(host):
        for constant in ("LOCAL", "KEY"):
            monkeypatch.setattr(installed, constant, str(tmp_path / host / constant))
        return TimerBackup(name)

    (name,), copy = installed.local_backups(), str(tmp_path / "copy")
    assert on("cp2").is_needed()
    public_key = on("cp2").public_key()
    on("cp1").encrypt(public_key, copy)
    on("cp2").receive(copy)
    assert CANARY.encode() in unpacked(Path(on("cp2").path), Path(installed.KEY))["/etcd.db"]
    assert not on("cp2").is_needed()


@pytest.mark.parametrize(("own", "is_needed"), [("newer", False), ("older", True), ("cut off", True), ("other", True)])
def test_full_host_needs_no_backup_if_it_has_a_newer_one_that_can_be_restored(timer, monkeypatch, own, is_needed):
    """Otherwise the copy could end the removal for lack of space, or take the place of newer backups."""
    usage = shutil.disk_usage(installed.LOCAL)
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: usage._replace(free=0))
    (name,) = installed.local_backups()
    offered = re.sub(r"\d{4}(?=\d{4}T\d{6}Z\.tar)", "2999" if own == "older" else "2001", name)
    if own == "cut off":
        path = Path(installed.LOCAL, name)
        path.write_bytes(path.read_bytes()[:-1])
    if own == "other":
        offered = "0" * 12 + offered[12:]  # of another cluster
    assert TimerBackup(offered).is_needed() == is_needed


def test_host_with_room_needs_the_backups_from_before_its_oldest_one(timer, monkeypatch):
    usage = shutil.disk_usage(installed.LOCAL)
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: usage._replace(free=usage.total))
    (name,) = installed.local_backups()
    earliest, oldest, between = (re.sub(r"\d{4}(?=\d{4}T\d{6}Z\.tar)", year, name) for year in ("2001", "2002", "2003"))
    shutil.copy(Path(installed.LOCAL, name), Path(installed.LOCAL, oldest))
    assert (TimerBackup(earliest).is_needed(), TimerBackup(between).is_needed()) == (True, False)
