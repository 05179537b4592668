# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files that the pods of a control plane read besides those of kubeadm: find and compare them."""

from __future__ import annotations

import functools
import glob
import hashlib
import os
import re
import stat
from collections.abc import Iterable, Iterator
from typing import Any

from .._common import constants
from .._common.files import read_text
from .._node import own_node, static_pods

LARGEST = 1 << 20
SECRET_MODE, PUBLIC_MODE = 0o600, 0o644
# With systemd, /run is in memory.
KEY = "/run/kubeadm-ha-files.key"
# Documented by the fragment _files.
ARGUMENT_SPEC: dict[str, Any] = {
    "files": {"type": "list", "elements": "dict", "default": []},
    "envelope": {"type": "str", "no_log": True},  # ciphertext, and too much of it for a log
}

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
        {
            "path": path,
            "mode": stat.S_IMODE(os.stat(path).st_mode),
            "digest": digest(path, read(path)),
            "keep": keep,
        }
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


def read(path: str) -> bytes:
    with open(path, "rb") as file:
        return file.read()


def kinds(paths: Iterable[str]) -> dict[str, str]:
    """Return for each existing path whether it is a ``file`` or a ``folder``, on the host or as its pods see it."""
    texts, kind_by_path = manifests().values(), {}
    for path in paths:
        for place in filter(os.path.exists, (*(static_pods.host_path_of(text, path) for text in texts), path)):
            kind_by_path[path] = "folder" if os.path.isdir(place) else "file"
    return kind_by_path
