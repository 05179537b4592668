# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the inventory before any host is contacted, and returns what ``node_info`` has to find out."""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import report
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import output, run_notes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import (
    CLUSTER_OPTIONS,
    PlanAction,
    input_problems,
    refuse,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import cluster_input
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import GROUPS, Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import questions
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle import manifests
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.hosts import size


class ActionModule(PlanAction):
    """playbooks/_shared/tasks/check_inventory.yml calls it."""

    OPTIONS = {name: CLUSTER_OPTIONS[name] for name in (*GROUPS, "scope")}

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        if not options["scope"] and not options["control_plane"]:
            refuse(cluster_input.no_control_plane(task_vars["groups"]))
        inventory = Inventory(options, task_vars, self._templar)
        refuse(size.check(inventory))
        _check_groups_and_variables(inventory, task_vars["groups"])
        network_objects = _read_manifests(inventory, task_vars.get("inventory_dir"))
        run_notes.add(goal=inventory.digest(network_objects))
        return {"checked_at": time.time(), **questions.of(inventory, network_objects)}


def _check_groups_and_variables(inventory: Inventory, groups: Mapping[str, list[str]]) -> None:
    problems = input_problems(inventory) + cluster_input.check_dead(groups, GROUPS)
    group_errors, group_warnings = inventory.unused_groups(groups)
    problems += group_errors
    if problems and (possible_causes := report([*group_warnings, *inventory.misspelt()])):
        output.show("\n".join(possible_causes))
    refuse(problems)


def _read_manifests(inventory: Inventory, folder: str | None) -> list[dict[str, Any]]:
    """Refuse all manifests that cannot be read, and return the objects of the pod network."""
    network_objects, network_problems = manifests.load(inventory.cluster, folder)
    _objects, problems = manifests.read_all(inventory.manifests_of_role(), folder, inventory.cluster["cluster_bundle"])
    refuse(network_problems + problems)
    return network_objects
