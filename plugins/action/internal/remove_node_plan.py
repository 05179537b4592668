# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints and returns the plan of remove_node.yml."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial
from typing import Any

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import run_notes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import PlanAction, publish
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import hooks
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.remove_node.plan import plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.remove_node.request import OPTIONS, read


class ActionModule(PlanAction):
    OPTIONS = OPTIONS

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        inventory, requests, observations = read(options, task_vars, self._templar)
        read_hooks = partial(hooks.read, inventory, loader=self._loader)
        result = publish(plan(requests, observations, read_hooks, check_mode=self._task.check_mode))
        if run_notes.current().get("operation") == "remove_node":
            run_notes.write(run_notes.DRAIN_ORDER, hosts=result["order"])
        elif requests[0].returns:
            run_notes.add(reinstalled=result["order"])
        return result
