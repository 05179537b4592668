# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kube-router in the plans of an inventory without ``cluster_network_policy``. This reads its chart and the bundle."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._helm.preset_objects import POLICIES

from ..._input.charts.release import Release
from ..._input.inventory import Inventory
from ..._input.wanted import Wanted
from ..._state.observation import Observation
from ..._subjects.bundle import artifacts, helm, verification
from ..._subjects.bundle.store import Store
from ..._subjects.charts import enforcement
from . import build

Observations = Mapping[str, Observation | None]


def cluster_of(wanted: Wanted, seen: Observations) -> Observation:
    """Return the state of the control plane that shows the cluster, or an empty one if there is none."""
    api_host = build.choose_api_host(build.nodes_of(wanted, seen), wanted.control_plane)
    return seen.get(api_host or "") or Observation("", "")


def kept(wanted: Wanted, seen: Observations) -> Wanted:
    """Return the wanted state with kube-router if the cluster has it."""
    return enforcement.settled(wanted, cluster_of(wanted, seen))


def for_site(inventory: Inventory, wanted: Wanted, seen: Observations) -> Wanted:
    """Return the wanted state with kube-router if the cluster has it, or if this run of site.yml installs it."""
    release = wanted.default_enforcer
    if not release or wanted.details.recovers or not enforcement.is_due(wanted, cluster_of(wanted, seen)):
        return kept(wanted, seen)
    if not inventory.cluster["cluster_bundle"]:
        return enforcement.with_enforcer(wanted)
    try:
        images(inventory, wanted, release, filter(None, build.nodes_of(wanted, seen).values()))
    except Refusal as refusal:  # a bundle of an earlier release still builds its cluster
        warnings = (*wanted.details.warnings, _left_out(refusal.problems[0]))
        return replace(wanted, details=replace(wanted.details, warnings=warnings))
    return enforcement.with_enforcer(wanted)


def is_recorded(wanted: Wanted, seen: Observations) -> bool:
    """Return whether the record of the pod network names kube-router, so that a later run completes the first one."""
    cluster = cluster_of(wanted, seen)
    if wanted.ignores_policies or not (wanted.default_enforcer or wanted.preset(POLICIES)):
        return False
    return "built_with_enforcer" in cluster.network or (enforcement.is_new(cluster) and not wanted.details.recovers)


def images(inventory: Inventory, wanted: Wanted, release: Release, nodes: Iterable[Observation]) -> list[str]:
    """Return the images of the release.

    Raises:
        Refusal: the controller cannot get Helm, or the bundle lacks something for these nodes.
    """
    store = Store.of(inventory.cluster)
    objects = helm.Helm(inventory.cluster, store).objects(release, str(wanted.version))
    references = {artifacts.Reference.parse(container["image"]) for container in artifacts.containers(objects)}
    if not store.online:
        skipped = inventory.cluster["cluster_bundle_skip_images"]
        bundled = [str(reference) for reference in references if not any(map(reference.matches, skipped))]
        for architecture in sorted({verification.platform_of(node).architecture for node in nodes}):
            needed = (artifacts.Artifact(artifacts.IMAGE, name, architecture=architecture) for name in bundled)
            refuse(list(filter(None, map(store.lacks, needed))))
    return sorted(map(str, references))


def _left_out(lacking: Problem) -> Problem:
    action = f"This run leaves out kube-router, so NetworkPolicy objects have no effect. {lacking.action}"
    return replace(lacking, action=action)
