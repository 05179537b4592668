# SPDX-License-Identifier: GPL-3.0-or-later
"""Records the start of each task as a line of JSON in the file KUBEADM_HA_BOUNDARIES.

Each line contains:

- ``here``: play, task, and a number that counts tasks of the same name.
- ``before``: the hosts of the task before it.
- ``changed``: whether a host may have changed since the last line.

KUBEADM_HA_HALT selects one task, as play, task and number in JSON. The run records ``halted`` there and waits.
The test then kills it.

KUBEADM_HA_TESTED is a list in JSON, with pairs of a host and ``play > task``. The run halts after the first change that
is not in the list.

It needs ansible-core 2.19 or later.
"""

from __future__ import annotations

import json
import os
import signal
from collections import Counter
from typing import TYPE_CHECKING, Any

from ansible.plugins.callback import CallbackBase

if TYPE_CHECKING:
    from ansible.executor.task_result import CallbackTaskResult

DOCUMENTATION = """
name: boundaries
type: notification
short_description: record the start of each task, and stop at one
description: For tests that kill a run between two tasks.
"""

SILENT_CHANGES = ("kubeadm.ha.before_shutdown", "kubeadm.ha.internal.host_prepared")
"""Modules that leave a lock or a record, and report no change."""


class CallbackModule(CallbackBase):
    """Ansible calls it before it starts a task on any host."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "notification"
    CALLBACK_NAME = "boundaries"
    CALLBACK_NEEDS_ENABLED = True

    def __init__(self) -> None:
        super().__init__()
        self._play = ""
        self._seen: Counter[tuple[str, str]] = Counter()
        self._running: set[tuple[str, str]] = set()
        self._hosts: set[str] = set()
        self._changed = False
        self._halt = json.loads(os.environ.get("KUBEADM_HA_HALT", "null"))
        self._tested = json.loads(os.environ.get("KUBEADM_HA_TESTED", "null"))
        self._untested: list[str] | None = None

    def v2_playbook_on_play_start(self, play: Any) -> None:
        self._play = play.get_name().strip()

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        name = task.get_name().strip()
        self._seen[self._play, name] += 1
        here = [self._play, name, self._seen[self._play, name]]
        self._write(here=here, changed=self._changed or bool(self._running), before=sorted(self._hosts))
        self._changed = False
        self._hosts = set()
        if here == self._halt or self._untested:
            self._write(halted=self._untested or here)
            while True:
                signal.pause()

    def v2_runner_on_start(self, host: Any, task: Any) -> None:
        self._running.add((host.get_name(), task._uuid))
        self._hosts.add(host.get_name())

    def _finished(self, result: CallbackTaskResult) -> None:
        self._running.discard((result.host.get_name(), result.task._uuid))
        self._changed = self._changed or bool(result.result.get("changed"))

    def v2_runner_on_ok(self, result: CallbackTaskResult) -> None:
        self._finished(result)
        place = [result.host.get_name(), f"{self._play} > {result.task.get_name().strip()}"]
        changed = result.result.get("changed") or result.task.action in SILENT_CHANGES
        if changed and self._tested is not None and place not in self._tested:
            self._untested = place

    def v2_runner_on_skipped(self, result: CallbackTaskResult) -> None:
        self._finished(result)

    def v2_runner_on_unreachable(self, result: CallbackTaskResult) -> None:
        self._finished(result)

    def v2_runner_on_failed(self, result: CallbackTaskResult, ignore_errors: bool = False) -> None:
        # A failed task may have changed something.
        self._finished(result)
        self._changed = True

    def _write(self, **line: Any) -> None:
        with open(os.environ["KUBEADM_HA_BOUNDARIES"], "a", encoding="utf-8") as stream:
            stream.write(json.dumps(line) + "\n")
