# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Publishes the plan of take_over_etcd.yml."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import PlanAction, publish, registered
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.take_over_etcd.plan import plan


class ActionModule(PlanAction):
    """Each host of ``scope`` has registered ``kubespray_etcd`` in the variable that ``observation`` names."""

    OPTIONS = {
        "scope": {"type": "list", "elements": "str", "required": True},
        "observation": {"type": "str", "required": True},
    }

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        return publish(plan(registered(options, task_vars)))
