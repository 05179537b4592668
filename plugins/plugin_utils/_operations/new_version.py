# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What an upgrade asks the new programs, and what the plan says about the new version. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import control_plane
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import dns

from .._health import next_upgrade
from .._health.finding import State
from .._state.observation import Observation
from .._subjects.control_plane import settings


def questions(
    looks: Mapping[str, Observation], api_host: str, path: Sequence[Version], rounds: Sequence[Collection[str]]
) -> dict[str, list[dict[str, Any]]]:
    """By control plane, what ``upgrade_settings`` asks there. Each question is asked once."""
    recorded = looks[api_host].settings
    found: dict[tuple[str, ...], tuple[str, dict[str, Any]]] = {}
    cluster, gates = settings.load(recorded.get("cluster", "")), dict(_gates(looks, recorded))
    for version, hosts in zip(path, rounds):
        for host in (host for host in hosts if host in looks and looks[host].control_plane):
            own = looks[host].control_plane
            asked = [
                (f"flags of {pod}", pod, control_plane.flags_of_user(cluster, own, pod))
                for pod in control_plane.SECTIONS
            ]
            # All programs of Kubernetes know the same feature gates, and the kubelet is in no image.
            asked += [
                (place, "kube-controller-manager", [flag]) for flag, place in gates.items() if version == path[-1]
            ]
            for place, program, flags in (one for one in asked if one[2]):
                image = _image(own["image"], program, version)
                command = [program, *(f"--{flag}" for flag in flags)]
                found.setdefault((image, *command), (host, {"place": place, "image": image, "command": command}))
    return {host: [one for other, one in found.values() if other == host] for host, _one in found.values()}


def pulls(
    source: Observation, path: Sequence[Version], rounds: Sequence[Collection[str]], nodes: Collection[str]
) -> dict[str, list[str]]:
    """By host, the images of Kubernetes that it gets. Only the new kubeadm knows those of etcd and CoreDNS."""
    found: dict[str, list[str]] = {}
    for version, hosts in zip(path, rounds) if source.control_plane else ():
        places = dict.fromkeys(control_plane.SECTIONS, hosts)
        if source.versions.get("kube_proxy"):
            places["kube-proxy"] = {*hosts, *nodes}
        for program, owners in places.items():
            for host in sorted(owners):
                found.setdefault(host, []).append(_image(source.control_plane["image"], program, version))
    return found


def _image(of_api_server: str, program: str, version: Version) -> str:
    return re.sub(r"kube-apiserver:.*", f"{program}:v{version}", of_api_server)


def _gates(looks: Mapping[str, Observation], recorded: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    texts = {f"the kubelet of {host}": look.kubelet.get("configuration", "") for host, look in looks.items()}
    texts |= {"the kubelets": recorded.get("kubelet", ""), "kube-proxy": recorded.get("kube_proxy", "")}
    for place, text in texts.items():
        if "featureGates" in text and not settings.damage(text) and (gates := settings.load(text).get("featureGates")):
            values = ",".join(f"{name}={str(value).lower()}" for name, value in sorted(gates.items()))
            yield f"feature-gates={values}", f"featureGates of {place}"


def surprises(state: State, rewritten: Collection[str], path: Sequence[Version]) -> Iterator[Problem]:
    """The warnings, if kubeadm upgrades these control planes to these versions."""
    if not rewritten:
        return
    checks = (next_upgrade.removed_apis, next_upgrade.rewritten) if state.control_planes else ()
    found = [one for check in checks for one in check.function(state)]
    yield from (one.problem for one in found if one.problem.host in (CLUSTER, *rewritten))
    recorded = state.api.settings.get("cluster", "") if state.control_planes else ""
    if path and dns.is_of_kubespray(recorded) and not dns.stays_in_upgrade(recorded, path[0].minor):
        expected = f"that of kubeadm, because kubeadm {path[0]} cannot skip it"
        action = "The upgrade replaces its image, and adds the Service kube-dns. Read docs/kubespray.md first."
        yield Problem(CLUSTER, "CoreDNS", "that of kubespray", expected, action, "ChangedByHand")
