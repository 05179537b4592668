# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the input of pool_image.yml. With the observations of its hosts, it also prints and returns the plan."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import PlanAction, publish
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.pool_image import request
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.pool_image.plan import plan


class ActionModule(PlanAction):
    """See playbooks/_pool_image/tasks/plan.yml."""

    OPTIONS = request.OPTIONS

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        if not options["observation"]:
            request.checked_inventory(options, task_vars, self._templar)
            return {}
        return publish(plan(request.read(options, task_vars, self._templar)))
