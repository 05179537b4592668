# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The move of a running cluster to the endpoint of the inventory. Pure.

Nothing records the move. Each run finds the places that still have another endpoint, so it also continues one.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import split_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import missing_names
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find, is_address
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import published_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._load_balancer import endpoint_use

from ..._input.wanted import Wanted
from ..._state.observation import Observation
from ..hosts import open_firewalls

CONFIRM, SUBJECT = "cluster_endpoint_confirm", "change of the endpoint"
_KUBEADM_CONFIG, _NONE = "kubeadm-config", "none"


@dataclass
class Move:
    """What has another endpoint, and whether the run changes that.

    Attributes:
        nodes: by host, the server of its kubelet or of another kubeconfig.
        config_maps: by name, their servers.
        uncertified: the control planes whose certificate lacks the name of the endpoint.
        former: by load balancer, the ``ports`` and ``addresses`` that it serves, and that the inventory no longer has.
        proxies: the nodes with a proxy of their own that the inventory no longer has.
        runs: the user has confirmed it, and something is left to do.
    """

    nodes: dict[str, str] = field(default_factory=dict)
    config_maps: dict[str, str] = field(default_factory=dict)
    uncertified: list[str] = field(default_factory=list)
    former: dict[str, dict[str, list[Any]]] = field(default_factory=dict)
    proxies: list[str] = field(default_factory=list)
    runs: bool = False

    @property
    def servers(self) -> list[str]:
        return sorted({*self.nodes.values(), *self.config_maps.values()} - {_NONE})

    def kept(self, host: str) -> dict[str, list[Any]]:
        """Return the ports and addresses that a load balancer still serves until the move ends."""
        return self.former.get(host, {}) if self.runs else {}


def decide(
    wanted: Wanted, observations: Mapping[str, Observation | None], joined: Iterable[str], source: Observation
) -> Move:
    """Find the other endpoints on the existing nodes of this run, and in the cluster that ``source`` shows."""
    move, name = Move(), split_endpoint(wanted.endpoint)[0]
    for host in sorted(set(joined)):
        node = observations[host]
        if not node:
            continue
        servers = node.endpoint_use.get("servers", {})
        for path in endpoint_use.targets(servers, wanted.endpoint, node.control_plane.get("server", "")):
            move.nodes[host] = servers[path].removeprefix("https://")
        if node.control_plane and not _covers(node.control_plane["names"], name):
            move.uncertified.append(host)
        if node.endpoint_use.get("proxy") and not wanted.local_proxy:
            move.proxies.append(host)
    move.config_maps = _stale_config_maps(wanted, source)
    for host in sorted(wanted.load_balancers & wanted.scope):
        if former := _former_endpoint(wanted, host, observations.get(host)):
            move.former[host] = former
    has_work = bool(move.nodes or move.config_maps or move.former or move.proxies)
    move.runs = has_work and wanted.details.confirmed_endpoint == wanted.endpoint
    return move


def _stale_config_maps(wanted: Wanted, source: Observation) -> dict[str, str]:
    """Return the endpoint in each ConfigMap that does not have the one of the inventory."""
    endpoints = {key.partition("/")[2]: server.removeprefix("https://") for key, server in source.servers.items()}
    if configuration := source.settings.get("cluster"):
        endpoints[_KUBEADM_CONFIG] = published_endpoint.recorded(configuration) or _NONE
    return {name: endpoint for name, endpoint in endpoints.items() if endpoint != wanted.endpoint}


def _former_endpoint(wanted: Wanted, host: str, balancer: Observation | None) -> dict[str, list[Any]]:
    """Return the ports and addresses that a load balancer serves, and that the inventory no longer has."""
    served, virtual = balancer.endpoint_use if balancer else {}, wanted.virtual_ip
    ports = [port for port in served.get("ports", ()) if port != open_firewalls.balancer_port(wanted, host)]
    addresses = [cidr for cidr in served.get("addresses", ()) if virtual and cidr.split("/")[0] != virtual.address]
    return {"ports": ports, "addresses": addresses} if ports or addresses else {}


def _covers(names: Iterable[str], name: str) -> bool:
    """Return whether a certificate with these names is valid for this one."""
    forms = [name] if is_address(name) else [name, f"*.{name.partition('.')[2]}"]
    return len(missing_names({"apiServer": {"certSANs": forms}}, names)) < len(forms)


def with_name(move: Move, endpoint: str, applied: Mapping[str, Mapping[str, Any]]) -> Mapping[str, Mapping[str, Any]]:
    """Return ``Inventory.applied`` with the endpoint's name in certSANs, so that the certificates get it."""
    if not (move.runs and move.uncertified):
        return applied
    cluster = applied["cluster_configuration"]
    names = [*(find(cluster, "apiServer.certSANs") or ()), split_endpoint(endpoint)[0]]
    server = {**(cluster.get("apiServer") or {}), "certSANs": [*dict.fromkeys(names)]}
    return {**applied, "cluster_configuration": {**cluster, "apiServer": server}}


