# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints the plan of a change of the pod network, and returns it for the next plays."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import PlanAction
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.change_network import request
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.change_network.plan import plan


class ActionModule(PlanAction):
    """See playbooks/_change_network/tasks/plan.yml."""

    OPTIONS = request.OPTIONS

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        check_mode = self._task.check_mode
        made = plan(request.read(options, task_vars, self._templar, self._loader), check_mode=check_mode)
        return self.publish_with_drains(made)
