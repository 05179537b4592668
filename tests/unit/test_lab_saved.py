# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab recognises stale and damaged states, and does not take the status from before a boot for the present one."""

import time
from dataclasses import replace

import pytest
from kubelab import readiness
from kubelab.errors import LabError, UsageError
from kubelab.saved import catalog


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


@pytest.fixture
def record(tmp_path, monkeypatch):
    monkeypatch.setattr(catalog, "CLONE", tmp_path)
    write(tmp_path / "plugins/a.py", "first")
    base = tmp_path / "cache/base/root"
    base.mkdir(parents=True)
    return catalog.Record(time.time(), catalog.code_digest(), [str(base)], ["1.34.3"], ["cp1"], ["cp1"], True, {})


@pytest.mark.parametrize("path", ["plugins/a.py", "roles/b/c.yml", "inventories/lab_single/hosts.yml", "tests/lab/a"])
def test_changed_or_new_code_makes_a_state_stale(record, tmp_path, path):
    write(tmp_path / path, "second")
    assert "has changed" in record.why_stale()


@pytest.mark.parametrize("path", ["docs/a.md", "tests/e2e/a.py", "tests/lab/README.md", "plugins/__pycache__/a.pyc"])
def test_other_files_do_not(record, tmp_path, path):
    write(tmp_path / path, "second")
    assert record.why_stale() == ""


def test_age_and_another_cache_make_a_state_stale(record, tmp_path):
    assert "older than" in replace(record, saved_at=0, cache_folders=[]).why_stale()
    assert "built again" in replace(record, saved_at=time.time() - 60).why_stale()
    assert "no longer in the cache" in replace(record, cache_folders=[str(tmp_path / "gone")]).why_stale()


@pytest.mark.parametrize("name", ["", "..", "../hosts", "/etc", "a/b", ".scratch", "a b", "a\n"])
def test_name_cannot_leave_the_folder_of_states(tmp_path, name):
    with pytest.raises(UsageError):
        catalog.Catalog(tmp_path).folder(name)


def test_damaged_state_is_refused(record, tmp_path):
    saved = catalog.Catalog(tmp_path)
    write(saved.folder("mine") / catalog.RECORD, "{")
    with pytest.raises(LabError, match="unreadable"):
        saved.record("mine")
    data = saved.folder("mine") / "hosts/cp1/etcd"
    data.mkdir(parents=True)
    record.write(saved.folder("mine"))
    assert saved.record("mine").hosts == ["cp1"]
    data.rmdir()
    with pytest.raises(LabError, match="cp1"):
        saved.record("mine")


@pytest.mark.parametrize(("node", "boot_time", "is_ready"), [("w1", 50, True), ("w1", 70, False), ("other", 70, False)])
def test_ready_pod_counts_only_if_it_started_after_the_boot(node, boot_time, is_ready):
    status = {
        "conditions": [{"type": "Ready", "status": "True"}],
        "containerStatuses": [{"state": {"running": {"startedAt": "1970-01-01T00:01:00Z"}}}],
    }
    pod = {"kind": "Pod", "metadata": {"name": "a"}, "spec": {"nodeName": node}, "status": status}
    assert (list(readiness.judge(pod, {"w1": boot_time}, now=100)) == []) == is_ready


@pytest.mark.parametrize(("now", "reasons"), [(62, []), (75, ["kube-scheduler has no leader"])])
def test_leader_has_to_renew_its_lease(now, reasons):
    spec = {"renewTime": "1970-01-01T00:01:00.000000Z"}
    lease = {"kind": "Lease", "metadata": {"name": "kube-scheduler"}, "spec": spec}
    assert list(readiness.judge(lease, {}, now)) == reasons
