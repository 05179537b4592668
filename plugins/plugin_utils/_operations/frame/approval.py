# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The digest of a plan, and what a run may do with an approved one. Pure.

A digest has two halves: one of the goal, which is the inventory with the options, and one of the steps. After an
interruption, the goal is the same, but the steps differ. So the control planes store what the approved steps cover.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, listed, some

VARIABLE = "cluster_approved_plan"


@dataclass(frozen=True, order=True)
class Step:
    """A part of a plan, without times, leaders and secrets.

    Attributes:
        subject: a host, an etcd member, or ``CLUSTER``.
        action: for people.
        rebuilds: it creates or destroys the subject. No other approved step of the subject covers it.
        is_routine: each run has it, so it is no sign that the cluster has changed.
    """

    subject: str
    action: str
    rebuilds: bool = False
    is_routine: bool = False


def _short(value: object) -> str:
    return hashlib.sha256(json.dumps(value).encode()).hexdigest()[:10]


def digest(goal: object, context: object, steps: Collection[Step]) -> str:
    """``context`` has what the steps do not show, such as the cluster's ID."""
    # The goal depends on passwords. Guessing them from the digest is no faster than from a file of ansible-vault.
    slow = hashlib.pbkdf2_hmac("sha256", json.dumps(goal, sort_keys=True).encode(), b"kubeadm.ha", 30_000)
    return f"{slow.hex()[:10]}-{_short([slow.hex(), context, sorted({(one.subject, one.action) for one in steps})])}"


def record(approved: str, steps: Collection[Step]) -> dict[str, Any]:
    """What the control planes store until a run has finished the plan."""
    covered = {(CLUSTER, False)} | {(one.subject, kind) for one in steps for kind in (False, one.rebuilds)}
    return {"digest": approved, "covers": sorted(map(_short, covered))}


def lines(steps: Collection[Step]) -> list[str]:
    """Return the steps as a plan prints them above their digest."""
    subjects: dict[str, list[str]] = {}
    for step in steps:
        subjects.setdefault(step.action.strip(), []).append(step.subject)
    return [f"Step for {listed(names)}: {action}" for action, names in subjects.items()]


def check(approved: str, present: str, steps: Collection[Step], stored: Mapping[str, Any]) -> list[Problem]:
    """Why a run with the digest ``present`` may not begin."""
    covers = {*stored.get("covers", ())} if stored.get("digest") == approved else set()
    changes = [step for step in steps if not step.is_routine]
    others = [one for one in changes if not covers & {_short((one.subject, one.rebuilds)), _short((CLUSTER, True))}]
    if approved.partition("-")[0] != present.partition("-")[0]:
        why = "The approval is for another playbook, another inventory or other options."
    elif approved != present and others:
        why = f"The cluster has changed. Not approved: {some([f'{one.subject}: {one.action}' for one in others])}."
    else:
        return []
    action = f"{why} Read the plan again, and approve its digest."
    return [Problem(CLUSTER, VARIABLE, approved, f"{present}, the digest of this plan", action, "PlanNotApproved")]
