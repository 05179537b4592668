# SPDX-License-Identifier: GPL-3.0-or-later
"""The decisions about local backups, a missing variable, mounts, and backups that cannot be read."""

from dataclasses import asdict
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import catalog, mounts
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import backups as health
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import backup, variables
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Details
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import backups, build
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.snapshots import last_timer, latest

DIGEST = backup.of_timer(None)["digest"]


def path(day):
    return f"{'a' * 12}-111111-20300101T000000Z/lab-{'c' * 12}-203001{day:02}T120000Z.tar.age"


def timer(store="", **more):
    last = {"path": path(1), "at": 60, "missing": []}
    status = {"settings": "other" if store else DIGEST, "at": 60, "etcd": "1", "last": last, "periods": [9999]}
    return {"installed": True, "runs": True, "store": store, "local": [path(1)], "status": status | more}


@pytest.mark.parametrize(
    ("value", "kind"),
    [(None, "unset"), ("", "unset"), ({}, "unset"), ("local", "local"), ("none", "none"), (False, "none")],
)
def test_only_an_explicit_value_is_off(value, kind):
    converted = variables.convert("cp1", "cluster_backup", value)
    assert backup.kind(converted) == kind
    assert bool(backup.of_timer(converted)) == (kind != "none")


@pytest.mark.parametrize("value", [True, "daily", ["none"]])
def test_other_words_are_refused(value):
    with pytest.raises(Refusal, match="a mapping or local or none"):
        variables.convert("cp1", "cluster_backup", value)


@pytest.mark.parametrize(
    ("kind", "installed", "details", "verb", "is_visited"),
    [
        ("unset", {}, {}, "install", True),
        ("unset", timer(), {}, "", False),
        ("unset", timer("/mnt/x"), {}, "", False),
        ("unset", timer("/mnt/x"), {"recovers": True}, "", True),
        ("unset", timer() | {"local": []}, {}, "", True),
        ("unset", timer(etcd="before a restore"), {}, "", True),
        ("unset", {}, {"recovers": True, "only_repairs": True}, "install", False),
        ("local", timer("/mnt/x"), {}, "change", True),
        ("none", timer("/mnt/x"), {}, "remove", True),
        ("none", {}, {}, "", False),
    ],
)
def test_plan_installs_by_default_and_a_missing_variable_ends_nothing(kind, installed, details, verb, is_visited):
    wanted = SimpleNamespace(details=Details(backup=kind, backup_digest=DIGEST, **details))
    observation = SimpleNamespace(backup=installed, etcd=SimpleNamespace(cluster_id="1"))
    step = SimpleNamespace(role=build.CONTROL_PLANE, action=phases.NOTHING, prepared=True)
    assert backups.change(wanted, observation).partition(" ")[0] == verb
    assert backups.is_visited(wanted, step, observation) == is_visited


@pytest.mark.parametrize(
    ("mounted", "in_fstab", "local_disk", "found"),
    [
        (["/", "/var/nfs"], [], False, None),
        (["/"], [], True, None),
        (["/", "/var/nfs2"], [], False, "a path on the disk of the system"),
        (["/", "/var"], ["/var"], False, "a path on the disk of the system"),
        (["/"], ["/var/nfs"], True, "nothing mounted at /var/nfs"),
    ],
)
def test_folder_needs_its_storage(mounted, in_fstab, local_disk, found):
    problems = mounts.judge(Path("/var/nfs/cluster"), mounted, in_fstab, local_disk=local_disk)
    assert [problem.found for problem in problems] == ([found] if found else [])


GOOD, OLDER = {"at": 60}, {"at": 1}
GONE, UNMOUNTED = (
    {"problem": asdict(Problem("", "", "", "", "", code))} for code in ("BackupUnreadable", "BackupStore")
)


@pytest.mark.parametrize(
    ("store", "readings", "expected"),
    [
        ("", [GOOD, OLDER], {("pass", "BackupAge")}),
        ("", [GONE, OLDER], {("pass", "BackupAge"), ("warn", "BackupUnreadable")}),
        ("", [GONE, GONE], {("fail", "BackupUnreadable")}),
        ("", [{}, {}], {("unknown", "BackupUnreadable")}),
        ("/mnt/x", [GOOD, GONE], {("pass", "BackupAge")}),
        ("/mnt/x", [GONE, OLDER], {("fail", "BackupUnreadable")}),
        ("/mnt/x", [GOOD, UNMOUNTED], {("pass", "BackupAge"), ("warn", "BackupStore")}),
    ],
)
def test_health_passes_only_a_backup_that_a_host_has_read(store, readings, expected):
    hosts = {"cp1": timer(store), "cp2": timer(store)}
    kind, digest = ("configured", "other") if store else ("unset", DIGEST)
    findings = health.findings(kind, digest, hosts, dict(zip(hosts, readings)), 100)
    assert {(finding.status, finding.problem.code) for finding in findings} == expected


def test_latest_takes_no_local_backup_that_is_older_than_the_last_one_in_a_bucket():
    hosts = [{"store": "https://s3.example.com/b", "last": path(2)}]
    older, newer = catalog.parse([path(1), path(3)])
    latest.check_no_later_backup(newer, newer.path, hosts)
    with pytest.raises(Refusal, match="SnapshotAmbiguous"):
        latest.check_no_later_backup(older, older.path, hosts)


@pytest.mark.parametrize(
    ("kind", "staying", "is_refused"), [("unset", "", True), ("unset", "/mnt/x", False), ("local", "", False)]
)
def test_removal_ends_no_backups_that_the_inventory_merely_lacks(kind, staying, is_refused):
    hosts = {"cp1": SimpleNamespace(backup=timer("/mnt/x")), "cp2": SimpleNamespace(backup=timer(staying)), "cp3": None}
    assert bool(last_timer.problems(kind, "cp1", hosts)) == is_refused
