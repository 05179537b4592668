# SPDX-License-Identifier: GPL-3.0-or-later
"""The links with which the kubelet's delay of a shutdown counts."""

import os

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._system import logind

pytestmark = pytest.mark.skipif(not os.path.isdir("/etc/apt"), reason="only for the Debian family")


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.setattr(logind, "FOLDER", str(tmp_path))
    return tmp_path


def apply(changes):
    for change in list(changes):
        change.apply()


def test_links_are_made_once_and_a_reset_removes_them(folder):
    apply(logind.changes())
    assert {path.name: os.readlink(path) for path in folder.iterdir()} == logind.LINKS
    assert not list(logind.changes())
    apply(logind.removal())
    assert not list(folder.iterdir())


def test_link_of_an_administrator_stays(folder):
    (folder / "unattended-upgrades-logind-maxdelay.conf").symlink_to(os.devnull)
    assert not [*logind.changes(), *logind.removal()]
