# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints, writes and returns the health report."""

from __future__ import annotations

import os
from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleActionFail

from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import action, output, run_notes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import formats, report
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.health import request
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.health.evaluation import evaluate


class ActionModule(action.PlanAction):
    """``directory`` is the folder for the files of the report. ``request.Request`` describes the other options."""

    OPTIONS = {
        **action.CLUSTER_OPTIONS,
        "observation": {"type": "str", "required": True},
        "directory": {"type": "path"},
        "snapshot_directory": {"type": "path"},
        "probes": {"type": "str"},
        "probes_end": {"type": "list", "elements": "dict", "default": []},
        "waivers": {"type": "dict", "default": {}},
        "fail_on": {"type": "str", "choices": [*report.FAILS_ON], "default": "fail"},
    }

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        # Ansible's own message would name the option, and not the user's variable.
        action.refuse(report.wrong_threshold(self._task.args.get("fail_on", "fail")))
        action.refuse(report.wrong_waivers(self._task.args.get("waivers") or {}))
        return super().run(tmp, task_vars)

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        health = evaluate(request.read(options, task_vars, self._templar))
        output.show_last(health.text)
        for warning in health.warnings:
            output.warn(warning)
        run_notes.add(status="done", next=vars(health.next_command) if health.next_command else None)
        action.note_errors(health.errors)
        paths = []
        if options["directory"] and not self._task.check_mode:
            files = formats.files(health.report, warnings_fail=options["fail_on"] == "warn")
            paths = _write(options["directory"], files)
            output.show_last(f"The report is in {os.path.dirname(paths[0])}.")
        return {"report": health.report, "paths": paths, "fails": health.fails}


def _write(folder: str, files: Mapping[str, str]) -> list[str]:
    paths = {os.path.abspath(os.path.join(folder, name)): text for name, text in files.items()}
    try:
        os.makedirs(folder, exist_ok=True)
        for path, text in paths.items():
            write_atomic(path, text.encode(), 0o644)
    except OSError as error:
        found, advice = f"{folder} ({error.strerror})", "Choose another folder."
        problem = Problem(CLUSTER, "health_directory", found, "a folder to write to", advice, "InvalidVariable")
        raise AnsibleActionFail(str(problem)) from error
    return list(paths)
