# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The digest of a plan, and what a run may do with an approved one. Pure.

A digest has two halves: one of the goal, which is the inventory with the options, and one of the steps. After an
interruption, the goal is the same, but the steps differ. So the control planes store what the approved steps cover.
"""

from __future__ import annotations

import hashlib
import itertools
import json
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, listed, some

VARIABLE = "cluster_approved_plan"
CONTROLLER = "controller"


@dataclass(frozen=True, order=True)
class Change:
    """A part of a plan, without times, leaders and secrets.

    Attributes:
        subject: the host that changes, ``CONTROLLER``, an object such as an etcd member, or ``CLUSTER``.
        action: what happens to it, in words for people.
        rebuilds: it creates or destroys the subject. No other approved step of the subject covers it.
        is_routine: it is no sign that the cluster differs from the inventory, and no part of the digest.
        covered_by: after an interruption, the approval for this other subject covers it.
    """

    subject: str
    action: str
    rebuilds: bool = False
    is_routine: bool = False
    covered_by: str = ""

    @property
    def approved_subject(self) -> str:
        return self.covered_by or self.subject


def _short_hash(value: object) -> str:
    return hashlib.sha256(json.dumps(value).encode()).hexdigest()[:10]


def digest(goal: object, context: object, steps: Collection[Change]) -> str:
    """Return the digest of a plan. ``context`` has what the steps do not show, such as the cluster's ID."""
    # The goal depends on passwords. Guessing them from the digest is no faster than from a file of ansible-vault.
    goal_hash = hashlib.pbkdf2_hmac("sha256", json.dumps(goal, sort_keys=True).encode(), b"kubeadm.ha", 30_000).hex()
    actions = sorted({(step.subject, step.action) for step in steps if not step.is_routine})
    return f"{goal_hash[:10]}-{_short_hash([goal_hash, context, actions])}"


def _goal_half(plan_digest: str) -> str:
    return plan_digest.partition("-")[0]


def _permission(subject: str, *, rebuilds: bool) -> str:
    """Return the stored form of the permission to change a subject, or to create or destroy it."""
    return _short_hash((subject, rebuilds))


def record(approved_digest: str, steps: Collection[Change]) -> dict[str, Any]:
    """Return what the control planes store until a run has finished the plan."""
    permissions = {_permission(CLUSTER, rebuilds=False)}
    for step in steps:
        permissions.add(_permission(step.approved_subject, rebuilds=False))
        if step.rebuilds:
            permissions.add(_permission(step.approved_subject, rebuilds=True))
    return {"digest": approved_digest, "covers": sorted(permissions)}


def lines(steps: Collection[Change]) -> list[str]:
    """Return the steps as a plan prints them above their digest. Equal steps that follow each other share a line."""
    return [
        f"Step for {listed([step.subject for step in same])}: {action}"
        for action, same in itertools.groupby(steps, key=lambda step: step.action.strip())
    ]


def check(
    approved_digest: str, plan_digest: str, steps: Collection[Change], stored: Mapping[str, Any]
) -> list[Problem]:
    """Check that a plan is the approved one, or its rest. ``stored`` is the ``record`` of an interrupted run."""
    if plan_digest == approved_digest:
        return []
    if _goal_half(plan_digest) != _goal_half(approved_digest):
        reason = "The approval is for another playbook, another inventory or other options."
    else:
        permissions = stored.get("covers", ()) if stored.get("digest") == approved_digest else ()
        unapproved = [f"{step.subject}: {step.action}" for step in _not_permitted(steps, set(permissions))]
        if not unapproved:
            return []
        reason = f"The cluster has changed. Not approved: {some(unapproved)}."
    expected = f"{plan_digest}, the digest of this plan"
    action = f"{reason} Read the plan again, and approve its digest."
    return [Problem(CLUSTER, VARIABLE, approved_digest, expected, action, "PlanNotApproved")]


def _not_permitted(steps: Collection[Change], permissions: Collection[str]) -> list[Change]:
    if _permission(CLUSTER, rebuilds=True) in permissions:
        return []  # the approval of a restore covers all that follows from it
    return [
        step
        for step in steps
        if not step.is_routine and _permission(step.approved_subject, rebuilds=step.rebuilds) not in permissions
    ]
