# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Set the mode and dual stack in Calico's manifest, and compare the mode with that of a running cluster. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import descriptions

from . import network_moves, pod_network, subnets
from .pod_network import Document

VARIABLE = "cluster_calico_mode"
MODES = tuple(descriptions.CALICO_PORTS)

_BIRD_PROBE_FLAGS = {"livenessProbe": "-bird-live", "readinessProbe": "-bird-ready"}


def check_choice(variables: Mapping[str, Any]) -> list[Problem]:
    mode = variables.get(VARIABLE)
    if not mode:
        return []
    if variables.get("cluster_network") != pod_network.CALICO:
        expected, action = (
            "no value, because the pod network is not Calico",
            "Remove it, or set cluster_network to calico.",
        )
    elif pod_network.is_chart(variables):
        expected, action = (
            "no value, because Calico comes from its chart",
            "Remove it, and set the encapsulation in the chart's values.",
        )
    else:
        return []
    return [Problem(CLUSTER, VARIABLE, str(mode), expected, action, "ConflictingVariables")]


def check_running(mode: str, network: Mapping[str, Any], *, has_run: bool) -> list[Problem]:
    """Check that the mode in the inventory is that of the running cluster.

    Calico creates its address pool once. With another mode, its pods would no longer fit that pool.

    Args:
        mode: the mode in the inventory, or empty.
        network: see ``cluster_facts.cluster_network``.
        has_run: Calico has written its CNI configuration on a node.
    """
    recorded, running = network.get("calico_mode", ""), network.get("pool_modes", [])
    if mode == recorded or running == [mode] or not (running or has_run):
        return []
    running_mode = running[0] if len(running) == 1 else recorded
    action = f"Set it to {running_mode}." if running_mode else "Run site.yml without it."
    action += " A running cluster can change its mode only to vxlan."
    if network_moves.is_possible(pod_network.CALICO, pod_network.CALICO, " and ".join(running), mode):
        action = f"Run change_network.yml, which moves the cluster to {mode}. Or set it to {running_mode}."
    expected = f"the mode of the cluster's IPPool objects ({', '.join(running) or 'not known yet'})"
    return [Problem(CLUSTER, VARIABLE, mode or "no value", expected, action, "FixedSetting")]


def configure(objects: Sequence[Document], mode: str, pods: Sequence[subnets.Network]) -> list[Problem]:
    """Change the objects of a manifest. Without a mode and without IPv6, they stay as they are."""
    ipv6 = next((str(subnet) for subnet in pods if subnet.version == 6), "")
    for container in _agent_containers(objects):
        if mode:
            _set_mode(container, mode)
        if ipv6:
            _enable_ipv6(container, ipv6)
    if mode and not _set_backend(objects, mode):
        return [_missing_setting("calico_backend", VARIABLE)]
    if ipv6 and not _assign_ipv6(objects):
        return [_missing_setting("calico-ipam", "dual stack")]
    return []


def _missing_setting(setting: str, purpose: str) -> Problem:
    found, expected = f"no ConfigMap with {setting}", f"such a ConfigMap, which {purpose} needs"
    action = "Use Calico's own manifest. Or configure yours, and set cluster_network to manifest."
    return Problem(CLUSTER, "manifest of calico", found, expected, action, "InvalidManifest")


def _set_backend(objects: Sequence[Document], mode: str) -> bool:
    """Set ``calico_backend`` in Calico's ConfigMap, and return whether there is one."""
    for document in objects:
        if find(document, "data.calico_backend"):
            document["data"]["calico_backend"] = "vxlan" if mode == "vxlan" else "bird"
            return True
    return False


def _agent_containers(objects: Sequence[Document]) -> Iterator[Document]:
    for document in objects:
        for container in pod_network.containers(document, ("containers",)):
            if container.get("name") == descriptions.CALICO.agent:
                yield container


def _set_environment(container: Document, **values: str) -> None:
    """Keep the order of the entries, because another one would restart the pods."""
    entries = {entry.get("name"): entry for entry in container.get("env") or ()}
    entries |= {name: {"name": name, "value": value} for name, value in values.items()}
    container["env"] = list(entries.values())


def _set_mode(container: Document, mode: str) -> None:
    # With CrossSubnet, a cloud would drop the packets of pods between the nodes of one subnet.
    vxlan = "Always" if mode == "vxlan" else "Never"
    _set_environment(
        container,
        CALICO_IPV4POOL_IPIP="Always" if mode == "ipip" else "Never",
        CALICO_IPV4POOL_VXLAN=vxlan,
        CALICO_IPV6POOL_VXLAN=vxlan,
    )
    for probe, flag in _BIRD_PROBE_FLAGS.items():
        if command := find(container, f"{probe}.exec.command"):
            without_flag = [argument for argument in command if argument != flag]
            container[probe]["exec"]["command"] = without_flag if mode == "vxlan" else [*without_flag, flag]


def _enable_ipv6(container: Document, subnet: str) -> None:
    _set_environment(container, IP6="autodetect", FELIX_IPV6SUPPORT="true", CALICO_IPV6POOL_CIDR=subnet)
    if all(entry.get("name") != "CALICO_IPV6POOL_NAT_OUTGOING" for entry in container["env"]):
        _set_environment(container, CALICO_IPV6POOL_NAT_OUTGOING="true")


def _assign_ipv6(objects: Sequence[Document]) -> bool:
    """Let Calico's IPAM assign IPv6 addresses, and return whether the manifest has its configuration.

    The CNI configuration is a template, which no parser of JSON reads.
    """
    plugin, setting = '"calico-ipam"', '"assign_ipv6": "true"'
    for document in objects:
        template = find(document, "data.cni_network_config")
        if isinstance(template, str) and plugin in template:
            changed, count = re.subn(r'"assign_ipv6":\s*"\w+"', setting, template)
            document["data"]["cni_network_config"] = (
                changed if count else template.replace(plugin, f"{plugin}, {setting}")
            )
            return True
    return False
