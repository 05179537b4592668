# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Atomic writes of files, and secrets in memory instead of in files."""

from __future__ import annotations

import contextlib
import errno
import fcntl
import os
import shutil
import socket
import tempfile
from collections.abc import Iterable, Iterator, Mapping
from typing import BinaryIO

from .problems import Problem, Refusal

# The first words of files from this collection at paths where other programs may also write.
WRITTEN = "# Written by kubeadm.ha."
_VERSIONS = ".kubeadm-ha-versions"


def read_text(path: str) -> str | None:
    """Content of a text file, or None if it does not exist."""
    try:
        with open(path, encoding="utf-8", errors="replace") as stream:
            return stream.read()
    except (FileNotFoundError, NotADirectoryError):
        return None


def unreadable(error: OSError) -> str:
    """The message for a file from the user's settings that cannot be read."""
    return (
        f"{error.filename}: found no readable file ({error.strerror}), expected one [UnreadableFile]. Correct the path."
    )


def read_each(paths: Iterable[str]) -> dict[str, str | OSError]:
    """Content of each existing file, or the error."""
    found: dict[str, str | OSError] = {}
    for path in paths:
        if not os.path.lexists(path):
            continue
        try:
            text = read_text(path)
            found[path] = OSError(errno.ENOENT, "a link to nothing") if text is None else text
        except OSError as error:
            found[path] = error
    return found


def write_atomic(path: str, content: bytes, mode: int) -> None:
    """Replace ``path`` with a file with this content and mode. Also after a crash, the file is complete."""
    folder = os.path.dirname(path) or "."
    os.makedirs(folder, mode=0o755, exist_ok=True)
    # mkstemp creates the file with mode 0600, so other users can never read the content.
    handle, temporary = tempfile.mkstemp(dir=folder, prefix=f".{os.path.basename(path)}.")
    try:
        with os.fdopen(handle, "wb") as file, _renaming(file, temporary, path):
            file.write(content)
            os.fchmod(file.fileno(), mode)
    except OSError as error:
        error.filename = error.filename or path  # the error of a full disk names no file
        raise


@contextlib.contextmanager
def _renaming(file: BinaryIO, temporary: str, path: str) -> Iterator[None]:
    """After the block, write the open file to disk and rename it. After an error, delete it."""
    try:
        yield
        file.flush()
        os.fsync(file.fileno())
        os.replace(temporary, path)
    except BaseException:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(temporary)
        raise
    _sync_folder(os.path.dirname(path) or ".")


def write_together(folder: str, files: Mapping[str, tuple[bytes, int]]) -> None:
    """Replace existing files that need each other, such as a key and its certificate.

    Also after a crash, all of them are old or all are new. For a moment, the files are links through one link to a
    folder, and one rename changes this link. The kubelet updates volumes in the same way (atomic_writer.go).

    Args:
        folder: the folder of the files.
        files: content and mode by name.
    """
    finish_together(folder)
    versions = f"{folder}/{_VERSIONS}"
    try:
        for name, (content, mode) in files.items():
            with open(f"{folder}/{name}", "rb") as file:
                write_atomic(f"{versions}/old/{name}", file.read(), mode)
            write_atomic(f"{versions}/new/{name}", content, mode)
    except OSError:
        finish_together(folder)
        raise
    link_atomic(f"{versions}/current", "old")
    for name in files:
        link_atomic(f"{folder}/{name}", f"{_VERSIONS}/current/{name}")
    link_atomic(f"{versions}/current", "new")
    finish_together(folder)


def finish_together(folder: str) -> None:
    """Replace the links of ``write_together`` with their files, and delete the other version. It may have a key."""
    if not os.path.isdir(f"{folder}/{_VERSIONS}"):
        return
    for entry in list(os.scandir(folder)):
        if entry.is_symlink() and os.readlink(entry) == f"{_VERSIONS}/current/{entry.name}":
            os.replace(os.path.realpath(entry), entry)
    _sync_folder(folder)
    shutil.rmtree(f"{folder}/{_VERSIONS}")


def link_atomic(path: str, target: str) -> None:
    """Replace ``path`` with a symbolic link. The path exists at every moment."""
    with contextlib.suppress(FileNotFoundError):
        os.unlink(partial(path))
    os.symlink(target, partial(path))
    os.replace(partial(path), path)
    _sync_folder(os.path.dirname(path))


@contextlib.contextmanager
def replacing(path: str, folder_mode: int = 0o700) -> Iterator[BinaryIO]:
    """Yield a new file with mode 0600, and rename it to ``path`` if there was no error.

    Its temporary name is always the same, so the next run overwrites the file of a killed run.

    Args:
        path: the file.
        folder_mode: the mode of its folder, if it does not exist yet.

    Raises:
        Refusal: another run is writing it.
    """
    folder, part = os.path.dirname(path) or ".", partial(path)
    os.makedirs(folder, mode=folder_mode, exist_ok=True)
    with _locked(part, path) as file, _renaming(file, part, path):
        os.fchmod(file.fileno(), 0o600)
        file.truncate()
        yield file


def partial(path: str) -> str:
    """The temporary name of ``replacing`` for this file."""
    return os.path.join(os.path.dirname(path), f".{os.path.basename(path)}.part")


def _locked(part: str, path: str) -> BinaryIO:
    """Open and lock the temporary file."""
    while True:
        descriptor = os.open(part, os.O_CREAT | os.O_RDWR | os.O_NOFOLLOW | os.O_CLOEXEC, 0o600)
        file = open(descriptor, "r+b")  # noqa: SIM115, who calls closes it
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
            # The previous owner of the lock may have renamed the file.
            if os.path.samestat(os.fstat(descriptor), os.stat(part)):
                return file
        except FileNotFoundError:
            pass
        except BlockingIOError:
            file.close()
            found, action = "another run that writes it", "Wait for the other run. If it was killed, it ends by itself."
            raise Refusal([Problem(socket.gethostname(), path, found, "none", action, "AnotherRun")]) from None
        file.close()


def _sync_folder(folder: str) -> None:
    handle = os.open(folder, os.O_RDONLY | os.O_DIRECTORY)
    try:
        os.fsync(handle)
    finally:
        os.close(handle)


@contextlib.contextmanager
def secret_file(content: str) -> Iterator[tuple[str, int]]:
    """Write a secret to anonymous memory that other programs can open by path. It never is in a file or an argument.

    Yields:
        (path, descriptor): the path works in this process, and in a child that inherits the descriptor.
    """
    descriptor = os.memfd_create("kubeadm-ha", 0)
    try:
        os.write(descriptor, content.encode())
        yield f"/proc/self/fd/{descriptor}", descriptor
    finally:
        os.close(descriptor)


def find_program(name: str) -> str | None:
    """The path of a program. It can be in a folder that only root has in its search path."""
    return shutil.which(name, path=f"{os.environ.get('PATH', '')}:/usr/sbin:/sbin")
