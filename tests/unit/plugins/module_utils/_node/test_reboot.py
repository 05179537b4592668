# SPDX-License-Identifier: GPL-3.0-or-later
"""The reasons for a reboot, and the updates of the operating system."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._node import reboot

APT = """\
Inst openssl [3.0.17-1] (3.0.18-1 Debian:12 [amd64])
Inst linux-image-6.1.0-42-amd64 (6.1.159-1 Debian:12 [amd64])
Inst linux-image-amd64 [6.1.148-1] (6.1.159-1 Debian:12 [amd64])
Inst containerd [1.6.20] (1.6.24 Debian:12 [amd64])
Inst runc [1.1.5+ds1-1] (1.1.5+ds1-1+deb12u1 Debian:12 [amd64])
Inst cri-o [1.36.1-1.1] (1.36.2-1.1 crio [amd64])
Inst kubelet [1.36.1-1.1] (1.36.2-1.1 k8s [amd64])
Conf openssl (3.0.18-1 Debian:12 [amd64])
"""
DNF = """\

openssl.x86_64          1:3.2.2-7.el9      baseos
containerd.io.x86_64    1.7.28-1.el9       docker
kernel.x86_64           5.14.0-611.el9     baseos
Obsoleting Packages
grub2-tools.x86_64      1:2.06-104.el9     baseos
"""


def test_updates_include_containerd_and_runc_but_not_kubernetes() -> None:
    assert [*reboot.updates_of_apt(APT)] == ["openssl", "linux-image-amd64", "containerd", "runc"]
    assert [*reboot.updates_of_dnf(DNF)] == ["openssl", "containerd.io", "kernel"]


@pytest.mark.parametrize(
    ("offered", "running", "left_out"),
    [
        ("1.7.28-1.el9", "1.6.20", {}),
        ("2.2.1-1.el9", "1.7.28", {"containerd.io": "2.2.1"}),
        ("3:2.2.1-1.el9", "2.1.0", {}),
        ("2.2.1-1.el9", "", {}),
    ],
)
def test_another_major_version_of_containerd_waits_for_an_upgrade(offered, running, left_out):
    assert reboot.major_upgrades({"containerd.io": offered, "runc": "9.0.0"}, running) == left_out


@pytest.mark.parametrize(
    ("installed", "newer"),
    [
        ([], ""),
        (["6.1.0-9-amd64", "6.1.0-40-amd64"], ""),
        (["6.1.0-42-amd64", "6.1.0-9-amd64"], "6.1.0-42-amd64"),
        (["5.10.0-99-amd64"], ""),
    ],
)
def test_newest_kernel_has_the_highest_version(installed: list[str], newer: str) -> None:
    assert reboot.newer_kernel("6.1.0-40-amd64", installed) == newer


def test_reasons_are_updated_packages_kernel_and_systemd(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def run(command: list[str]) -> tuple[int, str, str]:
        answers = {"show": "252.38-1~deb12u1\n", "--version": "systemd 252 (252.39-1~deb12u1)\n+PAM\n"}
        return 0, answers[command[1]], ""

    monkeypatch.setattr(reboot, "REQUIRED", str(tmp_path / "required"))
    monkeypatch.setattr(reboot, "REQUIRED_BY", str(tmp_path / "packages"))
    monkeypatch.setattr(reboot, "KERNELS", str(tmp_path / "vmlinuz-*"))
    assert reboot.reasons(run) == ["systemd 252.39-1~deb12u1 instead of 252.38-1~deb12u1"]
    (tmp_path / "required").touch()
    (tmp_path / "packages").write_text("libc6\nlibc6\n")
    (tmp_path / "vmlinuz-999.0").touch()
    found = reboot.reasons(run)
    assert found[0] == f"{tmp_path}/required (libc6)"
    assert found[1] == f"kernel 999.0 instead of {os.uname().release}"


def test_package_that_only_waits_for_its_configuration_is_found() -> None:
    assert reboot.unconfigured(f"{APT}Conf tzdata (2026a-1 Debian:12 [all])\n") == ["tzdata"]
