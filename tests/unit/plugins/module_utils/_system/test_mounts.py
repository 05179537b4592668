# SPDX-License-Identifier: GPL-3.0-or-later
"""Folders are emptied, but mounted file systems in them stay mounted."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._system import mounts

# Format: proc(5).
LINE = "36 35 98:0 / {} rw,noatime master:1 - ext3 /dev/root rw\n"


def mountinfo(*points: object) -> str:
    return "".join(LINE.format(str(point).replace(" ", "\\040")) for point in points)


def test_inner_mounts_come_first() -> None:
    text = mountinfo(
        "/", "/var/lib/kubelet", "/var/lib/kubelet/pods/a b", "/var/lib/kubelet/pods/a b/c", "/var/lib/kube"
    )
    assert mounts.below("/var/lib/kubelet", text) == ["/var/lib/kubelet/pods/a b/c", "/var/lib/kubelet/pods/a b"]


def test_folder_that_is_mounted_twice_is_listed_twice() -> None:
    assert mounts.below("/a", mountinfo("/a/b", "/a/b")) == ["/a/b", "/a/b"]


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    (tmp_path / "data" / "member" / "wal").mkdir(parents=True)
    (tmp_path / "data" / "member" / "wal" / "1.wal").write_text("log")
    (tmp_path / "data" / "lost+found").mkdir()
    (tmp_path / "data" / "dangling").symlink_to("nowhere")
    (tmp_path / "elsewhere").mkdir()
    (tmp_path / "elsewhere" / "kept").write_text("kept")
    (tmp_path / "data" / "link").symlink_to(tmp_path / "elsewhere")
    return tmp_path / "data"


def test_emptied_folder_stays_and_links_are_not_followed(folder: Path) -> None:
    assert mounts.content(str(folder)) == ["dangling", "link", "member"]
    mounts.empty(str(folder))
    assert sorted(path.name for path in folder.iterdir()) == ["lost+found"]
    assert mounts.content(str(folder)) == []
    assert (folder.parent / "elsewhere" / "kept").read_text() == "kept"


def test_folder_can_be_a_link(folder: Path) -> None:
    (folder.parent / "way").symlink_to(folder)
    mounts.empty(str(folder.parent / "way"))
    assert (folder.parent / "way").is_symlink()
    assert mounts.content(str(folder)) == []


def test_mounted_folders_stay(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(mounts, "below", lambda _folder: [str(folder / "member" / "wal")])
    assert "member" in mounts.content(str(folder))
    mounts.empty(str(folder))
    assert list((folder / "member" / "wal").iterdir()) == []
    assert mounts.content(str(folder)) == []


def test_missing_folder_counts_as_empty(tmp_path: Path) -> None:
    assert mounts.content(str(tmp_path / "none")) == []
    mounts.empty(str(tmp_path / "none"))
    (tmp_path / "file").write_text("")
    assert mounts.content(str(tmp_path / "file")) == []
