# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ends a run of certificates.yml before its first change, if the static pods could not restart afterwards."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import report
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import output, run_notes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import PlanAction, gather, refuse, wanted_of
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health.finding import State
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.certificates import restarts


class ActionModule(PlanAction):
    """Each host of ``scope`` has registered ``node_info`` in the variable that ``observation`` names."""

    OPTIONS = {
        "scope": {"type": "list", "elements": "str", "required": True},
        "restarting": {"type": "list", "elements": "str", "required": True},
        "observation": {"type": "str", "required": True},
        "replaces_ca": {"type": "bool", "default": False},
    }

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        inventory = Inventory.of_groups(options["scope"], task_vars, self._templar)
        state = State(wanted_of({**options, "network_objects": []}, inventory), gather(options, task_vars))
        errors, warnings = restarts.check(state, options["restarting"], replaces_ca=options["replaces_ca"])
        for line in report(warnings):
            output.show(line)
        if errors:
            run_notes.add(steps=[])  # the plan has noted them, but a refused run has none
        refuse(errors)
        return {}
