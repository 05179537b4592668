# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads inventories as Ansible passes them to the plan."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import GROUPS, Inventory


def load(path: Path, *limit: str, **extra_variables: Any) -> Inventory:
    """Read an inventory as the plan does. This is two seconds faster than ansible-playbook.

    Args:
        path: the inventory file.
        limit: the hosts of the run. By default, all hosts.
        extra_variables: as with ``-e``.
    """
    loader = DataLoader()
    manager = InventoryManager(loader=loader, sources=[str(path)])
    variables = VariableManager(loader=loader, inventory=manager)
    variables._extra_vars = extra_variables
    hostvars = HostVars(manager, variables, loader)
    groups = {
        group: [str(host) for host in manager.groups[group].get_hosts()] for group in GROUPS if group in manager.groups
    }
    options: dict[str, Any] = {group: groups.get(group, []) for group in GROUPS}
    scope = list(limit) or sorted({*sum(options.values(), [])})
    task_vars = {"hostvars": hostvars, "inventory_hostname": scope[0]}
    return Inventory({**options, "scope": scope}, task_vars, Templar(loader))
