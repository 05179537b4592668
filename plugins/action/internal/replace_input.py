# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the input of replace.yml. With observations, it also returns whether an earlier run has begun with a host."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.replacement import WAITING
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import PlanAction
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.replace import request


class ActionModule(PlanAction):
    """See playbooks/_replace/tasks/plan.yml."""

    OPTIONS = request.OPTIONS

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        if options["observation"]:
            record = request.read_record(options, task_vars)
            return {"has_begun": any(entry["stage"] != WAITING for entry in record.values())}
        request.read_input(options, task_vars, Inventory(options, task_vars, self._templar), self._loader)
        return {}
