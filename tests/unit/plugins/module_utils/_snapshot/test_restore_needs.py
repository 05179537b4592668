# SPDX-License-Identifier: GPL-3.0-or-later
"""A snapshot warns if its restore would lack space."""

import shutil

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import restore_needs


@pytest.fixture
def database(tmp_path, monkeypatch):
    manifest = tmp_path / "etcd.yaml"
    manifest.write_text(f"spec:\n  containers:\n  - command:\n    - etcd\n    - --data-dir={tmp_path}\n")
    monkeypatch.setattr(constants, "ETCD_MANIFEST", str(manifest))
    (tmp_path / "member/snap").mkdir(parents=True)
    return tmp_path / "member/snap/db"


def test_warns_if_the_disk_has_no_room_for_two_more_copies(database, tmp_path):
    with database.open("wb") as sparse:
        sparse.truncate(shutil.disk_usage(tmp_path).free * 2 // 3)
    (problem,) = restore_needs.missing("etcd1")
    assert (problem.host, problem.subject, problem.code) == ("etcd1", str(tmp_path), "DiskSpace")


def test_small_database_and_host_without_data_get_no_warning(database):
    assert restore_needs.missing("etcd1") == []
    database.write_bytes(b"data")
    assert restore_needs.missing("etcd1") == []
