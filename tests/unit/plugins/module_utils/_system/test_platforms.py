# SPDX-License-Identifier: GPL-3.0-or-later
"""The package with the modules of the running kernel."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._system import platforms


@pytest.mark.parametrize(
    ("release", "lacks"),
    [
        ("6.12.0-124.52.2.el10_1.x86_64", True),
        ("6.12.0-55.el10.aarch64", True),
        ("6.12.0-100.28.2.el10uek.x86_64", False),
        ("5.14.0-503.el9.x86_64", False),
        ("6.12.48+deb13-amd64", False),
    ],
)
def test_only_red_hat_10_needs_one(release: str, lacks: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("platform.release", lambda: release)
    assert platforms.kernel_packages(str(tmp_path)) == [f"kernel-modules-extra-{release}"] * lacks
    folder = tmp_path / "lib/modules" / release / "kernel/net/bridge"
    folder.mkdir(parents=True)
    (folder / "br_netfilter.ko.xz").touch()
    assert platforms.kernel_packages(str(tmp_path)) == []
