# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files that the pods of a control plane read besides those of kubeadm: find, compare, seal and write them."""

from __future__ import annotations

import base64
import functools
import glob
import hashlib
import os
import re
import stat
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from .._common import constants
from .._common.changes import difference
from .._common.files import read_text, write_atomic
from .._common.problems import Problem, Refusal
from .._node import own_node, static_pods
from .._pki import sealing

LARGEST = 1 << 20
SECRET_MODE, PUBLIC_MODE = 0o600, 0o644
# With systemd, /run is in memory.
KEY = "/run/kubeadm-ha-files.key"
# Documented by the fragment _files.
ARGUMENT_SPEC: dict[str, Any] = {
    "files": {"type": "list", "elements": "dict", "default": []},
    "envelope": {"type": "str", "no_log": True},  # ciphertext, and too much of it for a log
}

_PURPOSE = {"files of": "control plane"}
_MAX_FILES_IN_FOLDER = 100
# Source: phases/controlplane/volumes.go of kubeadm.
_VOLUMES_OF_KUBEADM = re.compile(r"ca-certs|k8s-certs|kubeconfig|flexvolume-dir|etcd-certs-\d+")
_HOST_SPECIFIC = (
    *("/dev", "/proc", "/run", "/sys", "/usr", "/var/log", "/var/run", "/etc/ca-certificates", "/etc/pki"),
    *("/etc/ssl/certs", "/etc/hosts", "/etc/localtime", "/etc/resolv.conf", constants.KUBELET, constants.MANIFESTS),
)


@functools.lru_cache(maxsize=64)
def digest(path: str, content: bytes) -> str:
    """Return the digest of a file for logs and manifests. It is slow to compute, as a file can have a weak password."""
    return hashlib.pbkdf2_hmac("sha256", content, path.encode(), 20_000).hex()[:12]


def is_below(path: str, folders: Iterable[str]) -> bool:
    """Return whether the path is one of these, or in one of them."""
    return any(f"{path}/".startswith(f"{folder.rstrip('/')}/") for folder in folders)


def manifests() -> dict[str, str]:
    return {pod: read_text(path) or "" for pod, path in zip(constants.CONTROL_PLANE_PODS, constants.POD_MANIFESTS)}


def listed(texts: dict[str, str] | None = None) -> list[dict[str, Any]]:
    """Return the files of this control plane that a joining one needs. By default, ``texts`` is ``manifests()``.

    Returns:
        Each with its ``path``, ``mode`` and ``digest``. ``keep`` is true for those that a person has put here, because
        the other host may have its own version.
    """
    keep_by_path = dict.fromkeys(_small_files_in(constants.OWN_FILES), False)
    for manifest in (texts or manifests()).values():
        own_volumes = static_pods.own_volumes_of(manifest).values()
        keep_by_path |= dict.fromkeys(filter(os.path.isfile, own_volumes), False)
        keep_by_path |= {path: True for path in _files_added_by_hand(manifest) if path not in keep_by_path}
    return [
        {"path": path, "mode": stat.S_IMODE(os.stat(path).st_mode), "digest": digest(path, _read(path)), "keep": keep}
        for path, keep in sorted(keep_by_path.items())
    ]


def _files_added_by_hand(manifest: str) -> Iterator[str]:
    flags = static_pods.flags_of(manifest)
    etcd_files = [static_pods.host_path_of(manifest, path) for flag, path in flags.items() if flag.startswith("etcd-")]
    logs = [path for flag, path in flags.items() if re.search(r"log-(path|file|dir)$", flag)]
    paths = static_pods.named_files(manifest)
    for name, mount in static_pods.volumes_of(manifest).items():
        path = static_pods.host_path_of(manifest, mount)
        has_host_files = is_below(constants.CLUSTER_CA, [path]) or any(is_below(log, [mount]) for log in logs)
        if not _VOLUMES_OF_KUBEADM.fullmatch(name) and not has_host_files and not is_below(path, _HOST_SPECIFIC):
            paths += _small_files_in(path)
    excluded = {*map(os.path.realpath, (*own_node.kubeadm_files(), *etcd_files))}  # kubespray's pki is a link
    return (path for path in paths if os.path.realpath(path) not in excluded and _is_small_file(path))


