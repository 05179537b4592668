# SPDX-License-Identifier: GPL-3.0-or-later
"""Records what exists only while a playbook runs: processes and temporary files.

The lab's hosts are containers. So this machine can read their processes, arguments, environments and files.
"""

from __future__ import annotations

import contextlib
import io
import json
import os
import re
import threading
import time
import zipfile
import zlib
from collections.abc import Iterator, Sequence
from pathlib import Path

from kubelab.cgroups import ControlGroup
from kubelab.settings import ACTIVE_RECORD

from .harvest import Harvest

TICK_SECONDS = 0.1
# A new process may still replace its program (exec). Later, this is rare.
YOUNG_SECONDS = 0.5
SLOW_SECONDS = 4.0
FILES_SECONDS = 0.5
LARGEST_FILE = 64 << 20
# Downloads are not copied: they are large and contain no secrets.
PROGRAM, COMPRESSED = b"\x7fELF", b"\x1f\x8b"
TEMPORARY = ("tmp", "var/tmp", "root/.ansible", "root/tmp")

# A cache of each host's first process. A host has about a hundred processes in a dozen hierarchies.
_first: dict[str, int] = {}

_CONFIG = re.compile(rb"--config=/proc/self/fd/(\d+)")


def is_up(state: Path) -> bool:
    """Whether the running lab belongs to this folder."""
    try:
        return bool(json.loads(ACTIVE_RECORD.read_text())["state"] == str(state.resolve()))
    except FileNotFoundError:
        return False


def roots(state: Path) -> dict[str, Path]:
    """The root folder of each running host."""
    found: dict[str, Path] = {}
    for name in sorted(path.name for path in (state / "hosts").glob("*")) if is_up(state) else ():
        if not _is_first(name, _first.get(name, 0)):
            _first[name] = next((pid for pid in sorted(ControlGroup(name).pids()) if _is_first(name, pid)), 0)
        if _first[name]:
            found[name] = Path(f"/proc/{_first[name]}/root")
    return found


def _is_first(name: str, pid: int) -> bool:
    """Whether a process is the first one of a host. The first process of a pod has a third process ID."""
    try:
        numbers = re.search(r"^NSpid:(.*)$", Path(f"/proc/{pid}/status").read_text(), re.MULTILINE)
        of_this_host = ControlGroup(name).path in Path(f"/proc/{pid}/cgroup").read_text()
    except OSError:
        return False
    return bool(of_this_host and numbers and numbers[1].split()[1:] == ["1"])


