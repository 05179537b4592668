# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The step ``approve``: print the steps and the digest of a plan, and compare the digest with the approved one."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import asdict

from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._common import lease_file
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from .._input import variables
from . import advice, approval, lease, local_data, output, rules, run_notes, unmanaged_pods
from .action import refuse
from .approval import Change
from .current_run import OFF_VALUES, Run


def approve(run: Run) -> None:
    """Let the run begin its changes, or refuse it."""
    has_plan = bool(run.record.result)
    if not has_plan:
        run_notes.add(status="started")
        return
    planned_steps = _planned_steps(run)
    cluster_id = run.variables[run.record.result].get("cluster_id") or run.cluster_id
    digest = approval.digest(_goal(run), [cluster_id, run.notes.get("charts")], planned_steps)
    run_notes.add(digest=digest, cluster_id=cluster_id, steps=[asdict(step) for step in planned_steps])
    _print_plan(run, planned_steps, digest)
    if run.applies_plan:
        _warn_without_lease(run)
        if not run.approved_digest:
            pods = () if run.notes.get("forces_drains") else run.notes.get("unmanaged_pods", ())
            volumes = run.notes.get("lost_data", ())
            refuse([*unmanaged_pods.without_consent(pods, digest), *local_data.without_consent(volumes, digest)])
        if run.groups.get("plan_kubespray"):
            refuse(rules.before_takeover(str(run.value("take_over_confirm") or ""), cluster_id))
    if run.approved_digest and run.changes_cluster:
        _check_and_store_approval(run, planned_steps, digest)
    run_notes.add(
        status="started" if run.applies_plan else "planned",
        approved=run.notes.get("approved") or bool(run.approved_digest),
        unfinished=[work.name for work in run.unfinished_work],
    )


def _planned_steps(run: Run) -> list[Change]:
    """Return the changes of the plan, with the pods and the volumes that it would delete for good."""
    planned_steps = [Change(**fields) for fields in run.notes.get("steps", ())]
    if not run.notes.get("forces_drains"):  # otherwise, pods that come and go would void each approval
        planned_steps += unmanaged_pods.steps(run.notes.get("unmanaged_pods", ()))
    return planned_steps + local_data.steps(run.notes.get("lost_data", ()))


def _goal(run: Run) -> list[object]:
    """Return what the user has asked for: the kind of plan, the inventory, the hosts and the options.

    The name of the result stands for the playbook, so that site.yml accepts the digest that plan.yml prints.
    """
    hosts = run.record.planned_on or sorted(run.play_hosts)
    options = []
    for name in run.record.options:
        variable = f"{run.name}_{name}"
        value = str(run.value(variable) or variables.plan_defaults().get(variable) or "").lower()
        options.append("" if value in OFF_VALUES else value)
    return [run.record.result, run.notes.get("goal"), hosts, options]


def _print_plan(run: Run, planned_steps: Sequence[Change], digest: str) -> None:
    lines, named = [], {run.name}
    for work in run.unfinished_work:
        # The command for a playbook's earlier work also finishes its hooks and its drain.
        if work.playbook not in named or (work.variables and work.playbook != run.name):
            command = advice.Command(work.playbook, work.variables)
            lines.append(f"Unfinished: {work.name}. Repeat its command, or run {command}")
        named.add(work.playbook)
    lines += approval.lines(planned_steps)
    if not planned_steps and not run.applies_plan:
        lines.append("This plan has no steps: there is nothing to change.")
    lines.append(f"Digest of this plan: {digest}")
    show = output.show if run.applies_plan else output.show_last
    show("\n".join(lines))


def _warn_without_lease(run: Run) -> None:
    """Warn if hosts answer, but the lease file could not be written on any control plane."""
    if run.answering and not lease.is_held(run.notes["lease"]):
        found, expected = "no lease of this run", "one on a control plane"
        action = f"Start no other run. Check that control planes have flock, and free space in {lease_file.FOLDER}."
        output.warn(Problem(CLUSTER, "lease", found, expected, action, "OperationRunning"))


def _check_and_store_approval(run: Run, planned_steps: Sequence[Change], digest: str) -> None:
    """Refuse a plan that is not approved. Store the approval, with which a later run can continue this one."""
    approved_digest = run.approved_digest
    refuse(approval.check(approved_digest, digest, planned_steps, run.notes.get("stored", {})))
    if digest != approved_digest and any(not step.is_routine for step in planned_steps):
        Display().display(f"This is the rest of the approved plan {approved_digest}.")
    stored = run.notes.get("stored") or approval.record(approved_digest, planned_steps)
    lease.store_approval(run.notes["lease"], json.dumps(stored | {"operation": run.name}))
