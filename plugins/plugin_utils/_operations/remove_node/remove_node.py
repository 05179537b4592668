# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the host or node with a name, and decides what its removal needs. ``plan.py`` turns that into steps.

Pure functions. The state of the cluster comes from one control plane that stays. The run contacts the host only if the
cluster shows that it is alive.
"""

from __future__ import annotations

import difflib
import re
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any
from urllib.parse import urlsplit

from ansible_collections.kubeadm.ha.plugins.module_utils._common import upgrade_snapshots
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._frame import rolling
from ..._health import standby
from ..._health.finding import State
from ..._input import advice
from ..._input.wanted import VirtualIp, Wanted
from ..._state import conflicts, split_brain
from ..._state.observation import Observation
from ..._state.unfinished import open_hook, open_hooks
from ..._subjects.network import endpoint as endpoint_checks

CONTROL_PLANE = "control plane"
WORKER = "worker"
ETCD_HOST = "etcd host"

# Without a copy of these keys, the cluster cannot sign certificates or tokens any more.
_SIGNING_KEYS = tuple(str(pair.private) for pair in (*pki.COMMON, pki.ETCD_CA))


@dataclass(frozen=True)
class Host:
    """A host of the inventory.

    Attributes:
        groups: its groups, of ``control_plane``, ``workers``, ``load_balancers`` and ``etcd``.
        node_name: its ``cluster_node_name``.
        addresses: its IP addresses in the inventory.
        is_dead: it is in the group ``cluster_dead``, so that the run does not contact it.
    """

    groups: frozenset[str] = frozenset()
    node_name: str = ""
    addresses: frozenset[str] = frozenset()
    is_dead: bool = False


@dataclass(frozen=True)
class Request:
    """The user's request, and the inventory.

    Attributes:
        name: the host or node to remove next.
        hosts: hosts of the inventory by name.
        endpoint: ``host:port`` at which all nodes reach the API.
        external_etcd: etcd does not run on the control planes.
        foreign_etcd: kubeadm's ``etcd.external`` for an etcd outside of the inventory; otherwise empty.
        virtual_ip: see ``state.Wanted``.
        least_voters: how many etcd voters must stay.
        drain_seconds: timeout for draining the node.
        backup_kind: where the inventory stores backups. See ``backup_settings.kind``.
        wanted: for the checks of the health report; None to leave them out.
        leaving: in lower case, the names of all hosts and nodes that the run removes.
        returns: the host comes back at its address, so load balancers and API servers keep it in their lists.
    """

    name: str
    hosts: Mapping[str, Host]
    endpoint: str = ""
    external_etcd: bool = False
    foreign_etcd: Mapping[str, Any] = field(default_factory=dict)
    virtual_ip: VirtualIp | None = None
    least_voters: int = 2
    drain_seconds: int = 300
    backup_kind: str = ""
    wanted: Wanted | None = None
    leaving: frozenset[str] = frozenset()
    returns: bool = False

    def leaves(self, *names: str) -> bool:
        """Whether the run removes a host or a node with one of these names."""
        return any(name.lower() in self.leaving or name.lower() == self.name.lower() for name in names if name)

    def staying(self, group: str) -> list[str]:
        """The hosts of a group that the run does not remove, sorted."""
        return [host for host in self.group(group) if not self.leaves(host, self.hosts[host].node_name)]

    def group(self, name: str) -> list[str]:
        """The hosts of a group, sorted."""
        return sorted(name_of for name_of, host in self.hosts.items() if name in host.groups)


@dataclass(frozen=True)
class Target:
    """The host or node to remove.

    Attributes:
        host: inventory name; empty if the inventory does not have it.
        node: name of its node, which may not exist.
        role: one of the three above.
        registered: the node exists.
        lives: the node is Ready. Without a node: the etcd member is healthy.
        member: its etcd member.
        addresses: its known IP addresses.
    """

    host: str
    node: str
    role: str
    registered: bool = False
    lives: bool = False
    member: Member | None = None
    addresses: frozenset[str] = frozenset()

    @property
    def title(self) -> str:
        """Its name in messages."""
        return self.host or self.node

    @property
    def contacted(self) -> bool:
        """Whether the run connects to the host."""
        return self.lives and bool(self.host)

    @property
    def there(self) -> bool:
        """Whether the cluster has its node or its member."""
        return self.registered or self.member is not None


@dataclass
class Removal:
    """What a removal needs.

    Attributes:
        target: what to remove.
        api_host: the control plane whose API server the run uses.
        ca: public key hash of the cluster's CA.
        refusals: errors. With an error, the run changes nothing.
        warnings: problems that do not stop the run.
        balancers: load balancers to update.
        backends: addresses of the remaining control planes by name.
        backends_before: the same with the target, to restore them if the node cannot be drained.
        balances: the target is also a load balancer, which the reset stops.
        drains: drain the node.
        resets: reset the host.
        heir: the host that gets the backups of the target before its reset; empty if there are none.
        rollback_snapshots: the paths of the snapshots of upgrades that the heir gets.
        has_local_backup: the heir also gets the local backups that it lacks.
        has_etcd_ca_key: the heir also gets the key of etcd's CA, which no other etcd host has.
        followers: control planes whose API servers need new etcd endpoints.
        endpoints: the remaining etcd endpoints.
        etcd: options of ``etcd_member`` with which ``api_host`` reaches etcd.
        external: kubeadm's ``etcd.external`` afterwards; empty with stacked etcd.
        nodes: the other Ready nodes, which must be Ready afterwards.
        staying: the etcd members that stay.
        members: the other healthy voters, which must be healthy afterwards.
        afterwards: what the user has to do.
    """

    target: Target
    api_host: str = ""
    ca: str | None = None
    refusals: list[Problem] = field(default_factory=list)
    warnings: list[Problem] = field(default_factory=list)
    balancers: list[str] = field(default_factory=list)
    backends: dict[str, str] = field(default_factory=dict)
    backends_before: dict[str, str] = field(default_factory=dict)
    balances: bool = False
    drains: bool = False
    begins: bool = False  # the hook before the drain has to run
    resets: bool = False
    heir: str = ""
    rollback_snapshots: list[str] = field(default_factory=list)
    has_local_backup: bool = False
    has_etcd_ca_key: bool = False
    followers: list[str] = field(default_factory=list)
    endpoints: list[str] = field(default_factory=list)
    etcd: dict[str, Any] = field(default_factory=dict)
    external: dict[str, Any] = field(default_factory=dict)
    nodes: list[str] = field(default_factory=list)
    staying: list[Member] = field(default_factory=list)
    members: list[str] = field(default_factory=list)
    afterwards: list[str] = field(default_factory=list)


def api_hosts(request: Request) -> list[str]:
    """The control planes whose API servers the run may use: all except the targets, which may be off."""
    return [host for host in request.staying("control_plane") if not request.hosts[host].is_dead]


def last_control_plane(title: str) -> Problem:
    return Problem(
        host=title,
        subject="control planes",
        found="no other control plane",
        expected="at least one that stays",
        action="To remove the whole cluster, run reset.yml.",
        code="LastControlPlane",
    )


def choose_api_host(looks: Mapping[str, Observation | None], request: Request) -> str | None:
    """A control plane with an API server that is not the target; None if there is none."""
    able = (
        host
        for host, look in looks.items()
        if look
        and host in api_hosts(request)
        and look.api_answers
        and look.node_name in look.nodes
        # Only the observation may show that this host is the target.
        and not request.leaves(look.node_name)
    )
    return min(able, default=None)


def members_of(look: Observation, *, external_etcd: bool) -> list[Member]:
    """The etcd members that a control plane sees. Members that do not answer it are not healthy."""
    if not external_etcd:
        return list(look.members)
    return look.external_etcd.members if look.external_etcd else []


def _source(api_host: str, looks: Mapping[str, Observation | None]) -> Observation:
    """The observation of the control plane whose API server the run uses."""
    look = looks[api_host]
    if look is None:
        raise AssertionError("api_host has answered")
    return look


# The target.


def locate(request: Request, looks: Mapping[str, Observation | None], api_host: str) -> Target | Problem:
    """Find the host and the node with the requested name.

    A part of a name never matches. A host and a node belong together in these cases:

    - The host has this ``cluster_node_name``.
    - Their names differ only in case.
    - The host has the node's address.

    Args:
        request: the user's request.
        looks: observations of control planes by inventory name; None is a host that did not answer.
        api_host: the control plane whose API server the run uses.
    """
    source = _source(api_host, looks)
    nodes, members = source.nodes, members_of(source, external_etcd=request.external_etcd)
    members = [] if request.foreign_etcd else members  # they can run on nodes, with other names
    names = {name: _names(name, host, looks.get(name), nodes, members) for name, host in request.hosts.items()}
    name, lowered = request.name, request.name.lower()
    known = nodes.keys() | {member.name for member in members}
    if name in request.hosts:
        hosts, found = [name], names[name] | ({lowered} & known)
    else:
        hosts = sorted(host for host, own in names.items() if lowered in own or host.lower() == lowered)
        found = ({lowered} & known) | {own for host in hosts for own in names[host]}
    if len(found) == 1:
        hosts = sorted({*hosts, *(host for host, own in names.items() if own & found)})
    if not hosts and not found:
        return _unknown(request, known)
    if len(found) > 1 or len(hosts) > 1:
        return _ambiguous(request, hosts, found)
    host, node = (hosts or [""])[0], min(found)
    if host and request.hosts[host].groups == {"load_balancers"} and node not in known:
        return _no_node(host)
    return _target(request, host, node, nodes, members)


def _names(
    name: str,
    host: Host,
    look: Observation | None,
    nodes: Mapping[str, Mapping[str, Any]],
    members: Collection[Member],
) -> set[str]:
    """The names that a host may have in the cluster; more than one if name and address match different nodes."""
    own = host.node_name or (look.node_name if look else "")
    if own:
        return {own}
    known = nodes.keys() | {member.name for member in members}
    by_address = {node_name for node_name, node in nodes.items() if node["address"] in host.addresses}
    by_address |= {member.name for member in members if member.name and _at(member) & host.addresses}
    return ({name.lower()} & known) | by_address or {name.lower()}


def _at(member: Member) -> set[str]:
    """The hosts in a member's URLs."""
    return {urlsplit(url).hostname or "" for url in (*member.peer_urls, *member.client_urls)}


