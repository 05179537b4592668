# SPDX-License-Identifier: GPL-3.0-or-later
"""Searches files, disks and journals for secrets, and checks who can read the files that may contain them."""

from __future__ import annotations

import contextlib
import os
import re
import stat
import subprocess
from collections.abc import Iterable, Iterator
from pathlib import Path

from .sampler import roots
from .shapes import Known

# Folders of a host that may contain secrets: kubeadm's files, and backups.
ALLOWED = ("etc/kubernetes", "var/backups/kubeadm.ha")
JOURNAL = "var/log/journal"
# Only package installations write to these folders.
INSTALLED = ("usr", "opt", "var/cache", "var/lib/apt", "var/lib/dpkg")
# Not searched: mounted root folders and networks of containers, git's data, and administrators' kubeconfigs.
FOREIGN = ("--exclude-dir=rootfs", "--exclude-dir=netns", "--exclude-dir=.git", "--exclude-dir=.kube")
FOREIGN += ("--exclude-dir=cgroup", "--exclude-dir=cgroupv2")  # Calico and Cilium mount the control groups in /run
FOREIGN += ("--devices=skip", "--directories=recurse")
AT_ONCE = 2000
GREP_SECONDS = 300

_HIT = re.compile(rb"([^\0\n]+)\0(\d+):([^\n]+)\n")
_HOLDS_KEY = re.compile(rb"PRIVATE KEY-----|client-key-data: *\S")


def files(known: Known, paths: Iterable[Path]) -> dict[str, str]:
    """Search files and folders. Return the first position of each secret, by file and label.

    Raises:
        RuntimeError: the search itself failed.
    """
    found: dict[str, str] = {}
    listed = [str(path) for path in paths if os.path.lexists(path)]
    patterns = b"\n".join(known.labels)
    for start in range(0, len(listed) if patterns else 0, AT_ONCE):
        for path, offset, piece in _hits(patterns, listed[start : start + AT_ONCE]):
            place = f"{path.decode()}: {known.labels.get(piece, 'a secret')}"
            found.setdefault(place, f"at byte {int(offset)}")
    return found


def _hits(patterns: bytes, paths: list[str]) -> list[tuple[bytes, bytes, bytes]]:
    """Path, offset and matched piece of each finding.

    grep can hang on a file that disappears while grep reads it. After a timeout, each half of the paths is searched.
    """
    try:
        done = subprocess.run(
            ["grep", "-aobHZF", *FOREIGN, "--file=-", "--", *paths],
            input=patterns,
            capture_output=True,
            env={**os.environ, "LC_ALL": "C"},
            check=False,
            timeout=GREP_SECONDS,
        )
    except subprocess.TimeoutExpired:
        there = [path for path in paths if os.path.lexists(path)]
        if len(there) < 2 and there == paths:
            raise
        half = len(there) // 2
        return [hit for part in (there[:half], there[half:]) if part for hit in _hits(patterns, part)]
    wrong = [line for line in done.stderr.decode().splitlines() if not line.endswith("No such file or directory")]
    if wrong:
        raise RuntimeError("\n".join(wrong[:5]))
    return _HIT.findall(done.stdout)


def changed_since(folder: Path, moment: float, excluded: Iterable[Path]) -> Iterator[Path]:
    """Files that changed since a moment, without those in the excluded folders."""
    left_out = {str(path) for path in excluded}
    for place, folders, names in os.walk(folder):
        folders[:] = [name for name in folders if os.path.join(place, name) not in left_out]
        for name in names:
            with contextlib.suppress(OSError):
                state = os.lstat(os.path.join(place, name))
                if stat.S_ISREG(state.st_mode) and state.st_mtime >= moment:
                    yield Path(place, name)


def disks(state: Path) -> Iterator[Path]:
    """Paths on the hosts' disks, without programs and places that may contain secrets. Includes powered-off hosts."""
    for folder in sorted((state / "hosts").glob("*")):
        out = {folder / "upper" / place for place in (*ALLOWED, *INSTALLED, JOURNAL)} | {folder / "kubelet/pki"}
        yield from (*_without(folder / "upper", out), *_without(folder / "kubelet", out))