def unconfirmed(move: Move, wanted: Wanted, joining: Iterable[str]) -> Iterator[Problem]:
    """Ask for the confirmation if the run cannot work without the move.

    Otherwise, another endpoint is only a warning of the health checks.
    """
    confirmed, configuration = wanted.details.confirmed_endpoint, wanted.details.applied["cluster_configuration"]
    is_named = _covers(find(configuration, "apiServer.certSANs") or (), split_endpoint(wanted.endpoint)[0])
    joining_control_planes = sorted(wanted.control_plane & {*joining})
    if move.runs or not (move.nodes or move.config_maps):
        return
    if move.uncertified and not is_named:
        reason = f"The certificates of {some(move.uncertified)} do not have the new name."
    elif move.former and move.servers:
        reason = f"{some(sorted(move.former))} would stop serving the present one."
    elif joining_control_planes and move.config_maps.get(_KUBEADM_CONFIG) == _NONE:
        reason = f"{some(joining_control_planes)} cannot join a cluster without an endpoint."
    elif confirmed:
        reason = f"{CONFIRM} is {confirmed}."
    else:
        return
    expected = f"{some(move.servers) or _NONE}, as in the running cluster, or a confirmation"
    action = f"{reason} To change the cluster's endpoint, add -e {CONFIRM}={wanted.endpoint}."
    yield Problem(CLUSTER, "cluster_control_plane_endpoint", wanted.endpoint, expected, action, "Confirmation")


def left_out(
    move: Move, wanted: Wanted, absent: Iterable[str], source: Observation
) -> tuple[list[Problem], list[Problem]]:
    """Return errors and warnings for the nodes with these names, and for load balancers, that the run leaves out."""
    if not (move.runs and (move.config_maps or move.former or move.proxies)):
        return [], []
    down = [name for name in absent if not source.nodes[name]["ready"]]
    running = sorted({*absent} - {*down} | wanted.load_balancers - wanted.scope)

    def problems(names: list[str], action: str) -> list[Problem]:
        if not names:
            return []
        return [Problem(CLUSTER, SUBJECT, f"{some(names)} left out", "all hosts", action, "HostLeftOut")]

    action = (
        "Run without --limit, with all nodes in the inventory. kube-proxy moves on all nodes. "
        "If a node has just died, wait until the cluster shows it as not Ready."
    )
    action_for_down = (
        "They are not Ready, and their kubelets keep the former endpoint. When they are back, run again with them."
    )
    if wanted.local_proxy:  # all pods of kube-proxy have the same ConfigMap
        action_for_down += (
            " Until then, they lack the proxy, so Services do not work there. Cordon them before they start."
        )
    return problems(running, action), problems(down, action_for_down)


def interruptions(move: Move, wanted: Wanted, observations: Mapping[str, Observation | None]) -> Iterator[Problem]:
    """Find the changes that the run cannot make while the former endpoint keeps working."""
    obstacles = []
    if move.runs:
        obstacles += _ports_behind_firewalls(move, wanted)
        obstacles += _former_kube_vip_addresses(move, wanted, observations)
    proxy_endpoints: set[str] = set()
    for observation in filter(None, observations.values()):
        proxy_endpoints.update(observation.endpoint_use.get("proxy", ()))
    if wanted.local_proxy:  # a run configures the proxies also without a confirmation
        obstacles += [f"proxies at {server}" for server in move.servers if server in proxy_endpoints]
    elif wanted.endpoint in proxy_endpoints:  # a run would remove them
        expected, action = f"local, because the proxies serve {wanted.endpoint}", "Set it, or choose another endpoint."
        yield Problem(CLUSTER, "cluster_load_balancer", "nothing", expected, action, "ConflictingVariables")
    action = "Use two runs: first move to the address of a control plane, and then to this endpoint."
    for obstacle in obstacles:
        yield Problem(CLUSTER, SUBJECT, obstacle, "a former endpoint that keeps working", action, "FixedSetting")


def _ports_behind_firewalls(move: Move, wanted: Wanted) -> list[str]:
    obstacles = []
    for host, former in move.former.items():
        suffixes = tuple(f":{port}" for port in former["ports"])
        if host in wanted.details.open_firewalls and any(server.endswith(suffixes) for server in move.servers):
            obstacles.append(f"another port behind the firewall of {host}")
    return obstacles


def _former_kube_vip_addresses(move: Move, wanted: Wanted, observations: Mapping[str, Observation | None]) -> list[str]:
    if not wanted.virtual_ip or not wanted.virtual_ip.in_pods:
        return []
    former: set[str] = set()
    for host in wanted.control_plane:
        if observation := observations.get(host):
            former.update(observation.endpoint_use.get("addresses", ()))
    former.discard(wanted.virtual_ip.address)
    used = {server.rpartition(":")[0].strip("[]") for server in move.servers}
    # A DNS name may stand for any of these addresses.
    return [f"kube-vip at {address}" for address in sorted(former) if address in used or not all(map(is_address, used))]
