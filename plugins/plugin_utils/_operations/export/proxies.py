# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""``cluster_load_balancer: local``, for nodes that have a proxy of this collection or of kubespray. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, https_json
from ansible_collections.kubeadm.ha.plugins.module_utils._common.names import find_address, is_loopback_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find

from ..._input.local_proxy import DEFAULT_ENDPOINT, ENDPOINT, EXTERNAL, LOCAL, MODE
from ..site import kubespray
from .result import SUPPLY, Export, HostState

_PORT = "cluster_load_balancer_port"


def describe(export: Export, recorded: Mapping[str, Any], api: HostState, states: Mapping[str, HostState]) -> None:
    """Replace the endpoint of kubeadm-config, after the load balancers were described with it."""
    endpoint = export.variables[ENDPOINT]
    port = kubespray.loopback_port(api["servers"].get("kube-system/kube-proxy", ""))
    has_kubespray_proxy = any(state["kubespray_proxy"] for state in states.values())
    if is_loopback_endpoint(endpoint) and any(state["local_proxy"] for state in states.values()):
        export.variables |= {MODE: LOCAL, ENDPOINT: "" if endpoint == DEFAULT_ENDPOINT else endpoint}
        _balancers(export, recorded, https_json.split_endpoint(endpoint)[1], states)
    elif has_kubespray_proxy or (port and any("kubespray" in state["kubelet_unit"] for state in states.values())):
        # Without a load balancer, kubespray records the address of the first control plane, which may be gone.
        # With one, kube-proxy uses it.
        name = https_json.split_endpoint(endpoint)[0]
        is_internal = name == "localhost" or is_loopback_endpoint(endpoint)
        is_of_node = any(name == node["address"] for node in api["nodes"].values())
        is_internal |= bool(is_of_node or (port and find_address(name))) and endpoint.endswith(f":{constants.API_PORT}")
        export.variables |= {MODE: LOCAL, ENDPOINT: "", EXTERNAL: "" if is_internal else endpoint}


def _balancers(export: Export, recorded: Mapping[str, Any], proxy_port: int, states: Mapping[str, HostState]) -> None:
    """No host records the external endpoint. Its port is that of the load balancers, and its name is certified."""
    hosts = [host for host in export.groups.get("load_balancers", ()) if host in states]
    port = max([export.hosts[host].pop(_PORT, proxy_port) for host in hosts], default=constants.API_PORT)
    export.variables[_PORT] = port if port != constants.API_PORT else ""
    if (
        not hosts
        or "cluster_virtual_ip" in export.variables
        or any(EXTERNAL in host_variables for host_variables in export.hosts.values())
    ):
        return
    names = find(recorded, "apiServer.certSANs") or ()
    if name := next((san for san in reversed(names) if not getattr(find_address(san), "is_loopback", False)), ""):
        export.variables[EXTERNAL] = https_json.url(name, port).removeprefix("https://")
    export.note(SUPPLY, f"Check {EXTERNAL}, at which clients reach the load balancers. No host has a record of it")
