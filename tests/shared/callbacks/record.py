# SPDX-License-Identifier: GPL-3.0-or-later
"""Records the result of each task as a line of JSON in the file KUBEADM_HA_RECORD.

``result`` is the complete result, as Ansible shows it at the highest verbosity.
The run is killed when the play or the task with the name in KUBEADM_HA_KILL begins.
KUBEADM_HA_POWER_OFF has a lab host and the name of a task. The host loses its power while this task starts on it.
"""

from __future__ import annotations

import json
import os
import signal
import subprocess
from pathlib import Path
from typing import Any

from ansible.plugins.callback import CallbackBase

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import failure_callback

DOCUMENTATION = """
name: record
type: notification
short_description: record the result of each task
description: For tests that compare runs.
"""


class CallbackModule(CallbackBase):
    """Ansible calls it for each result. It prints nothing."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "notification"
    CALLBACK_NAME = "record"
    CALLBACK_NEEDS_ENABLED = True

    def _keep(self, outcome: str, result: Any) -> None:
        # ansible-core 2.19 removed the underscore from these names.
        prefix = "" if hasattr(result, "result") else "_"
        host, task, returned = (getattr(result, prefix + name) for name in ("host", "task", "result"))
        line = {
            "host": host.get_name(),
            "play": self._play_name,
            "task": task.get_name(),
            "module": _module(task),
            "on": str(task.delegate_to or host.get_name()),
            "outcome": outcome,
            "changed": bool(returned.get("changed")),
            "subjects": sorted(_subjects(returned)),
            "result": dict(returned),
        }
        self._last_line = line
        _write(line)

    def v2_playbook_on_stats(self, stats: Any) -> None:
        """After a failure, no task has returned the final result. It gets a line like that of a task."""
        if stats.failures or stats.dark:
            failure_callback.complete(stats)
            returned = {"ansible_stats": {"data": stats.custom.get("_run", {})}}
            task = {"task": "statistics", "module": "ansible.builtin.set_stats", "on": "localhost", "outcome": "ok"}
            _write({**self._last_line, **task, "changed": False, "subjects": [], "result": returned})

    def v2_playbook_on_play_start(self, play: Any) -> None:
        self._play_name = play.get_name()
        if play.get_name() == os.environ.get("KUBEADM_HA_KILL"):
            os.kill(os.getpid(), signal.SIGKILL)

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        if task.name and task.name == os.environ.get("KUBEADM_HA_KILL"):
            os.kill(os.getpid(), signal.SIGKILL)
        name, _space, during = os.environ.get("KUBEADM_HA_POWER_OFF", "").partition(" ")
        if during and task.name == during:
            subprocess.Popen([Path(__file__).parents[2] / "lab/lab", "power-off", name])

    def v2_runner_on_ok(self, result: Any) -> None:
        self._keep("ok", result)

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        self._keep("failed", result)

    def v2_runner_on_unreachable(self, result: Any) -> None:
        self._keep("unreachable", result)


def _write(line: dict[str, Any]) -> None:
    with open(os.environ["KUBEADM_HA_RECORD"], "a", encoding="utf-8") as stream:
        stream.write(json.dumps(line, default=str) + "\n")


def _module(task: Any) -> str:
    """In a task with a loop, Ansible resolves a module to the action plugin that meta/runtime.yml gives it."""
    is_routed = task.resolved_action == "kubeadm.ha.internal.yaml_library"
    return str(task.action if is_routed else task.resolved_action or task.action)


def _subjects(returned: dict[str, Any]) -> set[str]:
    """The subjects of the result's diffs: files, settings, commands."""
    found = set()
    for each in (returned, *returned.get("results", ())):
        diffs = each.get("diff") or []
        for diff in diffs if isinstance(diffs, list) else [diffs]:
            found.update(str(diff[key]) for key in ("before_header", "after_header") if diff.get(key))
    return found
