# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let programs work on copies of kubeadm's folders, which only this process and its children see.

The copies have keys. They are in the memory of a mount namespace, so they vanish even if the process is killed.
"""

from __future__ import annotations

import contextlib
import ctypes
import os
import subprocess
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path

from .._common import constants

KUBEADM_TMP = f"{constants.KUBERNETES}/tmp"
_CLONE_NEWNS = 0x20000
_LARGEST_BYTES = 1 << 20  # larger files are logs and backups, which kubeadm does not read


@contextlib.contextmanager
def of_kubeadm_folders(others: Iterable[str] = ()) -> Iterator[None]:
    """In this block, the folders of Kubernetes and of the kubelet, and these others, are copies."""
    contents = {
        constants.KUBERNETES: _read(constants.KUBERNETES, enters=lambda path: path != KUBEADM_TMP),
        constants.KUBELET: _read(constants.KUBELET, enters=lambda path: path == f"{constants.KUBELET}/pki"),
    }
    for folder in others:
        if not Path(folder).is_relative_to(constants.KUBERNETES):
            contents[folder] = _read(folder, enters=lambda _path: True)
    with _existing(contents), _own_mounts():
        for folder, files in sorted(contents.items()):
            os.makedirs(folder, exist_ok=True)
            _mount("-t", "tmpfs", "-o", "mode=0700", "kubeadm-ha", folder)
            for path, content in files.items():
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_bytes(content)
        yield


def _read(folder: str, enters: Callable[[str], bool]) -> dict[Path, bytes]:
    """Return the files below a folder. Links become files, or kubeadm would write to the originals through them."""
    files = {}
    for parent, subfolders, names in os.walk(folder, followlinks=True):
        subfolders[:] = [name for name in subfolders if enters(f"{parent}/{name}")]
        for path in (Path(parent, name) for name in names):
            with contextlib.suppress(FileNotFoundError):  # the kubelet replaces its files at any time
                if path.is_file() and path.stat().st_size <= _LARGEST_BYTES:
                    files[path] = path.read_bytes()
    return files


@contextlib.contextmanager
def _existing(folders: Iterable[str]) -> Iterator[None]:
    """A mount needs its folder. Those that a new host lacks exist only in this block."""
    missing = sorted({path for folder in map(Path, folders) for path in (folder, *folder.parents) if not path.exists()})
    try:
        for path in missing:
            path.mkdir()
        yield
    finally:
        for path in reversed(missing):
            with contextlib.suppress(OSError):
                path.rmdir()


@contextlib.contextmanager
def _own_mounts() -> Iterator[None]:
    libc = ctypes.CDLL(None, use_errno=True)  # os has these calls only since Python 3.12
    working_folder = os.getcwd()
    with open("/proc/self/ns/mnt", "rb") as of_host:
        _expect_success(libc.unshare(_CLONE_NEWNS), "unshare")
        try:
            _mount("--make-rslave", "/")  # otherwise the host would get the next mounts, too
            yield
        finally:
            _expect_success(libc.setns(of_host.fileno(), _CLONE_NEWNS), "setns")
            os.chdir(working_folder)


def _expect_success(result: int, call: str) -> None:
    if result != 0:
        raise OSError(ctypes.get_errno(), f"{call}: {os.strerror(ctypes.get_errno())}")


def _mount(*arguments: str) -> None:
    # pylint: disable-next=ansible-bad-function  # run_command needs the module
    process = subprocess.run(["mount", "--no-mtab", *arguments], capture_output=True, text=True, check=False)
    if process.returncode != 0:
        raise OSError(process.stderr.strip())