def _target(
    request: Request, host: str, node: str, nodes: Mapping[str, Mapping[str, Any]], members: Collection[Member]
) -> Target:
    listed = request.hosts.get(host, Host())
    registered = nodes.get(node)
    addresses = listed.addresses | ({registered["address"]} if registered and registered["address"] else frozenset())
    member = next((one for one in members if one.name == node), None) or next(
        (one for one in members if not one.name and _at(one) & addresses), None
    )
    if registered and request.external_etcd:
        member = None  # it is on another host
    if (registered and registered["control_plane"]) or "control_plane" in listed.groups:
        role = CONTROL_PLANE
    elif registered or "workers" in listed.groups:
        role = WORKER
    elif request.external_etcd and (member or "etcd" in listed.groups):
        role = ETCD_HOST
    else:
        role = CONTROL_PLANE if member else WORKER
    lives = registered["ready"] if registered else member is not None and member.healthy
    return Target(host, node, role, registered is not None, bool(lives), member, addresses)


def _unknown(request: Request, known: Iterable[str]) -> Problem:
    names = sorted({*known, *request.hosts} - {""})
    near = difflib.get_close_matches(request.name.lower(), names, n=3)
    return Problem(
        host=CLUSTER,
        subject="remove_node_name",
        found=repr(request.name),
        expected="a host of the inventory, a node or an etcd member",
        action=f"Did you mean {' or '.join(near)}?" if near else f"There are {', '.join(names)}.",
        code="InvalidVariable",
    )


