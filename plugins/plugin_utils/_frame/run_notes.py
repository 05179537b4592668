# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The notes that the tasks of one run of ``ansible-playbook`` share, as JSON files on the controller.

Each task runs in a process of its own, and a task that fails can set no variable. So tasks share files in the temporary
folder that Ansible creates for a run, and deletes at its end. The folder has these files:

* ``run``: the state of the present operation. ``RunNotes`` describes it.
* ``turns``: the order in which the operation takes hosts down, from ``drain_order.DrainOrder.answer``.
* ``warnings``: a line for each warning of the operation, from ``output``.
* ``ending``: the lines that the callback ``compact`` prints last, from ``output``. Only that callback creates it.
* ``lease-*``, ``order-*`` and ``expired``: only ``frame/lease.py`` uses them.
"""

from __future__ import annotations

import json
import os
from collections.abc import Sequence
from pathlib import Path
from typing import Any, Literal, TypedDict, Unpack, cast

from ansible import constants

RUN = "run"
DRAIN_ORDER = "turns"
WARNINGS = "warnings"
ENDING = "ending"


class Lease(TypedDict):
    """What identifies a run in the lease file of a control plane. Earlier releases read the same keys.

    Attributes:
        operation: the name of the playbook.
        owner: who has started the run, and where. Only messages use it.
        start: when the run began, in UTC. Only messages use it.
        id: a random text that no other run has.
        machine: identifies the controller's boot and PID namespace, or is empty if they are unknown.
        process: the process ID of ``ansible-playbook`` on that machine.
    """

    operation: str
    owner: str
    start: str
    id: str
    machine: str
    process: int


class RunNotes(TypedDict, total=False):
    """The state of the present operation. A key is missing until a task has written it.

    The steps that are named here are those of the action ``operation``. The step ``close`` deletes all keys.

    Attributes:
        operation: the name of the playbook. The step ``open`` writes this key and the next four.
        lease: what identifies this run in the lease file. It is there even if the run takes no lease.
        began: when the operation began, in seconds since the epoch.
        widened: whether the operation also runs on the load balancers.
        status: ``refused`` until the step ``approve`` passes. Then it is ``started``, or ``planned`` for a run that
            only shows its plan. The step ``close`` sets ``done``, except after ``planned`` and in check mode. If
            problems are left, it sets ``incomplete`` instead.
        has_ended: whether the run has come to the step ``close``, which writes it.
        result_file: the absolute path for the result as JSON, from the step ``open``. It is empty for no file.
        fails_on_drift: whether a plan with changes is an error, from the same step.
        plan_text: the plan as it was printed, from ``action.publish``.
        goal: the digest of the inventory. The action ``inventory_check`` writes it.
        charts: the digests of the charts that the plan installs, from the action that makes the plan.
        steps: the fields of each ``approval.Change``, from ``action.publish``.
        writes: by host, the fields of the ``Writes`` of its steps, from the same function.
        unmanaged_pods: the pods without a controller that the drains delete, from the action ``drain_plan``.
        forces_drains: whether the inventory lets drains delete each such pod, from the same action.
        lost_data: the local volumes whose data a replacement deletes without the inventory's consent, from that action.
        reinstalled: the hosts that replace.yml is reinstalling, so that they lose the lease file. The action
            ``remove_node_plan`` writes it.
        digest: the digest of the plan, from the step ``approve``.
        cluster_id: the ID of the cluster, from the step ``approve`` or ``report``.
        unfinished: the names of the work that earlier runs have not finished, from the same steps.
        stored: the approval that an interrupted run has left on a control plane, if this run was given the same
            digest. The step ``lease`` writes it.
        approved: whether the step ``close`` deletes the approval on the control planes. This is so if the run was given
            a digest, or has found a stored approval of the same operation.
        errors: the fields of each ``Problem`` of the last refusal, from ``action.refuse``.
        left: the fields of each ``Problem`` that the run has found and does not solve, from ``action.leave``.
        next: the fields of the ``advice.Command`` to run next. None means that no command helps.
    """

    operation: str
    lease: Lease
    began: float
    widened: bool
    status: Literal["refused", "planned", "started", "failed", "done", "incomplete"]
    has_ended: bool
    result_file: str
    fails_on_drift: bool
    plan_text: str
    goal: str
    charts: Sequence[Any] | None
    steps: list[dict[str, Any]]
    writes: dict[str, dict[str, Any]]
    unmanaged_pods: list[str]
    forces_drains: bool
    lost_data: list[str]
    reinstalled: list[str]
    digest: str
    cluster_id: str
    unfinished: list[str]
    stored: dict[str, Any]
    approved: bool
    errors: list[dict[str, str]]
    left: list[dict[str, str]]
    next: dict[str, Any] | None


def folder() -> Path:
    return Path(constants.DEFAULT_LOCAL_TMP) / "kubeadm.ha"


def read(name: str) -> dict[str, Any]:
    """Return the content of a file, which is empty if no task has written it."""
    try:
        return dict(json.loads((folder() / name).read_text()))
    except OSError:
        return {}


def write(name: str, /, **values: Any) -> None:
    """Replace a file atomically, because other processes can read it at any time."""
    folder().mkdir(exist_ok=True)
    temporary = folder() / f"new-{os.getpid()}"
    temporary.write_text(json.dumps(values))
    temporary.replace(folder() / name)


def append(name: str, line: str) -> None:
    """Add a line to a file. Several processes can do so at the same time."""
    folder().mkdir(exist_ok=True)
    with (folder() / name).open("a", encoding="utf-8", errors="replace") as file:
        file.write(f"{line}\n")


def lines(name: str) -> list[str]:
    """Return what ``append`` has added to a file."""
    try:
        return (folder() / name).read_text(encoding="utf-8").splitlines()
    except FileNotFoundError:
        return []


def empty(name: str) -> None:
    """Let a file exist without any line."""
    folder().mkdir(exist_ok=True)
    (folder() / name).write_text("")


def current() -> RunNotes:
    """Return the state of the present operation."""
    return cast(RunNotes, read(RUN))


def add(**values: Unpack[RunNotes]) -> None:
    """Set these keys in the state of the present operation, and keep the others."""
    write(RUN, **{**current(), **values})


def clear() -> None:
    """Forget the present operation. A playbook of the user can import another one after it."""
    write(RUN)
