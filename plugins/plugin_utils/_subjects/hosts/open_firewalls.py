# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The firewalls that a run opens with ``cluster_firewall: open``. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import asdict, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import split_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._facts.machine import FIREWALLS
from ansible_collections.kubeadm.ha.plugins.module_utils._firewall.firewall import POD_INTERFACE, POD_TRAFFIC, VRRP
from ansible_collections.kubeadm.ha.plugins.module_utils._firewall.request import Request

from ..._input import machine_needs, pod_network
from ..._input.wanted import Wanted
from ..._state.observation import Observation
from . import firewalls, machine_checks

Observations = Mapping[str, "Observation | None"]


def decide(wanted: Wanted, observations: Observations) -> dict[str, Request]:
    """Return the requests for the hosts whose active firewall does not have their rules yet."""
    requests = {}
    for host in sorted(wanted.details.open_firewalls):
        observation = observations.get(host)
        if not observation or not is_managed(wanted, host, observation):
            continue
        request = request_of(wanted, observations, host, observation)
        if asdict(request) != observation.machine.get("opened"):
            requests[host] = request
    return requests


def is_managed(wanted: Wanted, host: str, observation: Observation) -> bool:
    """Return whether the host has an active firewall that runs open."""
    is_active = any(name in observation.machine.get("services", ()) for name in FIREWALLS)
    return is_active and host in wanted.details.open_firewalls


def with_ports(request: Request, ports: Collection[str], *, has_bridge: bool) -> Request:
    """Return the request for a node that also carries pod networks with these ports."""
    protocols = [number for name, number in firewalls.PROTOCOLS.items() if name in ports]
    return replace(
        request,
        ports=list(dict.fromkeys([*request.ports, *(port for port in ports if "/" in port)])),
        protocols=list(dict.fromkeys([*request.protocols, *protocols])),
        pod_interface=POD_INTERFACE if has_bridge else request.pod_interface,
    )


def balancer_port(wanted: Wanted, host: str) -> int:
    configured = wanted.details.balancer_ports.get(host) or wanted.needs.balancer_port
    return configured or split_endpoint(wanted.balanced_endpoint)[1]


def vrrp_peers(wanted: Wanted, observations: Observations, host: str) -> list[str]:
    """Return the addresses of the other hosts whose keepalived shares the virtual IP with this host."""
    if not wanted.virtual_ip or wanted.virtual_ip.in_pods:
        return []
    addresses = []
    for peer in sorted(wanted.virtual_ip_hosts - {host}):
        observation = observations.get(peer)
        if observation and observation.virtual_ip.get("address"):
            addresses.append(observation.virtual_ip["address"])
    return addresses


def candidate(wanted: Wanted, host: str, observation: Observation) -> machine_checks.Candidate:
    """Return a node or an etcd host, as the check and the opening of its firewall see it."""
    return machine_checks.Candidate(
        host,
        observation.node_name,
        observation.address,
        observation.machine,
        control_plane=host in wanted.control_plane,
        is_only=wanted.control_plane == {host},
        etcd=wanted.etcd_of(host) if host in wanted.etcd else None,
    )


def _node_needs(wanted: Wanted, host: str, observation: Observation) -> dict[str, int]:
    """Return the ports and protocols that a host needs as a node or an etcd host."""
    if host not in wanted.control_plane | wanted.workers | wanted.etcd:
        return {}
    duties = machine_checks.duties(candidate(wanted, host, observation), wanted.needs)
    # With --limit, the hosts of the run may not have the configuration of the control planes.
    node_ports = machine_needs.Needs.of(wanted.details.applied, external_etcd=wanted.external_etcd).node_ports
    return firewalls.needed(duties._replace(node_ports=node_ports, metrics=bool(wanted.needs.exposes_metrics)))


def _balancer_needs(wanted: Wanted, observations: Observations, host: str) -> dict[str, int]:
    if host not in wanted.load_balancers:
        return {}
    port, peers = balancer_port(wanted, host), vrrp_peers(wanted, observations, host)
    return firewalls.needed(firewalls.Duties(balancer_port=port, vrrp=bool(peers)))


def request_of(wanted: Wanted, observations: Observations, host: str, observation: Observation) -> Request:
    node_needs, balancer_needs = _node_needs(wanted, host, observation), _balancer_needs(wanted, observations, host)
    interfaces = (observation.machine.get("interface"), observation.virtual_ip.get("interface"))
    return Request(
        ports=[port for port in node_needs if "/" in port],
        protocols=[number for name, number in firewalls.PROTOCOLS.items() if name in node_needs],
        subnets=[str(subnet) for subnet in (*wanted.pods, *wanted.services)] if POD_TRAFFIC in node_needs else [],
        # In a tunnel, a node sends from an address of the pod subnet.
        pod_interface=POD_INTERFACE if POD_TRAFFIC in node_needs and wanted.needs.network == pod_network.BRIDGE else "",
        load_balancer_port=balancer_port(wanted, host) if balancer_needs else 0,
        vrrp_peers=vrrp_peers(wanted, observations, host) if VRRP in balancer_needs else [],
        interfaces=list(dict.fromkeys(filter(None, interfaces))),
        address=observation.address,
    )


def is_new_balancer(observation: Observation) -> bool:
    return observation.preparation is None and not observation.back_ends


def options(wanted: Wanted, observations: Observations, host: str, request: Request, *, is_new: bool) -> dict[str, Any]:
    """Return the options of ``host_firewall``. The module fails for what the plan would refuse without new rules."""
    observation = observations[host]
    needed: dict[str, int] = {}
    if (
        observation
        and firewalls.is_certain(observation.machine, observation.address)
        and not wanted.needs.ignores(firewalls.CODE)
    ):
        if is_new:
            needed |= _node_needs(wanted, host, observation)
        if is_new_balancer(observation):
            needed |= _balancer_needs(wanted, observations, host)
    return {**asdict(request), "required": firewalls.errors(needed, observation.machine if observation else {})}


def not_waiting(
    wanted: Wanted, observations: Observations, opened: Collection[str], nodes: Mapping[str, Observation]
) -> dict[str, Observation]:
    """Return the nodes, except those that cannot reach the endpoint until this run opens its host's firewall."""
    servers = (observations[host] for host in opened if host in wanted.load_balancers | wanted.control_plane)
    addresses = {
        address for observation in servers if observation for address in observation.machine.get("addresses", ())
    }
    return {
        host: observation
        for host, observation in nodes.items()
        if not (observation.endpoint_error and addresses & {*observation.endpoint_addresses})
    }


def opened(request: Request) -> str:
    """Return what the firewall of a host lets in, for the plan."""
    protocols = [f"protocol {number}" for number in request.protocols]
    if request.vrrp_peers:
        protocols.append(VRRP)
    return ", ".join(dict.fromkeys([*request.all_ports, *protocols, *request.subnets]))
