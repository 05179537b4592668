# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the last backup of this host's timer again, for health.yml."""

from __future__ import annotations

import hashlib
import socket
from collections.abc import Mapping
from dataclasses import asdict, replace
from typing import Any

from .._common.problems import Problem, Refusal
from . import installed, local, stores

# Monitoring runs health.yml every few minutes, and the traffic of a bucket costs money.
_LARGEST_DOWNLOAD = 64 << 20


def verify() -> dict[str, Any]:
    """Return ``at``, the time of the last backup, if it can be read now. Otherwise return ``problem``."""
    settings, last = installed.settings(), installed.status().get("last")
    if not settings or not last:
        return {}
    store, host = stores.of(settings), socket.gethostname()
    try:
        stores.check_mount(settings)
    except Refusal as refusal:
        return {"problem": asdict(replace(refusal.problems[0], host=host))}
    if found := local.damage(last["path"]) if settings.get("local") else _damage(store, last):
        action = f"Find the cause. Then run {installed.NAME} on a control plane."
        problem = Problem(host, f"{store.name}/{last['path']}", found, "the last backup", action, "BackupUnreadable")
        return {"problem": asdict(problem)}
    return {"at": last["at"]}


def _damage(store: stores.Folder | stores.Bucket, last: Mapping[str, Any]) -> str:
    digest = hashlib.sha256()
    try:
        if isinstance(store, stores.Bucket) and last.get("bytes", 0) > _LARGEST_DOWNLOAD:
            return "" if store.has_size(last["path"], last["bytes"]) else "a file of another size"
        store.get(last["path"], digest.update)
    except Refusal as refusal:
        return refusal.problems[0].found
    if digest.digest() == hashlib.sha256().digest():
        return "an empty file"
    # Release 1.2.0 has recorded no checksum.
    return "" if last.get("sha256") in (None, digest.hexdigest()) else "a damaged file"
