# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The statistic ``operation_result``, which tells AWX and scripts how a run has ended and what to run next.

meta/result.schema.json describes it.
"""

from __future__ import annotations

import time
from collections.abc import Sequence
from dataclasses import asdict
from typing import Any

from ansible.errors import AnsibleActionFail

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from . import advice, output, result_files, run_notes

SCHEMA_VERSION = 1
DRIFT_VARIABLE = "cluster_fail_on_drift"
DRIFT_CODE = "ChangesPending"


def publish() -> dict[str, Any]:
    """Write the result to the user's files, and return it in the form in which the module ``set_stats`` would.

    Raises:
        AnsibleActionFail: the files cannot be written. Later calls no longer try it.
    """
    notes = run_notes.current()
    result = describe(notes, output.warnings())
    if path := notes.get("result_file"):
        try:
            result_files.write(path, result, notes.get("plan_text", ""))
        except OSError as error:
            problem = result_files.not_writable(path, error)
            run_notes.add(result_file="", errors=[*notes.get("errors", ()), asdict(problem)])
            raise AnsibleActionFail(str(problem)) from error
    return {"ansible_stats": {"data": {"operation_result": result}, "per_host": False, "aggregate": False}}


def describe(notes: run_notes.RunNotes, warnings: Sequence[str]) -> dict[str, Any]:
    """Return the result of a run that ends now."""
    command = _next_command(notes)
    return {
        "schema_version": SCHEMA_VERSION,
        "operation": notes.get("operation", ""),
        "outcome": _outcome(notes),
        "status": notes.get("status", ""),
        "cluster_id": notes.get("cluster_id", ""),
        "digest": notes.get("digest", ""),
        "steps": [{"subject": step["subject"], "action": step["action"]} for step in notes.get("steps", ())],
        "warnings": [{"code": output.code_of(warning), "message": warning} for warning in warnings],
        "errors": notes.get("errors", []),
        "unfinished": notes.get("unfinished", []),
        "next": {**asdict(command), "command": str(command)} if command else None,
        "seconds": round(time.time() - notes["began"]),
    }


def drift(notes: run_notes.RunNotes) -> list[Problem]:
    """Return the error of a run that only shows its plan, if the user wants it to fail on changes."""
    if not notes.get("fails_on_drift") or not _has_changes(notes):
        return []
    action = "Read the steps. Apply them, or change the inventory so that it describes the cluster."
    return [Problem(CLUSTER, "plan", "pending changes", f"none, because of {DRIFT_VARIABLE}", action, DRIFT_CODE)]


def _has_changes(notes: run_notes.RunNotes) -> bool:
    return any(not step["is_routine"] for step in notes.get("steps", ()))


def _outcome(notes: run_notes.RunNotes) -> str:
    errors = [error for error in notes.get("errors", ()) if error["code"] != DRIFT_CODE]
    if notes["status"] == "refused" and errors:
        return "refused"
    # A run that is killed cannot replace its last result. So each result before the end has to say "failed".
    if errors or not notes.get("has_ended"):
        return "failed"
    if not _has_changes(notes):
        return "unchanged"
    return "pending" if notes["status"] == "planned" else "changed"


def _next_command(notes: run_notes.RunNotes) -> advice.Command | None:
    if fields := notes.get("next"):
        return advice.Command(**fields)
    if notes["status"] == "started":
        # If the run fails from here on, no task replaces this result. The same command then continues the work.
        return advice.Command(notes["operation"], repeat=True)
    return None
