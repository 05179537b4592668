# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""etcd's flag ``--initial-cluster-state``, which a member reads whenever it finds no data."""

from __future__ import annotations

from collections.abc import Mapping

NEW = "new"
EXISTING = "existing"


def begins_new_cluster(flags: Mapping[str, str]) -> bool:
    """Whether a member with these flags begins a new cluster if it finds no data."""
    return "initial-cluster" in flags and flags.get("initial-cluster-state") != EXISTING