class Sampler:
    """A context manager that takes samples in a thread. Several runs can use it at the same time.

    Args:
        state: the lab's folder.
        harvest: collects secrets from the hosts and from kubeadm's configuration.
        mark: an environment variable that marks the run's processes on this machine.
        folders: the run's temporary folders on this machine.
        processes: the file for command lines and environments.
        files: the file for the content of temporary files.
    """

    def __init__(
        self, state: Path, harvest: Harvest, mark: bytes, folders: Sequence[Path], processes: Path, files: Path
    ) -> None:
        self._state, self._harvest, self._mark, self._folders = state, harvest, mark, folders
        self._processes, self._files = processes, files
        self._listed: set[str] = set()
        self._young: dict[str, float] = {}
        self._programs: dict[str, bytes] = {}
        self._own = set(Path("/proc/self/environ").read_bytes().split(b"\0"))
        self._written: set[int] = set()
        self._copied: set[tuple[int, int, int, int]] = set()
        self._contents: set[int] = set()
        self._roots: dict[str, Path] = {}
        self._lock, self._entered = threading.Lock(), 0
        self._stop = threading.Event()
        self._thread: threading.Thread | None = None
        self._failure: BaseException | None = None

    def __enter__(self) -> Sampler:
        with self._lock:
            self._entered += 1
            if self._entered == 1:
                self._harvest.begin()
                self._stop.clear()
                self._thread = threading.Thread(target=self._run, name="canary", daemon=True)
                self._thread.start()
        return self

    def __exit__(self, *_error: object) -> None:
        with self._lock:
            self._entered -= 1
            if self._entered == 0 and self._thread:
                self._stop.set()
                self._thread.join()
            if self._failure:
                raise self._failure

    def _run(self) -> None:
        try:
            slow = files = 0.0
            while True:
                last, now = self._stop.is_set(), time.monotonic()
                everyone = last or now >= slow
                if everyone:
                    self._roots = roots(self._state)
                    self._harvest.collect()
                    slow = now + SLOW_SECONDS
                self._sample_processes(now, everyone=everyone)
                if last or now >= files:
                    self._sample_files()
                    files = now + FILES_SECONDS
                if last:
                    return
                self._stop.wait(TICK_SECONDS)
        except BaseException as error:  # __exit__ raises it
            self._failure = error

    def _sample_processes(self, now: float, *, everyone: bool) -> None:
        pids = {*os.listdir("/proc")}
        for name in self._listed - pids:
            self._young.pop(name, None)
            self._programs.pop(name, None)
        self._young = {name: since for name, since in self._young.items() if now - since < YOUNG_SECONDS}
        self._young |= dict.fromkeys(pids - self._listed, now)
        self._listed = pids
        for name in filter(str.isdigit, pids if everyone else self._young):
            with contextlib.suppress(OSError):  # it has ended
                self._sample(name)

    def _sample(self, pid: str) -> None:
        with open(f"/proc/{pid}/cmdline", "rb", buffering=0) as stream:
            command = stream.readall()
        if self._programs.get(pid) == command:
            return
        self._programs[pid] = command
        # The run inherits the tests' own environment, which may contain secrets.
        environment = set(Path(f"/proc/{pid}/environ").read_bytes().split(b"\0")) - self._own
        digest, config = hash((command, frozenset(environment))), _CONFIG.search(command)
        # Two calls of kubeadm can differ only in the configuration behind their descriptor.
        if not command or (digest in self._written and not config):
            return
        self._written.add(digest)
        of_a_host = self._roots and b"/kubelab" in Path(f"/proc/{pid}/cgroup").read_bytes()
        if self._mark not in environment and not of_a_host:
            return
        if config:
            self._harvest.collect_from_configuration(
                f"kubeadm, process {pid}", Path(f"/proc/{pid}/fd/{int(config[1])}").read_bytes()
            )
        with self._processes.open("ab") as stream:
            stream.write(b"process %d\n%s\n%s\n" % (int(pid), command, b"\0".join(environment)))

    def _sample_files(self) -> None:
        for name, root in self._roots.items():
            with contextlib.suppress(OSError):  # it was just powered off
                self._harvest.collect_from_memory(name, root / "run")
        hosts = [(name, root / place) for name, root in self._roots.items() for place in TEMPORARY]
        for name, folder in [*hosts, *(("this machine", folder) for folder in self._folders)]:
            for path in _regular_files(folder):
                with contextlib.suppress(OSError):
                    self._copy(name, path)

    def _copy(self, name: str, path: str) -> None:
        state = os.stat(path)
        identity = (state.st_dev, state.st_ino, state.st_mtime_ns, state.st_size)
        if identity in self._copied or state.st_size > LARGEST_FILE:
            return
        with open(path, "rb") as stream:
            head = stream.read(len(PROGRAM))
            if head.startswith((PROGRAM, COMPRESSED)):
                return
            content = head + stream.read()
        self._copied.add(identity)
        if self._is_new(content):
            parts = [part for part in _parts(content) if part is content or self._is_new(part)]
            with self._files.open("ab") as stream:
                stream.write(f"\n{name}: {path}\n".encode() + b"\n".join(parts))

    def _is_new(self, content: bytes) -> bool:
        """Whether this content was not copied before. Ansible sends the same modules many times."""
        known = hash(content) in self._contents
        self._contents.add(hash(content))
        return not known


def _parts(content: bytes) -> list[bytes]:
    """The names and contents of a ZIP archive, because a search finds nothing in compressed data.

    Ansible sends modules in such archives. Other content is returned unchanged, as are incomplete archives.
    """
    if not content.startswith(b"PK\x03\x04"):
        return [content]
    try:
        with zipfile.ZipFile(io.BytesIO(content)) as archive:
            names = archive.namelist()
            return ["\n".join(names).encode(), *(archive.read(name) for name in names)]
    except (zipfile.BadZipFile, zlib.error, EOFError):
        return [content]


def _regular_files(folder: Path | str) -> Iterator[str]:
    """Files below a folder, without links and mounted file systems."""
    try:
        entries = list(os.scandir(folder))
        device = os.stat(folder).st_dev
    except OSError:
        return
    for entry in entries:
        with contextlib.suppress(OSError):
            if entry.is_file(follow_symlinks=False):
                yield entry.path
            elif entry.is_dir(follow_symlinks=False) and entry.stat(follow_symlinks=False).st_dev == device:
                yield from _regular_files(entry.path)
