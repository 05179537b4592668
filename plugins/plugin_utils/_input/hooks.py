# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The user's task files that run before a drain and after a node is back, and that reinstall a machine."""

from __future__ import annotations

import functools
import os
from collections.abc import Collection
from dataclasses import replace

from ansible.parsing.dataloader import DataLoader

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from . import limits, task_files, variables
from .inventory import Inventory

BEFORE, AFTER = NAMES = ("before_drain", "after_node")
REINSTALL = "reinstall"
VARIABLES = {
    BEFORE: "cluster_hook_before_drain",
    AFTER: "cluster_hook_after_node",
    REINSTALL: "cluster_hook_reinstall",
}


def extra(inventory: Inventory, host: str) -> dict[str, str]:
    """Return the hooks of a host that are extra variables, by variable. A later run has to be given them again."""
    return inventory.values(host, [name for name in VARIABLES.values() if name in inventory.extra_variables])


def read(
    inventory: Inventory, hosts: Collection[str], loader: DataLoader, names: Collection[str] = NAMES
) -> tuple[dict[str, dict[str, str]], list[Problem]]:
    """Return the absolute paths of the hooks by host and name, and the problems of files that cannot run."""

    @functools.cache  # it takes a second, and both hooks are often the same file
    def check(path: str) -> Problem | None:
        try:
            task_files.validate(path, loader)
        except task_files.InvalidTasks as error:
            return Problem(CLUSTER, path, error.found, "a task file", error.action, "InvalidVariable")
        except limits.TooLarge as error:
            return error.problem(CLUSTER, path)
        return None

    paths_by_host: dict[str, dict[str, str]] = {}
    problems = []
    for name in names:
        variable = VARIABLES[name]
        for host in hosts:
            if not inventory.value(host, variable):
                continue
            path = os.path.abspath(os.path.join(inventory.folder, os.path.expanduser(inventory.value(host, variable))))
            paths_by_host.setdefault(host, {})[name] = path
            if problem := check(path):
                problems.append(replace(problem, host=host, subject=variable))
        problems += inventory.problems_of(variable)
    return paths_by_host, variables.merge(problems, hosts)
