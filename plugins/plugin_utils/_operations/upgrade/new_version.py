# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What an upgrade needs to know of the new version: commands that try its programs, images, and warnings. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import control_plane
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import dns

from ..._health import next_upgrade
from ..._health.finding import State
from ..._state.observation import Observation
from ..._subjects.control_plane import settings


def questions(
    observations: Mapping[str, Observation], api_host: str, path: Sequence[Version], rounds: Sequence[Collection[str]]
) -> dict[str, list[dict[str, Any]]]:
    """Return the commands with which ``upgrade_settings`` tries the present flags on the new programs, by host.

    Each command runs only once, on the first control plane that needs it.

    Args:
        observations: the state of the hosts that answer.
        api_host: the control plane that shows the cluster.
        path: the versions that the control planes pass through.
        rounds: for each of these versions, the control planes that get it.
    """
    recorded = observations[api_host].settings
    cluster_configuration = settings.load(recorded.get("cluster", ""))
    places_by_gates = dict(_feature_gates(observations, recorded))
    by_host: dict[str, list[dict[str, Any]]] = {}
    known_commands: set[tuple[str, ...]] = set()
    for version, hosts in zip(path, rounds):
        gates = places_by_gates if version == path[-1] else {}
        for host in hosts:
            if host not in observations or not observations[host].control_plane:
                continue
            running = observations[host].control_plane
            for place, program, flags in _flags_to_try(cluster_configuration, running, gates):
                image = _image(running["image"], program, version)
                command = [program, *(f"--{flag}" for flag in flags)]
                if (image, *command) not in known_commands:
                    known_commands.add((image, *command))
                    by_host.setdefault(host, []).append({"place": place, "image": image, "command": command})
    return by_host


def _flags_to_try(
    cluster_configuration: Mapping[str, Any], running: Mapping[str, Any], places_by_gates: Mapping[str, str]
) -> Iterator[tuple[str, str, Sequence[str]]]:
    """Yield where the user has set flags, the program that can check them, and the flags."""
    for program in control_plane.SECTIONS:
        if flags := control_plane.flags_of_user(cluster_configuration, running, program):
            yield f"flags of {program}", program, flags
    # All programs of Kubernetes know the same feature gates, and the kubelet is in no image.
    for flag, place in places_by_gates.items():
        yield place, "kube-controller-manager", [flag]


def pulls(
    cluster: Observation, path: Sequence[Version], rounds: Sequence[Collection[str]], nodes: Collection[str]
) -> dict[str, list[str]]:
    """Return the images of Kubernetes that each host gets. Only the new kubeadm knows those of etcd and CoreDNS."""
    if not cluster.control_plane:
        return {}
    images: dict[str, list[str]] = {}
    for version, control_planes in zip(path, rounds):
        hosts_by_program = dict.fromkeys(control_plane.SECTIONS, control_planes)
        if cluster.versions.get("kube_proxy"):
            hosts_by_program["kube-proxy"] = {*control_planes, *nodes}
        for program, hosts in hosts_by_program.items():
            for host in sorted(hosts):
                images.setdefault(host, []).append(_image(cluster.control_plane["image"], program, version))
    return images


def _image(api_server_image: str, program: str, version: Version) -> str:
    """Return the image of a program, from the same repository as that of the API server."""
    return re.sub(r"kube-apiserver:.*", f"{program}:v{version}", api_server_image)


def _feature_gates(observations: Mapping[str, Observation], recorded: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """Yield the feature gates of the kubelets and of kube-proxy as a flag, and where they are set."""
    configurations = {
        f"the kubelet of {host}": observation.kubelet.get("configuration", "")
        for host, observation in observations.items()
    }
    configurations |= {"the kubelets": recorded.get("kubelet", ""), "kube-proxy": recorded.get("kube_proxy", "")}
    for place, text in configurations.items():
        if "featureGates" not in text or settings.damage(text):
            continue
        if gates := settings.load(text).get("featureGates"):
            values = ",".join(f"{name}={str(value).lower()}" for name, value in sorted(gates.items()))
            yield f"feature-gates={values}", f"featureGates of {place}"


def surprises(state: State, rewritten: Collection[str]) -> Iterator[Problem]:
    """Yield the problems for the case that kubeadm upgrades these control planes."""
    if not rewritten or not state.control_planes:
        return
    findings = [*next_upgrade.removed_apis.function(state), *next_upgrade.rewritten.function(state)]
    yield from (finding.problem for finding in findings if finding.problem.host in (CLUSTER, *rewritten))


def add_ons(cluster: Observation, version: Version) -> list[str]:
    """Return the add-ons that kubeadm writes again when the last control plane gets this version."""
    keeps_coredns = dns.stays_in_upgrade(cluster.settings.get("cluster", ""), version.minor)
    names = ["CoreDNS"] if cluster.coredns and not keeps_coredns else []
    return [*names, "kube-proxy"] if cluster.versions.get("kube_proxy") else names


def replaced_coredns(cluster: Observation, path: Sequence[Version]) -> list[Problem]:
    """Return the problem that kubeadm would write its own CoreDNS over that of kubespray, with the user's settings."""
    recorded = cluster.settings.get("cluster", "")
    if not path or not cluster.coredns or not dns.is_of_kubespray(recorded):
        return []
    if dns.stays_in_upgrade(recorded, path[0].minor):
        return []
    expected = f"that of kubeadm, because kubeadm {path[0]} cannot skip it"
    action = (
        "The upgrade would replace it. Save `kubectl -n kube-system get deployment,configmap coredns -o yaml`, "
        "so that you can apply your settings again afterwards. See docs/kubespray.md."
    )
    return [Problem(CLUSTER, "CoreDNS", "that of kubespray", expected, action, "KubesprayCoreDNS")]
