# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads ``cluster_backup`` from the inventory."""

from __future__ import annotations

from typing import Any

from .._input import backup
from .._input.inventory import Inventory
from .action import refuse


def _value(inventory: Inventory) -> Any:
    refuse([problem for problem in inventory.problems if problem.subject.startswith("cluster_backup")])
    control_planes = inventory.groups["control_plane"]
    return inventory.value(min(control_planes), "cluster_backup") if control_planes else backup.NONE


def kind(inventory: Inventory) -> str:
    return backup.kind(_value(inventory))


def read(inventory: Inventory) -> dict[str, Any]:
    """Return the settings of the folder or bucket as ``backup.complete`` does, or nothing if the inventory has none.

    Raises:
        AnsibleActionFail: the variable is invalid.
    """
    settings = backup.configured(_value(inventory))
    return backup.complete(settings) if settings else {}


def of_timer(inventory: Inventory) -> dict[str, Any]:
    """Return the settings for the module ``cluster_backup``, or nothing if it removes the timer."""
    value = _value(inventory)
    return backup.of_timer(value) | ({"is_default": True} if backup.kind(value) == backup.UNSET else {})
