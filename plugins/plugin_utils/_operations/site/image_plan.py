# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The offline bundle in a plan: check that it has all that the hosts need, and choose the images to send them."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import replace

from ..._input import pod_network, variables
from ..._input.inventory import Inventory
from ..._input.wanted import Wanted
from ..._state.observation import Observation
from ..._subjects.bundle import artifacts, helm, needs, verification
from ..._subjects.bundle.store import Store
from .content_plan import ContentPlan

_CHART_ERRORS = (helm.INVALID, helm.UNREADABLE)


def add_images(
    content: ContentPlan,
    inventory: Inventory,
    wanted: Wanted,
    observations: Mapping[str, Observation | None],
    *,
    cluster: Observation,
    store: Store,
    request: needs.Request,
    changing_hosts: Collection[str],
) -> None:
    """Add the images of each host, and an error for each artifact that the bundle lacks.

    Args:
        content: gets the result.
        inventory: the variables of the hosts.
        wanted: the cluster that the inventory describes.
        observations: the state of each host, or None for one that does not answer.
        cluster: the state of the control plane that shows the cluster.
        store: the bundle.
        request: the versions and charts of the run. This function adds the platforms and the pod network.
        changing_hosts: the hosts on which the run installs software.
    """
    if conflicts := variables.merge(verification.conflicts(inventory), inventory.with_kubelet):
        content.errors += conflicts
        return
    answering = {host: observation for host in sorted(wanted.scope) if (observation := observations.get(host))}
    platforms: dict[str, list[artifacts.Platform]] = {
        host: [verification.platform_of(observation)] for host, observation in answering.items()
    }
    network = pod_network.kept_for(inventory.cluster, cluster.network) or str(wanted.version)
    needed = needs.collect(inventory, replace(request, platforms=platforms, networks=[network]), store)
    supply = verification.check(inventory, store, needed, answering, changing_hosts)
    # The list of images needs each chart, too. One error for each is enough.
    broken_charts = {error.subject for error in content.errors if error.code in _CHART_ERRORS}
    new_findings = [
        finding
        for finding in supply.findings
        if finding.problem.code not in _CHART_ERRORS or finding.problem.subject not in broken_charts
    ]
    content.add(new_findings, wanted)
    content.images = supply.images
    content.lasting = supply.lasting
    content.groups = supply.groups
    content.lines += verification.lines(store, supply)
