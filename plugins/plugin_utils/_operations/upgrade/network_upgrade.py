# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The part of an upgrade's plan for Calico, Cilium and kube-vip. It reads their manifests and charts."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal, refuse, some
from ansible_collections.kubeadm.ha.plugins.module_utils._load_balancer import kube_vip_manifest
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import descriptions
from ansible_collections.kubeadm.ha.plugins.module_utils._networks.agents import CODE

from ..._health import standby
from ..._health.finding import State
from ..._input import calico, pod_network, subnets, variables
from ..._input.charts.release import Release
from ..._input.inventory import Inventory
from ..._input.wanted import Wanted
from ..._state import unfinished
from ..._state.observation import Observation
from ..._subjects.bundle import artifacts, helm, manifests
from ..._subjects.bundle.store import Store
from ..._subjects.charts import chart_steps
from ..._subjects.network import calico_releases, rollout
from .upgrade import Upgrade

BEFORE_ROLLBACK = "For a rollback, first put the former releases of the pod network and of kube-vip into the inventory."


@dataclass(frozen=True)
class NetworkStep:
    """The upgrade of the pod network.

    Attributes:
        action: the text of this step in the printed plan.
        images: the images of the new DaemonSet.
        chart: the option ``planned`` of the module ``helm_release``. It is empty for manifests.
        envoy: Cilium's DaemonSet for Envoy, if it has one. Its pod on a node is replaced directly after the agent.
        rules: the permissions that Calico's agents keep until all are replaced.
    """

    action: str
    namespace: str
    daemon_set: str
    images: list[str]
    chart: dict[str, Any] = field(default_factory=dict)
    envoy: str = ""
    rules: list[Document] = field(default_factory=list)


def add_to_plan(plan: Upgrade, inventory: Inventory, state: State, *, is_requested: bool) -> NetworkStep | None:
    """Return the step for the pod network, if it has one. Without a request, only kube-vip's Lease can change."""
    if is_requested or plan.path:
        plan.kube_vip = _kube_vip(inventory, state.wanted, state.answered, with_image=is_requested)
    if plan.kube_vip and not plan.path:  # otherwise the plan has this check
        plan.add(standby.before_api_server_restarts(state, plan.kube_vip), state.wanted.needs)
    cluster = state.answered[plan.api_host]
    if is_requested:
        return _pod_network(inventory, state, cluster, plan)
    for work in unfinished.network_upgrade(cluster):
        plan.refusals += work.problems
    return None


def unchanged_lines(plan: Upgrade, state: State, step: NetworkStep | None) -> list[str]:
    """Return what the printed plan says if a requested upgrade has no step for Calico, Cilium or kube-vip."""
    lines = []
    if not step and state.wanted.network in (pod_network.CALICO, pod_network.CILIUM):
        lines.append(f"  The pod network {state.wanted.network} stays as it is: this run has no newer release for it.")
    running = (observation.virtual_ip.get("kube_vip", {}).get("image") for observation in state.answered.values())
    if (images := sorted(set(filter(None, running)))) and not plan.kube_vip:
        lines.append(f"  kube-vip keeps its image {some(images)}.")
    return lines


def _kube_vip(
    inventory: Inventory, wanted: Wanted, observations: Mapping[str, Observation], *, with_image: bool
) -> dict[str, dict[str, Any]]:
    """Return the options of the module ``kube_vip_upgrade`` for each host on which it changes something."""
    changes = {}
    for host in sorted(wanted.control_plane & wanted.scope & observations.keys()):
        running = observations[host].virtual_ip.get("kube_vip", {})
        if not running.get("image"):
            continue
        image = running["image"]
        if with_image:
            image = inventory.value(host, "virtual_ip_image") or variables.role_defaults()["virtual_ip_image"]
        has_former_times = running["times"] != kube_vip_manifest.TIMES
        if image != running["image"] or has_former_times:
            changes[host] = {"image": image, "default_times": has_former_times}
    return changes


def _pod_network(inventory: Inventory, state: State, cluster: Observation, plan: Upgrade) -> NetworkStep | None:
    """Return the step, or None if the network already runs its release. Errors and warnings go into the plan."""
    wanted = state.wanted
    try:
        step = _choose_step(inventory, state, cluster, plan)
    except Refusal as refusal:
        plan.refusals += refusal.problems
        return None
    if step:
        plan.network_hosts = sorted(wanted.scope & plan.names.keys())
        plan.refusals += subnets.check_fixed({constants.POD_SUBNET: wanted.pods}, cluster.subnets)
        plan.refusals += _missing_nodes(wanted, cluster, plan)
    return step


def _choose_step(inventory: Inventory, state: State, cluster: Observation, plan: Upgrade) -> NetworkStep | None:
    wanted = state.wanted
    refuse(pod_network.check_record(wanted.network, (), cluster.network)[0])
    release = next((release for release in wanted.charts if release.is_network), None)
    if wanted.network == pod_network.CALICO and not release:
        return _calico(inventory, state, cluster, plan)
    if wanted.network == pod_network.CILIUM and release:
        return _cilium(inventory, wanted, cluster, plan, release)
    if wanted.network != pod_network.BRIDGE:
        expected = "Calico from manifests, or Cilium's chart"
        action = "This run does not change the pod network. site.yml applies the manifests and charts of the inventory."
        plan.warnings.append(
            Problem(CLUSTER, "upgrade_network", f"the network {wanted.network}", expected, action, CODE)
        )
    return None


