# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes since the last preparation of a host are found."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._facts import preparation

SETTINGS = json.dumps({"cluster_kubernetes_version": "1.36.2", "cluster_virtual_ip_password": "horse"})


@pytest.fixture
def record(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    """A current record of a host with one file."""
    (tmp_path / "config.toml").write_text("version = 2\n")
    monkeypatch.setattr(preparation, "_PATHS", (f"{tmp_path}/*.toml",))
    monkeypatch.setattr(preparation, "_services", lambda: {"containerd.service": "ActiveState=active"})
    path = f"{tmp_path}/state/prepared.json"
    preparation.write(SETTINGS, ["plan"], path)
    return path


def test_prepared_host_has_no_difference(record: str) -> None:
    assert preparation.compare(SETTINGS, record) == {"differences": [], "plan": ["plan"]}


def test_changed_file_is_listed(record: str, tmp_path: Path) -> None:
    (tmp_path / "config.toml").write_text("version = 3 # by hand\n")
    (tmp_path / "other.toml").touch()
    found = preparation.compare(SETTINGS, record)
    assert found and found["differences"] == [f"{tmp_path}/config.toml", f"{tmp_path}/other.toml"]


def test_changed_setting_and_service_are_listed_without_values(record: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(preparation, "_services", lambda: {"containerd.service": "ActiveState=failed"})
    found = preparation.compare(SETTINGS.replace("horse", "donkey"), record)
    assert found and found["differences"] == ["cluster_virtual_ip_password", "containerd.service"]


def test_record_contains_no_values(record: str) -> None:
    content = Path(record).read_text()
    assert "horse" not in content and "1.36.2" not in content
    assert Path(record).stat().st_mode & 0o777 == 0o600


@pytest.mark.parametrize("content", ["", "{", "[]", "{}"])
def test_unreadable_record_is_ignored(record: str, content: str) -> None:
    Path(record).write_text(content)
    assert preparation.compare(SETTINGS, record) is None


def test_interrupted_preparation_differs_from_none(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The plan would take the host for one of a foreign cluster."""
    record, settings = f"{tmp_path}/prepared.json", tmp_path / "sysctl.conf"
    monkeypatch.setattr(preparation.settings, "SYSCTL_CONF", str(settings))
    assert preparation.look(SETTINGS, record) is None
    settings.touch()
    assert preparation.look(SETTINGS, record) == {"differences": ["an interrupted preparation"], "plan": []}


def test_changed_sysctl_is_a_difference_and_a_record_without_its_value_is_none(tmp_path, monkeypatch):
    record, settings = tmp_path / "prepared.json", tmp_path / "sysctl.conf"
    settings.write_text("kernel.random.uuid = 1\nkernel.ostype = Linux\n")  # the first one changes with each read
    monkeypatch.setattr(preparation.settings, "SYSCTL_CONF", str(settings))
    monkeypatch.setattr(preparation, "_services", dict)
    preparation.write("{}", [], str(record))
    assert preparation.compare("{}", str(record))["differences"] == ["sysctl kernel.random.uuid"]
    record.write_text(record.read_text().replace("sysctl kernel.", "sysctl /proc/sys/kernel/"))
    assert preparation.compare("{}", str(record))["differences"] == []


@pytest.fixture
def upgraded_host(tmp_path, monkeypatch):
    """The state of a host after an upgrade, and its record from before."""
    record = f"{tmp_path}/prepared.json"
    state = {"/usr/local/bin/kubelet": "1", "/opt/cni/bin/dropped": "1", "/etc/hosts": "1", "swap": ""}
    monkeypatch.setattr(preparation, "state", state.copy)
    preparation.write(SETTINGS, ["plan"], record)
    del state["/opt/cni/bin/dropped"]
    state |= {"/usr/local/bin/kubelet": "2", "/etc/containerd/config.toml": "2"}
    return state, record


UPGRADED = SETTINGS.replace("1.36.2", "1.37.0")


def test_recorded_upgrade_leaves_no_difference(upgraded_host):
    _state, record = upgraded_host
    differences = preparation.compare(UPGRADED, record)["differences"]
    assert preparation.record_upgrade(UPGRADED, ["kubernetes"], record, check_mode=True) == differences
    assert preparation.compare(UPGRADED, record)["differences"] == differences
    assert preparation.record_upgrade(UPGRADED, ["kubernetes"], record) == differences
    assert preparation.compare(UPGRADED, record) == {"differences": [], "plan": ["plan"]}
    assert preparation.record_upgrade(UPGRADED, ["kubernetes"], record) == []


def test_upgrade_does_not_hide_changes_that_only_a_preparation_corrects(upgraded_host):
    state, record = upgraded_host
    state |= {"/etc/hosts": "2", "swap": "/swapfile", "/usr/sbin/haproxy": "2"}
    wanted = json.dumps({**json.loads(UPGRADED), "cluster_sysctls": {"vm.swappiness": 1}})
    preparation.record_upgrade(wanted, ["kubernetes", "container_runtime"], record)
    differences = preparation.compare(wanted, record)["differences"]
    assert differences == ["/etc/hosts", "/usr/sbin/haproxy", "cluster_sysctls", "swap"]


def test_version_of_the_runtime_is_recorded_only_if_the_upgrade_has_applied_it(upgraded_host):
    state, record = upgraded_host
    state["/usr/bin/containerd"] = "2"
    wanted = json.dumps({**json.loads(UPGRADED), "cluster_container_runtime_version": "2.3.4"})
    preparation.record_upgrade(wanted, ["kubernetes"], record)
    differences = preparation.compare(wanted, record)["differences"]
    assert differences == ["/usr/bin/containerd", "cluster_container_runtime_version"]
    preparation.record_upgrade(wanted, ["container_runtime"], record)
    assert preparation.compare(wanted, record)["differences"] == []


def test_upgrade_gives_no_record_to_a_host_that_was_never_prepared(tmp_path):
    assert preparation.record_upgrade(UPGRADED, ["kubernetes"], f"{tmp_path}/prepared.json") == []
    assert list(tmp_path.iterdir()) == []
