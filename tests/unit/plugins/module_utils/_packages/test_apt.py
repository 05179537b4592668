# SPDX-License-Identifier: GPL-3.0-or-later
"""The output of apt and dpkg is read, and their files are written."""

from __future__ import annotations

from ansible_collections.kubeadm.ha.plugins.module_utils._packages import apt

MADISON = """\
   kubeadm | 1.34.2-1.1 | https://pkgs.k8s.io/core:/stable:/v1.34/deb  Packages
   kubeadm | 1.34.1-1.1 | https://pkgs.k8s.io/core:/stable:/v1.34/deb  Packages
   kubeadm | 1.34.2-1.1 | https://pkgs.k8s.io/core:/stable:/v1.34/deb  Sources
cri-tools | 1.34.0-1.1 | https://pkgs.k8s.io/core:/stable:/v1.34/deb  Packages
"""
STATUS = """\
kubeadm\t1.34.2-1.1\thold\tinstalled
kubelet\t1.34.2-1.1\tinstall\thalf-configured
kubectl\t1.34.2-1.1\tdeinstall\tconfig-files
cri-tools\t\tunknown\tnot-installed
"""


def test_versions_in_repositories_are_read() -> None:
    assert apt.parse_madison(MADISON) == {"kubeadm": ["1.34.2-1.1", "1.34.1-1.1"], "cri-tools": ["1.34.0-1.1"]}
    assert apt.parse_madison("") == apt.parse_madison("N: Unable to locate package kubeadm\n") == {}


def test_status_of_installed_packages_is_read() -> None:
    assert apt.parse_status(STATUS) == {
        "kubeadm": apt.Installed("1.34.2-1.1", held=True, whole=True),
        "kubelet": apt.Installed("1.34.2-1.1", held=False, whole=False),
    }


def test_version_matches_with_any_package_revision() -> None:
    def satisfied(version: str, *, whole: bool = True) -> bool:
        return apt.is_satisfied(apt.Installed(version, held=False, whole=whole), "1.34.2-*")

    assert satisfied("1.34.2-1.1")
    assert satisfied("1.34.2-2.1")
    assert not satisfied("1.34.20-1.1")
    assert not satisfied("11.34.2-1.1")
    assert not satisfied("1.34.2-1.1", whole=False)
    assert not apt.is_satisfied(None, apt.ANY)


def test_name_of_a_key_file_depends_on_its_format() -> None:
    assert apt.key_file("k", b"-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nx") == "/etc/apt/keyrings/k.asc"
    assert apt.key_file("k", b"\x99\x01\x0d") == "/etc/apt/keyrings/k.gpg"


def test_preferences_pin_only_packages_with_a_version() -> None:
    text = apt.preferences({"kubelet": "1.34.2-*", "cri-tools": "*", "kubeadm": "1.34.2-*"})
    assert [line for line in text.splitlines() if line.startswith("Package")] == [
        "Package: kubeadm",
        "Package: kubelet",
    ]
    assert text.count("Pin: version 1.34.2-*\nPin-Priority: 1000\n") == 2