def _ambiguous(request: Request, hosts: Collection[str], found: Collection[str]) -> Problem:
    in_inventory = f", and {' and '.join(sorted(hosts))} in the inventory" if hosts else ""
    return Problem(
        host=CLUSTER,
        subject="remove_node_name",
        found=f"{request.name!r}, which matches {' and '.join(sorted(found))} in the cluster{in_inventory}",
        expected="one host and one node",
        action="Set cluster_node_name of these hosts.",
        code="AmbiguousName",
    )


def _no_node(host: str) -> Problem:
    return Problem(
        host=host,
        subject="role",
        found="a load balancer",
        expected="a worker, a control plane or an etcd host",
        action="Stop keepalived and haproxy there, remove the host from the inventory, and run site.yml.",
        code="NotANode",
    )


def look_at(request: Request, looks: Mapping[str, Observation | None], api_host: str, target: Target) -> list[str]:
    """More hosts whose state the plan needs: the target if it is alive, its load balancers, and holders of its keys."""
    hosts = {target.host} if target.contacted else set()
    source = _source(api_host, looks)
    if target.role == CONTROL_PLANE:
        hosts |= {host for host in request.group("load_balancers") if host != target.host}
        if target.contacted and not _keys_of(source) >= {*_keys(request)}:
            hosts |= {host for host in request.group("control_plane") if _is_ready(request, host, source, looks)}
    if target.role == ETCD_HOST and target.contacted:
        healthy = {one.name for one in members_of(source, external_etcd=True) if one.healthy}
        named = {host: _names(host, request.hosts[host], None, {}, ()) for host in request.group("etcd")}
        hosts |= {host for host, own in named.items() if own & healthy}
    hosts = {host for host in hosts if not request.hosts[host].is_dead}
    return sorted(hosts - {host for host, look in looks.items() if look} - {api_host})


