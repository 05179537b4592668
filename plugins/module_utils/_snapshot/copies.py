# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the data of the cluster's etcd on a host, and the copies that runs have made of it.

Other programs also use /var/lib/etcd and /var/backups. So a path counts only with one of our names, as the data of this
host's member, or if its database has the cluster's CA.
"""

from __future__ import annotations

import glob
import os
import re
from collections.abc import Collection

from .._common import constants
from .._common.files import read_text
from .._common.problems import Refusal
from .._node import static_pods, stopped_pods
from .._pki import files as pki
from .._system import mounts
from . import contents, database

_TIME = r"\d{8}T\d{6}Z"
_FORMER_DATA = re.compile(rf"before-{_TIME}(?:\.tar\.age)?$")
_SNAPSHOT = re.compile(rf"(?P<id>[0-9a-f]{{12}})-{_TIME}(?:-v[\d.]+|-continued)?\.(?:db|tar\.age)")
_MEMBER_FILES = (pki.leaf("etcd/peer").public, constants.ETCD_CONFIGURATION, constants.SERVICE_MANAGER)
DECRYPTED = "recover.db"


def member_folders(configured: str, *more_manifests: str) -> set[str]:
    """Return the data folders of this host's member. Without a manifest, its other files show that it had one."""
    texts = map(read_text, (constants.ETCD_MANIFEST, stopped_pods.aside(stopped_pods.ETCD), *more_manifests))
    named = {os.path.normpath(static_pods.etcd_folder_of(text)) for text in texts if text}
    had_member = configured and any(map(os.path.exists, _MEMBER_FILES))
    return named or ({os.path.normpath(configured)} if had_member else set())


def in_data_folder(folder: str, cluster_ids: Collection[str], *, of_member: bool) -> list[str]:
    """Return the names in a data folder that belong to the cluster."""
    return [
        name
        for name in mounts.content(folder)
        if name.startswith("kubeadm.ha-")
        or _FORMER_DATA.match(name)
        or (of_member and re.match(r"member\b", name))
        or has_data_of(f"{folder}/{name}", cluster_ids)
    ]


def former_data(folder: str) -> list[str]:
    """Return where repairs and restores have kept the former data of this folder; see ``restore.keep``."""
    paths = (path for sign in "-/" for path in glob.glob(f"{glob.escape(folder.rstrip('/'))}{sign}before-*"))
    return sorted(filter(_FORMER_DATA.search, paths))


def snapshots(cluster_ids: Collection[str]) -> list[str]:
    """Return the snapshots that runs have left on this host, also incomplete ones.

    Unencrypted ones count with any ID, because a cluster gets another one with a new CA.
    """

    def is_snapshot(path: str) -> bool:
        name = os.path.basename(path)
        complete_name = name.removeprefix(".").removesuffix(".part")
        if name == DECRYPTED or (name != complete_name and complete_name.endswith(".db")):
            return True
        if (named := _SNAPSHOT.fullmatch(complete_name)) and named["id"] in cluster_ids:
            return True
        return _cluster_ids_in(path) is not None or has_data_of(path, cluster_ids)

    return [*filter(is_snapshot, (f"{constants.SNAPSHOTS}/{name}" for name in mounts.content(constants.SNAPSHOTS)))]


def has_data_of(path: str, cluster_ids: Collection[str]) -> bool:
    """Return whether this is an unencrypted snapshot of one of these clusters, or a folder with a member's data."""
    files = (path, f"{path}/snap/db", f"{path}/member/snap/db")
    return any({*cluster_ids} & (_cluster_ids_in(file) or set()) for file in files)


def _cluster_ids_in(file: str) -> set[str] | None:
    """Return the IDs of the CAs in a database of etcd, or None for another file."""
    if not os.path.isfile(file):
        return None
    key = f"/registry{contents.CLIENT_CA}"
    try:
        _info, values = contents.read(file, keys=[key])
    except (Refusal, OSError):
        return None
    return {*database.cluster_ids(values.get(key, b""))}
