# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses a reset with an invalid variable. For a wrong ``cluster_etcd_data_dir``, it would delete the default."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import PlanAction, refuse
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory


class ActionModule(PlanAction):
    OPTIONS = {"scope": {"type": "list", "elements": "str", "required": True}}

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        refuse(Inventory.of_groups(options["scope"], task_vars, self._templar).problems)
        return {}