def _without(folder: Path, out: set[Path]) -> Iterator[Path]:
    """All paths in a folder, without excluded ones at any depth."""
    for path in folder.iterdir() if folder.is_dir() else ():
        if any(path in one.parents for one in out):
            yield from _without(path, out)
        elif path not in out and not path.is_char_device():  # an overlay marks a deleted file with such a device
            yield path


def memories(state: Path) -> Iterator[Path]:
    """/run and /tmp of the running hosts, which are in memory."""
    for root in roots(state).values():
        yield from (root / "tmp", root / "run")


def journals(state: Path, into: Path) -> None:
    """Write the hosts' journals to a folder: messages, and the command lines of their senders."""
    for folder in sorted((state / "hosts").glob("*")):
        journal = folder / "upper" / JOURNAL
        if not journal.is_dir():
            continue
        with (into / f"journal of {folder.name}").open("wb") as stream:
            subprocess.run(
                ["journalctl", f"--directory={journal}", "--no-pager", "--all", "--quiet", "--output=export"]
                + ["--output-fields=MESSAGE,_CMDLINE"],
                stdout=stream,
                check=True,
            )


def insecure_files(state: Path) -> list[str]:
    """Keys, configuration and data of a cluster that users other than root can read or change."""
    wrong = []
    for folder in sorted((state / "hosts").glob("*")):
        for place in ("upper/etc/kubernetes", "upper/var/backups/kubeadm.ha", "etcd", "kubelet/pki"):
            user = _etcd_user(folder) if place == "etcd" else None
            for path, found in _walk(folder / place):
                shown = f"{folder.name}: {path.relative_to(folder)}"
                data = place == "etcd" and not _is_protected(path, folder)
                wrong += _check_access(shown, path, found, data=data, user=user)
    for path, found in ((path, path.lstat()) for path in state.glob("*kubeconfig*")):
        wrong += _check_access(str(path), path, found)
    return wrong


def _etcd_user(folder: Path) -> tuple[int, int] | None:
    """The IDs of a host's user etcd. The hardened profile gives etcd's data to it."""
    users = folder / "upper/etc/passwd"
    found = re.search(r"^etcd:[^:]*:(\d+):(\d+):", users.read_text() if users.exists() else "", re.MULTILINE)
    return (int(found[1]), int(found[2])) if found else None


def _walk(folder: Path) -> Iterator[tuple[Path, os.stat_result]]:
    for place, _folders, names in os.walk(folder):
        for path in (Path(place), *(Path(place, name) for name in names)):
            with contextlib.suppress(FileNotFoundError):
                yield path, path.lstat()


def _is_protected(path: Path, top: Path) -> bool:
    """Whether only root can enter one of the parent folders, such as etcd's data folder."""
    ways = (folder for folder in path.parents if top in folder.parents)
    return any(not folder.lstat().st_mode & 0o077 for folder in ways)


def _check_access(
    shown: str, path: Path, found: os.stat_result, *, data: bool = False, user: tuple[int, int] | None = None
) -> Iterator[str]:
    mode = stat.S_IMODE(found.st_mode)
    if stat.S_ISLNK(found.st_mode):
        return
    # The lab runs as root. Unit tests may run as another user.
    if (found.st_uid, found.st_gid) not in ((os.geteuid(), os.getegid()), user) and not stat.S_ISCHR(found.st_mode):
        yield f"{shown}: found owner {found.st_uid}:{found.st_gid}, expected root"
    if mode & 0o022:
        yield f"{shown}: found mode {mode:04o}, expected that only root can write to it"
    if mode & 0o077 and stat.S_ISREG(found.st_mode) and (data or _HOLDS_KEY.search(path.read_bytes())):
        yield f"{shown}: found mode {mode:04o}, expected that only root can read it: it contains a secret"
