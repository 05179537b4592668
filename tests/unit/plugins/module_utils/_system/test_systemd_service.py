# SPDX-License-Identifier: GPL-3.0-or-later
"""A service restarts if its files have changed. If it does not start, it gets its old files back."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import time
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._system.systemd import Service, ServiceFailed


class Host:
    """A host with one service, which does not start if its file contains "broken"."""

    def __init__(self, file: Path, *, check_mode: bool = False, active: bool = True, exists: bool = True) -> None:
        self.file = file
        self.check_mode = check_mode
        self.active = active
        self.exists = exists
        self.started = time.monotonic() - 60
        self.runs = self.read()
        self.commands: list[str] = []
        self.pid = 0

    def read(self) -> str | None:
        return self.file.read_text() if self.file.exists() else None

    def get_bin_path(self, name: str) -> str | None:
        return f"/usr/bin/{name}" if name != "missing" else None

    def run_command(self, argv: list[str]) -> tuple[int, str, str]:
        if argv[:2] == ["systemctl", "show"]:
            states = {
                "LoadState": "loaded" if self.exists else "not-found",
                "ActiveState": "active" if self.active else "inactive",
                "UnitFileState": "enabled",
                "NeedDaemonReload": "no",
                "StateChangeTimestampMonotonic": int(self.started * 1e6),
                "MainPID": self.pid,
            }
            return 0, "".join(f"{name}={value}\n" for name, value in states.items()), ""
        if argv[0] == "accept":
            os.kill(os.getpid(), signal.SIGTERM)  # like keepalived, which sends the signal to its process group
            return 0, "", ""
        if argv[0] == "refuse":
            return 1, "", f"line 1 of {Path(argv[1]).read_text()!r}"
        if argv[0] == "journalctl":
            return 0, "the last words", ""
        self.commands.append(" ".join(argv))
        if argv[:1] == ["systemctl"] and argv[1] in ("start", "restart", "reload"):
            self.started, self.runs = time.monotonic(), self.read()
            self.active = self.runs != "broken"
            return (0, "", "") if self.active else (1, "", "Job failed.")
        return 0, "", ""


@pytest.fixture
def file(tmp_path: Path) -> Path:
    path = tmp_path / "service.conf"
    path.write_text("old")
    os.utime(path, (0, time.time() - 600))
    return path


def service(host: Any) -> Service:
    return Service(host, "x.service")


def test_changed_file_restarts_the_service(file: Path) -> None:
    host = Host(file)
    made = service(host)
    made.write(str(file), "new")
    made.settle()
    assert host.runs == "new"
    assert made.actions == [f"write {file}", "restart x.service"]
    assert made.diffs[0]["after"] == "new\n"


def test_unchanged_file_causes_no_restart(file: Path) -> None:
    host = Host(file)
    made = service(host)
    made.write(str(file), "old")
    made.settle(enabled=True, started=True)
    assert (made.actions, host.commands) == ([], [])


def test_file_that_the_service_reads_later_causes_no_restart(file: Path, tmp_path: Path) -> None:
    host = Host(file)
    made = service(host)
    made.write(str(file), "old")
    made.write(str(tmp_path / "other"), "new", read_at_start=False)
    made.settle()
    assert (made.actions, host.commands) == ([f"write {tmp_path / 'other'}"], [])


def test_changed_file_of_others_restarts_the_service(file: Path, tmp_path: Path) -> None:
    host = Host(file)
    made = service(host)
    made.write(str(file), "old")
    (tmp_path / "drop-in").write_text("new")
    made.reads([str(tmp_path / "drop-in")])
    made.settle()
    assert made.actions == ["restart x.service"]


def test_next_run_restarts_the_service_if_the_last_one_was_killed(file: Path) -> None:
    host = Host(file)
    file.write_text("new")
    made = service(host)
    made.write(str(file), "new")
    made.settle()
    assert host.runs == "new"
    assert made.actions == ["restart x.service"]


def test_check_mode_lists_all_actions_and_changes_nothing(file: Path) -> None:
    host = Host(file, check_mode=True)
    made = service(host)
    made.write(str(file), "new", validate=["missing", "%s"])
    made.remove(str(file))
    made.settle()
    assert made.actions == [f"write {file}", f"remove {file}", "restart x.service"]
    assert (file.read_text(), host.commands) == ("old", [])


def test_invalid_file_is_not_written(file: Path) -> None:
    made = service(Host(file))
    with pytest.raises(ServiceFailed, match=r"service.conf: found .*\[InvalidConfiguration\].*: line 1 of 'new'"):
        made.write(str(file), "new", validate=["refuse", "%s"])
    assert (file.read_text(), made.actions) == ("old", [])


def test_unknown_unit_is_an_error(file: Path) -> None:
    with pytest.raises(ServiceFailed, match="MissingUnit"):
        service(Host(file, exists=False)).settle()


@pytest.mark.parametrize("before", ["old", None])
def test_service_that_does_not_start_gets_its_old_files_back(file: Path, tmp_path: Path, before: str | None) -> None:
    if before is None:
        file.unlink()
    gone = tmp_path / "gone.conf"
    gone.write_text("stays")
    host = Host(file)
    made = service(host)
    made.write(str(file), "broken")
    made.remove(str(gone))
    with pytest.raises(
        ServiceFailed, match=r"(?s)could not restart x\.service \(Job failed\.\).*\[ServiceFailed\].*the last words"
    ):
        made.settle()
    assert made.roll_back()
    assert (host.read(), gone.read_text(), host.active, host.runs) == (before, "stays", True, before)


def test_roll_back_without_changes_does_nothing(file: Path) -> None:
    host = Host(file)
    assert not service(host).roll_back()
    assert host.commands == []


def test_signal_of_the_validation_command_is_ignored(file: Path) -> None:
    before = signal.getsignal(signal.SIGTERM)
    made = service(Host(file))
    made.write(str(file), "new", validate=["accept", "%s"])
    assert file.read_text() == "new"
    assert signal.getsignal(signal.SIGTERM) == before


def test_secret_file_is_only_for_root_and_not_in_diffs(file: Path, tmp_path: Path) -> None:
    secret = tmp_path / "secret"
    host = Host(file)
    for content, action in (("first", "write"), ("second", "write"), ("", "remove")):
        made = service(host)
        made.write_secret(str(secret), content)
        made.settle(on_change="reload")
        assert made.actions == [f"{action} {secret}", "reload x.service"]
        assert not any("first" in text or "second" in text for diff in made.diffs for text in diff.values())
        assert made.diffs[0]["before"] != made.diffs[0]["after"]
        if content:
            assert (secret.read_text(), secret.stat().st_mode & 0o777) == (content, 0o600)
    assert not secret.exists()


@pytest.mark.parametrize("content", ["same", ""])
def test_unchanged_secret_file_causes_no_restart(file: Path, tmp_path: Path, content: str) -> None:
    secret = tmp_path / "secret"
    if content:
        secret.write_text(content)
        secret.chmod(0o600)
        os.utime(secret, (0, time.time() - 600))
    host = Host(file)
    made = service(host)
    made.write_secret(str(secret), content)
    made.settle()
    assert (made.actions, host.commands) == ([], [])


def test_next_run_restarts_the_service_after_a_new_secret(file: Path, tmp_path: Path) -> None:
    (tmp_path / "secret").write_text("new")
    (tmp_path / "secret").chmod(0o600)
    made = service(Host(file))
    made.write_secret(str(tmp_path / "secret"), "new")
    made.settle()
    assert made.actions == ["restart x.service"]


def test_file_with_a_secret_is_only_for_root_and_not_in_diffs(file: Path) -> None:
    made = service(Host(file))
    made.write(str(file), "password: new", secret=True)
    assert file.stat().st_mode & 0o777 == 0o600
    made.write(str(file), "no secret")
    assert "password" not in repr(made.diffs)


def test_secret_file_that_others_can_read_gets_another_mode(file: Path) -> None:
    file.chmod(0o644)
    made = service(Host(file))
    made.write(str(file), "old", secret=True)
    assert file.stat().st_mode & 0o777 == 0o600
    assert made.actions == [f"hide {file}"]
    made = service(Host(file))
    made.write(str(file), "old", secret=True)
    assert made.actions == []


def test_secret_file_gets_its_old_content_back(file: Path) -> None:
    made = service(Host(file))
    made.write_secret(str(file), "new")
    made.roll_back()
    assert file.read_text() == "old"
    assert file.stat().st_mode & 0o777 == 0o600


@pytest.mark.parametrize("follows", [True, False])
def test_restarts_for_a_new_program_only_if_it_should(file: Path, tmp_path: Path, follows: bool) -> None:
    program, host = tmp_path / "program", Host(file)
    shutil.copy(shutil.which("sleep") or "", program)
    with subprocess.Popen([program, "60"]) as process:
        try:
            host.pid = process.pid
            made = service(host)
            made.settle(follows_program=follows)
            assert made.actions == []
            shutil.copy(program, tmp_path / "new")
            (tmp_path / "new").replace(program)
            made.settle(follows_program=follows)
            assert made.actions == (["restart x.service"] if follows else [])
        finally:
            process.kill()
