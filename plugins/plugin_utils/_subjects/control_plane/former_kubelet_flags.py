# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which flags leave a kubelet, because its ``kubeletExtraArgs`` no longer has them. Pure."""

from __future__ import annotations

import hashlib
from collections.abc import Collection, Mapping

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import kubelet_flags
from ansible_collections.kubeadm.ha.plugins.module_utils._takeover.secrecy import has_secret

from ..._input import setting_names
from ..._state.observation import Observation
from .former_patches import Decision


def decide(
    wanted: Mapping[str, Collection[tuple[str, str]]],
    nodes: Mapping[str, Observation],
    written: Mapping[str, Collection[tuple[str, str]]],
    record: Collection[str],
    unwanted: Collection[str],
) -> Decision:
    """``wanted`` has the names and values by host, and ``written`` those that this run writes.

    ``unwanted`` is ``cluster_removed_settings``.
    """
    new = (
        _digest(host, flag, value)
        for host, flags in written.items()
        for flag, value in flags
        if value and not has_secret(f"{flag}={value}")  # an exported inventory lacks those, and must not remove them
    )
    decision = Decision(record=sorted({*record, *new}))
    for host, node in nodes.items():
        for flag, value in dict(kubelet_flags.parse(node.kubelet.get("flags", ""))).items():
            name = f"kubelet --{flag}"
            if flag in dict(wanted.get(host, ())) or setting_names.is_of_kubeadm(name):
                continue
            if (_digest(host, flag, value) in record or name in unwanted) and setting_names.is_removable(name):
                decision.removed.setdefault(host, []).append(flag)
            else:
                decision.kept.add(name)
    return decision


def _digest(host: str, flag: str, value: str) -> str:
    """It is short, because one ConfigMap has those of all nodes."""
    return hashlib.sha256(f"{host} {flag}={value}".encode()).hexdigest()[:12]
