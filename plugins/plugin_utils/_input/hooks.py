# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The user's task files that run before a drain, and after a node is back."""

from __future__ import annotations

import functools
import os
from collections.abc import Collection, Mapping
from typing import Any

from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.mod_args import ModuleArgsParser

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem

from . import variables
from .inventory import Inventory

BEFORE, AFTER = NAMES = ("before_drain", "after_node")


def _is_task(task: Any) -> bool:
    """Ansible itself reads a hook only when the node is down already."""
    if isinstance(task, Mapping) and "block" in task:
        return all(_is_task(one) for part in ("block", "rescue", "always") for one in task.get(part) or ())
    try:
        ModuleArgsParser(task, collection_list=["kubeadm.ha", "ansible.legacy"]).parse()
    except AnsibleError:
        return False
    return True


def read(
    inventory: Inventory, hosts: Collection[str], loader: DataLoader
) -> tuple[dict[str, dict[str, str]], list[Problem]]:
    """For each host with hooks, their absolute paths by name. And the files that cannot run."""

    @functools.cache
    def wrong(path: str) -> str:
        if not os.path.isfile(path):
            return "no file"
        try:
            tasks = loader.load_from_file(path)
        except AnsibleError:  # its message can quote a secret
            return "a file that cannot be read as YAML,"
        if not isinstance(tasks, list) or not all(isinstance(one, Mapping) for one in tasks):
            return "no list of tasks in"
        if any("hosts" in one for one in tasks):
            return "a playbook in"
        unknown = (number for number, task in enumerate(tasks, 1) if not _is_task(task))
        return next((f"an unknown module or keyword in task {number} of" for number in unknown), "")

    found: dict[str, dict[str, str]] = {}
    problems = []
    for name, variable in ((BEFORE, "cluster_hook_before_drain"), (AFTER, "cluster_hook_after_node")):
        for host in (host for host in hosts if inventory.value(host, variable)):
            path = os.path.abspath(os.path.join(inventory.folder, os.path.expanduser(inventory.value(host, variable))))
            found.setdefault(host, {})[name] = path
            if wrong(path):
                action = "Correct it. A relative path starts at the inventory's folder."
                problems.append(
                    Problem(host, variable, f"{wrong(path)} {path}", "a task file", action, "InvalidVariable")
                )
        problems += inventory.problems_of(variable)
    return found, variables.merge(problems, hosts)
