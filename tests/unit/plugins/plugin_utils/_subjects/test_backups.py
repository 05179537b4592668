# SPDX-License-Identifier: GPL-3.0-or-later
"""The decisions about backups: input, retention, restores, latest and health."""

from __future__ import annotations

from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import catalog, stores
from ansible_collections.kubeadm.ha.plugins.module_utils._backup.record import Record, adopted
from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import backups as health
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import backup
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.snapshots import latest

PRIVATE = age.new_identity()
S3 = {"endpoint": "https://s3.example.com", "bucket": "b", "access_key": "hunter2", "secret_key": "hunter2"}
GOOD = {"public_keys": [age.recipient_of(PRIVATE)], "s3": S3}


def path(day, *, cluster="a", line="1", since=1, ca="c", name="lab"):
    return f"{cluster * 12}-{line * 6}-203001{since:02}T000000Z/{name}-{ca * 12}-203001{day:02}T120000Z.tar.age"


@pytest.mark.parametrize(
    ("change", "subject"),
    [
        *(({"public_keys": one}, ".public_keys") for one in (None, [], [PRIVATE], [1], "key.txt")),
        *(({"schedule": one}, ".schedule") for one in (135, "daily\nUnit=x")),
        *(({"keep": one}, ".keep") for one in (-1, True, 1.5, "7d")),
        *(({"s3": None, "folder": one}, ".folder") for one in ("backups", "/", "/tmp/x", "//etc/kubernetes/x", ["/a"])),
        *((one, "") for one in ({"folder": "/a"}, {"s3": None}, {"retention": 3})),
        ({"local_disk": "sometimes"}, ".local_disk"),
        ({"s3": "s3://a:hunter2@b"}, ".s3"),
        ({"s3": S3 | {"secret_key:hunter2": None}}, ".s3"),
        ({"s3": S3 | {"endpoint": "https://a:hunter2@b"}}, ".s3.endpoint"),
        ({"s3": S3 | {"bucket": "b/c"}}, ".s3.bucket"),
        ({"s3": S3 | {"prefix": "../c"}}, ".s3.prefix"),
        ({"s3": S3 | {"secret_key": "hunter2\n"}}, ".s3.secret_key"),
        ({"s3": S3 | {"ca": "/etc/ca.crt"}}, ".s3.ca"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_wrong_input_is_named_without_secrets(change, subject):
    (problem,) = backup.check("cluster_backup", GOOD | change)
    assert problem.subject == f"cluster_backup{subject}"
    assert "hunter2" not in str(problem)
    assert PRIVATE not in str(problem)


@pytest.mark.parametrize("schedule", ["hourly", "02:15", "*:0/30", "Sun", "Mon..Fri 22:00", "*-*-01 03:00:00"])
def test_schedule_is_in_utc_unless_it_has_a_zone(schedule):
    for zone, used in (("", " UTC"), (" UTC", " UTC"), (" Europe/Berlin", " Europe/Berlin")):
        settings = GOOD | {"schedule": schedule + zone}
        assert [*backup.check("cluster_backup", settings)] == []
        assert backup.complete(settings)["schedule"] == schedule + used


@given(st.sets(st.integers(1, 28), min_size=1), st.integers(0, 5))
def test_retention_keeps_the_newest_across_a_rotation_and_touches_no_other_cluster(days, keep):
    own, new = [path(day, ca="cd"[day > 10]) for day in sorted(days)], path(20, ca="e")
    others = [path(1, cluster="b"), path(1, line="2"), path(1).partition("/")[2], f"x/{path(1)}", f"{path(1)}.copy"]
    deleted = catalog.expired([*own, *others, new], new, keep)
    assert sorted(deleted) == (own[: max(0, len(own) - keep + 1)] if keep else [])


def test_only_the_second_snapshot_after_a_restore_replaces_older_ones():
    assert catalog.expired([path(1)], path(2, since=2), 1) == []
    assert catalog.expired([path(1), path(2, since=2)], path(3, since=2), 2) == [path(1)]


OLD = Record("a", "old", 1, "etcd", ["1", "2"], ["x", "y"], "s", {"h": "old"}, ["k"], {"at": 1000, "cluster_id": "c"})


@pytest.mark.parametrize(
    ("change", "repair", "line", "since", "takes"),
    [
        ({}, True, "old", 1, False),
        ({"etcd_ca_keys": {}}, False, "old", 1, False),
        ({"members": ["3"], "addresses": ["z"]}, False, "old", 1, False),
        ({"settings": "t"}, False, "old", 1, True),
        ({"members": ["1"]}, True, "old", 9, True),
        ({"etcd": "restored", "addresses": ["y", "z"]}, False, "old", 9, True),
        ({"etcd": "restored", "addresses": ["z"]}, True, "new", 9, True),
    ],
)
def test_restore_begins_a_folder_and_on_other_machines_a_line(change, repair, line, since, takes):
    fresh = replace(OLD, line="new", since=9, last={}, etcd_ca_keys={"h": "new"})
    made = adopted(OLD, replace(fresh, **change), [], repair=repair)
    assert (made.line, made.since, not made.last, made.etcd_ca_keys) == (line, since, takes, {"h": "old"})


def test_key_of_etcd_for_former_recipients_is_dropped():
    assert adopted(OLD, replace(OLD, etcd_ca_keys={}, sealed_for=["l"]), [], repair=False).etcd_ca_keys == {}


def test_new_period_new_ca_and_wrong_clock_make_a_snapshot_due():
    assert not OLD.is_due(1999, 2000, "c")
    assert all(OLD.is_due(now, 2000, ca) for now, ca in ((2000, "c"), (1001, "d"), (1, "c")))


HOST = {"cluster_id": "d" * 12, "cluster": "a" * 12, "line": "1" * 6}
EMPTY = dict.fromkeys(HOST, "")
FOREIGN, DRILL = path(9, cluster="b", line="3", ca="f"), path(5, line="2", since=5)


@pytest.mark.parametrize(
    ("wanted", "others", "ca", "hosts"),
    [
        (path(2, ca="d"), [path(1), FOREIGN], "c", []),
        (path(2, ca="d"), [path(1)], "", [EMPTY]),
        (path(1), [FOREIGN], "d", [HOST]),
        (path(1), [FOREIGN.replace("lab", "other")], "", []),
        (path(3, since=3), [path(4)], "", []),
        (path(1), [DRILL], "", [HOST, EMPTY]),
        (DRILL, [path(1)], "", []),
        (FOREIGN, [path(10)], "f", [HOST]),
    ],
)
def test_latest_is_the_newest_of_this_cluster(wanted, others, ca, hosts):
    assert latest.choose("there", [wanted, *others], ca * 12, "lab", hosts).path == wanted


@pytest.mark.parametrize(
    ("paths", "hosts", "code"),
    [
        ([], [], "SnapshotMissing"),
        ([FOREIGN], [HOST], "SnapshotMissing"),
        ([path(1, name="other")], [], "SnapshotMissing"),
        ([path(1), FOREIGN], [EMPTY], "SnapshotAmbiguous"),
        ([path(6), DRILL], [], "SnapshotAmbiguous"),
        ([one.partition("/")[2] for one in (path(1), FOREIGN)], [], "SnapshotAmbiguous"),
    ],
)
def test_latest_does_not_guess(paths, hosts, code):
    with pytest.raises(Refusal, match=code):
        latest.choose("there", paths, "", "lab", hosts)


def test_health_has_the_age_and_the_reason_of_a_later_failure():
    def found(now, other, digest="s"):
        hosts = {"cp1": look(), "cp2": other}
        findings = health.findings("configured" if digest else "none", digest, hosts, {"cp1": {"at": 60}}, now)
        return {one.problem.code: (one.status, one.problem.found) for one in findings}

    def look(**more):
        status = {"settings": "s", "at": 60, "since": 1, "last": {"at": 60}, "periods": [86400, 172800]}
        return {"installed": True, "runs": True, "status": status | more}

    error = dict.fromkeys(("subject", "found", "expected", "action"), "a full disk")
    assert found(660, look(error=error, at=30, last={})) == {"BackupAge": ("pass", "one that is 10 min old")}
    assert found(660, look(error=error, at=90))["BackupFailed"] == ("warn", "a full disk")
    assert [found(now, look())["BackupAge"][0] for now in (86500, 90000, 180000)] == ["pass", "warn", "fail"]
    assert all("BackupTimer" in one for one in (found(0, {}), found(0, look(settings="t")), found(0, {}, "")))


def test_folder_that_is_gone_is_not_created_again(tmp_path):
    with pytest.raises(Refusal, match="BackupStore"):
        stores.Folder(str(tmp_path / "unmounted")).paths()
