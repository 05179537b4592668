# SPDX-License-Identifier: GPL-3.0-or-later
"""The folders in which a restore keeps the former data of etcd."""

import errno
import os
import re
from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import restore


@pytest.mark.parametrize("is_mount_point", [False, True])
def test_folders_of_the_same_second_are_all_kept_in_their_order(tmp_path, monkeypatch, is_mount_point):
    data_dir, rename = tmp_path / "etcd", os.rename

    def rename_within_the_mount(source, target):
        if Path(target).parent != data_dir:
            raise OSError(errno.EXDEV, os.strerror(errno.EXDEV))
        rename(source, target)

    if is_mount_point:
        monkeypatch.setattr(os, "rename", rename_within_the_mount)
    contents, kept = ["first", "second", "third"], []
    for content in contents:
        (data_dir / "work").mkdir(parents=True)
        (data_dir / "work/db").write_text(content)
        kept.append(restore.keep(str(data_dir / "work"), str(data_dir)))

    assert [Path(folder, "db").read_text() for folder in sorted(kept)] == contents
    separator = "/" if is_mount_point else "-"
    assert all(re.search(rf"/etcd{separator}before-\d{{8}}T\d{{6}}Z$", folder) for folder in kept)
