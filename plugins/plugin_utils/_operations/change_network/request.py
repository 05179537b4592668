# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads what the plan of change_network.yml needs: the inventory, the observations, the chart and the hooks."""

from __future__ import annotations

import functools
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal

from ..._frame import action
from ..._health.finding import State
from ..._input import hooks, pod_network
from ..._input.charts.release import Release
from ..._input.inventory import Inventory
from ..._subjects.bundle import helm, manifests, needs
from ..._subjects.bundle.store import Store
from ..._subjects.charts import chart_steps
from ..site import image_plan
from ..site.content_plan import ContentPlan

OPTIONS: dict[str, Any] = {
    **action.CLUSTER_OPTIONS,
    "observation": {"type": "str", "required": True},
    "look": {"type": "str", "required": True},  # the variable with the result of network_change on control planes
    "batch": {"type": "str"},
    "max_nodes": {"type": "str"},
    "confirm": {"type": "str"},
}


@dataclass(frozen=True)
class ClusterNetwork:
    """What the API shows of the pod network.

    Attributes:
        record: the fields of ``NetworkChange``; empty unless a change has begun.
        nodes_with_pods: by side of that change, the nodes on which pods use it.
        policies: the namespace and the name of each NetworkPolicy object.
        own_objects: by network, the objects of the kinds that only it implements.
        not_suspendable: those of Calico's policies that come before any other.
        enforcer_release: the namespace and the name of kube-router's release.
        calico_blocks: the ranges that Calico has given to nodes.
        calico_pools: the name and the spec of each IPPool.
        felix_features: those of eBPF and WireGuard that are on.
    """

    record: Mapping[str, Any] = field(default_factory=dict)
    nodes_with_pods: Mapping[str, Sequence[str]] = field(default_factory=dict)
    policies: Sequence[str] = ()
    own_objects: Mapping[str, Sequence[str]] = field(default_factory=dict)
    not_suspendable: Sequence[str] = ()
    enforcer_release: str = ""
    calico_blocks: Sequence[str] = ()
    calico_pools: Sequence[Document] = ()
    felix_features: Sequence[str] = ()


@dataclass(frozen=True)
class WantedNetwork:
    """The pod network of the inventory.

    Attributes:
        objects: those of its manifests or its chart.
        release: its release of Helm, if it is one.
        digest: of that release.
        kept_for: see ``pod_network.kept_for``.
    """

    objects: Sequence[Document] = ()
    release: Release | None = None
    digest: str = ""
    kept_for: str = ""


@dataclass(frozen=True)
class Request:
    """The cluster, and what the user asks of this run.

    Attributes:
        clusters: by control plane, what its API server shows.
        look_errors: by control plane, why it shows nothing.
        confirm: the value of ``change_network_confirm``.
        hooks: by host, the paths of its hooks.
        read_images: returns what each host gets from a bundle.
    """

    state: State
    clusters: Mapping[str, ClusterNetwork]
    network: WantedNetwork = field(default_factory=WantedNetwork)
    look_errors: Mapping[str, Sequence[Problem]] = field(default_factory=dict)
    batch: str = "1"
    max_nodes: str = ""
    confirm: str = ""
    hooks: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    read_images: Callable[[], ContentPlan] = ContentPlan


def read(options: Mapping[str, Any], task_vars: Mapping[str, Any], templar: Templar, loader: DataLoader) -> Request:
    """Return the request of a task with ``OPTIONS``.

    Raises:
        AnsibleActionFail: the input is wrong, or a host could not be observed.
    """
    inventory = Inventory(options, task_vars, templar)
    hook_files, problems = hooks.read(inventory, options["scope"], loader)
    wanted, seen = action.cluster_state(inventory, options, task_vars, problems)
    state = State(replace(wanted, details=inventory.details(task_vars["groups"])), seen)
    looks = action.registered({"scope": options["control_plane"], "observation": options["look"]}, task_vars)
    return Request(
        state=state,
        clusters={host: ClusterNetwork(**look["cluster"]) for host, look in looks.items() if "cluster" in look},
        network=_wanted_network(inventory, state),
        look_errors={
            host: action.module_errors({host: look}, "network_change", "cluster") for host, look in looks.items()
        },
        batch=options["batch"] or "1",
        max_nodes=options["max_nodes"] or "",
        confirm=(options["confirm"] or "").strip(),
        hooks=hook_files,
        read_images=functools.partial(_images, inventory, state),
    )


def _wanted_network(inventory: Inventory, state: State) -> WantedNetwork:
    releases = chart_steps.kept(state.wanted.charts, chart_steps.installed(state.api))
    release = next((release for release in releases if release.is_network), None)
    if not release:
        kept_for = pod_network.kept_for(inventory.cluster, state.api.network)
        version = kept_for or inventory.cluster["cluster_kubernetes_version"]
        objects, problems = manifests.load(
            {**inventory.cluster, "cluster_kubernetes_version": version}, inventory.folder
        )
        action.refuse(problems)
        return WantedNetwork(objects, kept_for=kept_for)
    try:
        digest = helm.digest(release)
        objects = helm.Helm(inventory.cluster, Store.of(inventory.cluster)).objects(release, str(state.wanted.version))
    except Refusal as refusal:
        action.refuse(refusal.problems)
    action.refuse(
        chart_steps.network_conflicts(release, objects, state.wanted, inventory.cluster["cluster_cni_bin_dir"])
    )
    return WantedNetwork(objects, release, digest)


def _images(inventory: Inventory, state: State) -> ContentPlan:
    content, wanted = ContentPlan(), state.wanted
    if not inventory.cluster["cluster_bundle"]:
        return content
    try:
        store = Store.of(inventory.cluster)
    except Refusal as refusal:
        return ContentPlan(errors=refusal.problems)
    releases = chart_steps.kept(wanted.charts, chart_steps.installed(state.api))
    request = needs.Request({}, [wanted.version], releases=releases)
    image_plan.add_images(
        content, inventory, wanted, state.seen, cluster=state.api, store=store, request=request, changing_hosts=()
    )
    return content
