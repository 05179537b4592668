# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How the presets for network policies, storage and the gateway fit into what a cluster has already. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document, split_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._helm.preset_objects import (
    GATEWAY,
    GATEWAY_API,
    POLICIES,
    STORAGE,
    describe_class,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.network_policies import IGNORED_BY
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import descriptions

from ..._input.charts.preset_values import enforcer_lacks
from ..._input.charts.release import Release
from ..._input.wanted import Wanted
from ..._state.findings import FAIL, WARN, Finding
from ..._state.observation import Observation
from ..hosts.open_firewalls import balancer_port
from .chart_steps import INSTALL, UNINSTALL, Step

Rendered = Mapping[str, Sequence[Document]]
"""By release, the objects of those that a run changes."""

CODES = {POLICIES: "PolicyEnforcement", STORAGE: "LocalStorage", GATEWAY: "GatewayController"}
_CLASSES = {STORAGE: "StorageClass", GATEWAY: "IngressClass"}


def state(release: Release, source: Observation) -> Mapping[str, Any]:
    """Return the ``missing`` objects, the ``faults`` and the ``classes`` that the run has observed for a preset."""
    observed = source.releases.get("add_ons", {}).get(release.key) if release.preset else None
    return observed or {"missing": [], "faults": [], "classes": []}


def missing(releases: Iterable[Release], source: Observation) -> dict[str, list[str]]:
    """Return the deleted objects that a run can restore, by release."""
    return {
        release.key: state(release, source)["missing"]
        for release in releases
        if release.name != GATEWAY_API or not release.skip_crds
    }


def _classes(release: Release, objects: Iterable[Document]) -> list[dict[str, Any]]:
    return [describe_class(document) for document in objects if document["kind"] == _CLASSES[release.preset]]


def beside_others(step: Step, source: Observation, rendered: Rendered) -> Step:
    """Return the step with defaults that make its class the default one only if that displaces no other class."""
    release = step.release
    if release.preset not in _CLASSES or step.action == UNINSTALL:
        return step
    present = state(release, source)["classes"]
    coming = []
    for key in rendered.keys() - {release.key}:
        coming += _classes(release, rendered[key])
    names = _class_names(release, rendered)
    existing = [described for described in present if described["name"] in names]
    # Another ingress controller may serve the Ingresses without a class, also if its class is not the default.
    candidates = [described for described in (*present, *coming) if described["default"] or release.preset == GATEWAY]
    rivals = sorted({described["name"] for described in candidates} - names)
    is_default = any(described["default"] for described in existing) if existing else not rivals
    defaults: dict[str, Any] = {"storageClass": {"defaultClass": is_default}}
    if release.preset == GATEWAY:
        defaults = {"ingressClass": {"isDefaultClass": is_default}}
        if names and not is_default and not find(release.values, "ingressClass.isDefaultClass"):
            defaults["providers"] = {"kubernetesIngress": {"ingressClass": min(names)}}
    choices = (find(release.values, name) for name in ("storageClass.defaultClass", "ingressClass.isDefaultClass"))
    reason = step.reason
    if names and not existing and all(choice is None for choice in choices):
        role = f"is not the default, because of {some(rivals)}" if rivals else "becomes the default"
        reason += f"; its {_CLASSES[release.preset]} {role}"
    return replace(step, release=replace(release, defaults=defaults), reason=reason)


def _class_names(release: Release, rendered: Rendered) -> set[str]:
    return {described["name"] for described in _classes(release, rendered.get(release.key, ()))}


def conflicts(step: Step, source: Observation, rendered: Rendered) -> Iterator[Finding]:
    """Find the classes of other installations that a new preset would collide with."""
    release = step.release
    if release.preset not in _CLASSES or step.action != INSTALL:
        return
    names = _class_names(release, rendered)
    for foreign_class in state(release, source)["classes"]:
        if foreign_class["release"] == release.key:
            continue
        subject, code = f"{_CLASSES[release.preset]} {foreign_class['name']}", CODES[release.preset]
        if foreign_class["name"] in names and not release.adopt:
            value = "storageClass.name" if release.preset == STORAGE else "ingressClass.name"
            action = f"Keep it without the preset. Or set {value} in the values of an entry {release.name}."
            found = f"one of another installation, for {foreign_class['controller']}"
            yield Finding(FAIL, Problem(CLUSTER, subject, found, "a free name", action, code), ignorable=False)
        elif release.preset == GATEWAY:
            action = "It stays, and keeps its Ingresses. Two controllers cannot use the same port of a node."
            if foreign_class["controller"].endswith("/ingress-nginx"):
                action += " ingress-nginx is no longer maintained."
            yield Finding(
                WARN, Problem(CLUSTER, subject, foreign_class["controller"], "no other controller", action, code)
            )


def taken_ports(wanted: Wanted, observations: Mapping[str, Observation | None]) -> Iterator[Finding]:
    """A port of a pod takes all connections to that port of its node, also those for a program that listens there."""
    release = wanted.preset(GATEWAY)
    if not release or not isinstance(release.values.get("ports"), Mapping) or release.values.get("hostNetwork"):
        return
    host_ports = (find(entry_point, "hostPort") for entry_point in release.values["ports"].values())
    ports = {port for port in host_ports if isinstance(port, int)}
    action = "Set cluster_metallb_addresses, or another ports.NAME.hostPort in the values of an entry traefik."
    for host in sorted(wanted.workers | wanted.control_plane):
        api_ports = {balancer_port(wanted, host)} if host in wanted.load_balancers else set()
        if wanted.local_proxy:
            api_ports.add(split_endpoint(wanted.endpoint)[1])
        observation = observations.get(host)
        listening = observation.machine.get("listening", ()) if observation else ()
        for port in sorted(ports & {*api_ports, *listening}):
            found = "the load balancer of the API" if port in api_ports else "a program that listens on it"
            problem = Problem(host, f"port {port}", found, "a free port for the gateway", action, CODES[GATEWAY])
            yield Finding(FAIL if port in api_ports else WARN, problem)


def network_lines(wanted: Wanted, network: Mapping[str, Any]) -> list[str]:
    """Return what the printed plan says about the pod network, and about NetworkPolicy objects."""
    title, ignored = f"Pod network {wanted.network}", network.get("ignored_policies")
    if wanted.needs.calico_mode:
        return [f"{title}, in the mode {wanted.needs.calico_mode}"]
    if wanted.network not in IGNORED_BY:
        if wanted.network in descriptions.BY_NAME:
            return [title]
        return [f"{title}: NetworkPolicy objects apply only if your own network enforces them"] * bool(wanted.network)
    enforced = f"{title}, with kube-router for NetworkPolicy objects"
    if wanted.preset(POLICIES):
        return [enforced, *(f"  The policy {name} begins to apply" for name in ignored or ())]
    if network and ignored is None and not any(release.name == POLICIES for release in wanted.charts):
        return [f"{enforced}. It stays until an entry of cluster_charts uninstalls it"]
    lines = [f"{title}, which ignores NetworkPolicy objects"]
    if wanted.default_enforcer:
        lines.append("  upgrade.yml brings kube-router for them. With cluster_network_policy: true, site.yml does")
    elif not wanted.ignores_policies and (lacking := enforcer_lacks(wanted.version, wanted.skip_phases)):
        lines.append(f"  kube-router would enforce them, but it needs {lacking}")
    return lines
