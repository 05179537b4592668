# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The command that leads on after recover.yml has changed nothing. Pure."""

from __future__ import annotations

import re
from collections.abc import Sequence

from ..._frame.advice import Command, after
from ..._state.unfinished import Unfinished
from ..site import build
from . import recover


def of_diagnosis(recovery: recover.Recovery, unfinished_work: Sequence[Unfinished]) -> Command | None:
    """Return the command that leads on after recover.yml has changed nothing."""
    if any(refusal.subject == "recover_confirm" for refusal in recovery.refusals):
        return _with_confirmation(recovery)
    if not recovery.refusals:
        # No control plane joins or restarts beside a dead member.
        if dead_members := _members_to_forget(recovery):
            return Command("recover", {"recover_apply": "true", "recover_forget": ",".join(dead_members)}, repeat=True)
        if _has_repairs(recovery):
            return Command("recover", {"recover_apply": "true"}, repeat=True)
    if lost_nodes := [case.subject for case in recovery.cases if case.kind == recover.STOPS_ROTATION]:
        return Command("remove_node", {"remove_node_name": min(lost_nodes)})
    problems = recovery.refusals or [finding.problem for finding in recovery.findings]
    return after("recover", problems, unfinished_work)


def _with_confirmation(recovery: recover.Recovery) -> Command | None:
    """Return the same command with the first confirmation that the diagnosis names."""
    texts = [case.remedy for case in recovery.cases] + [refusal.action for refusal in recovery.refusals]
    for text in texts:
        if match := re.search(r"recover_confirm=([\w-]+)", text):
            return Command("recover", {"recover_apply": "true", "recover_confirm": match[1]}, repeat=True)
    return None


def _members_to_forget(recovery: recover.Recovery) -> list[str]:
    """Return the etcd members that are not in the inventory, as their remedies name them."""
    names: list[str] = []
    for case in recovery.cases:
        if case.kind == recover.NOT_IN_INVENTORY and "member" in case.subject.split():
            names += re.findall(r"recover_forget=([^\s,]*[^\s,.])", case.remedy)
    return names


def _has_repairs(recovery: recover.Recovery) -> bool:
    if len(recovery.actions) > 1:  # a single action is the run of site.yml, which alone may repair nothing
        return True
    if recovery.small.hosts or recovery.small.labels:
        return True
    return bool(recovery.after and build.joining(recovery.after))
