# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables of one operation, such as ``upgrade_batch``: whose value counts, and which values do not."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem

from .._input import variables
from .._input.inventory import Inventory
from . import records

_READ_ON_EACH_HOST = re.compile(
    r"reboot_(update|timeout_seconds)|\w+_(drain_timeout_seconds|package_manager)"
    r"|reset_(?!confirm)\w+|health_probe_pods|(snapshot|replace)_timeout_seconds"
)


def names(operation: str) -> list[str]:
    """Return the variables of an operation."""
    return sorted(name for name in variables.all_names() if name.startswith(f"{operation}_"))


def is_read_once(name: str) -> bool:
    """Return whether the value of one host counts for the whole run."""
    return not _READ_ON_EACH_HOST.fullmatch(name)


def reader(operation: str, inventory: Inventory) -> str | None:
    """Return the first host of the play that makes the plan. ``run_once`` uses its variables."""
    record, scope = records.OPERATIONS[operation], set(inventory.scope)
    if record.planned_on.startswith("localhost"):
        return "localhost"
    return next((host for group in record.groups for host in inventory.in_order(group) if host in scope), None)


def ignored(name: str, reading_host: str, inventory: Inventory) -> Iterator[Problem]:
    """Find the hosts with another value than the one that the run uses."""
    hosts = set(inventory.scope)
    effective_template = inventory.given(reading_host).get(name)
    if is_blank(effective_template):
        hosts |= inventory.groups["control_plane"]  # --limit does not end what was set for them
    expected = f"the same on {reading_host}, whose value counts for the whole run"
    action = "Set it once, for the group all or with -e."
    if name.endswith("_max_nodes"):
        action += " Control planes count towards this limit, too."
    for host in hosts:
        template = inventory.given(host).get(name)
        if is_blank(template) or template is effective_template:  # hosts of one group share the same object
            continue
        value = inventory.value(host, name)
        if not is_blank(value) and str(value) != str(inventory.value(reading_host, name)):
            yield Problem(host, name, "a value that has no effect", expected, action, "UnusedVariable")


def misplaced(operation: str, inventory: Inventory) -> Iterator[Problem]:
    """Find the values of an operation's variables that are set for hosts from which the run does not read them."""
    reading_host = reader(operation, inventory)
    for name in names(operation):
        if reading_host and name in inventory.given_names and is_read_once(name):
            yield from ignored(name, reading_host, inventory)


def is_blank(value: Any) -> bool:
    return value is None or (isinstance(value, str) and not value)
