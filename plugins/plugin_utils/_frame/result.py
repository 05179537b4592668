# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The statistic ``operation_result``, which tells AWX and scripts how a run has ended and what to run next."""

from __future__ import annotations

import time
from dataclasses import asdict
from typing import Any

from . import advice, run_notes


def from_notes() -> dict[str, Any]:
    """Return the statistic in the form in which the module ``set_stats`` would return it."""
    notes = run_notes.current()
    command = _next_command(notes)
    result = {
        "operation": notes.get("operation", ""),
        "status": notes.get("status", ""),
        "cluster_id": notes.get("cluster_id", ""),
        "digest": notes.get("digest", ""),
        "errors": notes.get("errors", []),
        "unfinished": notes.get("unfinished", []),
        "steps": [{"subject": step["subject"], "action": step["action"]} for step in notes.get("steps", ())],
        "next": {**asdict(command), "command": str(command)} if command else None,
        "seconds": round(time.time() - notes["began"]),
    }
    return {"ansible_stats": {"data": {"operation_result": result}, "per_host": False, "aggregate": False}}


def _next_command(notes: run_notes.RunNotes) -> advice.Command | None:
    if fields := notes.get("next"):
        return advice.Command(**fields)
    if notes["status"] == "started":
        # If the run fails from here on, no task replaces this result. The same command then continues the work.
        return advice.Command(notes["operation"], repeat=True)
    return None
