# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: compact
type: stdout
short_description: Show plays with hosts, changes, failures and messages
version_added: 1.0.0
description:
  - Prints the same as P(ansible.builtin.default#callback), without plays that have no hosts and without results that
    change nothing. Unreachable hosts and messages take one line each, and the message of a failed task appears once.
  - After Ansible's recap, it prints the time of each play, unless the run has failed. The summary of the playbook comes
    last. It is the message of a task whose name ends with C(summary).
  - With more than 20 hosts, those with equal numbers share a line of the recap.
  - Every 30 s, it shows what a long task waits for.
  - With C(-v), it shows every result.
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
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.progress_lines import Watch

MESSAGES = ("debug", "ansible.builtin.debug")
# The values of a task that failed with a message, and returned nothing else. The first task on a host also has a fact,
# the path of Python.
PLAIN_FAILURE = {"ansible_facts", "changed", "exception", "failed", "invocation", "msg"}
COUNTS = ("ok", "failures", "dark", "changed", "skipped", "rescued", "ignored")


class CallbackModule(Default):
    """See DOCUMENTATION."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "kubeadm.ha.compact"

    def __init__(self) -> None:
        super().__init__()
        self._unannounced: Any = None
        self._starts: list[tuple[str, float]] = []
        self._summary: list[str] = []
        self._watch = Watch(lambda line: self._display.display(line, color=C.COLOR_VERBOSE))

    def v2_playbook_on_play_start(self, play: Any) -> None:
        # Ansible announces a play before it looks for its hosts.
        self._play = self._unannounced = play
        self._watch.clear()

    def v2_runner_on_start(self, host: Any, task: Any) -> None:
        # A host runs one task at a time.
        self._watch.begin(host.get_name(), task.get_name(), task.action)
        super().v2_runner_on_start(host, task)

    def v2_runner_on_skipped(self, result: Any) -> None:
        self._ended(result)
        super().v2_runner_on_skipped(result)

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        if self._unannounced:
            super().v2_playbook_on_play_start(self._unannounced)
            self._starts.append((self._unannounced.get_name().strip(), time.monotonic()))
            self._unannounced = None
        super().v2_playbook_on_task_start(task, is_conditional)

    def v2_playbook_on_no_hosts_matched(self) -> None:
        pass

    def v2_playbook_on_include(self, included_file: Any) -> None:
        for host in included_file._hosts:
            self._watch.end(host.get_name())
        if self._display.verbosity:
            super().v2_playbook_on_include(included_file)

    def v2_runner_on_ok(self, result: Any) -> None:
        self._ended(result)
        task, values = _task(result), _values(result)
        if self._display.verbosity or values.get("changed") or values.get("warnings"):
            super().v2_runner_on_ok(result)
        elif task.action in MESSAGES and "msg" in values:
            lines = values["msg"] if isinstance(values["msg"], list) else [values["msg"]]
            show = self._summary.append if task.get_name().endswith("summary") else self._display.display
            show("\n".join(str(line) for line in lines))

    def v2_runner_item_on_ok(self, result: Any) -> None:
        if self._display.verbosity or _values(result).get("changed"):
            super().v2_runner_item_on_ok(result)

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        self._ended(result)
        # Ansible prints the message of a failed task twice, once of them with its place in the code.
        others = {name for name in _values(result) if not name.startswith("_")} - PLAIN_FAILURE
        if self._display.verbosity or ignore_errors or others:
            super().v2_runner_on_failed(result, ignore_errors)
            return
        text = f"fatal: [{self.host_label(result)}]: {_task(result).get_name()}\n{_values(result)['msg']}"
        self._display.display(text, color=C.COLOR_ERROR)

    def v2_runner_item_on_failed(self, result: Any) -> None:
        if not self._display.verbosity and _values(result).get("unreachable"):
            self._display_unreachable(result)
        elif not self._display.verbosity and _task(result).action == "kubeadm.ha.internal.operation":
            self._display.display(_values(result).get("msg", ""), color=C.COLOR_ERROR)
        else:
            super().v2_runner_item_on_failed(result)

    def v2_runner_on_unreachable(self, result: Any) -> None:
        self._ended(result)
        if self._display.verbosity:
            super().v2_runner_on_unreachable(result)
        elif "results" not in _values(result):  # those of a loop have their own lines
            self._display_unreachable(result)

    def v2_playbook_on_stats(self, stats: Any) -> None:
        self._watch.clear()
        super().v2_playbook_on_stats(stats if self._display.verbosity else _grouped(stats))
        if self._starts and not stats.failures and not stats.dark:
            self._display.banner("TIME PER PHASE")
            for name, seconds in durations(self._starts, time.monotonic()).items():
                self._display.display(f"{seconds:7.1f} s  {name}")
        if self._summary:
            self._display.banner("SUMMARY")
            self._display.display("\n".join(self._summary))

    def _ended(self, result: Any) -> None:
        self._watch.end((result.host if hasattr(result, "host") else result._host).get_name())

    def _display_unreachable(self, result: Any) -> None:
        reason = " ".join(str(_values(result).get("msg", "no answer")).split())
        self._display.display(f"unreachable: [{self.host_label(result)}]: {reason}", color=C.COLOR_UNREACHABLE)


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


def _task(result: Any) -> Any:
    """The task of a result; ansible-core 2.19 renamed the attribute."""
    return result.task if hasattr(result, "task") else result._task


def _values(result: Any) -> dict[str, Any]:
    """What the task returned; ansible-core 2.19 renamed the attribute."""
    return result.result if hasattr(result, "result") else result._result
