# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The copies of etcd that a repair keeps are encrypted, if the inventory has a public key for snapshots."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import upgrade_snapshots

from ..._state.observation import Observation
from . import recover


def encryption(
    public_key: str, snapshot: str, made: recover.Recovery, control_planes: Mapping[str, Observation | None]
) -> dict[str, Any]:
    """Return the ``public_key``, and the ``path`` and ``host`` of the encrypted snapshot. Empty without a key.

    Only a control plane has the keys that belong into such a snapshot.
    """
    if not public_key:
        return {}
    others = (host for host, look in sorted(control_planes.items()) if look and look.etcd_servers)
    able = (host for host in (made.etcd_host, made.api_host, *others) if host and control_planes.get(host))
    host = next(able, "") if snapshot else ""
    path = snapshot.removesuffix(".db") + upgrade_snapshots.ENCRYPTED if host else ""
    return {"public_key": public_key, "host": host, "path": path}
