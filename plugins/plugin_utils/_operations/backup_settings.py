# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""``cluster_backup`` from the inventory."""

from __future__ import annotations

from typing import Any

from .._input import backup
from .._input.inventory import Inventory
from .action import refuse


def of(inventory: Inventory) -> dict[str, Any]:
    """See ``backup.complete``. Empty if the control planes do not have the variable.

    Raises:
        AnsibleActionFail: it is wrong.
    """
    refuse([one for one in inventory.problems if one.subject.startswith("cluster_backup")])
    first = min(inventory.groups["control_plane"], default="")
    given = first and inventory.value(first, "cluster_backup")
    return backup.complete(given) if given else {}
