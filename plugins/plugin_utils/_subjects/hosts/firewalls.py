# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the firewalls of hosts must accept, and what they block, with the commands that open it."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._facts.machine import FIREWALLS
from ansible_collections.kubeadm.ha.plugins.module_utils._firewall.firewall import POD_INTERFACE, POD_TRAFFIC, VRRP
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import descriptions
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime.container_runtimes import DOCKER, RUNTIMES

from ..._input import pod_network
from ..._input.etcd_settings import METRICS_PORT

CODE = "Firewalld"
# How much a host needs something: without it the build fails, a part of the cluster does not work, or only some
# workloads do not. The check does not look at the last kind.
ESSENTIAL, USEFUL, UNCHECKED = range(3)

PROTOCOLS = {descriptions.IP_IN_IP: "4"}
_OF_METALLB = ("7946/tcp", "7946/udp")
_OF_VXLAN = descriptions.CALICO_PORTS["vxlan"]
_KNOWN = (pod_network.BRIDGE, pod_network.FLANNEL)
_UNKNOWN = "the ports of the pod network"
# What Calico's own manifest needs. The rules of a firewall are not checked for it.
_CALICO = "179/tcp and IP-in-IP of Calico"
_CALICO_RULES = "the interfaces of Calico"


class Duties(NamedTuple):
    """What a host does for other hosts.

    Attributes:
        api_server: it is a control plane.
        is_only: it is the only one. So no other API server or etcd member connects to it.
        etcd_ports: the client port and the peer port of its member.
        network: the pod network; empty if it is not a node.
        node_ports: first and last port for Services of type NodePort.
        balancer_port: the port of its HAProxy.
        vrrp: it shares a virtual IP with another load balancer.
        metallb: it has a speaker of MetalLB, which announces every address if it sees no other one.
        calico_mode: the value of ``cluster_calico_mode``, or empty.
        cilium_port: see ``Needs``.
        metrics: other hosts read the metrics of its components.
    """

    api_server: bool = False
    is_only: bool = False
    etcd_ports: Sequence[int] = ()
    network: str = ""
    node_ports: tuple[int, int] = constants.NODE_PORTS
    balancer_port: int = 0
    vrrp: bool = False
    metallb: bool = False
    calico_mode: str = ""
    metrics: bool = False
    cilium_port: int = 0


def needed(duties: Duties) -> dict[str, int]:
    """All that a firewall must accept, and how much the host needs it. The check and the opening both use this."""
    from_control_planes = USEFUL if duties.is_only else ESSENTIAL
    found = {f"{constants.API_PORT}/tcp": ESSENTIAL} if duties.api_server else {}
    found |= {f"{port}/tcp": from_control_planes for port in duties.etcd_ports}
    if duties.network:
        found[f"{constants.KUBELET_PORTS[-1]}/tcp"] = from_control_planes
        found |= _of_network(duties)
        # Other pod networks add their own rules for pods when the node joins.
        found[POD_TRAFFIC] = ESSENTIAL if duties.network == pod_network.BRIDGE else USEFUL
        node_ports = "-".join(map(str, sorted({max(port, 1) for port in duties.node_ports})))
        found |= {f"{node_ports}/{protocol}": UNCHECKED for protocol in ("tcp", "udp")}
    if duties.metrics:
        found |= dict.fromkeys(_of_metrics(duties), UNCHECKED)
    if duties.metallb:
        found |= dict.fromkeys(_OF_METALLB, USEFUL)
    if duties.balancer_port:
        found[f"{duties.balancer_port}/tcp"] = ESSENTIAL
    if duties.vrrp:
        found[VRRP] = ESSENTIAL
    return found


def _of_metrics(duties: Duties) -> Iterator[str]:
    if duties.etcd_ports:
        yield f"{METRICS_PORT}/tcp"
    if duties.api_server:
        yield from ("10257/tcp", "10259/tcp")  # the controller manager and the scheduler
    if duties.network:
        yield "10249/tcp"  # kube-proxy


def _of_network(duties: Duties) -> dict[str, int]:
    if duties.calico_mode:
        # Calico accepts VXLAN itself, which is enough unless the firewall has a table of its own.
        levels = {descriptions.BGP_PORT: ESSENTIAL, descriptions.IP_IN_IP: UNCHECKED}
        return {port: levels.get(port, USEFUL) for port in descriptions.CALICO_PORTS[duties.calico_mode]}
    if duties.network == pod_network.CILIUM and duties.cilium_port:
        return dict.fromkeys(descriptions.cilium_ports(duties.cilium_port), UNCHECKED)
    network = descriptions.BY_NAME.get(duties.network)
    # The settings of Calico and Cilium can replace their default ports.
    return dict.fromkeys(network.ports if network else (), ESSENTIAL if duties.network in _KNOWN else UNCHECKED)


