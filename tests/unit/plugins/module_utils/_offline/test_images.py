# SPDX-License-Identifier: GPL-3.0-or-later
"""An archive lists all platforms of its image, and has the content of one."""

from __future__ import annotations

import os
import subprocess
from types import SimpleNamespace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._offline import images
from ansible_collections.kubeadm.ha.plugins.module_utils._system import platforms


def run(argv):
    done = subprocess.run(argv, capture_output=True, text=True, check=False)
    return done.returncode, done.stdout, done.stderr


@pytest.mark.parametrize("accepted", ["--platform=linux/arm64", "*.tar"])
def test_run_and_timer_import_with_or_without_the_platform(tmp_path, monkeypatch, accepted):
    (tmp_path / "ctr").write_text(f'#!/bin/sh\n[ "$4" != import ] || case $5 in {accepted}) ;; *) exit 1;; esac\n')
    (tmp_path / "ctr").chmod(0o755)
    (tmp_path / "sent").touch()
    monkeypatch.setattr(images.runtime_releases, "PATH", f"{tmp_path}:{os.defpath}")
    monkeypatch.setattr(images, "FOLDER", str(tmp_path))
    monkeypatch.setattr(images, "PROGRAM", f"{tmp_path}/restore")
    monkeypatch.setattr(images, "_FILES", {})
    monkeypatch.setattr(platforms, "architecture", lambda: "arm64")
    monkeypatch.setattr(os, "chown", lambda *_: None)
    module = SimpleNamespace(run_command=run, sha256=lambda _path: "", atomic_move=os.rename)
    store = images.Images(module, f"{tmp_path}/socket")
    assert store.keep({"key": "a", "names": ["a@sha256:1"], "archive": f"{tmp_path}/sent", "sha256": ""})
    next(store.guard()).apply()
    assert store.restore() == []
