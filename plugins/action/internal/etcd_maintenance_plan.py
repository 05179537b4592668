# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Publishes the plan of etcd_maintenance.yml."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import PlanAction, observations, publish
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.current_run import OBSERVATION
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.etcd_maintenance.plan import plan


class ActionModule(PlanAction):
    """``observation`` names the variable in which a loop over control planes has registered ``etcd_maintenance``."""

    OPTIONS = {"observation": {"type": "str", "required": True}}

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        states = observations({"scope": task_vars["ansible_play_hosts_all"], "observation": OBSERVATION}, task_vars)
        return publish(plan(task_vars[options["observation"]]["results"], states))
