# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of the control plane endpoint, and the servers behind the load balancers."""

from __future__ import annotations

import ipaddress
from collections.abc import Collection, Mapping

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, by_value, listed

from ..._input import advice
from ..._input.wanted import Wanted
from ..._state.observation import Observation


def unreachable(wanted: Wanted, nodes: Mapping[str, Observation]) -> list[Problem]:
    """Nodes that cannot connect to the endpoint before the cluster exists.

    A refused or closed connection is normal then: packets reach a host or a load balancer. After a timeout, no node
    could join.
    """
    errors = {
        host: look.endpoint_error
        for host, look in nodes.items()
        if host in wanted.scope and look.endpoint_error and not _gets_virtual_ip(wanted, look)
    }
    if not errors:
        return []
    action = "Check the endpoint's name, its host, and firewalls between the nodes and this port."
    return [_problem(wanted, errors, "an accepted or refused connection", action)]


def without_api_server(
    wanted: Wanted, nodes: Mapping[str, Observation], joining: Collection[str]
) -> tuple[list[Problem], list[Problem]]:
    """Nodes that find no API server at the endpoint of a running cluster.

    Returns:
        Errors for hosts that have to join through the endpoint, and warnings for the others. A refused connection is no
        problem if this run configures the load balancers.
    """
    configures_balancers = bool(wanted.load_balancers & wanted.scope)
    if wanted.local_proxy:  # the run configures those of all its nodes
        nodes = {host: look for host, look in nodes.items() if look.endpoint_error or host not in joining}
        configures_balancers = False
    errors = {
        host: look.endpoint_error or "no API server"
        for host, look in nodes.items()
        if host in wanted.scope
        and not look.endpoint_answers
        and not _gets_virtual_ip(wanted, look)
        and (look.endpoint_error or not configures_balancers)
    }
    if wanted.local_proxy:
        action = "See the journal of local-proxy.service there. The node has to reach port 6443 of the control planes."
    elif wanted.load_balancers:
        action = "Include the load balancers in the run. See the journal of haproxy.service there."
    else:
        action = (
            "Let the load balancer or the DNS name lead to port 6443 of the control planes. Health check: "
            "GET /readyz over TLS."
        )

    def problems(hosts: Collection[str]) -> list[Problem]:
        found = {host: errors[host] for host in hosts}
        return [_problem(wanted, found, "an API server of this cluster", action)] if found else []

    return problems(errors.keys() & joining), problems(errors.keys() - joining)


def of_one_host(wanted: Wanted, nodes: Mapping[str, Observation]) -> list[Problem]:
    """The warning that the endpoint of several nodes is the address of one control plane, or of each node itself."""
    addresses = {address for look in nodes.values() for address in look.endpoint_addresses}
    if len(addresses) != 1 or wanted.local_proxy:
        return []
    (address,) = addresses
    hosts = [host for host in sorted(wanted.control_plane) if host in nodes and nodes[host].address == address]
    if ipaddress.ip_address(address).is_loopback and len(wanted.control_plane | wanted.workers) > 1:
        found = f"{address}, which is another host for each node"
    elif hosts and len(wanted.control_plane) > 1:
        found = f"{address}, which is {hosts[0]}. If it fails, no node reaches the API"
    else:
        return []
    action = "Use a virtual IP or a load balancer. A later change of the endpoint restarts all kubelets."
    expected = "an address that leads to all control planes"
    subject = f"control plane endpoint {wanted.endpoint}"
    return [Problem(CLUSTER, subject, found, expected, action, "SingleEndpoint")]


def _problem(wanted: Wanted, errors: Mapping[str, str], expected: str, action: str) -> Problem:
    return Problem(
        host=CLUSTER,
        subject=f"control plane endpoint {wanted.endpoint}",
        found="; ".join(f"{error}, seen from {listed(hosts)}" for error, hosts in sorted(by_value(errors).items())),
        expected=expected,
        action=action,
        code="EndpointUnreachable",
    )


def _gets_virtual_ip(wanted: Wanted, look: Observation) -> bool:
    """Whether the host resolves the endpoint to the virtual IP, which this run configures."""
    return (
        wanted.virtual_ip is not None
        and bool(wanted.virtual_ip_hosts & wanted.scope)
        and wanted.virtual_ip.address in look.endpoint_addresses
    )


def unlisted_members(
    cluster: Mapping[str, Mapping[str, object]], listed: Mapping[str, str], names: Collection[str]
) -> dict[str, str]:
    """Addresses of the cluster's control planes that are not in the inventory.

    They stay behind the load balancers until they are removed from the cluster.

    Args:
        cluster: nodes by name; see ``client.describe_node``.
        listed: addresses of the control planes in the inventory.
        names: their node names, as far as they are known.
    """
    found = {
        name: str(node["address"])
        for name, node in cluster.items()
        if node["control_plane"] and node["address"] and name not in names and node["address"] not in listed.values()
    }
    return {name if name not in listed else f"{name}:{address}": address for name, address in sorted(found.items())}


def unlisted(names: Collection[str]) -> Problem:
    """The warning about these control planes."""
    return Problem(
        host=CLUSTER,
        subject="load balancers",
        found=f"control planes that are not in the inventory: {', '.join(sorted(names))}",
        expected="control planes of the inventory",
        action="They stay behind the load balancers. To remove them from the cluster, run remove_node.yml.",
        code="NotInInventory",
    )


def left_out(wanted: Wanted, joining: Collection[str]) -> list[Problem]:
    """Load balancers outside of this run, which do not get the addresses of new control planes."""
    absent = sorted(wanted.load_balancers - wanted.scope)
    new = sorted(wanted.control_plane & set(joining))
    if not absent or not new:
        return []
    return [
        Problem(
            host=CLUSTER,
            subject="load balancers",
            found=f"{', '.join(absent)} left out, while {', '.join(new)} joins",
            expected="all load balancers in the run",
            action=f"Run again with {advice.only(absent)}. Until then, {', '.join(new)} gets no requests.",
            code="LoadBalancerLeftOut",
        )
    ]
