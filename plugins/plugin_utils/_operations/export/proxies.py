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
from .result import SUPPLY, Export, Found

_PORT = "cluster_load_balancer_port"


def describe(made: Export, recorded: Mapping[str, Any], api: Found, seen: Mapping[str, Found]) -> None:
    """Replace the endpoint of kubeadm-config, after the load balancers were described with it."""
    endpoint = made.variables[ENDPOINT]
    port = kubespray.loopback_port(api["servers"].get("kube-system/kube-proxy", ""))
    has_theirs = any(found["kubespray_proxy"] for found in seen.values())
    if is_loopback_endpoint(endpoint) and any(found["local_proxy"] for found in seen.values()):
        made.variables |= {MODE: LOCAL, ENDPOINT: "" if endpoint == DEFAULT_ENDPOINT else endpoint}
        _balancers(made, recorded, https_json.split_endpoint(endpoint)[1], seen)
    elif has_theirs or (port and any("kubespray" in found["kubelet_unit"] for found in seen.values())):
        # Without a load balancer, kubespray records the address of the first control plane, which may be gone.
        # With one, kube-proxy uses it.
        name = https_json.split_endpoint(endpoint)[0]
        is_own = name == "localhost" or is_loopback_endpoint(endpoint)
        is_of_node = any(name == node["address"] for node in api["nodes"].values())
        is_own |= bool(is_of_node or (port and find_address(name))) and endpoint.endswith(f":{constants.API_PORT}")
        made.variables |= {MODE: LOCAL, ENDPOINT: "", EXTERNAL: "" if is_own else endpoint}


def _balancers(made: Export, recorded: Mapping[str, Any], usual: int, seen: Mapping[str, Found]) -> None:
    """No host records the external endpoint. Its port is that of the load balancers, and its name is certified."""
    hosts = [host for host in made.groups.get("load_balancers", ()) if host in seen]
    port = max([made.hosts[host].pop(_PORT, usual) for host in hosts], default=constants.API_PORT)
    made.variables[_PORT] = port if port != constants.API_PORT else ""
    if not hosts or "cluster_virtual_ip" in made.variables or any(EXTERNAL in own for own in made.hosts.values()):
        return
    names = find(recorded, "apiServer.certSANs") or ()
    if name := next((one for one in reversed(names) if not getattr(find_address(one), "is_loopback", False)), ""):
        made.variables[EXTERNAL] = https_json.url(name, port).removeprefix("https://")
    made.note(SUPPLY, f"Check {EXTERNAL}, at which clients reach the load balancers. No host has a record of it")