def _is_ready(
    request: Request, host: str, source: Observation, looks: Mapping[str, Observation | None] | None = None
) -> bool:
    look = looks.get(host) if looks else None
    names = _names(host, request.hosts[host], look, source.nodes, ())
    return any(source.nodes.get(name, {}).get("ready") for name in names)


# The plan.


def decide(request: Request, looks: Mapping[str, Observation | None], api_host: str, target: Target) -> Removal:
    """Plan the removal.

    Args:
        request: the user's request.
        looks: observations of control planes, and of the hosts of ``look_at``.
        api_host: the control plane whose API server the run uses.
        target: what to remove.
    """
    source = _source(api_host, looks)
    members = members_of(source, external_etcd=request.external_etcd)
    removal = Removal(target, api_host, source.ca)
    reached = looks.get(target.host) if target.contacted else None
    removal.drains = target.registered and target.lives
    removal.resets = reached is not None
    others = [name for name, node in source.nodes.items() if node["control_plane"] and name != target.node]
    if target.role == CONTROL_PLANE and not others:
        removal.refusals.append(last_control_plane(target.title))
    removal.refusals += _replaced_by_restore(request, looks, api_host) or _check_quorum(request, target, members)
    _plan_hand_over(removal, request, looks)
    removal.refusals += _other_machine(removal, reached, source)
    if not removal.has_etcd_ca_key:
        removal.refusals += _last_keys(request, target, reached, looks)
    if removal.drains and request.wanted:
        drains = rolling.Rolling()
        rolling.check_budgets(drains, source, [target.node], request.wanted.needs)
        state = State(request.wanted, {api_host: source})
        rolling.look_first(drains, state, [], [target.node])
        removal.refusals += drains.refusals + standby.before_removal(state, target.node)
        removal.warnings += drains.warnings
        hooks = open_hooks(source)
        is_past_hook = hooks.pop(target.node, None) == ("remove_node", "after_node")
        removal.begins = not ((is_past_hook or request.returns) and source.nodes[target.node].get("drained"))
        removal.refusals += [open_hook(name, *one) for name, one in hooks.items()]
    _check_endpoint(removal, request, source)
    _plan_load_balancers(removal, request, source, looks)
    removal.staying = [one for one in members if target.member is None or one.id != target.member.id]
    _plan_etcd_endpoints(removal, request, source)
    # An autoscaler can remove the nodes of a pool at any time, so no step waits for them.
    lasting = {name: node for name, node in source.nodes.items() if "pool" not in node}
    removal.nodes = sorted(name for name, node in lasting.items() if node["ready"] and name != target.node)
    removal.members = sorted(one.name for one in removal.staying if one.healthy and not one.learner)
    if request.foreign_etcd:
        removal.members = []
        removal.afterwards += [
            f"The member {one.name} of the existing etcd stays on {target.title}. Replace it before the host goes."
            for one in members
            if _at(one) & target.addresses
        ]
    _warn(removal)
    _describe_follow_up(removal, request, reached)
    return removal


