# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps that all playbooks have in common, which the code calls their frame.

A playbook calls this action once or more for each step, in this order:

1. ``open`` replaces the result file of an earlier run. It checks the groups, the command line and the variables
   that restrict the run.
2. ``lease`` keeps other runs out, if this one changes the cluster. It is among the tasks that make the plan.
3. ``check`` refuses a state of the cluster in which the operation cannot begin. Only some plans need it this early.
4. ``approve`` does the same, prints the digest of the plan, and compares it with ``cluster_approved_plan``.
5. ``report`` publishes ``operation_result``, also after a refusal. Then the playbook makes its changes.
6. ``gate`` ends a run that has lost a host or its lease. A repair goes on without the lease. Playbooks that take hosts
   down call it before each one. site.yml calls ``hold`` before joins and restarts, which checks only the lease.
7. ``close`` releases the lease, and publishes the final result. It returns an error unless the run has done what was
   asked, or has found nothing wrong. Another task fails with it, because a task that fails publishes nothing.

Each step is a process of its own. ``run_notes.RunNotes`` describes what the steps share, and
``plugin_utils/_operations/frame`` has the longer steps and the decisions.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict
from typing import Any

from ansible.errors import AnsibleError

from ansible_collections.kubeadm.ha.plugins.module_utils._common import lease_file
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import (
    CLUSTER,
    Problem,
    describe,
    listed,
    some,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import (
    advice,
    approve_step,
    lease,
    lease_step,
    open_step,
    output,
    result,
    rules,
    run_notes,
    strategy,
    success,
    task_errors,
    write_check,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import (
    PlanAction,
    module_errors,
    note_errors,
    refuse,
    registered,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.current_run import OBSERVATION, Run
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.plan import STOPPED

STEPS = ("open", "lease", "check", "approve", "report", "hold", "gate", "close")


class ActionModule(PlanAction):
    """See plugins/modules/internal/operation.py for options and return values."""

    OPTIONS = {"step": {"type": "str", "required": True, "choices": [*STEPS]}, "name": {"type": "str"}}

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        step = options["step"]
        run = Run(options["name"], task_vars, self._templar, check_mode=self._task.check_mode)
        # --skip-tags or a condition of the user can leave out the first play, which has the step open.
        if step == "open" or run.notes.get("operation") != run.name:
            open_step.begin_notes(run, is_open_step=step == "open")
            open_step.begin_result(run)
        if step == "report":  # it also has to report the refusal of a strategy
            return _report(run)
        refuse(strategy.check(str(self._task.get_play().strategy)))
        if step == "open":
            open_step.check_input(run)
        elif step == "lease":
            return {"enough": lease_step.take(run, self._shell, str(self._task.delegate_to))}
        elif step == "check":
            _check_cluster(run)
        elif step == "approve":
            _check_cluster(run)
            refuse(write_check.problems(run.variables, allows_limit=run.record.allows_limit))
            approve_step.approve(run)
        elif step == "hold":
            _hold_lease(run)
        elif step == "gate":
            _gate(run)
        elif step == "close":
            _gate(run)
            return _close(run)
        return {}

    def _shell(self, command: str) -> str | None:
        """Run a command on the host to which the task is delegated. Return its output, or None without a connection."""
        try:
            return str(self._low_level_execute_command(command)["stdout"])
        except AnsibleError:  # the plan reports hosts that do not answer
            return None


def _check_cluster(run: Run) -> None:
    if run.record.needs_answers:
        results = registered({"scope": run.observations, "observation": OBSERVATION}, run.variables)
        refuse(module_errors(results))
    if run.changes_cluster:
        refuse(list(rules.check(run.record, run.observations, run.unfinished_work, run.endpoint)))


def _report(run: Run) -> dict[str, Any]:
    command = _next_command(run)
    if command and not output.has_ending():
        output.show(f"Next, run {command}")
    if "unfinished" not in run.notes:  # the step approve has not come this far
        run_notes.add(
            unfinished=[work.name for work in run.unfinished_work],
            cluster_id=run.notes.get("cluster_id") or run.cluster_id,
        )
    run_notes.add(next=asdict(command) if command else None)
    return result.publish()


def _next_command(run: Run) -> advice.Command | None:
    if "next" in run.notes:  # health.yml and recover.yml choose it themselves
        fields = run.notes["next"]
        return advice.Command(**fields) if fields else None
    if run.notes["status"] != "refused":
        return None
    problems = [Problem(**fields) for fields in run.notes.get("errors", ())]
    if all(problem.code in (*task_errors.GENERAL_CODES, "RequestFailed") for problem in problems):
        problems += rules.likely_causes(run.observations)
    return advice.after(run.name, problems, run.unfinished_work)


def _gate(run: Run) -> None:
    # Ansible goes on after a host has become unreachable, also with any_errors_fatal.
    failed_hosts = sorted(set(run.play_hosts) - set(run.variables["ansible_play_hosts"]))
    if failed_hosts:
        found = f"an unfinished step on {listed(failed_hosts)}"
        action = "See the error above, and run the same command again."
        refuse([Problem(CLUSTER, f"{run.name}.yml", found, "none", action, "UnfinishedRun")], STOPPED)
    _hold_lease(run)


def _hold_lease(run: Run) -> None:
    if warning := lease.check_renewal(run.notes["lease"]):
        output.warn(warning)
    if not run.record.repairs and lease.is_lost(run.notes["lease"]):
        action = "This run has lost the lease. When the other one has ended, run the same command again."
        refuse([lease_file.problem({}, action)], STOPPED)


def _close(run: Run) -> dict[str, Any]:
    # A finished plan has used up its approval. After a reset, no plan of the former cluster can be continued.
    lease.release(run.notes["lease"], deletes_approval=run.notes.get("approved", False) or run.name == "reset")
    has_only_planned = run.notes["status"] == "planned" or run.check_mode
    problems = [Problem(**fields) for fields in run.notes.get("left", ())]
    problems += success.work_not_done(run.name, run.record, run.results)
    drift = result.drift(run.notes) if has_only_planned else []
    note_errors(problems + drift)
    run_notes.add(has_ended=True)
    if has_only_planned:
        run_notes.add(status="planned")
    else:
        run_notes.add(status="incomplete" if problems else "done")
    if postponed_hosts := run_notes.read(run_notes.DRAIN_ORDER).get("later"):
        output.show_last(f"Left for the next run: {some(postponed_hosts)}. To continue, run the same command again.")
        run_notes.add(next=asdict(advice.Command(run.name, repeat=True)))
    statistic = result.publish()
    run_notes.clear()
    return statistic | {"error": success.message(run.name, problems) or describe(drift)}
