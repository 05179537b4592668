# SPDX-License-Identifier: GPL-3.0-or-later
"""Files with private keys that the documented commands leave in a clone get into no commit and no release."""

from __future__ import annotations

import shutil
import subprocess
import tarfile
from pathlib import Path

import pytest
from support import ROOT

FOLDERS = ("", "inventories/stacked/", "production/")
KEYS = {f"{folder}{name}" for folder in FOLDERS for name in ("kubeconfig", "alice.kubeconfig", "key.txt")}
SOURCES = {"README.md", "plugins/action/kubeconfigs.py", "plugins/module_utils/_kubernetes/kubeconfig.py"}


@pytest.fixture
def clone(tmp_path: Path) -> Path:
    folder = tmp_path / "clone"
    for name in KEYS | SOURCES:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).touch()
    for name in (".gitignore", "galaxy.yml"):
        shutil.copy(ROOT / name, folder)
    return folder


def output(folder: Path, *argv: str) -> str:
    return subprocess.run(argv, cwd=folder, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=True).stdout


def test_git_ignores_them(clone: Path) -> None:
    output(clone, "git", "init")
    assert {*output(clone, "git", "ls-files", "--others", "--exclude-standard").split()} & (KEYS | SOURCES) == SOURCES


def test_build_leaves_them_out(clone: Path, tmp_path: Path) -> None:
    output(clone, "ansible-galaxy", "collection", "build", "--output-path", str(tmp_path))
    with tarfile.open(next(tmp_path.glob("*.tar.gz"))) as archive:
        assert {*archive.getnames()} & (KEYS | SOURCES) == SOURCES
