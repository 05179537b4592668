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
    """See ``add_ons.look``."""
    found = source.releases.get("add_ons", {}).get(release.key) if release.preset else None
    return found or {"missing": [], "faults": [], "classes": []}


def missing(releases: Iterable[Release], source: Observation) -> dict[str, list[str]]:
    """By release, the deleted objects that a run can restore."""
    return {one.key: state(one, source)["missing"] for one in releases if one.name != GATEWAY_API or not one.skip_crds}


def _classes(release: Release, objects: Iterable[Document]) -> list[dict[str, Any]]:
    return [describe_class(one) for one in objects if one["kind"] == _CLASSES[release.preset]]


def beside_others(step: Step, source: Observation, rendered: Rendered) -> Step:
    """The step, whose new class becomes the default only if that takes nothing from another one."""
    release = step.release
    if release.preset not in _CLASSES or step.action == UNINSTALL:
        return step
    present = state(release, source)["classes"]
    coming = _classes(release, (one for key in rendered.keys() - {release.key} for one in rendered[key]))
    names = {one["name"] for one in _classes(release, rendered.get(release.key, ()))}
    own = [one["default"] for one in present if one["name"] in names]
    # Another ingress controller may serve the Ingresses without a class, also if its class is not the default.
    rivals = sorted({one["name"] for one in (*present, *coming) if one["default"] or release.preset == GATEWAY} - names)
    is_default = any(own) if own else not rivals
    defaults: dict[str, Any] = {"storageClass": {"defaultClass": is_default}}
    if release.preset == GATEWAY:
        defaults = {"ingressClass": {"isDefaultClass": is_default}}
        if names and not is_default and not find(release.values, "ingressClass.isDefaultClass"):
            defaults["providers"] = {"kubernetesIngress": {"ingressClass": min(names)}}
    chosen = (find(release.values, name) for name in ("storageClass.defaultClass", "ingressClass.isDefaultClass"))
    reason = step.reason
    if names and not own and all(one is None for one in chosen):
        role = f"is not the default, because of {some(rivals)}" if rivals else "becomes the default"
        reason += f"; its {_CLASSES[release.preset]} {role}"
    return replace(step, release=replace(release, defaults=defaults), reason=reason)


def conflicts(step: Step, source: Observation, rendered: Rendered) -> Iterator[Finding]:
    release = step.release
    if release.preset not in _CLASSES or step.action != INSTALL:
        return
    names = {one["name"] for one in _classes(release, rendered.get(release.key, ()))}
    for other in (one for one in state(release, source)["classes"] if one["release"] != release.key):
        subject, code = f"{_CLASSES[release.preset]} {other['name']}", CODES[release.preset]
        if other["name"] in names and not release.adopt:
            value = "storageClass.name" if release.preset == STORAGE else "ingressClass.name"
            action = f"Keep it without the preset. Or set {value} in the values of an entry {release.name}."
            found = f"one of another installation, for {other['controller']}"
            yield Finding(FAIL, Problem(CLUSTER, subject, found, "a free name", action, code), ignorable=False)
        elif release.preset == GATEWAY:
            action = "It stays, and keeps its Ingresses. Two controllers cannot use the same port of a node."
            action += " ingress-nginx is no longer maintained." * other["controller"].endswith("/ingress-nginx")
            yield Finding(WARN, Problem(CLUSTER, subject, other["controller"], "no other controller", action, code))


def taken_ports(wanted: Wanted, seen: Mapping[str, Observation | None]) -> Iterator[Finding]:
    """A port of a pod takes all connections to that port of its node, also those for a program that listens there."""
    release = wanted.preset(GATEWAY)
    if not release or not isinstance(release.values.get("ports"), Mapping) or release.values.get("hostNetwork"):
        return
    ports = {port for one in release.values["ports"].values() if isinstance(port := find(one, "hostPort"), int)}
    action = "Set cluster_metallb_addresses, or another ports.NAME.hostPort in the values of an entry traefik."
    for host in sorted(wanted.workers | wanted.control_plane):
        of_api = {balancer_port(wanted, host)} if host in wanted.load_balancers else set()
        of_api |= {split_endpoint(wanted.endpoint)[1]} if wanted.local_proxy else set()
        look = seen.get(host)
        for port in sorted(ports & {*of_api, *(look.machine.get("listening", ()) if look else ())}):
            found = "the load balancer of the API" if port in of_api else "a program that listens on it"
            problem = Problem(host, f"port {port}", found, "a free port for the gateway", action, CODES[GATEWAY])
            yield Finding(FAIL if port in of_api else WARN, problem)


def network_lines(wanted: Wanted, network: Mapping[str, Any]) -> list[str]:
    """What the printed plan says about NetworkPolicy objects."""
    if wanted.network not in IGNORED_BY:
        return []
    begin, ignored = f"Pod network {wanted.network}", network.get("ignored_policies")
    enforced = f"{begin}, with kube-router for NetworkPolicy objects"
    if wanted.preset(POLICIES):
        return [enforced, *(f"  The policy {name} begins to apply" for name in ignored or ())]
    if network and ignored is None and not any(one.name == POLICIES for one in wanted.charts):
        return [f"{enforced}. It stays until an entry of cluster_charts uninstalls it"]
    return [f"{begin}, which ignores NetworkPolicy objects"]
