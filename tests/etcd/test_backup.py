# SPDX-License-Identifier: GPL-3.0-or-later
"""The work of the timer for backups, with real etcd, curl and S3."""

from __future__ import annotations

import itertools
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path

import pytest
import s3
import test_cluster_snapshot
from test_cluster_snapshot import CANARY, running, unpacked

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import installed, job, stores, verification
from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import taking
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import backups
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import backup

control_plane, key = test_cluster_snapshot.control_plane, test_cluster_snapshot.key


@pytest.fixture
def server(tmp_path):
    with s3.served(tmp_path) as made:
        yield made


@pytest.fixture
def new_job(control_plane, key, server, tmp_path, monkeypatch):
    monkeypatch.setattr(installed, "SPOOL", str(tmp_path / "spool/snapshot"))
    monkeypatch.setattr(installed, "STATUS", str(tmp_path / "status.json"))
    given = {"public_keys": [age.recipient_of(key.read_text())], "schedule": "yearly", "keep": 2, "s3": server.settings}

    def make(**more):
        return job.Job({**backup.complete(given | more), "proxy": {}})

    return make


def site(one):
    return one.adopt(["192.0.2.1"], None, repair=False)


def test_hosts_take_one_snapshot_for_each_period_and_keep_the_newest(new_job, server, key, monkeypatch):
    hosts = [new_job(), new_job()]
    with ThreadPoolExecutor() as pool:
        assert sorted(pool.map(site, hosts)) == [False, True]
        (first,) = server.snapshots
        assert CANARY.encode() in unpacked(first, key)["/etcd.db"]
        assert not new_job().run(if_due=True)
        now = time.time
        monkeypatch.setattr(time, "time", lambda: now() + 366 * 86400)
        assert sorted(pool.map(lambda one: one.run(if_due=True), hosts)) == [False, True]
    assert new_job().run(if_due=False)
    assert len(server.snapshots) == 2
    assert not first.exists()


def test_backups_of_one_second_do_not_replace_each_other(new_job, server):
    timer = new_job(keep=0)
    site(timer)
    for _round in range(3):
        timer.run(if_due=False)
    assert len(server.snapshots) == 4


@pytest.mark.parametrize("largest_download", [1 << 30, 1], ids=["small", "large"])
def test_object_that_is_changed_or_gone_is_no_good_backup(new_job, server, monkeypatch, largest_download):
    monkeypatch.setattr(verification, "_LARGEST_DOWNLOAD", largest_download)
    timer = new_job()
    site(timer)
    timer.report(None)
    monkeypatch.setattr(installed, "settings", lambda: timer._settings)
    assert verification.verify() == {"at": timer.record.last["at"]}
    (snapshot,) = server.snapshots
    snapshot.write_bytes(snapshot.read_bytes()[:-9])
    assert verification.verify()["problem"]["code"] == "BackupUnreadable"
    snapshot.unlink()
    assert verification.verify()["problem"]["code"] == "BackupUnreadable"


def test_settings_that_a_host_has_kept_do_not_replace_later_ones(new_job):
    site(new_job(keep=5))
    with pytest.raises(Refusal, match="BackupStale"):
        new_job().adopt(["192.0.2.1"], None, repair=False, is_kept=True)
    assert new_job(keep=5).run(if_due=False)


def test_failures_cost_no_snapshot_and_leave_the_former_settings_working(new_job, server, monkeypatch):
    monkeypatch.setattr(stores, "_PAUSES_SECONDS", (0,))
    site(new_job(keep=1))
    before = server.snapshots
    server.stop()
    with pytest.raises(Refusal, match=r"no answer.*\[BackupStore]"):
        new_job(keep=1).run(if_due=False)
    server.start("--read-only")
    with pytest.raises(Refusal, match=r"PUT.*\[BackupStore]"):
        site(new_job(keep=5))
    server.stop()
    server.start()
    put = stores.Bucket.put

    def damaging(self, path, source):
        put(self, path, source)
        (server.objects / path).write_bytes(Path(source).read_bytes()[::-1])

    monkeypatch.setattr(stores.Bucket, "put", damaging)
    with pytest.raises(Refusal, match="found other data"):
        new_job(keep=1).run(if_due=False)
    assert server.snapshots == before
    assert not Path(installed.SPOOL).exists()


