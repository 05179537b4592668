# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the module drain_plan, and prints its findings as a part of the plan."""

from __future__ import annotations

from typing import Any

from ansible.module_utils.common.validation import check_type_list
from ansible.plugins.action.normal import ActionModule as Normal

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import report
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads import verdict
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import (
    drain_order,
    local_data,
    output,
    run_notes,
    unmanaged_pods,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import refuse
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.host_action import HostAction


class ActionModule(HostAction, Normal):
    """See plugins/modules/drain_plan.py for options and return values."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result = dict(super().run(tmp, task_vars))
        ignored = check_type_list(self._task.args.get("ignored") or [])
        errors, warnings = verdict.sort_out(result.get("findings", ()), ignored)
        if self._task.args.get("merge") and "batches" in result:
            _follow(result["batches"])
        if warnings:
            output.show("\n".join(["What the drains mean for applications:", *report(warnings)]))
        refuse(errors)
        run_notes.add(unmanaged_pods=result.get("unmanaged", []), forces_drains=unmanaged_pods.are_given_up(ignored))
        run_notes.add(lost_data=[] if local_data.is_given_up(ignored) else result.get("lost_data", []))
        return result


def _follow(drains: list[list[str]]) -> None:
    """Print the batches that the module has made, and give them to the plays of the operation."""
    if order := run_notes.read(run_notes.DRAIN_ORDER):  # a preview has no such plays
        workers = drain_order.batches_of_workers(order, drains)
        run_notes.write(run_notes.DRAIN_ORDER, **drain_order.with_workers(order, workers))
    output.show(f"The nodes are drained in {len(drains)} rounds:\n{drain_order.line_of_batches(drains)}")
