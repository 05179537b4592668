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
from .._host import own_node, static_pods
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
_MOST_IN_A_FOLDER = 100
# Source: phases/controlplane/volumes.go of kubeadm.
_VOLUMES_OF_KUBEADM = re.compile(r"ca-certs|k8s-certs|kubeconfig|flexvolume-dir|etcd-certs-\d+")
_OF_EACH_HOST = (
    *("/dev", "/proc", "/run", "/sys", "/usr", "/var/log", "/var/run", "/etc/ca-certificates", "/etc/pki"),
    *("/etc/ssl/certs", "/etc/hosts", "/etc/localtime", "/etc/resolv.conf", constants.KUBELET, constants.MANIFESTS),
)


@functools.lru_cache(maxsize=64)
def digest(path: str, content: bytes) -> str:
    """It appears in logs and manifests. So it is slow to compute, because a file can have a weak password."""
    return hashlib.pbkdf2_hmac("sha256", content, path.encode(), 20_000).hex()[:12]


def is_below(path: str, folders: Iterable[str]) -> bool:
    """Whether the path is one of these, or in one of them."""
    return any(f"{path}/".startswith(f"{folder.rstrip('/')}/") for folder in folders)


def manifests() -> dict[str, str]:
    return {pod: read_text(path) or "" for pod, path in zip(constants.CONTROL_PLANE_PODS, constants.POD_MANIFESTS)}


def listed() -> list[dict[str, Any]]:
    """The files of this control plane that a joining one needs.

    Returns:
        Each with its ``path``, ``mode`` and ``digest``. ``keep`` is true for those that a person has put here, because
        the other host may have its own version.
    """
    found = dict.fromkeys(_in(constants.OWN_FILES), False)
    for manifest in manifests().values():
        own = static_pods.own_volumes_of(manifest).values()
        found |= dict.fromkeys(filter(os.path.isfile, own), False)
        found |= {path: True for path in _by_hand(manifest) if path not in found}
    return [
        {"path": path, "mode": stat.S_IMODE(os.stat(path).st_mode), "digest": digest(path, _read(path)), "keep": keep}
        for path, keep in sorted(found.items())
    ]


def _by_hand(manifest: str) -> Iterator[str]:
    flags = static_pods.flags_of(manifest)
    of_etcd = [static_pods.host_path_of(manifest, path) for flag, path in flags.items() if flag.startswith("etcd-")]
    logs = [path for flag, path in flags.items() if re.search(r"log-(path|file|dir)$", flag)]
    paths = static_pods.named_files(manifest)
    for name, mount in static_pods.volumes_of(manifest).items():
        path = static_pods.host_path_of(manifest, mount)
        has_others = is_below(constants.CLUSTER_CA, [path]) or any(is_below(log, [mount]) for log in logs)
        if not _VOLUMES_OF_KUBEADM.fullmatch(name) and not has_others and not is_below(path, _OF_EACH_HOST):
            paths += _in(path)
    others = {*map(os.path.realpath, (*own_node.kubeadm_files(), *of_etcd))}  # kubespray's pki is a link
    return (path for path in paths if os.path.realpath(path) not in others and _is_small_file(path))


def _in(path: str) -> list[str]:
    if not os.path.isdir(path):
        return [path] if _is_small_file(path) else []
    found = [*filter(_is_small_file, glob.iglob(f"{glob.escape(path)}/**", recursive=True))]
    return found if len(found) <= _MOST_IN_A_FOLDER else []


def _is_small_file(path: str) -> bool:
    return os.path.isfile(path) and os.path.getsize(path) <= LARGEST


def _read(path: str) -> bytes:
    with open(path, "rb") as file:
        return file.read()


def kinds(paths: Iterable[str]) -> dict[str, str]:
    """Whether each of these paths is a ``file`` or a ``folder``, on the host or as its pods see it."""
    texts, found = manifests().values(), {}
    for path in paths:
        for place in filter(os.path.exists, (*(static_pods.host_path_of(text, path) for text in texts), path)):
            found[path] = "folder" if os.path.isdir(place) else "file"
    return found


def seal(contents: Mapping[str, bytes], public_key: str) -> str:
    """Encrypt files for the host that has requested them."""
    return sealing.seal({path: base64.b64encode(one).decode() for path, one in contents.items()}, public_key, _PURPOSE)


def export(receivers: Mapping[str, str]) -> dict[str, Any]:
    """``listed``, and these files for each public key."""
    found = listed()
    contents = {one["path"]: _read(one["path"]) for one in found}
    return {"files": found, "envelopes": {host: seal(contents, key) for host, key in receivers.items() if key}}


class Replacement:
    """The files that this host lacks, or has with another content.

    Attributes:
        diffs: they show only files that everybody may read.
    """

    def __init__(self, wanted: Sequence[Mapping[str, Any]]) -> None:
        """From entries like those of ``listed``. Those that are not secret can also have their ``content``."""
        self._before = {one["path"]: _state(one["path"]) for one in wanted}
        self._wanted = [one for one in wanted if self._differs(one)]
        self.paths = [str(one["path"]) for one in self._wanted]
        self.diffs = [self._diff(one) for one in self._wanted]

    def _differs(self, one: Mapping[str, Any]) -> bool:
        before = self._before[one["path"]]
        if before is None or one.get("keep"):
            return before is None
        return bool((digest(one["path"], before[0]), before[1]) != (one["digest"], one["mode"]))

    def _diff(self, one: Mapping[str, Any]) -> dict[str, str]:
        content, mode = self._before[one["path"]] or (b"", PUBLIC_MODE)
        is_public = "content" in one and mode & stat.S_IROTH
        before = content.decode(errors="replace") if is_public or not content else "(a secret)"
        return difference(one["path"], before, one.get("content", "(a new secret)"))

    def apply(self, envelope: str | None) -> None:
        """Write them.

        Raises:
            AgeError: the envelope is not for this host.
            Refusal: it lacks a file.
        """
        sealed = sealing.unseal(envelope, sealing.take(KEY), _PURPOSE) if envelope else {}
        contents = {path: base64.b64decode(text) for path, text in sealed.items()}
        contents |= {one["path"]: one["content"].encode() for one in self._wanted if "content" in one}
        for path in {*self.paths} - contents.keys():
            raise Refusal([Problem("", path, "no content", "it in the envelope", "Run again.", "CertificateTransfer")])
        for one in self._wanted:
            if is_below(one["path"], [constants.OWN_FILES]):
                os.makedirs(constants.OWN_FILES, mode=0o700, exist_ok=True)
            write_atomic(one["path"], contents[one["path"]], one["mode"])

    def undo(self) -> None:
        """Restore the old contents. New files stay, because another pod may already read them."""
        for path in self.paths:
            if (before := self._before[path]) and _state(path) != before:
                write_atomic(path, *before)


def _state(path: str) -> tuple[bytes, int] | None:
    return (_read(path), stat.S_IMODE(os.stat(path).st_mode)) if os.path.exists(path) else None