def _small_files_in(path: str) -> list[str]:
    if not os.path.isdir(path):
        return [path] if _is_small_file(path) else []
    paths = [*filter(_is_small_file, glob.iglob(f"{glob.escape(path)}/**", recursive=True))]
    return paths if len(paths) <= _MAX_FILES_IN_FOLDER else []


def _is_small_file(path: str) -> bool:
    return os.path.isfile(path) and os.path.getsize(path) <= LARGEST


def _read(path: str) -> bytes:
    with open(path, "rb") as file:
        return file.read()


def kinds(paths: Iterable[str]) -> dict[str, str]:
    """Return for each existing path whether it is a ``file`` or a ``folder``, on the host or as its pods see it."""
    texts, kind_by_path = manifests().values(), {}
    for path in paths:
        for place in filter(os.path.exists, (*(static_pods.host_path_of(text, path) for text in texts), path)):
            kind_by_path[path] = "folder" if os.path.isdir(place) else "file"
    return kind_by_path


def seal(contents: Mapping[str, bytes], public_key: str) -> str:
    """Encrypt files for the host that has requested them."""
    return sealing.seal(
        {path: base64.b64encode(content).decode() for path, content in contents.items()}, public_key, _PURPOSE
    )


def export(receivers: Mapping[str, str]) -> dict[str, Any]:
    """Return the ``files`` of ``listed``, and ``envelopes`` with their content, sealed for each receiver."""
    entries = listed()
    contents = {entry["path"]: _read(entry["path"]) for entry in entries}
    return {"files": entries, "envelopes": {host: seal(contents, key) for host, key in receivers.items() if key}}


class Replacement:
    """The files that this host lacks, or has with another content.

    Attributes:
        diffs: they show only files that everybody may read.
    """

    def __init__(self, wanted: Sequence[Mapping[str, Any]]) -> None:
        """Compare entries like those of ``listed`` with this host. Public ones can also have their ``content``."""
        self._before = {entry["path"]: _state(entry["path"]) for entry in wanted}
        self._wanted = [entry for entry in wanted if self._differs(entry)]
        self.paths = [str(entry["path"]) for entry in self._wanted]
        self.diffs = [self._diff(entry) for entry in self._wanted]

    def _differs(self, entry: Mapping[str, Any]) -> bool:
        before = self._before[entry["path"]]
        if before is None:
            return True
        if entry.get("keep"):
            return False
        return bool((digest(entry["path"], before[0]), before[1]) != (entry["digest"], entry["mode"]))

    def _diff(self, entry: Mapping[str, Any]) -> dict[str, str]:
        content, mode = self._before[entry["path"]] or (b"", PUBLIC_MODE)
        is_public = "content" in entry and mode & stat.S_IROTH
        before = content.decode(errors="replace") if is_public or not content else "(a secret)"
        return difference(entry["path"], before, entry.get("content", "(a new secret)"))

    def apply(self, envelope: str | None) -> None:
        """Write the files.

        Raises:
            AgeError: the envelope is not for this host.
            Refusal: it lacks a file.
        """
        sealed = sealing.unseal(envelope, sealing.take(KEY), _PURPOSE) if envelope else {}
        contents = {path: base64.b64decode(text) for path, text in sealed.items()}
        contents |= {entry["path"]: entry["content"].encode() for entry in self._wanted if "content" in entry}
        for path in {*self.paths} - contents.keys():
            raise Refusal(
                [Problem("", path, "no content", "its content in the envelope", "Run again.", "CertificateTransfer")]
            )
        for entry in self._wanted:
            if is_below(entry["path"], [constants.OWN_FILES]):
                os.makedirs(constants.OWN_FILES, mode=0o700, exist_ok=True)
            write_atomic(entry["path"], contents[entry["path"]], entry["mode"])

    def undo(self) -> None:
        """Restore the old contents. New files stay, because another pod may already read them."""
        for path in self.paths:
            if (before := self._before[path]) and _state(path) != before:
                write_atomic(path, *before)


def _state(path: str) -> tuple[bytes, int] | None:
    return (_read(path), stat.S_IMODE(os.stat(path).st_mode)) if os.path.exists(path) else None
