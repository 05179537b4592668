# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The largest supported inventory."""

from __future__ import annotations

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from ..._input import machine_needs
from ..._input.inventory import Inventory
from ..._state.findings import FAIL, Finding
from . import machine_checks

MOST_HOSTS = 1000
"""The most that ``make bench`` measures. docs/reference/inventory.md states it."""


def check(inventory: Inventory) -> list[Problem]:
    """Refuse an inventory with too many hosts. This reads the variables of one host, so the error comes at once."""
    count = len(frozenset().union(*inventory.groups.values()))
    if count <= MOST_HOSTS or not inventory.scope:
        return []
    ignored = inventory.value(inventory.scope[0], machine_needs.IGNORE_VARIABLE) or ()
    found, expected = f"{count:,} hosts", f"at most {MOST_HOSTS:,}"
    problem = Problem(CLUSTER, "inventory", found, expected, "Larger clusters are untested.", "TooManyHosts")
    needs = machine_needs.Needs(ignored=frozenset(str(code).lower() for code in ignored))
    return machine_checks.sort_out([Finding(FAIL, problem)], [CLUSTER], needs)[0]
