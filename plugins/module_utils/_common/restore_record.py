# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a host knows of the last restore in which it took part.

Neither etcd nor kubeadm can tell which of two clusters has replaced the other, or that an empty control plane waits for
its data. The record is a JSON object. Each field is optional:

- ``plan``: a digest of the source, the version, the endpoint and the hosts of that restore.
- ``clusters``: the IDs of the cluster. It has several if its CA was replaced.
- ``etcd``: the ID of the etcd cluster that the restore has created, and ``replaces``: those of the former ones.
- ``source``, ``first``, ``data_host``, ``missed``: the snapshot, the hosts that began, and those that did not answer.
- ``digest``, ``confirmation``: the snapshot's checksum and ``recover_confirm``, which identify the command.
- ``encryption``: the path of the EncryptionConfiguration, which only a manifest may have named.
- ``unfinished``: on control planes and etcd hosts, whether the first control plane still has to be built.
- ``reused``: the host may have pods and routes, although it is no node.
- ``rejoins``: its kubelet was configured for another version than its binaries may have now.
"""

from __future__ import annotations

import json
from typing import Any

from . import constants
from .files import read_text, write_atomic


def read() -> dict[str, Any]:
    """Return the record; empty without one."""
    try:
        return dict(json.loads(read_text(constants.RESTORE_RECORD) or "{}"))
    except (ValueError, TypeError, PermissionError):
        return {}


def update(**fields: Any) -> bool:
    """Set fields, and return whether that has changed the record."""
    before = read()
    if before | fields != before:
        write_atomic(constants.RESTORE_RECORD, json.dumps(before | fields, indent=1).encode(), 0o600)
    return before | fields != before
