# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the plan of site.yml checks and prints for nodes that kubespray built. Pure."""

from __future__ import annotations

import posixpath
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from typing import Any
from urllib.parse import urlsplit

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.names import find_address
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some

from .._plan import installation, settings
from .._plan.state import Observation, Wanted

OF_KUBEADM = ("apiVersion", "kind", "containerRuntimeEndpoint", "rotateCertificates")
"""kubeadm sets these fields of the kubelet on each node, whatever its ConfigMap has."""


def pending(nodes: Mapping[str, Observation]) -> dict[str, Observation]:
    """The nodes whose takeover has not finished."""
    return {host: look for host, look in nodes.items() if "kubespray" in look.kubelet_unit}


def moved(nodes: Mapping[str, Observation]) -> dict[str, Observation]:
    """Pending nodes as they are after the move."""
    return {
        host: replace(look, kubelet={**look.kubelet, "configuration": _text(look), "restarts": False})
        for host, look in nodes.items()
    }


def _text(look: Observation) -> str:
    return str(look.kubelet_unit["kubespray"]["configuration"])


def check(
    wanted: Wanted, nodes: Mapping[str, Observation], source: Observation, steps: Mapping[str, Any]
) -> list[Problem]:
    """Refuse a takeover of these pending nodes that would lose something, at once or in the next upgrade."""
    problems = []
    for host, look in nodes.items():
        extras, method = look.kubelet_unit["kubespray"]["extras"], wanted.installations.get(host)
        if extras and (method or installation.Installation()).method != installation.EXISTING:
            action = "Set cluster_install_method to existing, which keeps the unit."
            found, expected = f"{', '.join(extras)} in the unit or its environment", "nothing that a new unit lacks"
            problems.append(Problem(host, "kubelet.service", found, expected, action, "KubeletUnit"))
        if not source.nodes.get(look.node_name, {}).get("ready") and not look.kubelet_unit["reads_flags"]:
            action = "Repair it first. The takeover compares the kubelet before and after its change."
            problems.append(Problem(host, "node", "not Ready", "Ready", action, "NodeNotReady"))
        if steps[host].changes_address:
            action = "Take the node over with its present address first."
            expected = str(source.nodes[look.node_name]["address"])
            problems.append(Problem(host, "cluster_node_address", look.address, expected, action, "FixedSetting"))
        if not _text(look) or settings.damage(_text(look)):
            action = "Correct it, and remove staticPodURLHeader until the node is taken over."
            found = settings.damage(_text(look)) or "staticPodURLHeader"
            problems.append(Problem(host, constants.KUBESPRAY_KUBELET, found, "settings", action, "KubeletUnit"))
        elif lost := _lost(wanted, host, look, source):
            action = "An upgrade would drop them. Use the inventory that export.yml writes."
            expected = "all of them in the inventory"
            found = f"{some(lost)} only in {constants.KUBESPRAY_KUBELET}"
            problems.append(Problem(host, "settings of the kubelet", found, expected, action, "ChangedByHand"))
    return problems


def _lost(wanted: Wanted, host: str, look: Observation, source: Observation) -> list[str]:
    """Fields whose values neither kubelet-config nor the inventory has. The plan shows other values as changes."""
    named = settings.combined(
        wanted.details.applied["cluster_kubelet_configuration"], wanted.details.kubelets.get(host, {})
    )
    present, recorded = settings.combined(settings.load(_text(look)), named), source.settings.get("kubelet", "")
    later = settings.combined({} if settings.damage(recorded) else settings.load(recorded), named)
    return [one.setting for one in settings.kubelet_changes(later, present, sorted(present.keys() - {*OF_KUBEADM}))]


def check_joins(wanted: Wanted, source: Observation, joining: Collection[str]) -> list[Problem]:
    """Refuse new nodes while kube-proxy needs kubespray's proxy, which no run installs."""
    server = source.servers.get("kube-system/kube-proxy", "")
    name, _colon, port = urlsplit(server).netloc.rpartition(":")
    address = find_address(name.strip("[]"))
    is_local = (name == "localhost" or (address and address.is_loopback)) and port == str(constants.API_PORT)
    if not joining or not is_local or server == f"https://{wanted.endpoint}":
        return []
    action = (
        f"There, only kubespray's nodes have a proxy, so Services would not work on {some(sorted(joining))}. Move the "
        "cluster to its endpoint with change_endpoint.yml first."
    )
    subject = "server in the ConfigMap kube-system/kube-proxy"
    return [Problem(CLUSTER, subject, server, f"https://{wanted.endpoint}", action, "StaleEndpoint")]


def lines(hosts: Sequence[str], cluster_id: str) -> list[str]:
    """The lines of the printed plan."""
    if not hosts:
        return []
    return [
        f"This run moves kubelets from kubespray's files to kubeadm's, one at a time: {some(hosts)}",
        "  Their settings and containers stay. kubespray's timer for certificates stops.",
        f"  site.yml needs -e take_over_confirm={cluster_id}. Afterwards, do not run kubespray on this cluster.",
    ]


def result(look: Observation) -> dict[str, str]:
    """What the tasks of a pending node need."""
    if "kubespray" not in look.kubelet_unit:
        return {}
    return {"kubelet_folder": posixpath.dirname(look.programs.get("kubelet", {}).get("path", ""))}
