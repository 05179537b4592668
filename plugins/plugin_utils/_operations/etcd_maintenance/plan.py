# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of etcd_maintenance.yml, from what the module ``etcd_maintenance`` would do. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._rehearsal.writes import Writes

from ..._frame import task_errors
from ..._frame.plan import Plan, Step, failure_of
from ..._state.observation import Observation


def plan(attempts: Sequence[Mapping[str, Any]], observations: Mapping[str, Observation | None] | None = None) -> Plan:
    """Plan the maintenance.

    Args:
        attempts: the results of the module in check mode, each with its control plane as ``item``. They end with the
            first one that has reached etcd.
        observations: the state of the control planes.
    """
    last = attempts[-1]
    text = "\n".join(last.get("plan", ()))
    has_reached_etcd = "plan" in last
    if not has_reached_etcd or last.get("failed"):
        return Plan(text=text, failure=failure_of(_errors(attempts)))
    steps = [Step("defragment", last["defragmented"]), *_copies(last, observations or {})]
    return Plan(steps=steps, text=text, values={"host": last["item"]})


def _copies(found: Mapping[str, Any], observations: Mapping[str, Observation | None]) -> Iterator[Step]:
    """A member copies its data into a new file beside its database, and then renames it."""
    for host, state in observations.items():
        if state and (name := state.etcd.flags.get("name")) in found["defragmented"]:
            # With an alarm, the run first deletes the history. Nobody knows how much data that leaves.
            size = 0 if found["alarms"] else found["members"][name]["used_bytes"]
            folder = f"{state.etcd.folder}/member/snap"
            yield Step("", [host], writes=Writes(replaced=[f"{folder}/db"], folders={folder: size}))


def _errors(attempts: Sequence[Mapping[str, Any]]) -> list[str]:
    unreachable = [
        str(Problem(attempt["item"], "connection", "no answer", "one", "Check SSH.", "Unreachable"))
        for attempt in attempts
        if "unreachable" in attempt
    ]
    return unreachable + [
        task_errors.for_plan(attempt["item"], "etcd_maintenance", attempt)
        for attempt in attempts
        if "unreachable" not in attempt
    ]
