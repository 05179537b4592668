# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kube-router for a running cluster whose pod network ignores NetworkPolicy objects. This reads its chart."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal, some
from ansible_collections.kubeadm.ha.plugins.module_utils._helm.preset_objects import POLICIES
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.network_policies import IGNORED_BY
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads import enforcer_place

from ...._frame.rolling import Rolling
from ...._health.finding import State
from ...._input.charts.preset_values import enforcer_lacks
from ...._input.inventory import Inventory
from ...._input.wanted import Wanted
from ...._state.observation import Observation
from ...._subjects.bundle import helm, verification
from ...._subjects.charts import chart_steps, enforcement
from ...site import default_enforcer
from .plan import Protection, Protections, choice

_OFFER = Protection("network_policies", "the enforcement of NetworkPolicy objects")
_HEALTH_PORT = 20244
_IMAGE_MEGABYTES = 500  # a generous bound for its layers, packed and unpacked


def offer(inventory: Inventory, state: State, made: Rolling) -> Protection | None:
    wanted, cluster = state.wanted, state.answered[made.api_host]
    if wanted.ignores_policies or wanted.network not in IGNORED_BY:
        return None
    installed = chart_steps.installed(cluster)
    release = wanted.preset(POLICIES) or wanted.default_enforcer
    if not release:
        lacking = enforcer_lacks(wanted.version, wanted.skip_phases)
        return replace(_OFFER, obstacle=f"kube-router needs {lacking}") if lacking else None
    if release.key in installed and not wanted.preset(POLICIES):
        return None  # it has values that the inventory lacks
    step = next(chart_steps.decide([release], {release.key: helm.digest(release)}, installed), None)
    if not step or step.action == chart_steps.UPGRADE:
        return None

    nodes = {host: node for host, node in state.answered.items() if host in made.names and host in wanted.scope}
    obstacles = [*_missing_nodes(made, cluster, nodes)]
    if step.action == chart_steps.INSTALL:  # otherwise, an interrupted installation continues
        obstacles += [*_conflicts(wanted, cluster, nodes), *_lack_of_room(cluster, nodes)]
    if obstacles:
        return replace(_OFFER, obstacle=obstacles[0])
    try:
        images = default_enforcer.images(inventory, wanted, release, nodes.values())
    except Refusal as refusal:
        problem = refusal.problems[0]
        return replace(_OFFER, obstacle=f"of {problem.subject}: found {problem.found}. {problem.action}")

    # Only a pull shows whether a node gets an image. A release that the user has asked for fails the run instead.
    is_optional = release.is_default and step.action == chart_steps.INSTALL
    options = {"chart": {**step.as_dict(), "is_new_cluster": False}, "images": images, "is_optional": is_optional}
    action = "install kube-router" + (", if each node can get its image" if is_optional else "")
    offered = replace(_OFFER, action=action, hosts=sorted(nodes), options=options)
    if is_optional and (dormant := cluster.network["ignored_policies"]):
        found = f"policies that have had no effect so far, and could cut traffic ({some(dormant)})"
        advice = "Read `kubectl get networkpolicies --all-namespaces`. Set it to true to enforce them, or to false."
        return replace(offered, choice=choice("cluster_network_policy", found=found, action=advice))
    return offered


def memory_request(offered: Protection | None) -> int:
    """Return the bytes that kube-router will request of each node, if the run brings it."""
    return enforcer_place.MEMORY_BYTES if offered and not offered.obstacle and not offered.choice else 0


def wanted_after(wanted: Wanted, protections: Protections) -> Wanted:
    """Return the wanted state with kube-router if the run brings it, so that the nodes get its image from a bundle."""
    is_brought = any(protection.name == _OFFER.name for protection in protections.brought)
    return enforcement.with_enforcer(wanted) if is_brought and not wanted.preset(POLICIES) else wanted


def _missing_nodes(made: Rolling, cluster: Observation, nodes: dict[str, Observation]) -> Iterator[str]:
    in_run = {made.names[host] for host in nodes if host not in made.order.later}
    if left_out := sorted(cluster.nodes.keys() - in_run):
        yield f"it needs all nodes, and this run leaves out {some(left_out)}"
    if down := sorted(name for name, node in cluster.nodes.items() if not node["ready"]):
        yield f"it needs all nodes, and these are not Ready: {some(down)}"


def _conflicts(wanted: Wanted, cluster: Observation, nodes: dict[str, Observation]) -> Iterator[str]:
    if cluster.network.get("network") != wanted.network:
        yield f"site.yml has not installed the pod network {wanted.network}"
    elif "ignored_policies" not in cluster.network:
        yield "the cluster has its DaemonSet, but no release of Helm for it"
    if error := cluster.releases.get("error"):
        yield f"the releases of Helm are unknown ({error})"
    if rivals := cluster.releases.get("enforcer_place", {}).get("rivals"):
        yield f"another program may enforce them ({some(rivals)})"
    if taken := [host for host, node in nodes.items() if _HEALTH_PORT in node.machine.get("listening", ())]:
        yield f"its port {_HEALTH_PORT} is in use on {some(taken)}"


def _lack_of_room(cluster: Observation, nodes: dict[str, Observation]) -> Iterator[str]:
    place = cluster.releases.get("enforcer_place")
    if not place:
        yield "the requests of the pods are unknown"
        return
    for name, lack in sorted(place["crowded"].items()):
        yield f"the node {name} has {lack} for its pod"
    for host, node in nodes.items():
        if verification.too_full(host, node, _IMAGE_MEGABYTES):
            yield f"the disk of {host} has no room for its image"
