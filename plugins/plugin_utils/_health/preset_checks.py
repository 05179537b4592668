# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of the presets for network policies, storage and the gateway. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._helm.preset_objects import (
    DNS_CACHE,
    GATEWAY,
    GATEWAY_API,
    POLICIES,
    STORAGE,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.preset_probes import TIMEOUT
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import network_policies
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.network_policies import ENFORCER

from .._subjects.charts import chart_steps, preset_conflicts
from .._subjects.network import calico_releases
from .finding import FAIL, WARN, Finding, NotObserved, State, check

_POLICIES, _STORAGE, _GATEWAY = "PolicyEnforcement", "LocalStorage", "GatewayController"


def _objects(state: State, preset: str, code: str) -> Iterator[Finding]:
    """Check that the release of a preset is installed, and that its objects exist and work."""
    if not (release := state.wanted.preset(preset)):
        return
    if error := state.api.releases.get("error"):
        raise NotObserved(error)
    if release.key not in chart_steps.installed(state.api):
        yield Finding(WARN, Problem(CLUSTER, preset, "no release", "an installed one", "Run site.yml.", code))
        return
    objects = preset_conflicts.state(release, state.api)
    if objects["missing"]:
        restorable = preset_conflicts.missing([release], state.api)
        action = "Run site.yml, which creates them again." if restorable else "Install them, or remove skip_crds."
        fault = f"that it lacks {some(objects['missing'])}"
        yield Finding(FAIL, Problem(CLUSTER, release.subject, fault, "all its objects", action, code))
    for title, fault, serves in objects["faults"]:
        kind, _space, name = title.partition(" ")
        namespace, _slash, name = name.rpartition("/")
        action = f"See `kubectl --namespace {namespace or release.namespace} describe {kind.lower()} {name}`, "
        action += "and cluster_metallb_addresses." if kind == "Service" else f"and the pods of {preset}."
        yield Finding(WARN if serves else FAIL, Problem(CLUSTER, title, fault, f"a working {kind}", action, code))


@check(_POLICIES, "NetworkPolicy objects", "enforced on each node")
def policies(state: State) -> Iterator[Finding]:
    yield from _objects(state, POLICIES, _POLICIES)
    served = {pod.node for pod in state.cluster.pods if f"/{ENFORCER}-" in pod.name and not pod.reason}
    if not served:
        return
    for name in sorted(state.api.nodes.keys() - served):
        if state.host_of(name) in state.answered and "Ready" not in state.cluster.conditions.get(name, ()):
            action = f"Policies may not protect the pods of this node. See the pods of the DaemonSet {ENFORCER}."
            yield Finding(FAIL, Problem(state.host_of(name), POLICIES, "no Ready pod", "one", action, _POLICIES))


def ignored_policies(state: State) -> list[Finding]:
    """Find policies without an effect. Only the report has this finding, so that it stops no repair."""
    if not state.control_planes:
        return []
    problems = calico_releases.ignored_policies(state.api.network)
    release = state.wanted.preset(POLICIES)
    is_installed = release and release.key in chart_steps.installed(state.api)  # then the check above names its fault
    if not is_installed and not state.wanted.ignores_policies:
        problems += network_policies.ignored(state.api.network)
    return [Finding(FAIL, problem) for problem in problems if not state.wanted.needs.ignores(problem.code)]


@check(_STORAGE, "local-path storage", "a class, and a provisioner without errors")
def storage(state: State) -> Iterator[Finding]:
    yield from _objects(state, STORAGE, _STORAGE)
    release = state.wanted.preset(STORAGE)
    classes = preset_conflicts.state(release, state.api)["classes"] if release else []
    defaults = [storage_class["name"] for storage_class in classes if storage_class["default"]]
    if len(defaults) > 1:
        action = "Set the annotation storageclass.kubernetes.io/is-default-class of the others to false."
        yield Finding(WARN, Problem(CLUSTER, "default StorageClass", some(defaults), "only one", action, _STORAGE))
    preset_classes = {
        storage_class["name"] for storage_class in classes if release and storage_class["release"] == release.key
    }
    for class_name, claim, node, folder in state.cluster.lost_volumes:
        if class_name in preset_classes:
            action = "Restore the folder. For an empty volume, delete the claim and its pod, and create them again."
            lost = Problem(state.host_of(node), f"claim {claim}", f"no {folder}", "its data", action, _STORAGE)
            yield Finding(FAIL, lost)
    for class_name, claim, error in state.cluster.waiting_claims:
        if class_name in preset_classes:
            # The other errors are those of the claim, such as the access mode ReadWriteMany.
            status = FAIL if "failed to create volume" in error else WARN
            action = f"Check the claim, and the events and logs in the namespace of {STORAGE}."
            yield Finding(status, Problem(CLUSTER, f"claim {claim}", error, "a volume", action, _STORAGE))


@check(_GATEWAY, "gateway", "Ready pods, and a programmed Gateway")
def gateway(state: State) -> Iterator[Finding]:
    for preset in (GATEWAY_API, GATEWAY):
        yield from _objects(state, preset, _GATEWAY)
    for node, pod, port, error in state.cluster.closed_ports:
        command = "kubectl --namespace {} delete pod {}".format(*pod.split("/"))
        action = f"Check the firewalls. If a reload has deleted the rules of the port, run `{command}`."
        problem = Problem(state.host_of(node), f"port {port}", error, "an answer of the gateway", action, _GATEWAY)
        yield Finding(WARN if error == TIMEOUT else FAIL, problem)  # a network may admit only the real clients


@check("DNSCache", "DNS cache", "a Ready pod on each node")
def dns_cache(state: State) -> Iterator[Finding]:
    yield from _objects(state, DNS_CACHE, "DNSCache")


PRESETS = {policies: POLICIES, storage: STORAGE, gateway: GATEWAY, dns_cache: DNS_CACHE}
"""A report has these checks only if the inventory has their preset."""
