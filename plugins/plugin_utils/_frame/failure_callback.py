# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Put each failure of a run into ``operation_result``. playbooks/_shared/callback_plugins makes Ansible load this.

No task can do it: Ansible runs none after the last host of a play has failed, and no rescue for an unreachable host.
A callback sees all results, and has no influence on which hosts and plays go on.

Ansible gives the statistics first to the stdout callback, where AWX reads them. So AWX gets only the errors of the
plan, which the step ``report`` publishes from the notes.
"""

from __future__ import annotations

import atexit
import os
from collections.abc import Mapping, Sequence
from dataclasses import asdict
from typing import Any, ClassVar

from ansible import context
from ansible.plugins.callback import CallbackBase

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, report

from . import advice, failures, output, run_notes, task_errors
from . import result as operation_result
from .failures import Event, FailedTask
from .plan import UNCHANGED

_FRAME = "kubeadm.ha.internal.operation"
_FAIL = ("fail", "ansible.builtin.fail")


def complete(stats: Any) -> None:
    """Put the failures into the result. A callback calls this before it reads the result from the statistics."""
    if FailureCallback.loaded:
        FailureCallback.loaded.complete(stats)


class FailureCallback(CallbackBase):
    """Collects the failures. Only the numbers of the recap tell which of them were rescued."""

    loaded: ClassVar[FailureCallback | None] = None

    def __init__(self) -> None:
        super().__init__()
        FailureCallback.loaded = self
        self._events: list[Event] = []
        self._failed_items: dict[str, list[task_errors.Result]] = {}
        self._known_errors: set[Problem] = set()
        self._notes_at_failure: run_notes.RunNotes = {}
        self._plays = 0
        self._process = os.getpid()

    def v2_playbook_on_start(self, playbook: Any) -> None:
        atexit.register(self._publish_abort)

    def v2_playbook_on_play_start(self, play: Any) -> None:
        self._plays += 1

    def v2_runner_on_ok(self, result: Any) -> None:
        self._failed_items.pop(part(result, "host").get_name(), None)
        for warning in part(result, "result").get("warnings", ()):
            output.note_warning(str(warning))

    def v2_runner_item_on_failed(self, result: Any) -> None:
        item = {**part(result, "result"), "failed": True, "delegated_to": _target(result)}
        self._failed_items.setdefault(part(result, "host").get_name(), []).append(item)

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        self._collect(result, "ignored" if ignore_errors else "failed")

    def v2_runner_on_unreachable(self, result: Any) -> None:
        self._collect(result, "ignored" if part(result, "task").ignore_unreachable else "unreachable")

    def v2_playbook_on_stats(self, stats: Any) -> None:
        atexit.unregister(self._publish_abort)
        errors = self.complete(stats)
        if errors and not output.has_ending():
            notes = run_notes.current()
            lines = [UNCHANGED if notes["status"] == "refused" else "The run has stopped.", *report((), errors)]
            if command := notes.get("next"):
                lines.append(f"Next, run {advice.Command(**command)}")
            self._display.display("\n".join(lines))

    def complete(self, stats: Any) -> list[Problem]:
        """Publish the result of a run with failures, and return its errors."""
        errors = failures.errors(self._events, stats.failures)
        if errors and "operation" not in run_notes.current():
            # The step close has passed, because the failed host is in none of the cluster's groups.
            run_notes.add(**self._notes_at_failure)
        if not errors or "operation" not in run_notes.current():
            return []
        for name, value in _publish(errors).items():
            stats.set_custom_stats(name, value)
        return errors

    def _collect(self, result: Any, kind: failures.Kind) -> None:
        notes = run_notes.current()
        task = self._failed_task(result)
        # A playbook of the user can have other plays before and after one of ours.
        is_ours = "operation" in notes or part(result, "task").action == _FRAME
        noted = [Problem(**fields) for fields in notes.get("errors", ())]
        refusals = [problem for problem in noted if problem not in self._known_errors]
        if kind == "ignored":  # an earlier task can have noted errors with which the run will end
            refusals = [problem for problem in refusals if f"[{problem.code}]" in task_errors.message(task.result)]
        self._known_errors.update(refusals)
        self._events.append(Event(task, kind, self._plays, refusals, is_ours))
        if not is_ours or (kind == "ignored" and not refusals):
            return
        self._notes_at_failure = notes
        if notes.get("status", "refused") == "refused":  # the run makes its plan, which rescues nothing
            errors = failures.errors(self._events, None)
            self._known_errors.update(errors)
            run_notes.add(errors=[asdict(problem) for problem in errors])

    def _failed_task(self, result: Any) -> FailedTask:
        host, task, values = part(result, "host").get_name(), part(result, "task"), dict(part(result, "result"))
        if items := self._failed_items.pop(host, None):  # only these know the hosts to which they were delegated
            values["results"] = items
        return FailedTask(host, _target(result), task.get_name(), values, only_reports=task.action in _FAIL)

    def _publish_abort(self) -> None:
        """Write the result file of a run that Ansible ends without a recap, as after Ctrl-C or an invalid file."""
        notes = run_notes.current()
        if os.getpid() == self._process and "operation" in notes:
            found, action = "that Ansible has ended early", "Correct the error that it has printed, and run it again."
            problem = Problem(CLUSTER, f"{notes['operation']}.yml", found, "a whole run", action, "UnfinishedRun")
            _publish([problem])


def _publish(errors: Sequence[Problem]) -> Mapping[str, Any]:
    """Write the result of a run that ends with these errors, and return its statistics."""
    notes = run_notes.current()
    run_notes.add(errors=[asdict(problem) for problem in errors])
    if notes["status"] in ("started", "failed") and not context.CLIARGS.get("check"):
        repetition = asdict(advice.Command(notes["operation"], repeat=True))
        run_notes.add(status="failed", next=notes.get("next") or repetition)
    elif notes["status"] != "done":  # a health report is done, whatever it has found
        run_notes.add(status="refused")
    return dict(operation_result.publish()["ansible_stats"]["data"])


def part(result: Any, name: str) -> Any:
    """Return the host, the task or the returned values. Before ansible-core 2.19, they have an underscore."""
    return getattr(result, name if hasattr(result, name) else f"_{name}")


def _target(result: Any) -> str:
    """Return the host on which a task has worked."""
    delegate = str(part(result, "task").delegate_to or "")
    is_known = delegate and "{{" not in delegate
    target = delegate if is_known else part(result, "host").get_name()
    return "controller" if target == "localhost" else target
