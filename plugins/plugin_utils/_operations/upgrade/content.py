# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Charts and the offline bundle in the plan of an upgrade. It changes no other chart than that of the pod network."""

from __future__ import annotations

from dataclasses import replace

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal, some

from ..._health.finding import State
from ..._input import pod_network
from ..._input.charts import presets
from ..._input.charts.release import ABSENT
from ..._input.inventory import Inventory
from ..._state.findings import FAIL, Finding
from ..._subjects.bundle import needs
from ..._subjects.bundle.store import Store
from ..._subjects.charts import chart_steps
from ..site import image_plan
from ..site.charts_and_images import cluster_state, envoy_loop
from ..site.content_plan import ContentPlan
from .network_upgrade import NetworkStep
from .upgrade import Upgrade


def of(inventory: Inventory, state: State, plan: Upgrade, network: NetworkStep | None) -> ContentPlan:
    """Return the warnings about charts, and the images that each host gets from a bundle."""
    wanted, observations = state.wanted, state.seen
    content = ContentPlan()
    cluster = cluster_state(observations, plan.api_host)
    installed = chart_steps.installed(cluster)
    # The warnings and the bundle concern the release of the pod network after its upgrade.
    if network and network.chart:
        key = f"{network.namespace}/{network.chart['name']}"
        installed[key] = replace(installed[key], version=network.chart["version"])
    elif network:
        cluster = replace(cluster, network={})
    content.warnings += pod_network.outdated(inventory.cluster, cluster.network)
    if not network:
        content.warnings += envoy_loop(wanted.charts, cluster)
    for release in wanted.charts:
        if release.key in installed and release.state != ABSENT:
            content.warnings += presets.unsupported(release, installed[release.key].version, wanted.version)
    if not inventory.cluster["cluster_bundle"]:
        return content
    try:
        store = Store.of(inventory.cluster)
    except Refusal as refusal:
        return ContentPlan(errors=refusal.problems)

    request = needs.Request(
        platforms={},
        versions=[wanted.version],
        between=[version for version in plan.path if version != wanted.version],
        releases=chart_steps.kept(wanted.charts, installed),
        etcd_images={host: [image] for host, image in plan.etcd_images.items()},
    )
    changing_hosts = {*plan.kubelets, *plan.order.later, *plan.etcd}.union(*plan.rounds)
    if network:
        changing_hosts.update(plan.names)
    image_plan.add_images(
        content,
        inventory,
        wanted,
        observations,
        cluster=cluster,
        store=store,
        request=request,
        changing_hosts=changing_hosts,
    )
    if plan.path and (left_out := sorted(wanted.workers - wanted.scope)):
        expected = "all nodes in the run, because each needs the new image of kube-proxy"
        action = "Run without --limit. upgrade_batch sets how many workers are upgraded at once."
        problem = Problem(CLUSTER, "--limit", f"{some(left_out)} left out", expected, action, "HostLeftOut")
        content.add([Finding(FAIL, problem)], wanted)
    return content
