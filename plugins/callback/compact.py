# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: compact
type: stdout
short_description: Show changes, failures and messages, and end with what matters
version_added: 1.0.0
description:
  - Prints the same as P(ansible.builtin.default#callback), without results that change nothing, and without the
    banners of plays that have nothing to show. Unreachable hosts and messages take one line each.
  - After Ansible's recap, it prints the warnings of the run, its summary, the steps and the digest of a plan,
    its errors and the next command. The summary is the message of a task whose name ends with C(summary).
  - With more than 20 hosts, those with equal numbers share a line of the recap.
  - Every 30 s, it shows what a long task waits for.
  - With C(-v), it shows every result.
options:
  display_skipped_hosts:
    default: false
  show_phase_times:
    description: Print the time of each play after the recap.
    type: bool
    default: false
    version_added: 2.0.0
    env:
      - name: KUBEADM_HA_PHASE_TIMES
    ini:
      - section: callback_compact
        key: show_phase_times
extends_documentation_fragment:
  - default_callback
  - result_format_callback
requirements:
  - set as stdout in configuration (C(stdout_callback = kubeadm.ha.compact))
"""

import copy
import time
from typing import Any

from ansible import constants as C
from ansible.plugins.callback.default import CallbackModule as Default

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import grouped
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import ending, failure_callback, output, run_notes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.failure_callback import part
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.progress_lines import Watch

FRAME = "kubeadm.ha.internal.operation"
MESSAGES = ("debug", "ansible.builtin.debug")
# The values of a task that failed with a message, and returned nothing else. The first task on a host also has a fact,
# the path of Python.
PLAIN_FAILURE = {"ansible_facts", "changed", "exception", "failed", "invocation", "msg", "problems"}
COUNTS = ("ok", "failures", "dark", "changed", "skipped", "rescued", "ignored")


class CallbackModule(Default):
    """See DOCUMENTATION."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "kubeadm.ha.compact"

    def __init__(self) -> None:
        super().__init__()
        self._unstarted: Any = None
        self._unannounced: Any = None
        self._starts: list[tuple[str, float]] = []
        self._summary: list[str] = []
        self._held_failures: list[str] = []
        self._watch = Watch(lambda line: self._display.display(line, color=C.COLOR_VERBOSE))

    def v2_playbook_on_start(self, playbook: Any) -> None:
        run_notes.empty(run_notes.ENDING)
        super().v2_playbook_on_start(playbook)

    def v2_playbook_on_play_start(self, play: Any) -> None:
        # Ansible announces a play before it looks for its hosts. The banner waits until the play has something to show.
        self._play = self._unstarted = self._unannounced = play
        self._watch.clear()

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        if task.action != FRAME:
            self._display_held_failures()
        if self._unstarted:
            self._starts.append((self._unstarted.get_name().strip(), time.monotonic()))
            self._unstarted = None
            if not run_notes.current():  # the user's playbook goes on after an operation, and may ask for an approval
                self._display_lines(_take_last_lines())
        if self.get_option("display_skipped_hosts"):
            self._announce_play()
        super().v2_playbook_on_task_start(task, is_conditional)

    def v2_runner_on_start(self, host: Any, task: Any) -> None:
        # A host runs one task at a time.
        self._watch.begin(host.get_name(), task.get_name(), task.action, task.args.get("step"))
        super().v2_runner_on_start(host, task)

    def v2_runner_on_skipped(self, result: Any) -> None:
        self._ended(result)
        super().v2_runner_on_skipped(result)

    def v2_playbook_on_no_hosts_matched(self) -> None:
        pass

    def v2_playbook_on_no_hosts_remaining(self) -> None:
        pass

    def v2_playbook_on_include(self, included_file: Any) -> None:
        for host in included_file._hosts:
            self._watch.end(host.get_name())
        if self._display.verbosity:
            self._announce_play()
            super().v2_playbook_on_include(included_file)

    def v2_on_file_diff(self, result: Any) -> None:
        if part(result, "result").get("changed"):
            self._announce_play()
        super().v2_on_file_diff(result)

    def v2_runner_on_ok(self, result: Any) -> None:
        self._ended(result)
        task, values = part(result, "task"), part(result, "result")
        if self._display.verbosity or values.get("changed") or values.get("warnings"):
            self._announce_play()
            super().v2_runner_on_ok(result)
        elif task.action in MESSAGES and "msg" in values:
            lines = values["msg"] if isinstance(values["msg"], list) else [values["msg"]]
            show = self._summary.append if task.get_name().endswith("summary") else self._display.display
            show("\n".join(str(line) for line in lines))

    def v2_runner_item_on_ok(self, result: Any) -> None:
        if self._display.verbosity or part(result, "result").get("changed"):
            self._announce_play()
            super().v2_runner_item_on_ok(result)

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        self._ended(result)
        task, values = part(result, "task"), part(result, "result")
        if not self._display.verbosity and task.action == FRAME and "results" in values:
            return  # its items have their own lines
        # Ansible prints the message of a failed task twice, once of them with its place in the code.
        others = {name for name in values if not name.startswith("_")} - PLAIN_FAILURE
        if self._display.verbosity or ignore_errors or others:
            self._announce_play()
            super().v2_runner_on_failed(result, ignore_errors)
            return
        self._held_failures.append(f"fatal: [{self.host_label(result)}]: {task.get_name()}\n{values['msg']}")
        # Other hosts can work on their task for minutes. A task for all hosts usually ends the run with its failure.
        if not task.run_once:
            self._announce_play()
            self._display_held_failures()

    def v2_runner_item_on_failed(self, result: Any) -> None:
        if not self._display.verbosity and part(result, "result").get("unreachable"):
            self._display_unreachable(result)
        elif not self._display.verbosity and part(result, "task").action == FRAME:
            self._held_failures.append(part(result, "result").get("msg", ""))
        else:
            self._announce_play()
            super().v2_runner_item_on_failed(result)

    def v2_runner_on_unreachable(self, result: Any) -> None:
        self._ended(result)
        if self._display.verbosity:
            self._announce_play()
            super().v2_runner_on_unreachable(result)
        elif "results" not in part(result, "result"):  # those of a loop have their own lines
            self._display_unreachable(result)

    def v2_playbook_on_stats(self, stats: Any) -> None:
        failure_callback.complete(stats)
        self._watch.clear()
        super().v2_playbook_on_stats(stats if self._display.verbosity else _grouped(stats))
        if self._starts and self._shows_times():
            self._display.banner("TIME PER PHASE")
            for name, seconds in durations(self._starts, time.monotonic()).items():
                self._display.display(f"{seconds:7.1f} s  {name}")
        self._display_ending(stats.custom.get("_run", {}).get("operation_result", {}))

    def _shows_times(self) -> bool:
        try:
            return bool(self.get_option("show_phase_times"))
        except KeyError:  # AWX derives its callback from this one, and loads only the options of its own
            return False

    def _display_ending(self, result: dict[str, Any]) -> None:
        last = ending.of(result, output.warnings(), self._summary + _take_last_lines(), self._held_failures)
        if last.warnings or last.report or last.errors or last.advice:
            self._display.banner("SUMMARY")
        self._display_lines(last.warnings, C.COLOR_WARN)
        self._display_lines(last.report)
        self._display_lines(last.errors, C.COLOR_ERROR)
        self._display_lines(last.advice)

    def _display_lines(self, lines: list[str], color: str | None = None) -> None:
        if lines:
            self._display.display("\n".join(lines), color=color)

    def _display_held_failures(self) -> None:
        self._display_lines(self._held_failures, C.COLOR_ERROR)
        self._held_failures = []

    def _announce_play(self) -> None:
        if self._unannounced:
            super().v2_playbook_on_play_start(self._unannounced)
            self._unannounced = None

    def _ended(self, result: Any) -> None:
        self._watch.end((result.host if hasattr(result, "host") else result._host).get_name())

    def _display_unreachable(self, result: Any) -> None:
        reason = " ".join(str(part(result, "result").get("msg", "no answer")).split())
        self._display.display(f"unreachable: [{self.host_label(result)}]: {reason}", color=C.COLOR_UNREACHABLE)


def _take_last_lines() -> list[str]:
    """The texts of ``output.show_last`` that have not been printed yet."""
    lines = run_notes.lines(run_notes.ENDING)
    run_notes.empty(run_notes.ENDING)
    return lines


def _grouped(stats: Any) -> Any:
    """A copy of the numbers for the recap, in which one name can stand for many hosts."""
    rows = grouped(
        {host: tuple(getattr(stats, name).get(host, 0) for name in COUNTS) for host in sorted(stats.processed)}
    )
    shown = copy.copy(stats)
    shown.processed = dict(rows)
    for index, name in enumerate(COUNTS):
        setattr(shown, name, {hosts: counts[index] for hosts, counts in rows})
    return shown


def durations(starts: list[tuple[str, float]], end: float) -> dict[str, float]:
    """The seconds of each play by name, and their sum. Ansible starts a play again for each batch of hosts."""
    found: dict[str, float] = {}
    for (name, start), (_next, stop) in zip(starts, [*starts[1:], ("", end)]):
        found[name] = found.get(name, 0) + stop - start
    return found | {"in all": end - starts[0][1]}
