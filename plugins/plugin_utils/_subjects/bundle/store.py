# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A folder of downloads with an index of their checksums: a bundle, or the cache of the controller."""

from __future__ import annotations

import contextlib
import errno
import fcntl
import hashlib
import json
import os
import re
import shutil
import tarfile
import tempfile
from collections.abc import Callable, Collection, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.download import ERRORS, save
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import (
    CLUSTER,
    Problem,
    Refusal,
    without_secrets,
)

from ..._input.runtimes import DEFAULT_CONTAINERD
from . import artifacts, tools
from .artifacts import PROGRAM, Artifact

FORMAT = 1
INDEX = "index.json"
MISSING, DAMAGED = "MissingArtifact", "DamagedArtifact"

Fetch = Callable[[str], Mapping[str, Any] | None]
"""Writes a file to this path, and returns more fields for its entry in the index."""


def sha256(path: str | Path) -> str:
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def cache() -> str:
    """Return the folder for downloads that later runs use again (XDG Base Directory Specification)."""
    folder = os.path.join(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"), "kubeadm.ha/downloads")
    with contextlib.suppress(OSError):
        os.makedirs(folder, mode=0o700, exist_ok=True)
    return folder if os.access(folder, os.W_OK) else os.path.join(tools.scratch(), "downloads")


def _is_valid_entry(path: str, entry: Mapping[str, Any]) -> bool:
    lists = [entry.get(name, [""]) for name in ("needs", "names", "packages")]
    if not isinstance(entry["sha256"], str) or not isinstance(entry["size"], int):
        return False
    if not all(map(_is_list_of_strings, lists)):
        return False
    return not os.path.isabs(path) and ".." not in path.split("/")


def _is_list_of_strings(value: Any) -> bool:
    return isinstance(value, list) and bool(value) and all(isinstance(text, str) for text in value)


class Store:
    """The files in one folder. All methods raise ``Refusal``.

    Attributes:
        files: by relative path, its ``sha256`` and ``size``. ``needs`` has the other files that belong to one.
        fetched: the paths that this object has downloaded.
    """

    def __init__(self, folder: str, *, online: bool, announce: Callable[[str], None] = lambda _path: None) -> None:
        self.folder, self.online, self._announce = os.path.expanduser(folder), online, announce
        self.files = self._read()
        self.fetched: list[str] = []
        self._verified: set[str] = set()

    @classmethod
    def of(cls, cluster: Mapping[str, Any]) -> Store:
        """Return the bundle of an inventory, or the cache if it has none."""
        bundle = cluster["cluster_bundle"]
        return cls(bundle or cache(), online=not bundle)

    def _read(self) -> dict[str, dict[str, Any]]:
        path = self.place(INDEX)
        try:
            index = json.loads(Path(path).read_bytes())
            if index["format"] != FORMAT:
                found, action = f"format {index['format']}", "Use the release of kubeadm.ha that has made it."
                raise Refusal([Problem(CLUSTER, path, found, f"format {FORMAT}", action, DAMAGED)])
            if not all(map(_is_valid_entry, index["files"], index["files"].values())):
                raise ValueError(path)
            return dict(index["files"])
        except OSError as error:
            found, code = f"no file ({error.strerror})", MISSING
        except (ValueError, LookupError, TypeError, AttributeError):
            found, code = "another content", DAMAGED
        if self.online and (code == MISSING or self.folder == cache()):
            return {}
        action = "Correct cluster_bundle, or copy the whole folder that bundle.yml has written."
        if self.online:
            action = "Choose another folder, or delete this file to download all again."
        raise Refusal([Problem(CLUSTER, path, found, "the index of a bundle", action, code)])

    def releases(self) -> list[versions.Version]:
        """Return the versions of Kubernetes whose kubeadm the store has, the newest first."""
        candidates = (versions.find(path.split("/")[1]) for path in self.files if path.endswith("/kubeadm"))
        return sorted({version for version in candidates if version}, reverse=True)

    @property
    def has_default_containerd(self) -> bool:
        """Whether it has this release for any architecture."""
        return any(f"/containerd-static-{DEFAULT_CONTAINERD}-" in path for path in self.files)

    def place(self, path: str) -> str:
        """Return the location on the controller for a path of the index."""
        return os.path.join(self.folder, path)

    def fault(self, path: str) -> Problem | None:
        """Return a problem if a file of the index is missing or damaged."""
        entry = self.files[path]
        try:
            if path in self._verified:
                return None
            size = os.path.getsize(self.place(path))
            if size == entry["size"] and sha256(self.place(path)) == entry["sha256"]:
                self._verified.add(path)
                return None
            found, code = "another content" if size == entry["size"] else f"{size} bytes", DAMAGED
        except OSError as error:
            found, code = f"no file ({error.strerror})", MISSING
        expected = f"{entry['size']} bytes with SHA-256 {entry['sha256'][:12]}…"
        return Problem(CLUSTER, self.place(path), found, expected, "Copy it again, or run bundle.yml again.", code)

    def faults(self, paths: Collection[str]) -> dict[str, Problem]:
        """Return the problems of those of these files that are missing or damaged, by path."""
        with ThreadPoolExecutor(4) as pool:
            return {path: fault for path, fault in zip(paths, pool.map(self.fault, paths)) if fault}

    def with_parts(self, path: str) -> list[str]:
        """Return a file of the index, and those that belong to it."""
        return [path, *(part for part in self.files[path].get("needs", ()) if part in self.files)]

    def lacks(self, artifact: Artifact) -> Problem | None:
        """Return a problem if the index does not have the artifact. This does not read its file."""
        entry = self.files.get(artifact.path)
        if entry and artifact.name in entry.get("packages", [artifact.name]):
            if artifact.sha256 in ("", entry["sha256"]):
                return None
            found, action = f"SHA-256 {entry['sha256']}", "Correct the checksum, or run bundle.yml again."
            return Problem(CLUSTER, self.place(artifact.path), found, artifact.sha256, action, "Checksum")
        hints = []
        if artifact.system:
            hints.append(f"{artifact.system} in bundle_systems")
        if artifact.architecture:
            hints.append(f"{artifact.architecture} in bundle_architectures")
        options = f", and {' and '.join(hints)}" if hints else ""
        action = f"Run bundle.yml with this inventory{options}."
        return Problem(CLUSTER, str(artifact), f"none in {self.folder}", artifact.path, action, MISSING)

    def has(self, artifact: Artifact) -> bool:
        """Return whether the store has an intact copy of the artifact, from the same server."""
        if self.lacks(artifact) or self.files[artifact.path].get("source", "") != without_secrets(artifact.source):
            return False
        return not self.faults(self.with_parts(artifact.path))

    def file(self, artifact: Artifact, fetch: Fetch | None = None) -> str:
        """Return the path of an artifact. An online store fetches it if necessary, by default from its URL."""
        if not self.online:
            if problem := self.lacks(artifact) or self.fault(artifact.path):
                raise Refusal([problem])
        elif not self.has(artifact):
            self._announce(str(artifact))
            expected = artifact.sha256 or (_published_checksum(artifact) if artifact.kind == PROGRAM else "")
            fetch = fetch or (lambda target: download(artifact.source, target))
            self.add(artifact.path, fetch, artifact.source, expected)
        return self.place(artifact.path)

    def manifest(self, url: str, checksum: str) -> str:
        return os.path.abspath(self.file(artifacts.manifest(url, checksum)))

    def add(self, path: str, fetch: Fetch, source: str = "", expected: str = "") -> None:
        """Fetch a file, and record it. After an interruption, the index has only whole files."""
        try:
            with self._staging_folder() as folder:
                extra_fields = fetch(f"{folder}/file") or {}
                entry = {"sha256": sha256(f"{folder}/file"), "size": os.path.getsize(f"{folder}/file"), **extra_fields}
                if expected not in ("", entry["sha256"]):
                    action = "Check the checksum, the mirror and the proxy."
                    raise Refusal(
                        [Problem(CLUSTER, source, f"SHA-256 {entry['sha256']}", expected, action, "Checksum")]
                    )
                os.makedirs(os.path.dirname(self.place(path)), exist_ok=True)
                os.chmod(f"{folder}/file", 0o644)
                if source:
                    entry["source"] = without_secrets(source)
                with self._locked(".", fcntl.LOCK_EX):
                    os.replace(f"{folder}/file", self.place(path))
                    self.files = {**self._read(), path: entry}
                    text = json.dumps({"format": FORMAT, "files": self.files}, indent=1, sort_keys=True)
                    write_atomic(self.place(INDEX), f"{text}\n".encode(), 0o644)
        except OSError as error:
            found, action = f"an error ({error.strerror or error})", "Check the free space and the permissions."
            raise Refusal([Problem(CLUSTER, self.place(path), found, "a new file", action, "DiskSpace")]) from error
        self._verified.add(path)
        self.fetched.append(path)

    @contextlib.contextmanager
    def _staging_folder(self) -> Iterator[str]:
        """Yield a temporary folder on the same file system. What killed runs have left is deleted first."""
        os.makedirs(self.folder, exist_ok=True)
        for old in Path(self.folder).glob(".part-*"):
            with contextlib.suppress(OSError), self._locked(old.name, fcntl.LOCK_EX | fcntl.LOCK_NB):
                if any(old.iterdir()):  # another run may be about to lock an empty one
                    shutil.rmtree(old)
        with (
            tempfile.TemporaryDirectory(prefix=".part-", dir=self.folder) as folder,
            self._locked(os.path.abspath(folder), fcntl.LOCK_EX),
        ):
            yield folder

    @contextlib.contextmanager
    def _locked(self, path: str, mode: int) -> Iterator[None]:
        descriptor = os.open(self.place(path), os.O_RDONLY)
        try:
            try:
                fcntl.flock(descriptor, mode)
            except BlockingIOError:
                raise
            except OSError:
                pass  # some network file systems cannot lock folders
            yield
        finally:
            os.close(descriptor)

    def program(self, artifact: Artifact) -> str:
        """Return a program to run on the controller. It is a copy, because a bundle's medium may forbid execution."""
        source = self.file(artifact)
        path = os.path.join(cache(), "executable", self.files[artifact.path]["sha256"], artifact.name)
        if not os.path.exists(path):
            os.makedirs(os.path.dirname(path), exist_ok=True)
            with (
                tempfile.NamedTemporaryFile(dir=os.path.dirname(path), delete=False) as copy,
                _opened(source, artifact.name) as content,
            ):
                shutil.copyfileobj(content, copy)
            os.chmod(copy.name, 0o755)
            os.replace(copy.name, path)
        return path


@contextlib.contextmanager
def _opened(path: str, name: str) -> Iterator[Any]:
    """Open a program, or the one with this name in an archive."""
    if not path.endswith(".tar.gz"):
        with open(path, "rb") as file:
            yield file
        return
    with contextlib.suppress(tarfile.TarError), tarfile.open(path) as archive:
        for member in archive:
            if member.isfile() and os.path.basename(member.name) == name:
                yield archive.extractfile(member)
                return
    found, expected = f"no {name} in it", "an archive with this program"
    raise Refusal([Problem(CLUSTER, path, found, expected, "Check the server.", "WrongProgram")])


def text_at(url: str) -> str:
    """Return a short text from a server."""
    with tempfile.NamedTemporaryFile(dir=tools.scratch()) as file:
        download(url, file.name)
        return file.read(4096).decode(errors="replace").strip()


def _published_checksum(artifact: Artifact) -> str:
    if match := re.match(r"[0-9a-f]{64}\b", text_at(artifact.checksum_url)):
        return match[0]
    action = "Set the checksum in cluster_checksums."
    raise Refusal([Problem(CLUSTER, artifact.checksum_url, "no SHA-256", "one", action, "Checksum")])


def download(url: str, target: str, **options: Any) -> None:
    """Download a file, or raise ``Refusal``. The options are those of ``download.save``."""
    try:
        save(url, target, 1.0, timeout=30, **options)
    except ERRORS as error:
        if getattr(error, "errno", None) == errno.ENOSPC:
            raise
        found, action = f"an error ({error})", "Check the version, the server, and https_proxy on the controller."
        raise Refusal([Problem(CLUSTER, url, found, "the file", action, "PackageRepository")]) from error