def test_host_that_has_missed_a_restore_or_new_settings_stores_nothing(new_job, server):
    site(new_job())
    (first,) = server.snapshots
    with pytest.raises(Refusal, match=r"other settings.*\[BackupStale]"):
        new_job(keep=1).run(if_due=False)
    restored = first.parent.rename(str(first.parent)[:-16] + "20990101T000000Z")
    with pytest.raises(Refusal, match=r"before the restore.*\[BackupStale]"):
        new_job().run(if_due=False)
    assert server.snapshots == [restored / first.name]
    assert site(new_job())  # the user says that this is the live cluster
    assert new_job().run(if_due=False)


@pytest.mark.on_demand
def test_credentials_that_cannot_delete_still_store(new_job, server, monkeypatch):
    """rclone has no permissions, so the deletion gets its refusal with a wrong key."""
    denied = stores.Bucket(new_job()._settings["s3"] | {"secret_key": "another"}, {}).delete
    monkeypatch.setattr(stores.Bucket, "delete", lambda _self, path: denied(path))
    site(new_job(keep=1))
    one = new_job(keep=1)
    assert one.run(if_due=False)
    assert len(server.snapshots) == 2
    assert "403" in one.record.last["undeleted"]


def test_wrong_settings_are_named_without_the_credentials(server):
    right = server.settings | {"region": "us-east-1"}
    for name, value in {
        "bucket": "other",
        "secret_key": "wrong-secret",
        "access_key": "wrong-access",
        "ca": "",
    }.items():
        with pytest.raises(Refusal, match=f"cluster_backup.s3.{name}") as refused:
            stores.Bucket(right | {name: value}, {}).paths()
        assert not any(one in str(refused.value) for one in ("wrong-", right["access_key"], right["secret_key"]))


@pytest.mark.on_demand
def test_list_has_more_than_one_page(server):
    server.objects.mkdir(parents=True)
    names = sorted(map("".join, itertools.product("abcdefghijk", repeat=3)))
    for name in names:
        (server.objects / name).touch()
    assert sorted(stores.Bucket(server.settings | {"region": "us-east-1"}, {}).paths()) == names


def test_systemd_gives_the_periods():
    assert job.periods("00/6:00 UTC", 86400) == [86400 + 6 * 3600, 86400 + 12 * 3600]
    for schedule in ("25:00 UTC", "2040-01-01 UTC"):
        with pytest.raises(Refusal, match="InvalidVariable"):
            job.periods(schedule, 86400)


def test_program_runs_without_ansible(tmp_path):
    code = f"from {job.__package__} import timer\n"
    code += "open(options['path'], 'wb').write(timer.zip_application.build(timer.job))"
    assert running(code, {"path": str(tmp_path / "program")}).wait() == 0
    assert b"--if-due" in subprocess.check_output(["python3", "-IS", tmp_path / "program", "--help"])


def test_health_reports_a_backup_with_a_damaged_key(new_job, monkeypatch):
    observe = taking.observe
    damage = Problem("cp1", "ca.key", "another key", "that of ca.crt", "Restore it.", "KeyMismatch")
    monkeypatch.setattr(taking, "observe", lambda *given, **named: replace(observe(*given, **named), warnings=[damage]))
    timer = new_job()
    site(timer)
    timer.report(None)
    status = installed.status()
    hosts, readings = {"cp1": {"runs": True, "status": status}}, {"cp1": {"at": status["last"]["at"]}}
    findings = backups.findings("configured", status["settings"], hosts, readings, time.time())
    assert [finding.problem.code for finding in findings if finding.status == "warn"] == ["KeyMismatch"]
