# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The manifests in a plan of site.yml, and the record of the charts that are installed only once."""

from __future__ import annotations

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal

from ..._input.charts.release import ABSENT
from ..._input.inventory import Inventory
from ..._input.manifests import reading
from ..._input.wanted import Wanted
from ..._state.observation import Observation
from ..._subjects import manifest_steps
from ..._subjects.bundle.store import Store
from ..._subjects.charts import chart_steps
from .content_plan import ContentPlan, hosts_left_out


def add_steps(content: ContentPlan, inventory: Inventory, wanted: Wanted, cluster: Observation, store: Store) -> bool:
    """Add the steps for ``cluster_manifests``, and return whether some of them have to wait for another run."""
    once_charts = [release for release in wanted.charts if release.once and release.state != ABSENT]
    handed_over = [release.subject for release in once_charts if manifest_steps.is_chart_handed_over(release, cluster)]
    if inventory.manifests or once_charts:
        content.errors += manifest_steps.unreadable_record(cluster)

    manifests = []
    for entry in inventory.manifests:
        if manifest_steps.is_handed_over(entry, cluster):
            handed_over.append(f"manifest {entry.name}")
            continue
        try:
            manifests.append(reading.read(entry, inventory.reader(), store.manifest))
        except Refusal as refusal:
            content.errors += refusal.problems
    content.errors += manifest_steps.duplicates(manifests, wanted.network_objects)

    steps = list(manifest_steps.decide(manifests, cluster))
    if needed_hosts := hosts_left_out(wanted, cluster, store):
        changing = [step.name for step in steps if step.action != manifest_steps.COMPARE]
        content.warnings += chart_steps.postponed("manifests", changing, needed_hosts)
        return bool(changing)
    content.lines += manifest_steps.lines(handed_over)

    # A chart that has left the inventory stays in the record.
    recorded_charts = set(cluster.manifests.get("charts", ()))
    charts_to_record = recorded_charts - {release.key for release in wanted.charts}
    charts_to_record |= {release.key for release in once_charts}
    if steps or charts_to_record != recorded_charts:
        early = {entry.name for entry in inventory.manifests if entry.early and entry.state != ABSENT}
        content.manifests = {
            "steps": [{**vars(step), "early": step.name in early} for step in steps],
            "charts": sorted(charts_to_record),
            "changes_charts": charts_to_record != recorded_charts,
            "is_new_cluster": not cluster.api_answers,
        }
    return False
