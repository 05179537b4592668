# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""``cluster_load_balancer: local``: each node reaches the API through its own HAProxy. Pure."""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import split_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._common.names import is_loopback_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._load_balancer.local_proxy_servers import OTHERS

from . import virtual_ip

MODE, ENDPOINT, EXTERNAL = "cluster_load_balancer", "cluster_control_plane_endpoint", "cluster_external_endpoint"
LOCAL, DEFAULT_ENDPOINT = "local", "127.0.0.1:7445"
VARIABLES = (MODE, ENDPOINT, EXTERNAL, "cluster_virtual_ip", "cluster_load_balancer_port")
"""All that ``endpoint`` and ``external`` read."""
_KUBE_PROXY_PORTS = (10249, 10256)

Variables = Mapping[str, Any]


def is_on(variables: Variables) -> bool:
    return bool(variables.get(MODE) == LOCAL)


def endpoint(variables: Variables) -> str | None:
    """Return the endpoint at which nodes reach the API."""
    return variables.get(ENDPOINT) or (DEFAULT_ENDPOINT if is_on(variables) else None)


def external(variables: Variables) -> str | None:
    """Return where load balancers serve the API to other clients. It is empty if there are only the API servers."""
    if not is_on(variables):
        return endpoint(variables)
    if variables.get(EXTERNAL):
        return str(variables[EXTERNAL])
    with contextlib.suppress(ValueError):  # there is none, or virtual_ip.check reports it
        address = virtual_ip.parse(variables.get("cluster_virtual_ip") or "")[0]
        port = variables.get("cluster_load_balancer_port") or constants.API_PORT
        return f"[{address}]:{port}" if ":" in address else f"{address}:{port}"
    return ""


def check(
    variables: Variables, groups: Mapping[str, Collection[str]], node_ports: tuple[int, int]
) -> Iterator[Problem]:
    """Find the problems that the inventory alone shows. ``input.check`` reports malformed endpoints."""
    if not is_on(variables):
        if variables.get(EXTERNAL):
            expected, action = f"nothing without {MODE}: {LOCAL}", f"Remove it. All clients use {ENDPOINT}."
            yield Problem(CLUSTER, EXTERNAL, repr(variables[EXTERNAL]), expected, action, "UnusedVariable")
        return
    node_endpoint, external_endpoint = str(endpoint(variables)), external(variables) or ""
    if not is_loopback_endpoint(node_endpoint):
        expected = f"a loopback address with a port, such as {DEFAULT_ENDPOINT}, because of {MODE}: {LOCAL}"
        action = (
            f"Remove it, or remove {MODE} to leave the proxies. For clients outside of the cluster, set {EXTERNAL}."
        )
        yield Problem(CLUSTER, ENDPOINT, repr(node_endpoint), expected, action, "ConflictingVariables")
    elif user := _port_user(split_endpoint(node_endpoint)[1], variables, groups, node_ports):
        action = "Choose another port."
        yield Problem(
            CLUSTER, ENDPOINT, f"{node_endpoint}, a port of {user}", "a free port", action, "ConflictingVariables"
        )
    if is_loopback_endpoint(external_endpoint) or external_endpoint.startswith("localhost:"):
        expected = "an address that other machines reach"
        yield Problem(
            CLUSTER, EXTERNAL, repr(external_endpoint), expected, "Correct it, or remove it.", "InvalidVariable"
        )
    if groups["load_balancers"] and not external_endpoint and not variables.get("cluster_virtual_ip"):
        expected = "the name and port at which clients reach the group load_balancers"
        action = "Set it, or set cluster_virtual_ip. Or empty the group: nodes do not need it."
        yield Problem(CLUSTER, EXTERNAL, "nothing", expected, action, "MissingVariable")
    if len(groups["control_plane"]) > len(OTHERS):
        found, expected = f"{len(groups['control_plane'])} hosts", f"at most {len(OTHERS)} with {MODE}: {LOCAL}"
        yield Problem(CLUSTER, "group control_plane", found, expected, "Use fewer.", "ConflictingVariables")


def _port_user(
    port: int, variables: Variables, groups: Mapping[str, Collection[str]], node_ports: tuple[int, int]
) -> str:
    """Return what else uses this port on the nodes, or an empty text."""
    if port in (*constants.CONTROL_PLANE_PORTS, *constants.ETCD_PORTS, *_KUBE_PROXY_PORTS):
        return "Kubernetes"
    if node_ports[0] <= port <= node_ports[1]:
        return "Services of type NodePort"
    balancer_port = variables.get("cluster_load_balancer_port") or (external(variables) or "").rpartition(":")[2]
    balancers_on_nodes = {*groups["load_balancers"]} & {*groups["control_plane"], *groups["workers"]}
    balancer_ports = (str(balancer_port), str(variables.get("cluster_load_balancer_monitor_port")))
    return "the load balancers" if balancers_on_nodes and str(port) in balancer_ports else ""


def question(variables: Variables, control_planes: Mapping[str, Variables]) -> dict[str, Any]:
    """Return the option ``local_proxy`` of the module ``node_info``.

    Args:
        variables: the variables of the cluster.
        control_planes: ``cluster_node_address`` and ``ansible_host`` of each, if they are set.
    """
    if not is_on(variables):
        return {}
    by_name = sorted(control_planes.items())
    towards = [
        *(values["cluster_node_address"] for _host, values in by_name if values.get("cluster_node_address")),
        # Each name that does not resolve costs time.
        *(str(values.get("ansible_host") or host) for host, values in by_name[:3]),
        *filter(None, [(variables.get("cluster_virtual_ip") or "").partition("/")[0]]),
    ]
    port = variables.get("cluster_load_balancer_port") or (external(variables) or "").rpartition(":")[2]
    is_ipv6 = ":" in variables["cluster_service_subnet"].partition(",")[0]
    return {"towards": towards, "ipv6": is_ipv6, "balancer_port": int(port or constants.API_PORT)}
