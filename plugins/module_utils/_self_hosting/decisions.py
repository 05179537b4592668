# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What one control plane does to become self-hosted or to get its static pods back, or why it refuses. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace

from .._common import constants
from .._common.https_json import Document
from .._common.problems import CLUSTER, Problem, Refusal, refuse
from .._node import self_hosted, static_pods
from . import daemon_sets

COMPONENTS = constants.CONTROL_PLANE_PODS
BY_HAND = "/etc/kubernetes/{}.yaml.by-hand"


@dataclass(frozen=True)
class Observation:
    """The state of a control plane. The attributes after ``ready`` come from its API server, and are empty without it.

    Attributes:
        node: its name.
        cluster_id: empty without a CA.
        minor: see ``self_hosted.minor``.
        manifests: their texts, by component.
        kept: the components whose manifests were moved away.
        hosted: the components for which the kubelet has the pod of a DaemonSet.
        ready: its API server is ready.
        nodes: the control planes; see ``client.describe_node``.
        mirrors: the mirror pods, by component and node.
        daemon_sets: by component.
        pods: the components with a self-hosted pod, by node.
        labelled: the components whose label this node has.
    """

    node: str
    cluster_id: str
    minor: int | None
    manifests: Mapping[str, str]
    kept: Sequence[str] = ()
    hosted: Sequence[str] = ()
    ready: bool = False
    nodes: Mapping[str, Document] = field(default_factory=dict)
    mirrors: Mapping[str, Mapping[str, Document]] = field(default_factory=dict)
    daemon_sets: Mapping[str, Document] = field(default_factory=dict)
    pods: Mapping[str, Sequence[str]] = field(default_factory=dict)
    labelled: Sequence[str] = ()


@dataclass(frozen=True)
class Plan:
    """The steps, in their order.

    Attributes:
        aside: components with a manifest that somebody has written beside the kept one.
        put_back: components that get their kept manifest.
        write: components for which kubeadm writes a manifest, because its own command has deleted it.
        create: DaemonSets.
        switch: components whose static pod gives way.
        leaves: the DaemonSets and the self-hosted pods of this node are deleted.
    """

    aside: Sequence[str] = ()
    put_back: Sequence[str] = ()
    write: Sequence[str] = ()
    create: Sequence[Document] = ()
    switch: Sequence[str] = ()
    leaves: bool = False

    def steps(self) -> list[str]:
        return [
            *(f"move the present manifest of {pod} to {BY_HAND.format(pod)}" for pod in self.aside),
            *(f"put back the manifest of {pod}" for pod in self.put_back),
            *(f"let kubeadm write the manifest of {pod}" for pod in self.write),
            *(f"create the DaemonSet {daemon_set['metadata']['name']}" for daemon_set in self.create),
            *(f"replace the static pod {pod}" for pod in self.switch),
            *(["delete the DaemonSets, and their pods on this node"] if self.leaves else []),
        ]


def to_static_pods(observed: Observation, confirm: str) -> Plan:
    """Plan the way back. It is also the repair after a reboot, so it needs no confirmation and no API server.

    Raises:
        Refusal: the confirmation is that of another cluster.
    """
    refuse([_unconfirmed(observed, confirm) if confirm else None])
    self_hosted_components = {
        *observed.hosted,
        *observed.daemon_sets,
        *observed.pods.get(observed.node, ()),
        *observed.labelled,
    }
    write = [
        pod for pod in COMPONENTS if pod in self_hosted_components and pod not in (*observed.manifests, *observed.kept)
    ]
    return Plan(
        aside=_with_two_manifests(observed),
        put_back=observed.kept,
        write=write,
        leaves=bool(self_hosted_components or observed.kept),
    )