def checked(duties: Duties, *, is_new: bool = True) -> list[str]:
    """What the check expects. A host that is a member gets no warning about what its cluster works without."""
    levels, is_known = needed(duties), duties.network in ("", *_KNOWN)
    if not is_new:
        return [
            one
            for one, level in levels.items()
            if level == ESSENTIAL
            or one in (*_OF_METALLB, *_OF_VXLAN)
            or (one == POD_TRAFFIC and duties.network in _KNOWN)
        ]
    unknown = [] if is_known else [_CALICO if duties.network == pod_network.CALICO else _UNKNOWN]
    if duties.calico_mode:
        unknown = [descriptions.IP_IN_IP, _CALICO_RULES] if descriptions.IP_IN_IP in levels else [_CALICO_RULES]
    return [*(one for one, level in levels.items() if level != UNCHECKED), *unknown]


def of_next_network(ports: Collection[str], *, is_calico: bool) -> list[str]:
    """What the check expects of a node before it gets a second pod network with these ports."""
    return [*ports, *([_CALICO_RULES] if is_calico else [])]


def is_certain(machine: Mapping[str, Any], address: str) -> bool:
    """Whether the rules that were evaluated are those for this host: they are those of IPv4 at its interface."""
    return ":" not in address and machine.get("interface") != ""


def errors(levels: Mapping[str, int], machine: Mapping[str, Any]) -> list[str]:
    """What must not be blocked on a new host. Docker drops the packets of pods only until the next boot."""
    has_docker = RUNTIMES[DOCKER].command in machine.get("runtimes", ())
    return [one for one, level in levels.items() if level == ESSENTIAL and not (one == POD_TRAFFIC and has_docker)]


def stops_build(duties: Duties, machine: Mapping[str, Any], address: str) -> bool:
    """Whether the firewall of a new host surely blocks something essential."""
    return is_certain(machine, address) and bool({*errors(needed(duties), machine)} & {*machine.get("blocked", ())})


def check(
    host: str,
    machine: Mapping[str, Any],
    wanted: Collection[str],
    clients: str,
    pods: str = "",
    peers: Collection[str] = (),
) -> Iterator[Problem]:
    """A problem for each firewall of a host that blocks something, or whose needed ports are unknown.

    Args:
        host: its inventory name.
        machine: see ``machine.collect``.
        wanted: see ``checked``.
        clients: the hosts that connect to it.
        pods: the subnets of pods, separated by commas.
        peers: addresses of the hosts that send VRRP packets.
    """
    blocked = [one for one in wanted if one in machine.get("blocked", ())]
    active = sorted(set(machine.get("services", ())) & set(FIREWALLS))
    is_uncertain = active and {_UNKNOWN, _CALICO, descriptions.IP_IN_IP} & {*wanted}
    is_unsupported = "firewalld" in active and {_CALICO, _CALICO_RULES} & {*wanted}
    if not (blocked or is_uncertain or is_unsupported):
        return
    drops = blocked == [POD_TRAFFIC] and RUNTIMES[DOCKER].command in machine.get("runtimes", ())
    ports = ", ".join(port for port in wanted if port != _CALICO_RULES)
    for name in active or ["Docker" if drops else "firewall"]:
        commands = _commands(name, blocked, pods.replace(" ", "").split(","), peers, machine.get("interface", ""))
        if commands:
            action = f"Open them: `{' && '.join(commands)}`."
        else:
            action = "Add rules that accept them. `nft list ruleset` and `iptables --list-rules` show the present ones."
        if commands and name in FIREWALLS:
            action += " With cluster_firewall: open, the run adds such rules itself, after your own."
        if name == "firewalld" and is_unsupported:
            action = "Calico does not support firewalld. Disable it: `systemctl disable --now firewalld`."
        yield Problem(
            host=host,
            subject=name,
            found=f"{', '.join(blocked)} blocked" if blocked else "active",
            expected=f"{ports} open to {clients}",
            action=action,
            code=CODE,
        )


def _commands(
    firewall: str, blocked: Collection[str], pods: Collection[str], peers: Collection[str], interface: str
) -> list[str]:
    """The commands that open what a firewall blocks; none for a firewall without commands of its own."""
    ports = [one for one in blocked if one not in (POD_TRAFFIC, VRRP)]
    if firewall == "ufw":
        rules = [f"allow {port}" for port in ports]
        if POD_TRAFFIC in blocked:
            rules += [f"route allow {side} {subnet}" for subnet in pods for side in ("from", "to")]
        if VRRP in blocked:  # ufw 0.36.1 and older do not support this protocol
            rules += [f"allow from {address}" for address in peers]
        return [f"ufw {rule}" for rule in rules]
    if firewall == "Docker":
        # Docker drops all other forwarded packets if it turned forwarding on. After a reboot, sysctl does so.
        return [f"iptables -I DOCKER-USER {side} {subnet} -j ACCEPT" for subnet in pods for side in ("-s", "-d")]
    if firewall == "firewalld" and blocked:
        options = [" ".join(f"--add-port={port}" for port in ports)] if ports else []
        if POD_TRAFFIC in blocked:  # firewalld forwards packets within a zone
            options += [f"--add-interface={interface}", " ".join(f"--add-source={subnet}" for subnet in pods)]
            if ":" in "".join(pods):  # neighbour discovery between the pods of a node has other addresses
                options.append(f"--add-interface={POD_INTERFACE}")
        if VRRP in blocked:
            options.append("--add-protocol=vrrp")
        return [*(f"firewall-cmd --permanent {option}" for option in options), "firewall-cmd --reload"]
    return []
