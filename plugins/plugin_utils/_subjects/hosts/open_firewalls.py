# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The firewalls that a run opens with ``cluster_firewall: open``. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import asdict
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import split_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import grouped
from ansible_collections.kubeadm.ha.plugins.module_utils._firewall.request import Request
from ansible_collections.kubeadm.ha.plugins.module_utils._host.firewall import POD_INTERFACE, POD_TRAFFIC, VRRP
from ansible_collections.kubeadm.ha.plugins.module_utils._host.machine import FIREWALLS

from ..._input import machine_needs, pod_network
from ..._input.wanted import Wanted
from ..._state.observation import Observation
from . import firewalls, machine_checks

Seen = Mapping[str, "Observation | None"]


def decide(wanted: Wanted, seen: Seen) -> dict[str, Request]:
    """The requests for the hosts whose active firewall does not have their rules yet."""
    looks = {host: look for host in wanted.details.open_firewalls if (look := seen.get(host)) and _active(look)}
    requests = {host: _request(wanted, seen, host, look) for host, look in sorted(looks.items())}
    return {host: one for host, one in requests.items() if asdict(one) != looks[host].machine.get("opened")}


def _active(look: Observation) -> list[str]:
    return [name for name in FIREWALLS if name in look.machine.get("services", ())]


def balancer_port(wanted: Wanted, host: str) -> int:
    given = wanted.details.balancer_ports.get(host) or wanted.needs.balancer_port
    return given or split_endpoint(wanted.balanced_endpoint)[1]


def vrrp_peers(wanted: Wanted, seen: Seen, host: str) -> list[str]:
    """The addresses of the other hosts whose keepalived shares the virtual IP with this host."""
    others = wanted.virtual_ip_hosts - {host} if wanted.virtual_ip and not wanted.virtual_ip.in_pods else ()
    looks = (seen.get(other) for other in sorted(others))
    return [address for look in looks if look and (address := look.virtual_ip.get("address"))]


def candidate(wanted: Wanted, host: str, look: Observation) -> machine_checks.Candidate:
    """A node or an etcd host, as the check and the opening of its firewall see it."""
    return machine_checks.Candidate(
        host,
        look.node_name,
        look.address,
        look.machine,
        control_plane=host in wanted.control_plane,
        is_only=wanted.control_plane == {host},
        etcd=wanted.etcd_of(host) if host in wanted.etcd else None,
    )


def _of_kubelet(wanted: Wanted, host: str, look: Observation) -> dict[str, int]:
    """What a host needs as a node or an etcd host."""
    if host not in wanted.control_plane | wanted.workers | wanted.etcd:
        return {}
    duties = machine_checks.duties(candidate(wanted, host, look), wanted.needs)
    # With --limit, the hosts of the run may not have the configuration of the control planes.
    node_ports = machine_needs.Needs.of(wanted.details.applied, external_etcd=wanted.external_etcd).node_ports
    return firewalls.needed(duties._replace(node_ports=node_ports, metrics=bool(wanted.needs.exposes_metrics)))


def _of_balancer(wanted: Wanted, seen: Seen, host: str) -> dict[str, int]:
    if host not in wanted.load_balancers:
        return {}
    port, peers = balancer_port(wanted, host), vrrp_peers(wanted, seen, host)
    return firewalls.needed(firewalls.Duties(balancer_port=port, vrrp=bool(peers)))


def _request(wanted: Wanted, seen: Seen, host: str, look: Observation) -> Request:
    own, of_balancer = _of_kubelet(wanted, host, look), _of_balancer(wanted, seen, host)
    interfaces = (look.machine.get("interface"), look.virtual_ip.get("interface"))
    return Request(
        ports=[one for one in own if "/" in one],
        protocols=[number for name, number in firewalls.PROTOCOLS.items() if name in own],
        subnets=[str(subnet) for subnet in (*wanted.pods, *wanted.services)] if POD_TRAFFIC in own else [],
        # In a tunnel, a node sends from an address of the pod subnet.
        pod_interface=POD_INTERFACE if POD_TRAFFIC in own and wanted.needs.network == pod_network.BRIDGE else "",
        load_balancer_port=balancer_port(wanted, host) if of_balancer else 0,
        vrrp_peers=vrrp_peers(wanted, seen, host) if VRRP in of_balancer else [],
        interfaces=list(dict.fromkeys(filter(None, interfaces))),
        address=look.address,
    )


def is_new_balancer(look: Observation) -> bool:
    return look.preparation is None and not look.back_ends


def options(wanted: Wanted, seen: Seen, host: str, request: Request, *, is_new: bool) -> dict[str, Any]:
    """The options of the module ``host_firewall``. It fails for what the plan would refuse without the new rules."""
    look = seen[host]
    needed: dict[str, int] = {}
    if look and firewalls.is_certain(look.machine, look.address) and not wanted.needs.ignores(firewalls.CODE):
        needed |= _of_kubelet(wanted, host, look) if is_new else {}
        needed |= _of_balancer(wanted, seen, host) if is_new_balancer(look) else {}
    return {**asdict(request), "required": firewalls.errors(needed, look.machine if look else {})}


def not_waiting(
    wanted: Wanted, seen: Seen, opened: Collection[str], nodes: Mapping[str, Observation]
) -> dict[str, Observation]:
    """The nodes, except those that cannot reach the endpoint before this run opens the firewall of its host."""
    servers = (seen[host] for host in opened if host in wanted.load_balancers | wanted.control_plane)
    addresses = {address for look in servers if look for address in look.machine.get("addresses", ())}
    return {
        host: look
        for host, look in nodes.items()
        if not (look.endpoint_error and addresses & {*look.endpoint_addresses})
    }


def lines(requests: Mapping[str, Request]) -> list[str]:
    """For the printed plan."""
    found = {}
    for host, request in requests.items():
        protocols = [*(f"protocol {number}" for number in request.protocols), *([VRRP] if request.vrrp_peers else [])]
        found[host] = ", ".join(dict.fromkeys([*request.all_ports, *protocols, *request.subnets]))
    return [f"  Firewall of {hosts}: the run opens {opened}" for hosts, opened in grouped(found)]