def afterwards(
    request: Request, looks: Mapping[str, Observation | None], removal: Removal
) -> tuple[Request, dict[str, Observation | None]]:
    """Return the inventory and the cluster as the next removal of the same run finds them."""
    target, source = removal.target, _source(removal.api_host, looks)
    nodes = {name: node for name, node in source.nodes.items() if name != target.node}
    source = replace(source, nodes=nodes)
    if target.member and source.external_etcd and request.external_etcd:
        source = replace(source, external_etcd=source.external_etcd.without(target.member.id))
    elif not request.external_etcd:
        source = replace(source, members=tuple(removal.staying))
    hosts = {host: listed for host, listed in request.hosts.items() if host != target.host}
    others = {host: look for host, look in looks.items() if host != target.host}
    return replace(request, hosts=hosts), {**others, removal.api_host: source}


def _replaced_by_restore(request: Request, looks: Mapping[str, Observation | None], api_host: str) -> list[Problem]:
    """Lost hosts that return take the restored ones for dead, so that only the load balancers may show these."""
    source, answering = _source(api_host, looks), {host: look for host, look in looks.items() if look}
    if split_brain.unfinished(answering) or api_host in split_brain.stale(answering):
        return split_brain.problems(answering)
    used = {one for host in request.group("load_balancers") if host in answering for one in answering[host].back_ends}
    own = {source.address}.union(*(_at(one) for one in source.members if one.healthy))
    if not source.members or used & own or not any(used & _at(one) for one in source.members):
        return []
    found, action = "a quorum on hosts that no load balancer uses", "Run recover.yml. They may have missed a restore."
    return [Problem(api_host, "etcd", found, "the live cluster", action, "EtcdClusterMismatch")]


def _check_quorum(request: Request, target: Target, members: Collection[Member]) -> list[Problem]:
    """The cluster needs a quorum for every change, and also without the member to remove."""
    if request.foreign_etcd:
        return []
    if not members:
        action = "See the log of etcd."
        return [Problem(CLUSTER, "etcd", "no answer", "the list of members", action, "EtcdUnreachable")]
    if target.member is None:
        problem = membership.quorum_problem(members, CLUSTER)
    else:
        change = membership.Remove(target.member)
        problem = membership.problem(change, members, target.title, least_voters=request.least_voters)
    if problem is None:
        return []
    # This playbook has its own variable for the option of the module etcd_member.
    return [replace(problem, action=re.sub(r"\bleast_voters\b", "remove_node_least_voters", problem.action))]


def _other_machine(removal: Removal, reached: Observation | None, source: Observation) -> list[Problem]:
    """The host in the inventory belongs to another cluster or node, and must not be reset.

    While the cluster's CA is replaced, its hosts can have different ones.
    """
    if reached is None:
        return []
    target = removal.target
    problems = []
    if reached.ca and source.ca and reached.ca != source.ca:
        found, expected = pki.cluster_id(reached.ca), pki.cluster_id(source.ca)
        action = "Correct the host's address in the inventory, or remove it from the inventory."
        foreign = [Problem(target.host, "cluster", found, expected, action, "ForeignCluster")]
        problems += conflicts.unfinished_ca({removal.api_host: source, target.host: reached}) or foreign
    if target.registered and reached.identity and reached.identity != target.node:
        found = f"{reached.identity}, in the kubelet's certificate"
        action = "Correct the host's cluster_node_name or its address."
        problems.append(Problem(target.host, "node name", found, target.node, action, "AmbiguousName"))
    return problems


