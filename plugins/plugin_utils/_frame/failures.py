# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect the errors of a run from its failed tasks, so that one cause gives one error. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Literal

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem

from . import task_errors

# These only say that there is another error.
_CONSEQUENCES = ("UnfinishedRun", "NeedsAttention")
# Rescues end the run with these, and leave the cause out. They would see what no_log hides, and miss that of a loop.
_OF_RESCUES = ("OpenHook", "ProxyMode")


@dataclass(frozen=True)
class FailedTask:
    """One failure of a task.

    Attributes:
        host: the host of the play.
        target: the host on which the task has worked, which differs if it is delegated.
        name: the name of the task.
        result: what the task has returned, as callbacks see it.
        only_reports: it is a task of the module ``fail``, whose message can come from an earlier failure.
        follows_rescue: an earlier failure of its play was rescued.
    """

    host: str
    target: str
    name: str
    result: task_errors.Result
    only_reports: bool = False
    follows_rescue: bool = False

    @cached_property
    def problems(self) -> list[Problem]:
        return task_errors.of_result(self.target, f'task "{self.name}"', self.result)


Kind = Literal["ignored", "failed", "unreachable"]


@dataclass(frozen=True)
class Event:
    """A failure in the course of a run.

    Attributes:
        task: the failure.
        kind: what Ansible has reported. A task that has ``failed`` can have been rescued.
        play: the number of its play.
        refusals: the problems that the task has noted as data.
        is_ours: it has happened during one of our playbooks.
    """

    task: FailedTask
    kind: Kind
    play: int = 0
    refusals: Sequence[Problem] = ()
    is_ours: bool = True


def errors(events: Sequence[Event], counts: Mapping[str, int] | None) -> list[Problem]:
    """Return the errors of a run.

    Args:
        events: its failures, in their order.
        counts: by host, the failures in Ansible's recap, or None if none was rescued. A failure ends the run for its
            host, so the counted ones are its last ones.
    """
    collected = Failures()
    remaining = Counter(event.task.host for event in events if event.kind == "failed")
    play_with_rescue = None
    for event in events:
        task = event.task
        is_rescued = event.kind == "failed" and counts is not None and remaining[task.host] > counts.get(task.host, 0)
        if event.kind == "failed":
            remaining[task.host] -= 1
        if is_rescued:
            play_with_rescue = event.play
        if is_rescued or event.kind == "ignored":
            collected.add_handled(task)
        elif event.is_ours:
            collected.add(
                replace(task, follows_rescue=True) if event.play == play_with_rescue else task, event.refusals
            )
    return collected.errors


@dataclass(frozen=True)
class _Handled:
    """A failure after which the run has gone on. A later task can end the run with its message."""

    message: str
    problems: list[Problem]
    is_hidden: bool = False


class Failures:
    """The failures of one run."""

    def __init__(self) -> None:
        self._causes: list[Problem] = []
        self._consequences: list[Problem] = []
        self._handled: dict[str, list[_Handled]] = {}

    @property
    def errors(self) -> list[Problem]:
        """The errors in the order in which they have happened."""
        return list(dict.fromkeys(self._causes or self._consequences))

    def add_handled(self, task: FailedTask) -> None:
        """Remember a failure that is ignored or rescued. It is no error of the run."""
        problems = self._passed_on(task) or task.problems
        of_host = self._handled.setdefault(task.host, [])
        for item in task_errors.failed_items(task.result):
            of_host.append(_Handled(task_errors.message(item), replace(task, result=item).problems))
        of_host.append(_Handled(task_errors.message(task.result), problems, is_hidden="censored" in task.result))

    def add(self, task: FailedTask, refusals: Sequence[Problem] = ()) -> None:
        """Add a failure that ends the run for its host.

        Args:
            task: the failure.
            refusals: the problems that the task has noted as data. Its message can abridge them.
        """
        passed_on = self._passed_on(task)
        problems = [*refusals, *(one for one in passed_on or task.problems if not _repeats(one, refusals))]
        # A plan reports the hosts on which an earlier task has failed.
        reported = {(problem.host, problem.code) for problem in refusals}
        self._causes = [problem for problem in self._causes if (problem.host, problem.code) not in reported]
        # After the failure of one host, Ansible can send the other hosts of its batch into the rescue, too.
        is_bystander = task.only_reports and task.follows_rescue and not passed_on
        for problem in problems:
            has_no_cause = is_bystander and problem.code in task_errors.GENERAL_CODES
            is_consequence = has_no_cause or problem.code in _CONSEQUENCES
            (self._consequences if is_consequence else self._causes).append(problem)

    def _passed_on(self, task: FailedTask) -> list[Problem]:
        """Return the problems of the earlier failure that this task reports, with the advice that it adds."""
        of_host = self._handled.get(task.host)
        if not task.only_reports or not of_host:
            return []
        message = task_errors.message(task.result)
        for handled in reversed(of_host):
            if handled.message and message.startswith(handled.message):
                advice = message.removeprefix(handled.message)
                *others, last = handled.problems
                return [*others, replace(last, action=last.action + advice)]
        verdict = task.problems[0]
        if verdict.code in _OF_RESCUES:
            causes = "; ".join(f"{cause.subject}: {cause.found}" for cause in of_host[-1].problems)
            return [replace(verdict, found=f"{verdict.found} ({causes})")]
        if verdict.code in task_errors.GENERAL_CODES and of_host[-1].is_hidden:  # the message can be the hidden one
            return of_host[-1].problems
        return []


def _repeats(problem: Problem, refusals: Sequence[Problem]) -> bool:
    """Return whether a problem from a message is one of these, or a line that stands for many of them."""
    return any(problem.code == refusal.code or f"[{refusal.code}]" in problem.found for refusal in refusals)
