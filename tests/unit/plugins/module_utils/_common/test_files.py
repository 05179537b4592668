# SPDX-License-Identifier: GPL-3.0-or-later
"""Files are written completely or not at all. Secret files are never readable by other users."""

from __future__ import annotations

import contextlib
import fcntl
import itertools
import os
import resource
import stat
import subprocess
import sys
from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import files
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal


def mode_of(path: str | Path) -> int:
    return stat.S_IMODE(os.stat(path).st_mode)


@pytest.mark.parametrize("umask", [0o000, 0o022, 0o077])
@pytest.mark.parametrize("mode", [0o600, 0o644, 0o755])
def test_write_atomic_sets_content_and_mode_with_any_umask(tmp_path: Path, umask: int, mode: int) -> None:
    path = tmp_path / "file"
    before = os.umask(umask)
    try:
        files.write_atomic(str(path), b"\x00new\n", mode)
    finally:
        os.umask(before)
    assert (path.read_bytes(), mode_of(path)) == (b"\x00new\n", mode)
    assert os.listdir(tmp_path) == ["file"]


def test_write_atomic_never_lets_others_read_a_secret(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    modes = []

    def watched(handle: int, *arguments: object, **options: object) -> object:
        modes.append(stat.S_IMODE(os.fstat(handle).st_mode))
        return real(handle, *arguments, **options)  # type: ignore[call-overload]

    real = os.fdopen
    monkeypatch.setattr(files.os, "fdopen", watched)
    files.write_atomic(str(tmp_path / "secret"), b"secret", 0o600)
    assert modes == [0o600]


def test_write_atomic_sets_the_mode_before_the_name(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    modes = []

    def watched(source: str, target: str) -> None:
        modes.append((mode_of(source), os.path.getsize(source)))
        real(source, target)

    real = os.replace
    monkeypatch.setattr(files.os, "replace", watched)
    files.write_atomic(str(tmp_path / "file"), b"whole", 0o640)
    assert modes == [(0o640, 5)]


def test_write_atomic_replaces_content_and_mode(tmp_path: Path) -> None:
    path = tmp_path / "file"
    path.write_text("old", encoding="ascii")
    path.chmod(0o666)
    files.write_atomic(str(path), b"new", 0o600)
    assert (path.read_bytes(), mode_of(path)) == (b"new", 0o600)


@pytest.mark.parametrize("call", ["replace", "fsync", "fchmod"])
def test_write_atomic_keeps_the_old_file_after_an_error(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, call: str
) -> None:
    def fail(*_arguments: object) -> None:
        raise OSError(28, "No space left on device")

    path = tmp_path / "file"
    path.write_text("old", encoding="ascii")
    monkeypatch.setattr(files.os, call, fail)
    with pytest.raises(OSError, match="No space left"):
        files.write_atomic(str(path), b"new", 0o600)
    assert os.listdir(tmp_path) == ["file"]
    assert path.read_text(encoding="ascii") == "old"


def test_write_atomic_leaves_no_file_after_an_interruption(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def interrupt(*_arguments: object) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr(files.os, "fsync", interrupt)
    with pytest.raises(KeyboardInterrupt):
        files.write_atomic(str(tmp_path / "file"), b"new", 0o600)
    assert os.listdir(tmp_path) == []


def test_write_atomic_creates_missing_folders(tmp_path: Path) -> None:
    files.write_atomic(str(tmp_path / "a" / "b" / "file"), b"x", 0o600)
    assert (tmp_path / "a" / "b" / "file").read_bytes() == b"x"


def test_write_atomic_accepts_a_name_without_a_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    files.write_atomic("file", b"x", 0o600)
    assert (tmp_path / "file").read_bytes() == b"x"


def write_pair(folder: Path, content: bytes, renames: int = -1) -> None:
    """Write a key and its certificate. Stop after this number of renames, as after a power failure."""
    rename, count = os.replace, itertools.count()

    def rename_or_stop(*paths: str) -> None:
        if next(count) == renames:
            raise SystemExit
        rename(*paths)

    with pytest.MonkeyPatch.context() as patch, contextlib.suppress(SystemExit):
        patch.setattr(os, "replace", rename_or_stop)
        files.write_together(str(folder), {"server.key": (content, 0o600), "server.crt": (content, 0o644)})


@pytest.mark.parametrize("first", range(11))
@pytest.mark.parametrize("second", range(0, 13, 2))
def test_key_and_certificate_match_after_any_interruptions(tmp_path: Path, first: int, second: int) -> None:
    key, certificate = tmp_path / "server.key", tmp_path / "server.crt"
    for path in (key, certificate):
        path.write_bytes(b"old")
    for content, renames in ((b"first", first), (b"second", second), (b"last", -1)):
        write_pair(tmp_path, content, renames)
        assert key.read_bytes() == certificate.read_bytes()
    assert key.read_bytes() == b"last"
    assert {path: mode_of(path) for path in tmp_path.iterdir()} == {key: 0o600, certificate: 0o644}


@pytest.mark.parametrize("renames", range(11))
def test_no_other_key_stays_after_an_interruption(tmp_path: Path, renames: int) -> None:
    pair = {tmp_path / "server.key", tmp_path / "server.crt"}
    for path in pair:
        path.write_bytes(b"old")
    write_pair(tmp_path, b"new", renames)
    files.finish_together(str(tmp_path))
    assert {path for path in tmp_path.rglob("*") if not path.is_symlink()} == pair
    assert len({path.read_bytes() for path in pair}) == 1


def test_files_that_need_each_other_stay_if_one_is_missing(tmp_path: Path) -> None:
    (tmp_path / "server.key").write_bytes(b"old")
    with pytest.raises(FileNotFoundError):
        write_pair(tmp_path, b"new")
    assert (tmp_path / "server.key").read_bytes() == b"old"
    assert os.listdir(tmp_path) == ["server.key"]


def test_file_is_on_disk_before_it_replaces_another(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    calls = []
    monkeypatch.setattr(os, "fsync", lambda _descriptor: calls.append("fsync"))
    monkeypatch.setattr(os, "replace", lambda *_paths: calls.append("replace"))
    files.write_atomic(str(tmp_path / "server.key"), b"key", 0o600)
    assert calls == ["fsync", "replace", "fsync"]  # the last one is for the folder


def test_read_text_returns_none_without_a_file(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("text", encoding="ascii")
    assert files.read_text(str(tmp_path / "file")) == "text"
    assert files.read_text(str(tmp_path / "none")) is None
    assert files.read_text(str(tmp_path / "file" / "below")) is None


def test_read_text_accepts_invalid_utf8(tmp_path: Path) -> None:
    (tmp_path / "file").write_bytes(b"a\xffb")
    assert files.read_text(str(tmp_path / "file")) == "a\ufffdb"


def test_secret_file_can_be_read_by_a_child_process() -> None:
    secret = "sécret " * 50_000
    with files.secret_file(secret) as (path, descriptor):
        child = "import sys; sys.stdout.buffer.write(open(sys.argv[1], 'rb').read())"
        for _twice in range(2):
            done = subprocess.run(
                [sys.executable, "-c", child, path], pass_fds=[descriptor], stdout=subprocess.PIPE, check=True
            )
            assert done.stdout.decode() == secret


def test_secret_file_is_only_in_memory() -> None:
    with files.secret_file("secret") as (path, descriptor):
        assert os.readlink(path).startswith("/memfd:")
        assert os.fstat(descriptor).st_nlink == 0
        assert Path(path).read_text(encoding="ascii") == "secret"


def test_secret_file_is_removed_also_after_an_error() -> None:
    with pytest.raises(ValueError, match="kubeadm failed"), files.secret_file("secret") as (path, descriptor):
        raise ValueError("kubeadm failed")
    with pytest.raises(OSError, match="Bad file descriptor"):
        os.fstat(descriptor)
    assert not os.path.exists(path)


def test_replacing_writes_a_complete_file_or_keeps_the_old_one(tmp_path: Path) -> None:
    path = tmp_path / "new" / "file"
    with files.replacing(str(path)) as file:
        file.write(b"one")
        assert not path.exists()
        assert mode_of(files.partial(str(path))) == 0o600
    assert (path.read_bytes(), mode_of(path), mode_of(path.parent)) == (b"one", 0o600, 0o700)
    with pytest.raises(RuntimeError), files.replacing(str(path)) as file:
        file.write(b"two")
        raise RuntimeError
    assert path.read_bytes() == b"one"
    assert os.listdir(path.parent) == ["file"]


def test_replacing_overwrites_the_file_of_a_killed_run(tmp_path: Path) -> None:
    path = str(tmp_path / "file")
    Path(files.partial(path)).write_bytes(b"the longer data of another run")
    os.chmod(files.partial(path), 0o644)
    with files.replacing(path) as file:
        assert mode_of(files.partial(path)) == 0o600
        file.write(b"new")
    assert Path(path).read_bytes() == b"new"
    assert os.listdir(tmp_path) == ["file"]


def test_replacing_allows_only_one_writer(tmp_path: Path) -> None:
    path = str(tmp_path / "file")
    with files.replacing(path) as first:
        first.write(b"first")
        with pytest.raises(Refusal, match="AnotherRun"):  # noqa: SIM117
            with files.replacing(path):
                pass
    with files.replacing(path) as second:
        second.write(b"second")
    assert Path(path).read_bytes() == b"second"


def test_replacing_does_not_follow_a_link(tmp_path: Path) -> None:
    """Otherwise, a user who can write to the folder could choose a file that root overwrites."""
    target, path = tmp_path / "target", str(tmp_path / "file")
    target.write_bytes(b"precious")
    os.symlink(target, files.partial(path))
    with pytest.raises(OSError, match="symbolic links"), files.replacing(path):
        pass
    assert target.read_bytes() == b"precious"


def test_replacing_does_not_overwrite_a_file_that_another_run_has_just_finished(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    path, lock = tmp_path / "file", fcntl.flock
    part = Path(files.partial(str(path)))
    part.write_bytes(b"finished by another")
    locked = []

    def finish_first(descriptor: int, operation: int) -> None:
        """Finish the file after it is opened, and before it is locked."""
        if not locked:
            part.rename(path)
        locked.append(descriptor)
        lock(descriptor, operation)

    monkeypatch.setattr(fcntl, "flock", finish_first)
    with files.replacing(str(path)):
        assert path.read_bytes() == b"finished by another"
    assert len(locked) == 2


def test_failed_write_names_its_file_and_leaves_nothing(tmp_path):
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (1, limits[1]))
    try:
        with pytest.raises(OSError, match="config.yaml"):
            files.write_atomic(str(tmp_path / "config.yaml"), b"content", 0o644)
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)
    assert list(tmp_path.iterdir()) == []
