# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The public keys that the inventory has for snapshots."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import pem_keys

from . import backup


def of(cluster_backup: Any, snapshot_public_key: Any) -> tuple[str, list[Problem]]:
    """Return the keys of both variables, with a line each, and a warning if the second one cannot be used."""
    keys = backup.complete(cluster_backup)["public_keys"] if cluster_backup else []
    if not snapshot_public_key:
        return "\n".join(keys), []
    items = snapshot_public_key if isinstance(snapshot_public_key, list) else [snapshot_public_key]
    try:
        text = "\n".join(_read(str(item)) for item in items)
        if pem_keys.is_public(text):  # it cannot be combined with other keys
            return "\n".join(keys) or text, []
        return "\n".join(sorted({*keys, *age.recipients(text)})), []
    except (age.AgeError, OSError, ValueError):
        # The value is not shown, because it may be a private key.
        found, expected = "no public key", "a key from age-keygen, or its file"
        action = "This run does not use it. Correct it."
        return "\n".join(keys), [Problem(CLUSTER, "snapshot_public_key", found, expected, action, "EncryptionKey")]


def _read(key_or_path: str) -> str:
    path = os.path.expanduser(key_or_path)
    return Path(path).read_text(encoding="utf-8-sig") if os.path.isfile(path) else key_or_path