def _keys(request: Request) -> list[str]:
    etcd_ca = str(pki.ETCD_CA.private)
    return [path for path in _SIGNING_KEYS if not (request.external_etcd and path == etcd_ca)]


def _keys_of(look: Observation) -> set[str]:
    return {*_SIGNING_KEYS} & look.files


def _last_keys(
    request: Request, target: Target, reached: Observation | None, looks: Mapping[str, Observation | None]
) -> list[Problem]:
    """Keys of which the host has the last copy."""
    if reached is None or target.role == WORKER:
        return []
    keys = _keys_of(reached) & {*_keys(request)} if target.role == CONTROL_PLANE else _keys_of(reached)
    group = "control_plane" if target.role == CONTROL_PLANE else "etcd"
    others = [look for host in request.staying(group) if host != target.host and (look := looks.get(host))]
    kept = {path for look in others for path in _keys_of(look)}
    return [
        Problem(
            host=target.host,
            subject=path,
            found=f"no copy on another {target.role}",
            expected="a copy that stays",
            action=f"Copy it to another {target.role} first, with mode 0600.",
            code="LastKey",
        )
        for path in sorted(keys - kept)
    ]


def _check_endpoint(removal: Removal, request: Request, source: Observation) -> None:
    """The control plane endpoint must not be an address of the host."""
    virtual = {request.virtual_ip.address} if request.virtual_ip else set()
    used = {*source.endpoint_addresses}
    if request.wanted and request.wanted.local_proxy:
        used = {request.wanted.external_endpoint.rpartition(":")[0].strip("[]")}
    addresses = used - virtual
    target = removal.target
    if not addresses or not addresses <= target.addresses or not target.there:
        return
    problem = Problem(
        host=target.title,
        subject=f"control plane endpoint {request.endpoint}",
        found=f"{', '.join(sorted(addresses))}, an address of this host",
        expected="an address of another host",
        action="Let the endpoint lead to a load balancer or another control plane first.",
        code="EndpointOnHost",
    )
    (removal.refusals if target.lives else removal.warnings).append(problem)


def _plan_hand_over(removal: Removal, request: Request, looks: Mapping[str, Observation | None]) -> None:
    """The reset deletes all snapshots and keys of the host. The cluster goes on, and may need them."""
    target = removal.target
    reached = looks.get(target.host)
    if not removal.resets or reached is None:
        return
    cluster_id = pki.cluster_id(removal.ca)
    # The oldest come first, so the newest of each version remains.
    by_version = {upgrade_snapshots.version_of(path, cluster_id): path for path in reached.etcd.snapshots}
    removal.rollback_snapshots = sorted(path for version, path in by_version.items() if version)
    removal.has_local_backup = bool(reached.backup.get("local"))
    others = [host for host in request.staying("etcd") if host != target.host and _is_etcd_host(looks.get(host))]
    if target.role == ETCD_HOST and others:
        removal.has_etcd_ca_key = bool(_last_keys(request, target, reached, looks))
    if not removal.rollback_snapshots and not removal.has_local_backup and not removal.has_etcd_ca_key:
        return
    # A restore reads an unencrypted snapshot on a host with a member.
    removal.heir = others[0] if target.role == ETCD_HOST and others else removal.api_host


def _is_etcd_host(look: Observation | None) -> bool:
    """A host of the group may not have joined yet."""
    return look is not None and pki.ETCD_CA.public in look.files


