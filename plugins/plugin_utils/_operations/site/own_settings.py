# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When a run of site.yml takes settings back, and what it records and prints about them. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.records import described

from ..._subjects.control_plane import ownership
from . import build, checks


def decide(run: checks.Run) -> ownership.Decision:
    """A repair or a restore leaves this to the next site.yml."""
    details, effective = run.wanted.details, run.effective
    if details.recovers or run.is_between_versions or not run.plan.api_host:
        record = run.source.settings.get("record", {})
        return ownership.Decision(during=record, after=record)
    cluster = run.source.settings
    if run.doing(phases.RESUME) and not cluster.get("record"):
        cluster = {}  # the interrupted kubeadm init has stored the settings of this inventory
    kubelets = {node.kubelet.get("configuration", "") for node in build.joined(run.plan, run.nodes).values()}
    is_complete = not effective.absent()
    return ownership.decide(
        details.applied,
        effective.applied,
        cluster,
        details.removed_settings,
        is_complete=is_complete,
        kubelets=kubelets,
    )


def records(run: checks.Run) -> dict[str, Document]:
    made = run.plan.ownership
    if made.during == made.after == run.source.settings.get("record", {}):
        return {}
    return {
        "during": described(constants.SETTINGS_RECORD, made.during),
        "after": described(constants.SETTINGS_RECORD, made.after),
    }


def lines(plan: build.Plan, unwanted: Collection[str]) -> Iterator[str]:
    changing = {difference.setting for difference in plan.settings.differences}
    if kept := [name for name in plan.ownership.foreign if name not in changing]:
        yield f"Not in the inventory, and kept: {', '.join(kept)}"
    # The differences name a volume by its path.
    if idle := [name for name in unwanted if name not in changing and " volume " not in name]:
        yield f"In cluster_removed_settings, but nothing to remove in this run: {', '.join(idle)}"
