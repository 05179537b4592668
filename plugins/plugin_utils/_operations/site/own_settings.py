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

from ..._subjects.control_plane import former_kubelet_flags, former_patches, ownership
from . import build, checks


def decide(run: checks.Run) -> tuple[ownership.Decision, dict[str, Document]]:
    """Also return the ConfigMap with the record ``during`` and ``after`` the changes, unless it stays as it is."""
    details, cluster = run.wanted.details, run.source.settings
    if details.recovers or run.is_between_versions or not run.plan.api_host:
        return ownership.Decision(), {}  # the next site.yml does it
    record = cluster.get("record", {})
    if run.doing(phases.RESUME) and not record:
        cluster = {}  # the interrupted kubeadm init has stored the settings of this inventory
    nodes = build.joined(run.plan, run.nodes)
    made = ownership.decide(
        details.applied,
        run.effective.applied,
        cluster,
        details.removed_settings,
        is_complete=not run.effective.absent() and run.wanted.scope >= run.wanted.control_plane,
        kubelets={node.kubelet.get("configuration", "") for node in nodes.values()},
    )
    joining = {*build.joining(run.plan), *run.doing(phases.INITIALISE, phases.RESUME)}
    written = str(record.get("patches", "")).split()
    made.patches = former_patches.decide(details.patches, nodes, joining, written, details.removed_settings)
    written = str(record.get("kubelet flags", "")).split()
    made.kubelet_flags = former_kubelet_flags.decide(
        details.kubelet_flags, nodes, joining, written, details.removed_settings
    )

    digests = {"patches": made.patches.record, "kubelet flags": made.kubelet_flags.record}
    of_joins = {kind: " ".join(found) for kind, found in digests.items() if found}
    records: dict[str, Document] = {"during": {**made.during, **of_joins}, "after": {**made.after, **of_joins}}
    if records["during"] == records["after"] == record:
        return made, {}
    return made, {moment: described(constants.SETTINGS_RECORD, content) for moment, content in records.items()}


def lines(plan: build.Plan, unwanted: Collection[str]) -> Iterator[str]:
    changing = {difference.setting for difference in plan.settings.differences}
    of_joins = sorted(plan.ownership.patches.kept | plan.ownership.kubelet_flags.kept)
    if kept := [name for name in (*plan.ownership.foreign, *of_joins) if name not in changing]:
        yield f"Not in the inventory, and kept: {', '.join(kept)}"
    # The differences name a volume by its path.
    if idle := [name for name in unwanted if name not in changing and " volume " not in name]:
        yield f"In cluster_removed_settings, but nothing to remove in this run: {', '.join(idle)}"
