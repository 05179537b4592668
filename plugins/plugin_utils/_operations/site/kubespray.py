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
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, by_value, some
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._input import installation
from ..._input.wanted import Wanted
from ..._state.observation import Observation
from ..._subjects.control_plane import settings

OF_KUBEADM = ("apiVersion", "kind", "containerRuntimeEndpoint", "rotateCertificates")
"""kubeadm sets these fields of the kubelet on each node, whatever its ConfigMap has."""
_KUBE_PROXY = "kube-proxy"
_MOVED = (_KUBE_PROXY, "kubelet", constants.KUBELET_CONF)
"""The users of a proxy that a change of the endpoint moves."""


def pending(nodes: Mapping[str, Observation]) -> dict[str, Observation]:
    """Return the nodes whose takeover has not finished."""
    return {host: observation for host, observation in nodes.items() if "kubespray" in observation.kubelet_unit}


def moved(nodes: Mapping[str, Observation]) -> dict[str, Observation]:
    """Return these pending nodes as they are after the move."""
    return {
        host: replace(
            observation,
            kubelet={**observation.kubelet, "configuration": _kubelet_configuration(observation), "restarts": False},
        )
        for host, observation in nodes.items()
    }


def _kubelet_configuration(observation: Observation) -> str:
    return str(observation.kubelet_unit["kubespray"]["configuration"])


def check(
    wanted: Wanted, nodes: Mapping[str, Observation], source: Observation, steps: Mapping[str, Any]
) -> list[Problem]:
    """Refuse a takeover of these pending nodes that would lose something, at once or in the next upgrade."""
    problems = []
    for host, observation in nodes.items():
        extras, method = observation.kubelet_unit["kubespray"]["extras"], wanted.installations.get(host)
        if extras and (method or installation.Installation()).method != installation.EXISTING:
            action = "Set cluster_install_method to existing, which keeps the unit."
            found, expected = f"{', '.join(extras)} in the unit or its environment", "nothing that a new unit lacks"
            problems.append(Problem(host, "kubelet.service", found, expected, action, "KubeletUnit"))
        if not source.nodes.get(observation.node_name, {}).get("ready") and not observation.kubelet_unit["reads_flags"]:
            action = "Repair it first. The takeover compares the kubelet before and after its change."
            problems.append(Problem(host, "node", "a node that is not Ready", "a Ready node", action, "NodeNotReady"))
        if steps[host].changes_address:
            action = "Take the node over with its present address first."
            expected = str(source.nodes[observation.node_name]["address"])
            problems.append(
                Problem(host, "cluster_node_address", observation.address, expected, action, "FixedSetting")
            )
        if not _kubelet_configuration(observation) or settings.damage(_kubelet_configuration(observation)):
            action = "Correct it, and remove staticPodURLHeader until the node is taken over."
            found = settings.damage(_kubelet_configuration(observation)) or "staticPodURLHeader"
            problems.append(Problem(host, constants.KUBESPRAY_KUBELET, found, "settings", action, "KubeletUnit"))
        elif lost := _fields_an_upgrade_drops(wanted, host, observation, source):
            action = "An upgrade would drop them. Run export.yml while this host answers, and use that inventory."
            expected = "all of them in the inventory"
            found = f"{some(lost)} only in {constants.KUBESPRAY_KUBELET}"
            problems.append(Problem(host, "settings of the kubelet", found, expected, action, "ChangedByHand"))
    return problems


def _fields_an_upgrade_drops(wanted: Wanted, host: str, observation: Observation, source: Observation) -> list[str]:
    """Return the fields whose values neither kubelet-config nor the inventory has. The plan shows others as changes."""
    configured = settings.combined(
        wanted.details.applied["cluster_kubelet_configuration"], wanted.details.kubelets.get(host, {})
    )
    present, recorded = (
        settings.combined(settings.load(_kubelet_configuration(observation)), configured),
        source.settings.get("kubelet", ""),
    )
    later = settings.combined({} if settings.damage(recorded) else settings.load(recorded), configured)
    return [
        change.setting for change in settings.kubelet_changes(later, present, sorted(present.keys() - {*OF_KUBEADM}))
    ]


def confirming(wanted: Wanted, all_hosts: Mapping[str, Observation | None], confirmation: str) -> Wanted:
    """Let the confirmation of the takeover also confirm the move to our proxies.

    While a kubelet is pending, the plan shows the move without one, because the first play then asks for it.
    """
    observations = {host: observation for host, observation in all_hosts.items() if observation}
    is_confirmed = any(
        observation.ca and pki.cluster_id(observation.ca) == confirmation for observation in observations.values()
    )
    if wanted.local_proxy and (is_confirmed or pending(observations).keys() & wanted.scope):
        endpoint = wanted.details.confirmed_endpoint or wanted.endpoint
        return replace(wanted, details=replace(wanted.details, confirmed_endpoint=endpoint))
    return wanted


