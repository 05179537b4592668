# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints and returns the plan of reset.yml."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import PlanAction, publish
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.reset import request
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.reset.plan import plan


class ActionModule(PlanAction):
    OPTIONS = {
        "confirm": {"type": "str", "default": ""},
        "scope": {"type": "list", "elements": "str", "required": True},
        "load_balancers": {"type": "list", "elements": "str", "default": []},
        # The variables in which each host has registered node_info, and kubeadm_reset in check mode.
        "observation": {"type": "str", "required": True},
        "preview": {"type": "str", "required": True},
        "outside_scope": {"type": "list", "elements": "dict", "default": []},
    }

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        scope = {}
        for host in options["scope"]:
            variables = task_vars["hostvars"][host]
            scope[host] = request.in_scope(
                host, variables.get(options["observation"]), variables.get(options["preview"])
            )
        outside = {result["item"]: request.outside_scope(result) for result in options["outside_scope"]}
        return publish(plan(options["confirm"], scope, outside, options["load_balancers"]))
