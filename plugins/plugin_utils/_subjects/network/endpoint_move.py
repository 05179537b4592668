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
from ansible_collections.kubeadm.ha.plugins.module_utils._host import endpoint_use
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import missing_names
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find, is_address
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import published_endpoint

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
        """What a load balancer still serves until the move ends."""
        return self.former.get(host, {}) if self.runs else {}

    def groups(self, host: str) -> dict[str, bool]:
        found = {
            "plan_node_endpoint": host in self.nodes,
            "plan_cluster_endpoint": bool(self.config_maps),
            "plan_former_endpoint": host in self.former,
            "plan_former_proxy": host in self.proxies,
        }
        return found if self.runs else {}

    def lines(self, endpoint: str) -> list[str]:
        if not self.runs:
            return []
        steps = {
            "certificates of API servers": self.uncertified,
            "kubeconfigs and kubelets": sorted(self.nodes),
            "ConfigMaps, and the pods of kube-proxy if it is among them": [*self.config_maps],
            "the end of the former port or virtual IP": sorted(self.former),
            "the removal of the proxy": self.proxies,
        }
        return [
            f"Endpoint to change, one host at a time: {some(self.servers) or _NONE} → {endpoint}",
            *(f"  {what}: {some(places)}" for what, places in steps.items() if places),
        ]


def decide(wanted: Wanted, seen: Mapping[str, Observation | None], joined: Iterable[str], source: Observation) -> Move:
    """Find the other endpoints on the existing nodes of this run, and in the cluster that ``source`` shows."""
    made, name = Move(), split_endpoint(wanted.endpoint)[0]
    looks = {host: look for host in sorted(joined) if (look := seen[host])}
    for host, look in looks.items():
        servers = look.endpoint_use.get("servers", {})
        for path in endpoint_use.targets(servers, wanted.endpoint, look.control_plane.get("server", "")):
            made.nodes[host] = servers[path].removeprefix("https://")
    maps = {key.partition("/")[2]: server.removeprefix("https://") for key, server in source.servers.items()}
    if configuration := source.settings.get("cluster"):
        maps[_KUBEADM_CONFIG] = published_endpoint.recorded(configuration) or _NONE
    made.config_maps = {key: endpoint for key, endpoint in maps.items() if endpoint != wanted.endpoint}
    certified = {host: look.control_plane["names"] for host, look in looks.items() if look.control_plane}
    made.uncertified = [host for host, names in certified.items() if not _covers(names, name)]
    for host in sorted(wanted.load_balancers & wanted.scope):
        balancer = seen.get(host)
        served, virtual = balancer.endpoint_use if balancer else {}, wanted.virtual_ip
        ports = [port for port in served.get("ports", ()) if port != open_firewalls.balancer_port(wanted, host)]
        addresses = [one for one in served.get("addresses", ()) if virtual and one.split("/")[0] != virtual.address]
        made.former |= {host: {"ports": ports, "addresses": addresses}} if ports or addresses else {}
    made.proxies = [host for host, look in looks.items() if look.endpoint_use.get("proxy") and not wanted.local_proxy]
    is_left = bool(made.nodes or made.config_maps or made.former or made.proxies)
    made.runs = is_left and wanted.details.confirmed_endpoint == wanted.endpoint
    return made


def _covers(names: Iterable[str], name: str) -> bool:
    """Whether a certificate with these names is valid for this one."""
    forms = [name] if is_address(name) else [name, f"*.{name.partition('.')[2]}"]
    return len(missing_names({"apiServer": {"certSANs": forms}}, names)) < len(forms)


def with_name(made: Move, endpoint: str, applied: Mapping[str, Mapping[str, Any]]) -> Mapping[str, Mapping[str, Any]]:
    """``Inventory.applied``, so that the certificates get the endpoint's name like any other one."""
    if not (made.runs and made.uncertified):
        return applied
    cluster = applied["cluster_configuration"]
    names = [*(find(cluster, "apiServer.certSANs") or ()), split_endpoint(endpoint)[0]]
    server = {**(cluster.get("apiServer") or {}), "certSANs": [*dict.fromkeys(names)]}
    return {**applied, "cluster_configuration": {**cluster, "apiServer": server}}