def loopback_port(server: str) -> int | None:
    """Return the port of a URL on the loopback address, and None for any other URL."""
    name, _colon, port = urlsplit(server).netloc.rpartition(":")
    address = find_address(name.strip("[]"))
    return int(port) if port.isdigit() and (name == "localhost" or (address and address.is_loopback)) else None


def _clients(wanted: Wanted, source: Observation, port: int, *, moves: bool) -> list[str]:
    """Return the workloads that need kubespray's proxy at this port after the run."""
    if loopback_port(f"https://{wanted.endpoint}") == port:
        return []
    clients = sorted(name for name, ports in source.endpoint_use.get("loopback_clients", {}).items() if port in ports)
    if loopback_port(source.servers.get("kube-system/kube-proxy", "")) == port and not moves:
        clients.append(_KUBE_PROXY)
    return clients


def _advice(wanted: Wanted, users: Collection[str]) -> str:
    move = f"Run site.yml on all nodes with -e cluster_endpoint_confirm={wanted.endpoint}."
    reconfigure = (
        f"Give them the endpoint {wanted.endpoint}, restart them, and run site.yml again. See docs/kubespray.md."
    )
    return move if {*users} & {*_MOVED} else reconfigure


def proxies(
    wanted: Wanted, nodes: Mapping[str, Observation], source: Observation, *, moves: bool
) -> tuple[list[str], list[Problem]]:
    """Return the nodes that no longer need kubespray's proxy after the run, and warnings for those that keep it."""
    if "loopback_clients" not in source.endpoint_use:
        return [], []  # the users of the proxies are unknown
    users = {}
    for host, observation in sorted(nodes.items()):
        proxy = observation.endpoint_use.get("kubespray_proxy")
        if proxy and loopback_port(f"https://{wanted.endpoint}") != proxy["port"]:
            users_on_node = {*proxy["users"]} - {*(_MOVED if moves else ())}
            workloads = _clients(wanted, source, proxy["port"], moves=moves)
            users[host] = tuple(dict.fromkeys([*workloads, *sorted(users_on_node)]))
    warnings = []
    for remaining_users, hosts in by_value({host: names for host, names in users.items() if names}).items():
        action = f"It stays, with its old list of control planes. {_advice(wanted, remaining_users)}"
        subject = f"proxy of kubespray on {some(hosts)}"
        warnings.append(
            Problem(CLUSTER, subject, f"{some(remaining_users)} among its users", "none", action, "StaleEndpoint")
        )
    return [host for host, names in users.items() if not names], warnings


def check_joins(
    wanted: Wanted, nodes: Mapping[str, Observation], source: Observation, joining: Collection[str], *, moves: bool
) -> list[Problem]:
    """Refuse new nodes while workloads need kubespray's proxy, which no run installs."""
    kubespray_proxies = (observation.endpoint_use.get("kubespray_proxy") for observation in nodes.values())
    problems = []
    for port in sorted({constants.API_PORT, *(proxy["port"] for proxy in kubespray_proxies if proxy)}):
        hosts = sorted(host for host in joining if port != constants.API_PORT or host not in wanted.control_plane)
        if hosts and (users := _clients(wanted, source, port, moves=moves)):
            action = f"Only kubespray's nodes have a proxy there, and {some(hosts)} would not. {_advice(wanted, users)}"
            subject = f"API server of {some(users)}"
            problems.append(Problem(CLUSTER, subject, f"localhost:{port}", wanted.endpoint, action, "StaleEndpoint"))
    return problems


def has_its_folder(source: Observation) -> bool:
    """Return whether kubeadm-config names kubespray's folder of certificates, which new nodes then need."""
    return f"\ncertificatesDir: {constants.KUBESPRAY_CERTIFICATES}\n" in source.settings.get("cluster", "")


def lines(hosts: Sequence[str], cluster_id: str) -> list[str]:
    """Return the lines of the printed plan for the pending nodes."""
    if not hosts:
        return []
    return [
        f"This run moves kubelets from kubespray's files to kubeadm's, one at a time: {some(hosts)}",
        "  Their settings and containers stay. kubespray's timer for certificates stops.",
        f"  site.yml needs -e take_over_confirm={cluster_id}. Afterwards, do not run kubespray on this cluster.",
    ]


def result(observation: Observation) -> dict[str, str]:
    """Return what the tasks of a pending node need."""
    if "kubespray" not in observation.kubelet_unit:
        return {}
    return {"kubelet_folder": posixpath.dirname(observation.programs.get("kubelet", {}).get("path", ""))}
