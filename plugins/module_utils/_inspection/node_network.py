# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observe the pod network of this node, whoever has installed it."""

from __future__ import annotations

import contextlib
import json
import os
import re
import subprocess
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from typing import Any

from .._common.files import read_text
from .._common.https_json import JsonClient, RequestFailed, verified_context
from .._kubernetes import kubeconfig, pods
from .._networks import descriptions, leases, reservations
from .._node import own_node
from .._system import commands
from . import probes


@dataclass(frozen=True)
class NodeNetwork:
    """The pod network of a node.

    Attributes:
        name: see ``descriptions``. It is empty for another network.
        tunnels: what they send between the hosts, such as ``4789/udp``.
        file_faults: by path, what is wrong with a file that the plugin needs for each pod.
        stale_pods: those that use an address which Calico or host-local has not reserved.
    """

    name: str = ""
    tunnels: list[str] = field(default_factory=list)
    file_faults: dict[str, str] = field(default_factory=dict)
    stale_pods: list[str] = field(default_factory=list)


def observe(plugins: Sequence[Mapping[str, Any]], timeout: float) -> NodeNetwork:
    """Describe the pod network, given the plugins of the CNI configuration that the container runtime uses."""
    network = descriptions.of_plugins([plugin["type"] for plugin in plugins])
    stale_pods = _stale_pods(plugins, timeout)
    if not network:
        return NodeNetwork(stale_pods=stale_pods)
    settings = json.dumps(plugins)
    faults = {}
    name_file = _required_name_file(network, plugins)
    if name_file and not os.path.exists(name_file):
        faults[name_file] = "no such file"
    if network.kubeconfig and json.dumps(network.kubeconfig) in settings:
        faults[network.kubeconfig] = why_refused(network.kubeconfig, timeout)
    file_faults = {path: fault for path, fault in faults.items() if fault}
    return NodeNetwork(network.name, tunnels(network, _links()), file_faults, stale_pods)


def _stale_pods(plugins: Sequence[Mapping[str, Any]], timeout: float) -> list[str]:
    folder = leases.folder_of(plugins)
    if not folder and not reservations.are_in_api(plugins):
        return []
    # A pod can end or start during the request, so a lease from before or after it counts.
    owners = leases.read(folder) if folder else {}
    try:
        candidates = list(pods.on_node(probes.as_kubelet(timeout), own_node.identity() or ""))
    except (RequestFailed, ValueError):
        return []  # the probes report an API that does not answer
    if folder:
        return leases.stale_pods(candidates, owners | leases.read(folder))
    return reservations.stale_pods(candidates)


def _required_name_file(network: descriptions.Network, plugins: Sequence[Mapping[str, Any]]) -> str:
    if any(plugin.get("nodename_file_optional") for plugin in plugins):
        return ""
    named = (str(plugin["nodename_file"]) for plugin in plugins if plugin.get("nodename_file"))
    return next(named, network.node_name_file)


def _links() -> list[dict[str, Any]]:
    with contextlib.suppress(OSError, subprocess.SubprocessError, ValueError):
        return list(json.loads(commands.output("ip", "-details", "-json", "link", "show", "up")))
    return []


def tunnels(network: descriptions.Network, links: Sequence[Mapping[str, Any]]) -> list[str]:
    """Return what the network's tunnels send. The interfaces show the ports, which users can set."""
    ports = set()
    for link in links:
        name, port = link.get("ifname", ""), link.get("linkinfo", {}).get("info_data", {}).get("port")
        if port and any(fnmatchcase(name, pattern) for pattern in network.interfaces):
            ports.add(f"{port}/udp")
        if name == "tunl0" and descriptions.IP_IN_IP in network.ports:
            ports.add(descriptions.IP_IN_IP)
    return sorted(ports)


def why_refused(path: str, timeout: float) -> str:
    """Call the API with this kubeconfig, as the plugin does, and return what is wrong with the file, or empty.

    An API that does not answer is not the fault of this file.
    """
    text = read_text(path)
    if not text:
        return "no such file, or an empty one"
    try:
        config = kubeconfig.parse(text)
        if config.token and config.ca:
            server = re.sub(r"\[([^:]+)]", r"\1", config.server)  # Calico also puts IPv4 addresses into brackets
            JsonClient(server, verified_context(config.ca), timeout, token=config.token).request("GET", "/api")
    except RequestFailed as error:
        if error.status == 401:
            return "a token that the API refuses"
        if re.search(r"unable to get local issuer|certificate signature failure", str(error)):
            return "a CA that has not signed the API server's certificate"
    except (OSError, ValueError):
        pass  # the plugin reads more forms of a kubeconfig than we do
    return ""