def _plan_load_balancers(
    removal: Removal, request: Request, source: Observation, looks: Mapping[str, Observation | None]
) -> None:
    target = removal.target
    removal.balances = removal.resets and "load_balancers" in request.hosts[target.host].groups
    if target.role != CONTROL_PLANE or request.returns:
        return
    removal.backends_before = _backends(request, source, looks)
    gone = {target.host, target.node} - {""}
    removal.backends = {
        name: address
        for name, address in removal.backends_before.items()
        if name not in gone and address not in target.addresses
    }
    for host in request.group("load_balancers"):
        if host == target.host:
            continue
        if looks.get(host):
            removal.balancers.append(host)
        else:
            action = (
                f"When it is back, run site.yml {advice.only([host])}. "
                "Until then, its health checks find the lost server."
            )
            removal.warnings.append(Problem(host, "load balancer", "no answer", "an answer", action, "Unreachable"))


def _backends(request: Request, source: Observation, looks: Mapping[str, Observation | None]) -> dict[str, str]:
    """The addresses of control planes, with the same names as in the plan of site.yml."""
    found: dict[str, str] = {}
    names: set[str] = set()
    for host in request.group("control_plane"):
        look, listed = looks.get(host), request.hosts[host]
        own = _names(host, listed, look, source.nodes, ())
        names |= own
        registered = [node["address"] for name in own if (node := source.nodes.get(name))]
        address = look.address if look else next((one for one in (*registered, *sorted(listed.addresses)) if one), "")
        if address:
            found[host] = address
    found.update(endpoint_checks.unlisted_members(source.nodes, found, names))
    return found


def _plan_etcd_endpoints(removal: Removal, request: Request, source: Observation) -> None:
    """How the run reaches external etcd, and which API servers need new endpoints."""
    target = removal.target
    if not request.external_etcd:
        return
    if request.foreign_etcd:
        removal.external = dict(request.foreign_etcd)
        return
    removal.endpoints = sorted({url for one in removal.staying for url in one.client_urls})
    removal.external = pki.etcd_hosts_as_external(removal.endpoints)
    healthy = sorted({url for one in removal.staying if one.healthy for url in one.client_urls})
    authority, certificate, key = pki.ETCD_CLIENT_FILES
    removal.etcd = {"endpoints": healthy, "ca_file": authority, "cert_file": certificate, "key_file": key}
    if target.role != ETCD_HOST or request.returns:
        return
    for host in request.group("control_plane"):
        if _is_ready(request, host, source) and not request.hosts[host].is_dead:
            removal.followers.append(host)
        else:
            action = "The next run of site.yml with this host updates its etcd endpoints."
            removal.warnings.append(Problem(host, "node", "no Ready node", "a Ready node", action, "NodeNotReady"))


# Messages.


def _warn(removal: Removal) -> None:
    target = removal.target
    if target.registered and not removal.drains:
        action = "Its pods may still run: make sure that the host is off. Other nodes start them again."
        removal.warnings.append(Problem(target.title, "node", "not Ready", "a Ready node", action, "NodeNotReady"))
    voters = membership.voters(removal.staying)
    if target.member and not target.member.learner and len(voters) < 3:
        found, expected = f"{len(voters)} voters afterwards", "3, so that one can fail"
        removal.warnings.append(Problem(CLUSTER, "etcd", found, expected, "Add a member soon.", "EtcdMemberCount"))


def _describe_follow_up(removal: Removal, request: Request, reached: Observation | None) -> None:
    target, cluster = removal.target, pki.cluster_id(removal.ca)
    if target.host and request.hosts[target.host].groups:
        removal.afterwards.append(f"Remove {target.host} from the inventory. Otherwise site.yml joins it again.")
        if "load_balancers" in request.hosts[target.host].groups and request.virtual_ip:
            removal.afterwards.append("Then run site.yml to update keepalived on the other load balancers.")
    if target.there and reached is None:
        reset = (
            f"reset.yml -e reset_confirm={cluster} {advice.only([target.host])}"
            if target.host
            else "kubeadm reset on it"
        )
        what = f"{target.title} was not reset. When it is back, run {reset}."
        if target.lives and not target.host:
            what = f"{target.title} still runs, and was not reset. Delete the machine, or run {reset}."
        if target.role != ETCD_HOST:
            name = advice.extra_variable("remove_node_name", target.title)
            what += f" If its node exists again, also run remove_node.yml {name}."
        removal.afterwards.append(what)
