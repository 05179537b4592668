# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads ``cluster_backup`` from the inventory."""

from __future__ import annotations

from typing import Any

from .._input import backup
from .._input.inventory import Inventory
from .action import refuse


def read(inventory: Inventory) -> dict[str, Any]:
    """Return the settings as ``backup.complete`` does, or nothing if the control planes do not have the variable.

    Raises:
        AnsibleActionFail: the variable is invalid.
    """
    refuse([problem for problem in inventory.problems if problem.subject.startswith("cluster_backup")])
    control_planes = inventory.groups["control_plane"]
    if not control_planes:
        return {}
    value = inventory.value(min(control_planes), "cluster_backup")
    return backup.complete(value) if value else {}