def _calico(inventory: Inventory, state: State, cluster: Observation, plan: Upgrade) -> NetworkStep | None:
    running = cluster.network.get("release")
    if not running:
        raise _not_installed(descriptions.CALICO)
    is_default = not inventory.cluster["cluster_network_manifests"]
    if inventory.manifests_of_role():
        raise _needs_manifest("cni_manifests")
    if is_default and not rollout.numbers(running):
        raise _needs_manifest(f"a running Calico without a version in its tag ({running})")
    objects, problems = manifests.load(inventory.cluster, inventory.folder)
    refuse(problems)
    daemon_set = _agent_daemon_set(objects, descriptions.CALICO)
    release = rollout.calico_release(objects)
    if not rollout.replaces_calico(running, release, is_default=is_default) and not unfinished.network_upgrade(cluster):
        return None
    if is_default:
        _refuse_several_minors(plan)
    refuse(calico.check_running(state.wanted.needs.calico_mode, cluster.network, has_run=True))
    nodes = {host: node for host, node in state.answered.items() if host in plan.names}
    plan.add(calico_releases.check(release, running, cluster.network, nodes), state.wanted.needs)
    action = f"replace the pods of Calico with those of {release}, one node at a time"
    rules = cluster.network.get("rules", [])
    return NetworkStep(action, "kube-system", descriptions.CALICO.agent, _images([daemon_set]), rules=rules)


def _cilium(
    inventory: Inventory, wanted: Wanted, cluster: Observation, plan: Upgrade, release: Release
) -> NetworkStep | None:
    refuse(chart_steps.errors((), cluster))
    installed = chart_steps.installed(cluster)
    if release.key not in installed:
        raise _not_installed(descriptions.CILIUM)
    release = rollout.cilium_for(release, installed[release.key].version, wanted.version)
    digest = helm.digest(release)
    step = next(chart_steps.decide([release], {release.key: digest}, installed), None)
    if not step and rollout.envoy_loop(release, installed[release.key].version, cluster.network):
        step = chart_steps.Step(release, chart_steps.UPGRADE, "Envoy gets another mode", digest)
    if not step:
        return None
    helm_program = helm.Helm(inventory.cluster, Store.of(inventory.cluster))
    version = release.version or helm_program.chart_version(release)
    refuse(rollout.check_cilium(replace(release, version=version), installed[release.key].version))
    if release.follows and release.version != installed[release.key].version:
        _refuse_several_minors(plan)
    plan.warnings += (problem for problem in chart_steps.warnings([step], cluster) if problem.code == "ChangedByHand")
    objects = helm_program.objects(release, str(wanted.version))
    refuse(chart_steps.network_conflicts(release, objects, wanted, inventory.cluster["cluster_cni_bin_dir"]))
    daemon_set = _agent_daemon_set(objects, descriptions.CILIUM)
    action = f"replace the pods of Cilium with those of {version}, one node at a time"
    chart = {**step.as_dict(cluster.network.get("kept_values")), "is_new_cluster": False}
    envoy = [one for one in objects if (one["kind"], one["metadata"].get("name")) == ("DaemonSet", rollout.ENVOY)]
    images = _images([daemon_set, *envoy])
    return NetworkStep(
        action, release.namespace, descriptions.CILIUM.agent, images, chart, rollout.ENVOY if envoy else ""
    )


def _refuse_several_minors(plan: Upgrade) -> None:
    """Refuse a longer path, because the release for the target version first has to run on the present one."""
    if len(plan.path) > 1:
        found, expected = f"an upgrade from {plan.current} to {plan.path[-1]}", "one minor version at a time"
        action = f"Upgrade to {plan.path[0]} first, or name a release of the network that supports all these versions."
        raise Refusal([Problem(CLUSTER, "upgrade_network", found, expected, action, CODE)])


def _needs_manifest(found: str) -> Refusal:
    expected, action = "a release that the plan can compare", "Name the new manifest only in cluster_network_manifests."
    return Refusal([Problem(CLUSTER, "upgrade_network", found, expected, action, CODE)])


def _agent_daemon_set(objects: Sequence[Document], network: descriptions.Network) -> Document:
    if daemon_set := rollout.daemon_set(objects, network):
        return daemon_set
    found, action = f"no DaemonSet {network.agent}", "Run without upgrade_network. site.yml applies these objects."
    raise Refusal([Problem(CLUSTER, f"objects of {network.title}", found, "one", action, CODE)])


def _images(daemon_sets: Sequence[Document]) -> list[str]:
    return sorted({container["image"] for container in artifacts.containers(daemon_sets)})


def _not_installed(network: descriptions.Network) -> Refusal:
    found = f"no {network.title} that the collection has installed"
    action = "Run site.yml with the present versions first."
    return Refusal([Problem(CLUSTER, "pod network", found, "one", action, CODE)])


def _missing_nodes(wanted: Wanted, cluster: Observation, plan: Upgrade) -> Iterator[Problem]:
    """Find the nodes that the step leaves out. At its end, Kubernetes would replace their pods without a check."""
    hosts = wanted.control_plane | wanted.workers
    if left_out := sorted({*(hosts - wanted.scope), *plan.order.later}):
        action = "Run without --limit and upgrade_max_nodes, or set upgrade_network only in the last run."
        yield Problem(CLUSTER, "upgrade_network", f"{some(left_out)} left out", "all nodes in the run", action, CODE)
    if unfinished.network_upgrade(cluster):
        return  # the next pod may be the repair of its node
    for host, name in sorted(plan.names.items()):
        if name in cluster.nodes and name not in plan.nodes:
            action = "Repair it, or put its host into the group cluster_dead."
            found, expected = "a node that is not Ready", "a Ready one, for an upgrade of the pod network"
            yield Problem(host, f"node {name}", found, expected, action, CODE)
