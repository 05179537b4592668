# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Completes the plan of site.yml with the part that reads files and servers.

This file decides which parts a run needs. ``chart_plan.py``, ``manifest_plan.py`` and ``image_plan.py`` make them.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal

from ..._input import pod_network
from ..._input.charts.release import Release
from ..._input.inventory import Inventory
from ..._input.wanted import Wanted
from ..._state import unfinished
from ..._state.findings import FAIL, WARN, Finding, each
from ..._state.observation import Observation
from ..._subjects import manifest_steps
from ..._subjects.bundle import manifests, needs
from ..._subjects.bundle.store import Store
from ..._subjects.charts import chart_steps, preset_conflicts
from ..._subjects.network import calico_releases, proxy_move, rollout
from . import build, chart_plan, image_plan, manifest_plan, site, steps
from .content_plan import ContentPlan

Observations = Mapping[str, Observation | None]


def cluster_state(observations: Observations, api_host: str | None) -> Observation:
    """Return the state of the control plane that shows the cluster, or an empty one if there is none yet."""
    return observations.get(api_host or "") or Observation("", "")


def add_to_site(
    plan: build.Plan, inventory: Inventory, wanted: Wanted, observations: Observations, *, repairs: bool
) -> None:
    """Complete the result of ``site.make`` with which a restore prepares the hosts."""
    site.add_content(plan, of_site(inventory, wanted, observations, plan, repairs=repairs))
    plan.work.append(steps.import_of_images(plan))


def of_site(
    inventory: Inventory, wanted: Wanted, observations: Observations, plan: build.Plan, *, repairs: bool
) -> ContentPlan:
    """Return the part for site.yml. If the run ``repairs`` a cluster, it changes no chart, so that none can stop it."""
    content = ContentPlan()
    api_host = build.choose_api_host(build.nodes_of(wanted, observations), wanted.control_plane)
    cluster = cluster_state(observations, api_host)
    releases = chart_steps.kept(wanted.charts, chart_steps.installed(cluster))
    content.warnings += pod_network.outdated(inventory.cluster, cluster.network)
    for work in unfinished.network_upgrade(cluster):
        content.add(each(WARN if repairs else FAIL, work.problems), wanted)
    content.warnings += envoy_loop(releases, cluster)
    if plan.api_host and wanted.network == pod_network.CALICO:
        # A repair goes on, because it only replaces what the cluster has had.
        findings = _calico_findings(inventory, wanted, observations, cluster)
        content.add(each(WARN if repairs else FAIL, (finding.problem for finding in findings)), wanted)
    if plan.api_host and not cluster.api_answers and not repairs:
        content.warnings += proxy_move.new_calico(wanted, inventory.cluster)
    if not (releases or inventory.manifests or inventory.cluster["cluster_bundle"]):
        return content
    try:
        store = Store.of(inventory.cluster)
    except Refusal as refusal:
        return ContentPlan(errors=refusal.problems)

    is_postponed = repairs
    if plan.api_host and not repairs:
        pool = inventory.cluster["cluster_metallb_addresses"]
        content.errors += chart_steps.pool_conflicts(pool, wanted, plan.addresses)
        content.add(preset_conflicts.taken_ports(wanted, observations), wanted)
        managed = [release for release in releases if not manifest_steps.is_chart_handed_over(release, cluster)]
        charts_wait = chart_plan.add_steps(content, inventory, wanted, cluster, managed, store)
        manifests_wait = manifest_plan.add_steps(content, inventory, wanted, cluster, store)
        is_postponed = charts_wait or manifests_wait
    if store.online:
        return content

    image_plan.add_images(
        content,
        inventory,
        wanted,
        observations,
        cluster=cluster,
        store=store,
        request=needs.Request({}, [wanted.version], releases=releases),
        changing_hosts=[host for host, step in plan.steps.items() if not step.prepared],
    )
    if is_postponed:  # the images of a postponed chart may differ from those that run, so none is deleted
        content.groups = {
            host: [group for group in groups if group != "old_images"] for host, groups in content.groups.items()
        }
    return content


def envoy_loop(releases: Iterable[Release], cluster: Observation) -> Iterator[Problem]:
    """Warn of an installed Cilium whose agent and Envoy can loop."""
    installed = chart_steps.installed(cluster)
    for release in releases:
        if release.key in installed:
            yield from rollout.envoy_loop(release, installed[release.key].version, cluster.network)


def _calico_findings(
    inventory: Inventory, wanted: Wanted, observations: Observations, cluster: Observation
) -> Iterable[Finding]:
    """Check the release of Calico that site.yml applies, from manifests or from a chart."""
    nodes = {host: node for host, node in build.nodes_of(wanted, observations).items() if host in wanted.scope}
    if not calico_releases.can_object(cluster.network, nodes):
        return ()
    running = cluster.network.get("release", "")
    if chart := next((release for release in wanted.charts if release.is_network), None):
        revision = chart_steps.installed(cluster).get(chart.key)
        release, running = chart.version, revision.version if revision else running
    elif pod_network.kept_for(inventory.cluster, cluster.network):
        release = running
    else:
        release = rollout.calico_release(manifests.load(inventory.cluster, inventory.folder)[0])
    return calico_releases.check(release, running, cluster.network, nodes)
