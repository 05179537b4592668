# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of change_network.yml: its steps, its text, its refusals, and the values that its plays read. Pure.

A change has three stages. The next network starts beside the former one, the nodes move one after the other, and the
network without pods is removed. The way back has the last two of them.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import asdict, dataclass, field, replace
from typing import Any

from ansible.utils.vars import merge_hash

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Refusal, report, some
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import calico_pools, descriptions, node_side
from ansible_collections.kubeadm.ha.plugins.module_utils._networks.change import (
    FORMER,
    NEXT,
    NetworkChange,
    Side,
    other,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._rehearsal.writes import SMALL_FILES, Writes

from ..._frame import drain_order, rolling
from ..._frame.plan import Plan, Step
from ..._input.pod_network import BRIDGE, CALICO
from ..._state import conflicts, in_force
from ..._state.observation import Observation
from ..._subjects import pools
from ..._subjects.charts import chart_steps
from ..._subjects.control_plane import settings
from ..._subjects.control_plane.changed_settings.yaml_text import config_map
from ..._subjects.hosts import open_firewalls
from . import obstacles, sides
from .request import ClusterNetwork, Request

OPERATION = "change_network"
_BESIDE_DIGEST = "beside-"
"""The digest of Cilium's release begins with this until it has its final values."""
_DEAD_WORKER = " The run needs all nodes. Start the host, or remove its node with remove_node.yml."
_TUNNEL_BYTES = 50


@dataclass
class Move(rolling.Rolling):
    """The decisions of a run.

    Attributes:
        change: None if the cluster has the network of the inventory.
        target: the side of the change that the inventory asks for.
        sides: by host, the side that its new pods get now.
        hosts: those that this run moves, in their order.
        ends: the run removes the other side.
        suspends: the cluster has policies that do not apply until then.
        lost: the objects that only the other side implements.
        images: by host, the archives of a bundle.
    """

    change: NetworkChange | None = None
    target: str = NEXT
    sides: dict[str, str] = field(default_factory=dict)
    hosts: list[str] = field(default_factory=list)
    ends: bool = False
    suspends: bool = False
    lost: list[str] = field(default_factory=list)
    images: dict[str, list[str]] = field(default_factory=dict)


def plan(request: Request, *, check_mode: bool) -> Plan:
    """Return the plan. In check mode, it has the same steps, and no play gets a host."""
    move = decide(request)
    text = _text(request, move)
    if move.refusals:
        return Plan(text=text, refusals=move.refusals)
    steps = list(_steps(request, move, move.change)) if move.change else []
    return Plan(
        steps=rolling.without_groups(steps) if check_mode else steps,
        text=text,
        values=_values(request, move),
        digests=[request.network.digest],
    )


def decide(request: Request) -> Move:
    move, state = Move(refusals=drain_order.check(OPERATION, request.batch, request.max_nodes)), request.state
    cluster = rolling.begin(move, state, dead_worker=_DEAD_WORKER)
    if not cluster or move.refusals:
        return move
    if move.api_host not in request.clusters:
        move.refusals += request.look_errors.get(move.api_host) or [conflicts.silent(move.api_host)]
        return move
    shown = request.clusters[move.api_host]
    try:
        decision = sides.decide(request, cluster, shown)
    except Refusal as refusal:
        move.refusals += refusal.problems
        return move
    if not decision:
        move.cordoned = []
        return move
    change, move.target = decision
    move.names = {host: name for host, name in move.names.items() if name in cluster.nodes}
    move.refusals += obstacles.missing_nodes(move, state)
    move.refusals += obstacles.without_consent(request, move, change, move.target, shown)
    accepted = obstacles.consequences(change, move.target, shown)
    move.lost = [name for name in accepted if name != obstacles.SUSPENDED]
    move.suspends = bool(obstacles.suspended(change, shown))
    move.change = replace(change, confirmed=sorted({*change.confirmed, *accepted}))
    _order_nodes(request, move, change, shown)
    if _installs(move):
        move.refusals += obstacles.lasting_policies(change, shown)
        move.add(obstacles.of_hosts(request, move, change), state.wanted.needs)
        content = request.read_images()
        move.refusals += content.errors
        move.images = {host: files for host, files in content.images.items() if files and host in move.names}
    return move


def _installs(move: Move) -> bool:
    return move.target == NEXT and bool(move.change and not move.change.leaving)


def _enlarges(move: Move) -> bool:
    return move.target == NEXT and bool(move.change and move.change.subnet != move.change.former_subnet)


def _order_nodes(request: Request, move: Move, change: NetworkChange, shown: ClusterNetwork) -> None:
    """Choose the nodes of this run, and check that they can be drained."""
    state = request.state
    move.sides = {host: _side_of(change, state.answered[host].machine.get("cni", ())) for host in move.names}
    # A node that a run has left cordoned has not passed its probe.
    unfinished = {*shown.nodes_with_pods.get(other(move.target), ()), *move.cordoned}
    due = {host: "" for host, name in move.names.items() if move.sides[host] != move.target or name in unfinished}
    if change.leaving:
        due = {}
    # A worker is the canary. The way back begins with the last node that has moved.
    kinds = drain_order.WORKERS_FIRST if move.target == NEXT else drain_order.KINDS
    rolling.take_turns(move, state, due, request.batch, request.max_nodes, kinds=kinds)
    move.hosts = move.order.hosts()
    move.ends = not request.max_nodes or bool(change.leaving)
    # A half-moved node stays cordoned until its turn, which has the probe between the networks.
    for host in (*move.hosts, *move.order.later):
        move.order.resumed.pop(host, None)
    drained = {move.names[host] for host in move.hosts}
    rolling.check_budgets(move, state.api, drained, state.wanted.needs)
    rolling.look_first(move, state, (), drained)
    move.refusals += conflicts.etcd_alarms(state.members)
    move.refusals += rolling.missing_hook_files(move, state, request.hooks)


def _side_of(change: NetworkChange, configurations: list[str]) -> str:
    """A node that has joined during the change uses the first configuration that one of the networks has written."""
    first = descriptions.of_configuration(min(configurations, default=""))
    return node_side.chosen(configurations) or (NEXT if first == change.next.name != change.former.name else FORMER)


def _steps(request: Request, move: Move, change: NetworkChange) -> Iterator[Step]:
    nodes, staying, leaving = sorted(move.names), change.side(move.target), change.side(other(move.target))
    firewalls = _firewalls(request, move, change)
    if not change.leaving:
        cni_files = Writes(folders={constants.CNI_CONFIGURATIONS: SMALL_FILES})
        yield Step("", nodes, "change_network_begin", writes=cni_files)
        if move.suspends:
            yield Step("suspend the NetworkPolicy objects until the change has ended", [CLUSTER])
    if _installs(move):
        opened = f"open the firewall for {', '.join(change.next.ports)}"
        yield Step(opened, [host for host in nodes if host in firewalls])
        yield Step("import the images of the pod network", sorted(move.images))
        yield Step(f"run {staying.title} beside {leaving.title}", nodes, "change_network_install", CLUSTER)
        if not change.changes_mode:
            yield Step("let the API refuse new network policies until the change has ended", [CLUSTER])
    yield from rolling.repeated_hooks(move)
    yield from (Step(f"drain it, and move it to {staying.title}", [host]) for host in move.hosts)
    if move.ends:
        enforcer = " and kube-router" if leaving.release and leaving.name != descriptions.CILIUM.name else ""
        yield Step(f"remove {leaving.title}{enforcer} for good", nodes, "change_network_end", CLUSTER)
        if not change.changes_mode:
            yield from (Step(f"delete {name}", [CLUSTER]) for name in move.lost)
        if move.target == NEXT:
            yield Step(f"restart the agents of {staying.title} with their final settings", [CLUSTER])
        if _enlarges(move):
            restarts = f"restart the controller managers and kube-proxy with the pod subnet {change.subnet}"
            yield Step(restarts, sorted(request.state.wanted.control_plane), "change_network_subnet", CLUSTER)
        if closed := [port for port in leaving.ports if port not in staying.ports]:
            yield Step(f"close the firewall for {', '.join(closed)}", [host for host in nodes if host in firewalls])
    yield Step("", [move.api_host], "change_network_verify")


def _firewalls(request: Request, move: Move, change: NetworkChange) -> dict[str, dict[str, dict[str, Any]]]:
    """Return by host the options of ``host_firewall``, for the time with both networks and for the end."""
    state, ports = request.state, [*change.former.ports, *change.next.ports]
    wanted = in_force.with_cilium_values(state.wanted, change.cilium_values)
    options = {}
    for host in move.names:
        if open_firewalls.is_managed(wanted, host, state.answered[host]):
            final = open_firewalls.request_of(wanted, state.seen, host, state.answered[host])
            both = open_firewalls.with_ports(final, ports, has_bridge=change.former.name == BRIDGE)
            both = replace(both, subnets=list(dict.fromkeys([*both.subnets, change.subnet])))
            options[host] = {"both": {**asdict(both), "required": []}, "final": {**asdict(final), "required": []}}
    return options


def _text(request: Request, move: Move) -> str:
    change, cluster = move.change, f", cluster {pki.cluster_id(move.ca)}" if move.ca else ""
    if not change:
        wanted = Side(request.state.wanted.network, request.state.wanted.needs.calico_mode)
        nothing = [] if move.refusals else [f"Nothing to do: the pod network is already {wanted.title}{cluster}"]
        return "\n".join([*nothing, *report(move.warnings)])
    staying, leaving = change.side(move.target), change.side(other(move.target))
    moved = [host for host in move.names if host not in (*move.hosts, *move.order.later)]
    back = "back " if move.target == FORMER else ""
    lines = [f"Change of the pod network from {leaving.title} {back}to {staying.title}{cluster}"]
    lines.append(f"  Until the end, {change.next.title} has these parts of {change.subnet}: {some(change.ranges)}")
    if "tunnelPort" in change.cilium_values and move.target == NEXT:
        lines.append(
            f"  Cilium keeps UDP port {change.cilium_values['tunnelPort']}, because Flannel has its default one"
        )
    if moved:
        lines.append(f"  Already on {staying.title}: {some(sorted(moved))}")
    if move.hosts:
        lines.append(f"  Order of the nodes: {some(move.hosts)}")
    if not move.ends:
        lines.append(f"  {leaving.title} stays, and so does the way back to it. A later run removes it")
    if move.target == NEXT and (names := pools.in_cluster(request.state.api)):
        lines.append(f"  Afterwards, these pools need a new image and a run of pools.yml: {some(names)}")
    return "\n".join([*lines, *rolling.closing_lines(replace(move, cordoned=[]))])


def _values(request: Request, move: Move) -> dict[str, Any]:
    """Return what the plays read from ``change_network_made``."""
    state, change = request.state, move.change
    answer = rolling.answer(state.wanted, state.seen, move)
    sizes = [len(batch) for batch in move.order.in_order()]
    answer["turns"] |= {"hosts": move.hosts, "sizes": sizes}
    if not change:
        return answer
    staying, leaving = change.side(move.target), change.side(other(move.target))
    namespace, _slash, name = ("" if change.changes_mode else leaving.release).partition("/")
    return {
        **answer,
        "change": asdict(change),
        "target": move.target,
        "sides": move.sides,
        "hooks": rolling.hooks_of_nodes(move, request.hooks),
        "witnesses": _witnesses(move),
        "fatal_warnings": ["PodNetwork", "MTU", "ProbeNotPossible"] if move.target == NEXT else [],
        "images": move.images,
        "firewalls": _firewalls(request, move, change),
        "installation": _installation(request, change) if move.target == NEXT else {},
        "settings": _with_subnet(state.answered[move.api_host], change.subnet) if _enlarges(move) else {},
        "uninstall": {"namespace": namespace, "name": name, "force": True} if name else {},
        "summary": _summary(move, staying, leaving),
    }


def _witnesses(move: Move) -> dict[str, dict[str, str]]:
    """Return by host the hosts and nodes with whose probe pods it has to exchange packets: one in each network.

    The way back must not depend on the network that it leaves, which may be broken.
    """
    waiting = [*move.hosts, *move.order.later]
    last_moved = sorted(move.names.keys() - {*waiting})[:1]
    witnesses: dict[str, dict[str, str]] = {}
    begin = 0
    for batch in move.order.in_order():
        begin += len(batch)
        unmoved = waiting[begin : begin + 1] if move.target == NEXT else []
        witnesses |= dict.fromkeys(batch, {host: move.names[host] for host in (*last_moved, *unmoved)})
        last_moved = batch[-1:]
    return witnesses


def _installation(request: Request, change: NetworkChange) -> dict[str, Any]:
    """Return how the next network is installed: ``beside`` the former one, and with its ``final`` settings."""
    network = request.network
    if not network.release:
        is_new_calico = change.next.name == CALICO and not change.changes_mode
        options = {"instead_of_record": [calico_pools.reservation(change, NEXT)]} if is_new_calico else {}
        return {"beside": {"manifests": options}, "final": {"manifests": {"kept_for": network.kept_for}}}
    step = chart_steps.Step(network.release, chart_steps.UPGRADE, "", network.digest)
    final = {**step.as_dict(change.cilium_values), "is_new_cluster": False}
    # Source: Cilium's guide "Migrating a cluster to Cilium".
    beside_others: dict[str, Any] = {
        "ipam": {"operator": {"clusterPoolIPv4PodCIDRList": change.ranges}},
        "cni": {"exclusive": False},
        "bpf": {"hostLegacyRouting": True},
        # A node whose agent fails still has the former network, so it needs no taint.
        "operator": {"unmanagedPodWatcher": {"restart": False}, "setNodeTaints": False},
    }
    if not network.release.values.get("MTU"):
        beside_others["MTU"] = _mtu_beside(request)
    overrides = merge_hash(final["overrides"], beside_others)
    beside = {**final, "digest": _BESIDE_DIGEST + network.digest, "overrides": overrides}
    # Helm's timeout would end the restart of many agents. The step after it waits as long as they go on.
    return {"beside": {"chart": beside}, "final": {"chart": {**final, "wait": False}, "manifests": {"is_chart": True}}}


def _mtu_beside(request: Request) -> int:
    """Return one MTU for Cilium on all nodes, with which its pods send no larger packets than the former ones.

    By itself, each agent would take the former network's tunnel for a device of its host. That can differ by node.
    """
    nodes = [seen.machine for seen in request.state.answered.values() if seen.machine.get("cni")]
    of_hosts = [node["link"]["mtu"] for node in nodes if node.get("link")]
    of_pods = [node["pod_mtu"] + _TUNNEL_BYTES for node in nodes if node.get("pod_mtu")]
    return int(min([*of_hosts, *of_pods], default=0))


def _with_subnet(cluster: Observation, subnet: str) -> dict[str, Any]:
    """Return the configurations of kubeadm and of kube-proxy with this pod subnet."""
    of_kubeadm, of_proxy = (settings.load(cluster.settings.get(name, "")) for name in ("cluster", "kube_proxy"))
    of_kubeadm = settings.combined(of_kubeadm, {"networking": {"podSubnet": subnet}})
    return {
        "cluster": of_kubeadm,
        "record": config_map(settings.KUBEADM_CONFIG, "ClusterConfiguration", of_kubeadm),
        "kube_proxy": settings.dump({**of_proxy, "clusterCIDR": subnet}) if of_proxy else "",
    }


def _summary(move: Move, staying: Side, leaving: Side) -> str:
    if move.ends:
        for_hosts = " Run site.yml, which gives the hosts' proxy settings the new subnet." if _enlarges(move) else ""
        return f"All nodes use {staying.title}, and {leaving.title} is removed.{for_hosts}"
    done = len(move.names) - len(move.order.later)
    policies = " Until then, the NetworkPolicy objects do not apply." if move.suspends else ""
    return (
        f"{done} of {len(move.names)} nodes use {staying.title}. Only a run without change_network_max_nodes "
        f"ends the change.{policies} To keep {leaving.title}, put it into the inventory, and run this playbook again."
    )