def to_daemon_sets(observed: Observation, confirm: str) -> Plan:
    """Plan the steps that are left until this control plane is self-hosted.

    Raises:
        Refusal: with the reasons.
    """
    if lost := [pod for pod in COMPONENTS if pod not in (*observed.manifests, *observed.kept)]:
        raise Refusal([_foreign()] if observed.hosted else [_not_running(observed.node, pod) for pod in lost])
    refuse([_other_version(observed)])
    refuse([_unconfirmed(observed, confirm)])
    if not observed.ready and observed.kept:  # after a reboot, static pods have to start the DaemonSets again
        return Plan(aside=_with_two_manifests(observed), put_back=observed.kept, switch=COMPONENTS)
    if not observed.ready:
        raise Refusal([no_api_server(observed.node, "Repair the cluster with recover.yml first.")])
    missing = [pod for pod in COMPONENTS if pod not in observed.daemon_sets]
    if (missing and (observed.kept or observed.pods)) or not all(
        map(daemon_sets.made_from, observed.daemon_sets.values())
    ):
        raise Refusal([_foreign()])
    static = [pod for pod in COMPONENTS if pod in observed.manifests]
    refuse(_outdated(observed, pod) for pod in static)
    if missing:
        refuse(_not_ready(node) for node, state in observed.nodes.items() if not state["ready"])
    lacking = ((node, pod) for node in {*observed.nodes, observed.node} for pod in missing)
    refuse(_not_running(node, pod) for node, pod in lacking if node not in observed.mirrors.get(pod, {}))
    addresses = {node: state["address"] for node, state in observed.nodes.items()}
    return Plan(create=[daemon_sets.build(pod, observed.mirrors[pod], addresses) for pod in missing], switch=static)


def _with_two_manifests(observed: Observation) -> Sequence[str]:
    return tuple(pod for pod in observed.kept if pod in observed.manifests)


def no_api_server(node: str, action: str) -> Problem:
    return Problem(node, "API server", "none that is ready", "a ready one", action, "NoAPIServer")


def _other_version(observed: Observation) -> Problem | None:
    if observed.minor == self_hosted.MINOR:
        return None
    found = f"1.{observed.minor}" if observed.minor else "an image without a version"
    action = (
        "kubeadm 1.21 removed self-hosting. kubeadm cannot upgrade such a control plane, and a reboot can stop it. "
        "Keep the static pods."
    )
    return Problem(CLUSTER, "Kubernetes", found, "1.20 for a self-hosted control plane", action, "SelfHostingVersion")


def _unconfirmed(observed: Observation, confirm: str) -> Problem | None:
    if confirm and confirm == observed.cluster_id:
        return None
    found, expected = repr(confirm) if confirm else "nothing", observed.cluster_id or "nothing, for a host without a CA"
    action = f"If this is the right cluster, add -e self_hosting_confirm={observed.cluster_id}."
    return Problem(CLUSTER, "self_hosting_confirm", found, expected, action, "Confirmation")


def _foreign() -> Problem:
    found = "self-hosted pods of kubeadm's own command, or of an unfinished way back"
    return replace(self_hosted.problem(), found=found)


def _outdated(observed: Observation, pod: str) -> Problem | None:
    """Check that the mirror pod is current. The template comes from it, because hosts have no reader of YAML."""
    mirror = observed.mirrors.get(pod, {}).get(observed.node)
    if mirror is None:
        return None
    if pod in observed.daemon_sets:
        if daemon_sets.made_from(observed.daemon_sets[pod]).get(observed.node) == daemon_sets.digest(mirror):
            return None
        found, action = "another pod than the DaemonSet was made from", f"Run {self_hosted.WAY_BACK}, and begin again."
    else:
        container = mirror["spec"]["containers"][0]
        flags = [
            argument[2:]
            for argument in (*container.get("command", ()), *container.get("args", ()))
            if argument[:2] == "--"
        ]
        manifest = observed.manifests[pod]
        if (sorted(flags), container["image"]) == (
            sorted(static_pods.arguments_of(manifest)),
            static_pods.image_of(manifest),
        ):
            return None
        found, action = "another pod in the API than in the manifest", "See the kubelet's journal, and run again."
    return Problem(observed.node, pod, found, "the same", action, "ManifestsDiffer")


def _not_running(node: str, pod: str) -> Problem:
    return Problem(node, pod, "no static pod", "one", "health.yml shows the cause.", "ComponentDown")


def _not_ready(node: str) -> Problem:
    return Problem(
        node,
        "node",
        "a node that is not Ready",
        "a Ready one",
        "Repair it, or remove it with remove_node.yml.",
        "NodeNotReady",
    )
