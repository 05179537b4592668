# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Completes the steps of a build with what the API server's dry runs have found."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import noted_steps, run_notes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import PlanAction
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import differences


class ActionModule(PlanAction):
    """playbooks/_site/tasks/compare.yml calls it."""

    OPTIONS = {name: {"type": "dict", "required": True} for name in ("compared", "of_network", "of_manifests")}

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        planned = noted_steps.read()
        changes = differences.completed(planned, **options)
        run_notes.add(steps=[vars(change) for change in changes])
        return {"found": changes != planned, "is_in_place": all(change.is_routine for change in changes)}
