# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Put each failure of a run into ``operation_result``. playbooks/_shared/callback_plugins makes Ansible load this.

No task can do it: Ansible runs none after the last host of a play has failed, and no rescue for an unreachable host.
A callback sees all results, and has no influence on which hosts and plays go on.
"""

from __future__ import annotations

import atexit
import gc
import os
from dataclasses import asdict
from functools import cached_property
from typing import Any

from ansible import context
from ansible.executor.stats import AggregateStats
from ansible.plugins.callback import CallbackBase

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, report

from . import advice, output, run_notes, task_errors
from . import result as operation_result
from .failures import FailedTask, Failures
from .plan import UNCHANGED

_FRAME = "kubeadm.ha.internal.operation"
_FAIL = ("fail", "ansible.builtin.fail")


class FailureCallback(CallbackBase):
    """Publishes the result again after each failure that is neither ignored nor rescued."""

    def __init__(self) -> None:
        super().__init__()
        self._failures = Failures()
        self._failed_items: dict[str, list[task_errors.Result]] = {}
        self._failure_counts: dict[str, int] = {}
        self._published: list[Problem] = []
        self._play_has_rescued = False
        self._process = os.getpid()

    def v2_playbook_on_start(self, playbook: Any) -> None:
        atexit.register(self._publish_abort)

    def v2_playbook_on_play_start(self, play: Any) -> None:
        self._play_has_rescued = False

    def v2_runner_on_ok(self, result: Any) -> None:
        self._failed_items.pop(_part(result, "host").get_name(), None)
        for warning in _part(result, "result").get("warnings", ()):
            output.note_warning(str(warning))
        if self._published != self._failures.errors:  # the failure came before the operation had notes
            self._publish()

    def v2_runner_item_on_failed(self, result: Any) -> None:
        item = {**_part(result, "result"), "failed": True, "delegated_to": _target(result)}
        self._failed_items.setdefault(_part(result, "host").get_name(), []).append(item)

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        task = self._failed_task(result)
        if ignore_errors or self._is_rescued(task.host):
            self._failures.add_handled(task)
            self._forget_refusals(task)
            self._play_has_rescued |= not ignore_errors
        elif _is_in_operation(result):
            self._failures.add(task, self._new_refusals())
            self._publish()

    def v2_runner_on_unreachable(self, result: Any) -> None:
        task = self._failed_task(result)
        if _part(result, "task").ignore_unreachable:
            self._failures.add_handled(task)
        elif _is_in_operation(result):
            self._failures.add(task)
            self._publish()

    def v2_playbook_on_stats(self, stats: Any) -> None:
        atexit.unregister(self._publish_abort)
        notes = run_notes.current()
        if not self._published or not notes or output.has_ending():
            return
        heading = UNCHANGED if notes["status"] == "refused" else "The run has stopped."
        lines = [heading, *report((), self._published)]
        if command := notes.get("next"):
            lines.append(f"Next, run {advice.Command(**command)}")
        self._display.display("\n".join(lines))

    @cached_property
    def _statistics(self) -> AggregateStats:
        """The statistics of this run.

        Ansible passes them only at the end, and first to the stdout callback. That is too late, because this is where
        AWX reads them.
        """
        return next(found for found in gc.get_objects() if type(found) is AggregateStats)

    def _is_rescued(self, host: str) -> bool:
        """Return whether Ansible has left the failure that it has just reported out of its count."""
        counted_before = self._failure_counts.get(host, 0)
        self._failure_counts[host] = self._statistics.failures.get(host, 0)
        return self._failure_counts[host] == counted_before

    def _failed_task(self, result: Any) -> FailedTask:
        host, task, values = _part(result, "host").get_name(), _part(result, "task"), dict(_part(result, "result"))
        if items := self._failed_items.pop(host, None):  # only these know the hosts to which they were delegated
            values["results"] = items
        return FailedTask(host, _target(result), task.get_name(), values, task.action in _FAIL, self._play_has_rescued)

    def _new_refusals(self) -> list[Problem]:
        noted = [Problem(**fields) for fields in run_notes.current().get("errors", ())]
        published = set(self._published)
        return [problem for problem in noted if problem not in published]

    def _forget_refusals(self, task: FailedTask) -> None:
        """Take what an ignored or rescued action has refused out of the notes."""
        codes = {problem.code for problem in task.problems}
        if any(refusal.code in codes for refusal in self._new_refusals()):
            run_notes.add(errors=[asdict(problem) for problem in self._published])

    def _publish(self) -> None:
        notes = run_notes.current()
        if "operation" not in notes:  # none has begun, or the step close has published its final result
            return
        self._published = self._failures.errors
        run_notes.add(errors=[asdict(problem) for problem in self._published])
        if notes["status"] in ("started", "failed") and not context.CLIARGS.get("check"):
            repetition = asdict(advice.Command(notes["operation"], repeat=True))
            run_notes.add(status="failed", next=notes.get("next") or repetition)
        elif notes["status"] != "done":  # a health report is done, whatever it has found
            run_notes.add(status="refused")
        for name, value in operation_result.publish()["ansible_stats"]["data"].items():
            self._statistics.set_custom_stats(name, value)

    def _publish_abort(self) -> None:
        """Write the result file of a run that Ansible ends without a recap, as after Ctrl-C or an invalid file."""
        notes = run_notes.current()
        if os.getpid() == self._process and "operation" in notes:
            found, action = "that Ansible has ended early", "Correct the error that it has printed, and run it again."
            problem = Problem(CLUSTER, f"{notes['operation']}.yml", found, "a whole run", action, "UnfinishedRun")
            self._failures.add_consequence(problem)
            self._publish()


def _part(result: Any, name: str) -> Any:
    """Return the host, the task or the returned values. Before ansible-core 2.19, they have an underscore."""
    return getattr(result, name if hasattr(result, name) else f"_{name}")


def _is_in_operation(result: Any) -> bool:
    """Return False for the plays that a playbook of the user has before and after one of ours."""
    return "operation" in run_notes.current() or _part(result, "task").action == _FRAME


def _target(result: Any) -> str:
    """Return the host on which a task has worked."""
    delegate = str(_part(result, "task").delegate_to or "")
    is_known = delegate and "{{" not in delegate
    target = delegate if is_known else _part(result, "host").get_name()
    return "controller" if target == "localhost" else target
