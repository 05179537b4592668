# SPDX-License-Identifier: GPL-3.0-or-later
"""What a rehearsal reads in kubeadm's output, and what it finds on a host."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._rehearsal import causes, copies, subordinate_ids, writes

ERRORS_OF_1_34 = """W0106 05:00:00.000000 7 checks.go:1] something
\t[WARNING Swap]: swap is on
[preflight] Some fatal errors occurred:
\t[ERROR CoreDNSUnsupportedPlugins]: CoreDNS cannot migrate the following plugins:
[Plugin "template" is unsupported]
\t[ERROR Port-10250]: Port 10250 is in use
[preflight] If you know what you are doing, you can make a check non-fatal
error: error execution phase preflight: preflight checks failed
To see the stack trace of this error execute with --v=5 or higher
"""
needs_mounts = pytest.mark.skipif(
    not shutil.which("unshare") or subprocess.run(["unshare", "--mount", "true"], check=False).returncode != 0,
    reason="needs the right to mount",
)


def test_each_failed_check_is_a_problem_with_all_of_its_text() -> None:
    assert [(problem.subject, problem.found) for problem in causes.problems("kubeadm", ERRORS_OF_1_34)] == [
        (
            "kubeadm's check CoreDNSUnsupportedPlugins",
            'an error (CoreDNS cannot migrate the following plugins: [Plugin "template" is unsupported])',
        ),
        ("kubeadm's check Port-10250", "an error (Port 10250 is in use)"),
    ]


def test_another_error_comes_without_warnings_and_secrets() -> None:
    output = "\t[WARNING Swap]: on\nerror: wrong patch with password: hunter2hunter2\nTo see the stack trace of this"
    (problem,) = causes.problems("kubeadm upgrade", output)
    assert problem.found.startswith("an error (wrong patch with")
    assert "hunter2" not in problem.found and "stack" not in problem.found


@pytest.mark.parametrize(("count", "codes"), [(2**32 - 65536, ["SubordinateIDs"]), (2**32 - 2 * 65536, [])])
def test_the_range_of_the_kubelet_ends_before_the_last_id(count: int, codes: list[str]) -> None:
    found = subordinate_ids.judge(f"0: kubelet 65536 {count}\n", versions.parse("1.38.0"))
    assert [problem.code for problem in found] == codes


def test_new_files_and_folders_are_no_obstacle(tmp_path: Path) -> None:
    planned = writes.Writes([f"{tmp_path}/a"], [f"{tmp_path}/b/c"], {f"{tmp_path}/d/e": writes.SMALL_FILES})
    assert writes.obstacles(planned) == []


def test_folders_on_one_disk_share_its_room(tmp_path: Path) -> None:
    disk = os.statvfs(tmp_path)
    most = disk.f_bfree * disk.f_frsize * 2 // 3
    assert writes.obstacles(writes.Writes(folders={f"{tmp_path}/a": most})) == []
    (problem,) = writes.obstacles(writes.Writes(folders={f"{tmp_path}/a": most, f"{tmp_path}/b": most}))
    assert problem.code == "DiskSpace"


def test_a_file_in_the_place_of_a_folder_is_an_obstacle(tmp_path: Path) -> None:
    (tmp_path / "tmp").touch()
    (problem,) = writes.obstacles(writes.Writes(folders={f"{tmp_path}/tmp": 1}))
    assert (problem.subject, problem.code) == (f"{tmp_path}/tmp", "NotWritable")


@pytest.mark.parametrize("letter", "ia")
def test_an_attribute_of_a_file_is_an_obstacle(letter: str, tmp_path: Path) -> None:
    path = tmp_path / "file"
    path.touch()
    if not shutil.which("chattr") or subprocess.run(["chattr", f"+{letter}", path], check=False).returncode != 0:
        pytest.skip("needs the right to set attributes")
    try:
        (problem,) = writes.obstacles(writes.Writes(overwritten=[str(path)]))
    finally:
        subprocess.run(["chattr", f"-{letter}", path], check=True)
    assert f"chattr -{letter} {path}" in problem.action


@needs_mounts
def test_no_write_to_the_copies_reaches_the_host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    kubernetes, elsewhere = tmp_path / "kubernetes", tmp_path / "elsewhere"
    monkeypatch.setattr(constants, "KUBERNETES", str(kubernetes))
    monkeypatch.setattr(constants, "KUBELET", f"{tmp_path}/missing/kubelet")
    for folder in (kubernetes, elsewhere):
        folder.mkdir()
    (elsewhere / "ca.key").write_text("former")
    (kubernetes / "pki").symlink_to(elsewhere)
    before = sorted(tmp_path.rglob("*"))
    with copies.of_kubeadm_folders():
        assert (kubernetes / "pki/ca.key").read_text() == "former"
        subprocess.run(f"echo new | tee {kubernetes}/pki/ca.key {constants.KUBELET}/file", shell=True, check=True)
    assert (elsewhere / "ca.key").read_text() == "former"
    assert sorted(tmp_path.rglob("*")) == before
