# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Diagnoses a cluster again after its repair, and lets the run fail if a fault is still there."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict
from typing import Any

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import PlanAction, leave
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover import recover_outcome, request


class ActionModule(PlanAction):
    """Takes ``faults`` and ``skipped_hosts`` of the plan. Returns its ``cases``, each with whether it is repaired."""

    OPTIONS = {
        **request.OPTIONS,
        "faults": {"type": "dict", "required": True},
        "skipped_hosts": {"type": "list", "elements": "str", "required": True},
    }

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        repaired = request.read_cluster(options, task_vars, self._templar, only_repairs=True)
        before = recover_outcome.Faults.from_dict(options["faults"])
        left = recover_outcome.left_by_repair(before, recover_outcome.found_in(repaired), options["skipped_hosts"])
        leave(left.problems)
        return {"cases": [asdict(case) for case in recover_outcome.summary(before, left)]}
