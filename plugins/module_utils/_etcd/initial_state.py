# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""etcd's flag ``--initial-cluster-state``, which a member reads whenever it finds no data."""

from __future__ import annotations

from collections.abc import Mapping

from .._common import pod_manifest

FLAG = "initial-cluster-state"
NEW = "new"
EXISTING = "existing"


def begins_new_cluster(flags: Mapping[str, str]) -> bool:
    """Whether a member with these flags begins a new cluster if it finds no data."""
    return "initial-cluster" in flags and flags.get(FLAG) != EXISTING


def protected(manifest: str) -> str:
    """The manifest with ``--initial-cluster-state=existing``. Without its data, etcd then starts no empty cluster."""
    has_state = FLAG in dict(pod_manifest.flags(manifest))

    def change(name: str, value: str) -> list[tuple[str, str]]:
        if name == FLAG:
            return [(name, EXISTING)]
        return [(name, value), (FLAG, EXISTING)] if name == "initial-cluster" and not has_state else [(name, value)]

    return pod_manifest.with_flags(manifest, change)
