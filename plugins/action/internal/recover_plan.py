# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints and returns the diagnosis of a cluster, with the plan of its repair or its restore."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import output, run_notes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import PlanAction, publish
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover import request
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover.plan import plan


class ActionModule(PlanAction):
    """playbooks/_recover/tasks/plan.yml passes the user's variables, and ``recover.values`` has the result."""

    OPTIONS = {
        **request.OPTIONS,
        "apply": {"type": "bool", "default": False},
        "confirm": {"type": "str", "default": ""},
        "snapshot": {"type": "bool", "default": False},
        "survivor": {"type": "str", "default": ""},
        "forget": {"type": "list", "elements": "str", "default": []},
        "sources": {"type": "dict", "required": True},
    }

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        planned = plan(request.read(options, task_vars, self._templar, check_mode=self._task.check_mode))
        # The result of a refused run has the steps, too, so that a user can read a restore before confirming it.
        run_notes.add(steps=[vars(change) for change in planned.changes])
        if planned.has_advice:
            run_notes.add(next=vars(planned.advice) if planned.advice else None)
        for warning in planned.warnings:
            output.warn(warning)
        return publish(planned)
