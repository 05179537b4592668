# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints the plan of a build, and returns it for the plays in playbooks/_site."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import CLUSTER_OPTIONS, PlanAction, publish
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import mode, request
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site.plan import plan


class ActionModule(PlanAction):
    """playbooks/_site/tasks/decide.yml calls it."""

    OPTIONS = {
        **CLUSTER_OPTIONS,
        "observation": {"type": "str", "required": True},
        "mode": {"type": "str", "choices": [*mode.ALL], "default": mode.BUILD},
    }

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        asked = request.read(options, task_vars, self._templar, self._loader, check_mode=self._task.check_mode)
        return publish(plan(asked))