def unconfirmed(made: Move, wanted: Wanted, joining: Iterable[str]) -> Iterator[Problem]:
    """Why the run cannot work without the move. Otherwise, another endpoint is only a warning of the health checks."""
    given, names = wanted.details.confirmed_endpoint, wanted.details.applied["cluster_configuration"]
    is_named = _covers(find(names, "apiServer.certSANs") or (), split_endpoint(wanted.endpoint)[0])
    planes = sorted(wanted.control_plane & {*joining})
    if made.runs or not (made.nodes or made.config_maps):
        return
    if made.uncertified and not is_named:
        reason = f"The certificates of {some(made.uncertified)} do not have the new name."
    elif made.former and made.servers:
        reason = f"{some(sorted(made.former))} would stop serving the present one."
    elif planes and made.config_maps.get(_KUBEADM_CONFIG) == _NONE:
        reason = f"{some(planes)} cannot join a cluster without an endpoint."
    elif given:
        reason = f"{CONFIRM} is {given}."
    else:
        return
    expected = f"{some(made.servers) or _NONE}, as in the running cluster, or a confirmation"
    action = f"{reason} To change the cluster's endpoint, add -e {CONFIRM}={wanted.endpoint}."
    yield Problem(CLUSTER, "cluster_control_plane_endpoint", wanted.endpoint, expected, action, "Confirmation")


def left_out(
    made: Move, wanted: Wanted, absent: Iterable[str], source: Observation
) -> tuple[list[Problem], list[Problem]]:
    """Errors and warnings for the nodes with these names, and for load balancers, that the run does not change."""
    if not (made.runs and (made.config_maps or made.former or made.proxies)):
        return [], []
    down = [name for name in absent if not source.nodes[name]["ready"]]
    running = sorted({*absent} - {*down} | wanted.load_balancers - wanted.scope)

    def problems(names: list[str], action: str) -> list[Problem]:
        found = f"{some(names)} left out"
        return [Problem(CLUSTER, SUBJECT, found, "all hosts", action, "HostLeftOut")] * bool(names)

    action = (
        "Run without --limit, with all nodes in the inventory. kube-proxy moves on all nodes. "
        "If a node has just died, wait until the cluster shows it as not Ready."
    )
    later = "They are not Ready, and their kubelets keep the former endpoint. When they are back, run again with them."
    if wanted.local_proxy:  # all pods of kube-proxy have the same ConfigMap
        later += " Until then, they lack the proxy, so Services do not work there. Cordon them before they start."
    return problems(running, action), problems(down, later)


def interruptions(made: Move, wanted: Wanted, seen: Mapping[str, Observation | None]) -> Iterator[Problem]:
    """Changes that the run cannot make while the former endpoint keeps working."""
    found = [
        f"another port behind the firewall of {host}"
        for host, former in made.former.items()
        if host in wanted.details.open_firewalls
        and any(server.endswith(f":{port}") for server in made.servers for port in former["ports"])
    ]
    if wanted.virtual_ip and wanted.virtual_ip.in_pods:
        looks = (look for host in wanted.control_plane if (look := seen.get(host)))
        others = {one for look in looks for one in look.endpoint_use.get("addresses", ())} - {wanted.virtual_ip.address}
        used = {server.rpartition(":")[0].strip("[]") for server in made.servers}
        found += [f"kube-vip at {one}" for one in sorted(others) if one in used or not all(map(is_address, used))]
    found = found if made.runs else []
    served = {one for look in seen.values() if look for one in look.endpoint_use.get("proxy", ())}
    if wanted.local_proxy:  # a run configures the proxies also without a confirmation
        found += [f"proxies at {one}" for one in made.servers if one in served]
    elif wanted.endpoint in served:  # a run would remove them
        expected, action = f"local, because the proxies serve {wanted.endpoint}", "Set it, or choose another endpoint."
        yield Problem(CLUSTER, "cluster_load_balancer", "nothing", expected, action, "ConflictingVariables")
    action = "Use two runs: first move to the address of a control plane, and then to this endpoint."
    for what in found:
        yield Problem(CLUSTER, SUBJECT, what, "a former endpoint that keeps working", action, "FixedSetting")
