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

from . import backup, documents


def of(cluster_backup: Any, snapshot_public_key: Any) -> tuple[str, list[Problem]]:
    """Return the keys of both variables, with a line each, and warnings about those that cannot be used."""
    keys = set(backup.complete(cluster_backup)["public_keys"]) if backup.configured(cluster_backup) else set()
    value = snapshot_public_key or []
    items = value if isinstance(value, list) else [value]
    warnings = []
    for number, item in enumerate(items, start=1):
        try:
            keys.update(age.recipients(_read(str(item))))
        except (age.AgeError, OSError, ValueError):
            # The value is not shown, because it may be a private key.
            found, expected = f"no usable key in entry {number}", "a public key from age-keygen, or its file"
            action = "No snapshot can be encrypted for it. Correct it."
            warnings.append(Problem(CLUSTER, "snapshot_public_key", found, expected, action, "EncryptionKey"))
    return "\n".join(sorted(keys)), warnings


def _read(key_or_path: str) -> str:
    path = os.path.expanduser(key_or_path)
    return documents.decoded(Path(path).read_bytes()) if os.path.isfile(path) else key_or_path
