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

from ..._subjects.control_plane import additions, former_kubelet_flags, former_patches, ownership
from . import build, checks


def decide(run: checks.Run) -> tuple[ownership.Decision, dict[str, Document]]:
    """Decide which settings the run takes back, and which patches and flags of the kubelet it adds.

    Also return the ConfigMap with the record ``during`` and ``after`` the changes, unless it stays as it is.
    """
    details, cluster = run.wanted.details, run.source.settings
    if details.recovers or run.is_between_versions or not run.plan.api_host:
        return ownership.Decision(), {}  # the next site.yml does it
    record = cluster.get("record", {})
    if run.doing(phases.RESUME) and not record:
        cluster = {}  # the interrupted kubeadm init has stored the settings of this inventory
    nodes = build.joined(run.plan, run.nodes)
    decision = ownership.decide(
        details.applied,
        run.effective.applied,
        cluster,
        details.removed_settings,
        is_complete=not run.effective.absent() and run.wanted.scope >= run.wanted.control_plane,
        kubelets={node.kubelet.get("configuration", "") for node in nodes.values()},
        exposes_metrics=bool(run.wanted.needs.exposes_metrics),
    )
    joining = {*build.joining(run.plan), *run.doing(phases.INITIALISE, phases.RESUME)}
    decision.added = added = additions.decide(details, nodes)
    decision.errors += added.errors

    files = {host: details.patches.get(host, {}) for host in joining}
    files |= {host: {name: details.patches[host][name] for name in names} for host, names in added.patches.items()}
    known = str(record.get("patches", "")).split()
    decision.patches = former_patches.decide(details.patches, nodes, files, known, details.removed_settings)

    flags = {host: [*own, *details.init_kubelet_flags.get(host, ())] for host, own in details.kubelet_flags.items()}
    written = {host: flags.get(host, []) for host in joining} | added.kubelet_flags
    known = str(record.get("kubelet flags", "")).split()
    decision.kubelet_flags = former_kubelet_flags.decide(flags, nodes, written, known, details.removed_settings)

    digests = {"patches": decision.patches.record, "kubelet flags": decision.kubelet_flags.record}
    digest_fields = {kind: " ".join(kind_digests) for kind, kind_digests in digests.items() if kind_digests}
    records: dict[str, Document] = {
        "during": {**decision.during, **digest_fields},
        "after": {**decision.after, **digest_fields},
    }
    if records["during"] == records["after"] == record:
        return decision, {}
    return decision, {moment: described(constants.SETTINGS_RECORD, content) for moment, content in records.items()}


def lines(plan: build.Plan, unwanted: Collection[str]) -> Iterator[str]:
    changing = {difference.setting for difference in plan.settings.differences}
    kept_for_joins = sorted(plan.ownership.patches.kept | plan.ownership.kubelet_flags.kept)
    if kept := [name for name in (*plan.ownership.foreign, *kept_for_joins) if name not in changing]:
        yield f"Not in the inventory, and kept: {', '.join(kept)}"
    yield from plan.ownership.added.lines()
    # The differences name a volume by its path.
    if without_effect := [name for name in unwanted if name not in changing and " volume " not in name]:
        yield f"In cluster_removed_settings, but nothing to remove in this run: {', '.join(without_effect)}"
