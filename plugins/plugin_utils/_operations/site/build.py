# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The step of each host in a run of site.yml, and why; or the error that leaves a host without one.

Pure functions. Hosts are kept in sets, because their order in the inventory must not matter.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import (
    KUBERNETES,
    POD_MANIFESTS,
    SHARED_KEY,
    SUPER_ADMIN_CONF,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, by_value, listed
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import external as external_etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import (
    Member,
    lost_data_problem,
    quorum,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._firewall.request import Request
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.phases import INIT_PHASES
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import node_labels
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.users import ADMINS
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._frame import plan as frame
from ..._input import pod_network
from ..._input.installation import EXISTING, Installation
from ..._input.wanted import Wanted
from ..._state import conflicts, node_registration, preparation
from ..._state.observation import Observation
from ..._state.unfinished import cordoned
from ..._subjects.control_plane import etcd_hosts
from ..._subjects.control_plane.kubelets import Decision as Kubelets
from ..._subjects.control_plane.ownership import Decision as Ownership
from ..._subjects.control_plane.settings import Decision as ChangedSettings
from ..._subjects.hosts import open_firewalls
from ..._subjects.network import endpoint as endpoint_checks
from ..._subjects.network import node_proxies, proxy_move, virtual_ip_placement
from ..._subjects.network.endpoint_move import Move
from .access import Access
from .profile_work import ProfileWork

Observations = Mapping[str, Observation | None]

BALANCE = "balance"

CONTROL_PLANE = "control plane"
WORKER = "worker"
LOAD_BALANCER = "load balancer"
ETCD_MEMBER = etcd_hosts.MEMBER

CONFS = ("admin", "controller-manager", "scheduler", "kubelet")
_MEANING = {
    phases.INITIALISE: "initialise the cluster",
    phases.RESUME: "finish initialising the cluster",
    phases.JOIN: "join as {role}",
    phases.REJOIN: "reset, then join as {role}",
    phases.FINISH: "finish joining as {role}",
    BALANCE: "configure the load balancer",
    phases.START: "start etcd",
    phases.ADD: "join etcd",
    phases.NOTHING: "already joined",
}

WAIT = "Wait a minute and run again: after the loss of a member, etcd has to elect a leader. If the error remains,"
_UPDATE_ETCD_ENDPOINTS = "update the etcd endpoints"
_CORRECT_ADDRESS = "correct the address of the node"


@dataclass(frozen=True)
class Step:
    """What the run does on one host, and why.

    Attributes:
        balances: it also configures a load balancer.
        follows: it also updates the etcd endpoints of the API server, or those in the cluster's configuration.
        changes_address: it also sets the kubelet's ``--node-ip``, because the node has another address.
        prepared: nothing has changed on the host since the last run prepared it.
    """

    action: str
    role: str
    reason: str
    node_name: str = ""
    address: str = ""
    balances: bool = False
    follows: bool = False
    changes_address: bool = False
    prepared: bool = False

    @property
    def meaning(self) -> str:
        return _MEANING[self.action].format(role=self.role)

    @property
    def state(self) -> str:
        """What the host is before the run."""
        if self.action == BALANCE:
            return "already configured" if self.prepared else self.role
        if self.action == phases.NOTHING:
            return self.meaning
        is_unfinished = self.action in (phases.RESUME, phases.REJOIN, phases.FINISH)
        return f"{'unfinished' if is_unfinished else 'new'} {self.role}"

    def __str__(self) -> str:
        if self.action == BALANCE and self.prepared:
            return "already configured"
        more = {
            _UPDATE_ETCD_ENDPOINTS: self.follows,
            _CORRECT_ADDRESS: self.changes_address,
            _MEANING[BALANCE]: self.balances and not self.prepared,
        }
        return ", ".join([self.meaning, *(text for text, is_set in more.items() if is_set)])


@dataclass
class Plan:
    """The plan of a run.

    Attributes:
        steps: by host, for every host in scope.
        api_host: the control plane whose API server the run uses, or on which it initialises the cluster.
        ca: public key hash of the cluster's CA; None before there is one.
        refusals: errors. With an error, the run changes nothing.
        warnings: problems that do not stop the run.
        control_plane_addresses: by host, for load balancers; by node name for control planes outside of the inventory.
        addresses: by node name, of all known hosts and nodes.
        is_complete: all hosts of the inventory have answered.
        etcd: the decision on etcd hosts.
        voters: see ``conflicts.expected_voters``.
        virtual_ip_hosts: the hosts that can have the virtual IP; see ``virtual_ip_placement.Placement``.
        applies_network: the run applies the objects of the pod network. Only the API server can compare manifests.
        has_network_objects: the pod network has objects that no chart installs.
        backup_lines: the lines of the printed plan on backups.
        spreads_dns: pods of cluster DNS share a node, and other nodes can run them now or after this run.
        given: what the preparing roles get from this plan.
        taken_over: nodes that the collection did not create, and that no run has prepared yet.
        of_kubespray: nodes whose kubelets the run moves to kubeadm's files.
        unused_proxies: nodes on which it stops kubespray's proxy.
        has_kubespray_folder: see ``kubespray.has_its_folder``.
        cordoned: names of joining nodes that an interrupted run left cordoned.
        unlisted: the addresses of control planes outside of the inventory, by node name.
        settings: the settings of existing nodes that change.
        kubelets: the defaults of new nodes, and the hosts that keep their swap.
        ownership: the settings that the run takes back or leaves to others.
        records: the ConfigMap with its record ``during`` and ``after`` the changes. Empty if it stays as it is.
        move: what has another control plane endpoint.
        labels: the labels and taints of existing nodes that change, by host.
        firewalls: what the run opens, by host whose firewall has to change.
        security: the return value with this name.
        security_lines: the lines of the printed plan on the security profile.
        charts: the return value with this name.
        coredns: the lines for the settings of CoreDNS that change.
        manifests: the return value with this name.
        images: by host, the archives of its images in the bundle.
        network: the pod network that the cluster has; see ``cluster_facts.cluster_network``.
        supply_lines: what the run does with the bundle and with charts.
        proxies: the decision on the nodes' own proxies.
        profile: the work for the security profile and the files of the control plane.
        supply: by host, ``images`` if it gets some of the bundle, and ``old_images`` if it keeps others.
        access: the steps for kubeconfigs and the roles of users.
        work: the steps that follow from all this; see ``steps.py``.
    """

    steps: dict[str, Step] = field(default_factory=dict)
    api_host: str | None = None
    ca: str | None = None
    refusals: list[Problem] = field(default_factory=list)
    warnings: list[Problem] = field(default_factory=list)
    control_plane_addresses: dict[str, str] = field(default_factory=dict)
    addresses: dict[str, str] = field(default_factory=dict)
    is_complete: bool = False
    etcd: etcd_hosts.Decision = field(default_factory=etcd_hosts.Decision)
    voters: int = 0
    virtual_ip_hosts: dict[str, dict[str, str]] = field(default_factory=dict)
    applies_network: bool = True
    has_network_objects: bool = False
    backup_lines: list[str] = field(default_factory=list)
    spreads_dns: bool = False
    given: list[str] = field(default_factory=list)
    taken_over: list[str] = field(default_factory=list)
    of_kubespray: list[str] = field(default_factory=list)
    unused_proxies: list[str] = field(default_factory=list)
    has_kubespray_folder: bool = False
    cordoned: list[str] = field(default_factory=list)
    unlisted: dict[str, str] = field(default_factory=dict)
    settings: ChangedSettings = field(default_factory=ChangedSettings)
    kubelets: Kubelets = field(default_factory=Kubelets)
    ownership: Ownership = field(default_factory=Ownership)
    records: dict[str, Any] = field(default_factory=dict)
    move: Move = field(default_factory=Move)
    proxy_mode: proxy_move.Move = field(default_factory=proxy_move.Move)
    labels: dict[str, node_labels.Change] = field(default_factory=dict)
    firewalls: dict[str, Request] = field(default_factory=dict)
    security: dict[str, Any] = field(default_factory=dict)
    security_lines: list[str] = field(default_factory=list)
    charts: list[dict[str, Any]] = field(default_factory=list)
    coredns: list[str] = field(default_factory=list)
    manifests: dict[str, Any] = field(default_factory=dict)
    images: dict[str, list[str]] = field(default_factory=dict)
    network: Mapping[str, Any] = field(default_factory=dict)
    supply_lines: list[str] = field(default_factory=list)
    proxies: node_proxies.Decision = field(default_factory=node_proxies.Decision)
    profile: ProfileWork = field(default_factory=ProfileWork)
    supply: dict[str, list[str]] = field(default_factory=dict)
    access: Access = field(default_factory=Access)
    work: list[frame.Step] = field(default_factory=list)

    @property
    def groups(self) -> dict[str, list[str]]:
        """By host, the groups by which the plays of site.yml select it. Each call goes through all steps."""
        return {host: [] for host in self.steps if not self.refusals} | frame.Plan(self.work).groups


def decide(plan: Plan, wanted: Wanted, seen: Mapping[str, Observation | None]) -> None:
    """Fill in the steps, for hosts whose states do not contradict each other. See ``site.make`` for the arguments."""
    nodes = nodes_of(wanted, seen)
    for host in sorted(wanted.load_balancers & wanted.scope - wanted.control_plane - wanted.workers - wanted.etcd):
        plan.steps[host] = Step(BALANCE, LOAD_BALANCER, f"it forwards {wanted.balanced_endpoint} to the control planes")
    plan.ca = next(iter(conflicts.authorities(nodes, seen)), None)
    plan.control_plane_addresses = _addresses(wanted, seen)
    plan.addresses = {**_registered(seen), **{look.node_name: look.address for look in seen.values() if look}}
    plan.addresses = {name: address for name, address in plan.addresses.items() if name and address}
    everyone = wanted.control_plane | wanted.workers | wanted.load_balancers | wanted.etcd
    plan.is_complete = all(seen.get(host) for host in everyone)
    plan.refusals += _without_address(plan, wanted)
    plan.firewalls = open_firewalls.decide(wanted, seen)
    plan.etcd = etcd_hosts.decide(wanted, seen)
    plan.voters = conflicts.expected_voters(wanted, nodes)
    plan.api_host = choose_api_host(nodes, wanted.control_plane)
    if plan.api_host:
        _extend(plan, wanted, nodes, nodes[plan.api_host])
    elif not etcd_hosts.concern_alone(wanted):
        _initialise(plan, wanted, seen, nodes)
    _add_etcd_hosts(plan, wanted, seen)
    for host in _with_old_etcd_endpoints(plan, wanted, nodes):
        plan.steps[host] = replace(plan.steps[host], follows=True)
    for host, step in plan.steps.items():
        if host in wanted.load_balancers and step.role != LOAD_BALANCER:
            plan.steps[host] = replace(step, balances=True)
    plan.taken_over = sorted(host for host, look in joined(plan, nodes).items() if look.preparation is None)
    plan.virtual_ip_hosts = virtual_ip_placement.place(wanted, seen).hosts
    if plan.api_host:
        names = {nodes[host].node_name for host in joining(plan)}
        plan.cordoned = [name for name in cordoned(nodes[plan.api_host]) if name in names]
        plan.spreads_dns = _spreads_dns(plan, wanted, nodes[plan.api_host].dns) or _dns_waits_for_network(
            wanted, nodes[plan.api_host], nodes
        )
    _pass_over_prepared(plan, wanted, seen)
    for host in with_other_version(plan, wanted, seen):  # only upgrade.yml changes their binaries
        plan.steps[host] = replace(
            plan.steps[host], prepared=True, reason="a member of the cluster, with another version"
        )
    if wanted.local_proxy and plan.api_host:
        plan.proxies = _proxies(plan, nodes, nodes[plan.api_host])


def with_other_version(plan: Plan, wanted: Wanted, seen: Mapping[str, Observation | None]) -> list[str]:
    """The members that a repair leaves as they are, because an upgrade is unfinished."""
    return [
        host
        for host, step in plan.steps.items()
        if wanted.details.recovers and step.action == phases.NOTHING and (look := seen.get(host))
        if wanted.installations.get(host, Installation()).method != EXISTING
        if any(
            one["version"] not in (None, str(wanted.version))
            for name, one in look.programs.items()
            if name != "kubectl"
        )
    ]


def _proxies(plan: Plan, nodes: Mapping[str, Observation], source: Observation) -> node_proxies.Decision:
    """Not with control planes that only the inventory has: the proxies would forget them, and each run add them."""
    new = (step for step in plan.steps.values() if step.role == CONTROL_PLANE and step.action != phases.NOTHING)
    servers = [node["address"] for node in source.nodes.values() if node["control_plane"]]
    servers += [source.address, *(step.address for step in new)]
    unprepared = {host for host, step in plan.steps.items() if not step.prepared}
    in_run = {host: nodes[host] for host in plan.steps if host in nodes}
    decided = node_proxies.decide(in_run, unprepared, [*filter(None, servers)])
    return replace(decided, permits=not source.permits_proxies)


def nodes_of(wanted: Wanted, seen: Mapping[str, Observation | None]) -> dict[str, Observation]:
    """The control planes and workers that have answered."""
    nodes = wanted.control_plane | wanted.workers
    return {host: look for host, look in seen.items() if look and host in nodes}


def joined(plan: Plan, nodes: Mapping[str, Observation]) -> dict[str, Observation]:
    """Those of these nodes that are in the run, and already in the cluster."""
    return {host: nodes[host] for host, step in plan.steps.items() if step.action == phases.NOTHING and host in nodes}


def joining(plan: Plan) -> set[str]:
    return {host for host, step in plan.steps.items() if step.action in (phases.JOIN, phases.REJOIN, phases.FINISH)}


def initialising(plan: Plan) -> list[str]:
    return [host for host, step in plan.steps.items() if step.action in (phases.INITIALISE, phases.RESUME)]


def hosts_of(plan: Plan, *roles: str) -> list[str]:
    """The hosts of the run that have one of these roles, sorted."""
    return sorted(host for host, step in plan.steps.items() if step.role in roles)


def is_new(step: Step, look: Observation) -> bool:
    """Whether a host becomes a node or an etcd host, and has not begun to."""
    if look.is_reused:
        return False
    if step.action in (phases.START, phases.ADD):
        return not etcd_hosts.has_begun(look)
    return step.action in (phases.INITIALISE, phases.JOIN)


def choose_api_host(nodes: Mapping[str, Observation], control_planes: Collection[str]) -> str | None:
    """One of these control planes whose API server answers; None without one."""
    live = [host for host in control_planes if host in nodes and nodes[host].api_answers]
    # Prefer a host that is a node: another one may have to join again, and cannot use its own API server for that.
    return min(live, key=lambda host: (nodes[host].node_name not in nodes[host].nodes, host), default=None)


def hosts_without_addresses(wanted: Wanted) -> frozenset[str]:
    """Return the hosts whose preparation gets no address of another host."""
    return wanted.workers - wanted.control_plane - wanted.load_balancers - wanted.etcd - wanted.details.hosts_entries


def _pass_over_prepared(plan: Plan, wanted: Wanted, seen: Mapping[str, Observation | None]) -> None:
    """Prepare only new hosts, and those on which something has changed since they were prepared."""
    # Only the entries in /etc/hosts need the addresses of workers, so a new worker changes no other host.
    with_peers = [seen.get(host) for host in wanted.load_balancers | wanted.etcd]
    peers = {peer.node_name: peer.address for peer in with_peers if peer}
    addresses = plan.addresses if wanted.details.hosts_entries else peers
    without_addresses = hosts_without_addresses(wanted)
    plan.given = preparation.given(addresses, plan.control_plane_addresses, plan.virtual_ip_hosts)
    plans = preparation.current(
        plan.given, (look.preparation for look in seen.values() if look), complete=plan.is_complete
    )
    for host, step in plan.steps.items():
        look = seen.get(host)
        changes = preparation.changes(look.preparation, None if host in without_addresses else plans) if look else None
        if changes is None or look.packages_interrupted or step.action not in (phases.NOTHING, BALANCE):
            continue
        reason = (
            f"{step.reason}; the run prepares it again, because of changes in: {', '.join(changes)}"
            if changes
            else step.reason
        )
        plan.steps[host] = replace(step, prepared=not changes, reason=reason)


def _add_etcd_hosts(plan: Plan, wanted: Wanted, seen: Mapping[str, Observation | None]) -> None:
    """Add the decision on etcd hosts, and the host that signs certificates for them and for the first control plane."""
    etcd_hosts.certify(plan.etcd, wanted, seen, set(initialising(plan)))
    for host, (action, reason) in plan.etcd.actions.items():
        look = seen[host]
        if look:
            plan.steps[host] = Step(action, ETCD_MEMBER, reason, look.node_name, look.address)


def _with_old_etcd_endpoints(plan: Plan, wanted: Wanted, nodes: Mapping[str, Observation]) -> list[str]:
    """Control planes whose API servers use other etcd endpoints than the wanted ones.

    If only the endpoints in the cluster's configuration are old, one control plane updates them.
    """
    endpoints = wanted.foreign_etcd.get("endpoints") or plan.etcd.endpoints
    members = [
        host for host, step in plan.steps.items() if step.role == CONTROL_PLANE and step.action == phases.NOTHING
    ]
    if not endpoints or not plan.api_host or not members:
        return []
    servers = {host: nodes[host].etcd_servers for host in members}
    old = [host for host, used in servers.items() if used and not external_etcd.same_endpoints(used, endpoints)]
    recorded = nodes[plan.api_host].etcd_record.get("endpoints")
    if not old and recorded and not external_etcd.same_endpoints(recorded, endpoints):
        return [plan.api_host if plan.api_host in members else min(members)]
    return sorted(old)


def _spreads_dns(plan: Plan, wanted: Wanted, dns: Mapping[str, Any]) -> bool:
    """Whether the run has to spread the pods of cluster DNS over the nodes."""
    joins = bool(joining(plan))
    if any(step.action in (phases.INITIALISE, phases.RESUME) for step in plan.steps.values()):
        deployed = phases.first_missing_phase({*INIT_PHASES} - {"addon/coredns"}, wanted.skip_phases) is not None
        return joins and deployed and wanted.network != pod_network.NONE
    return bool(dns.get("movable") or (joins and dns.get("crowded")))


def _dns_waits_for_network(wanted: Wanted, cluster: Observation, nodes: Mapping[str, Observation]) -> bool:
    """Whether the places of the DNS pods are still open, as after a build that has stopped without a pod network."""
    if (
        wanted.details.recovers
        or wanted.network == pod_network.NONE
        or len(nodes) < 2
        or cluster.dns.get("pods", 0) < 2
    ):
        return False
    if not cluster.dns["ready"]:
        return True
    all_ready = all(cluster.nodes.get(node.node_name, {}).get("ready") for node in nodes.values())
    return bool(cluster.dns["crowded"]) and not all_ready


def _addresses(wanted: Wanted, seen: Mapping[str, Observation | None]) -> dict[str, str]:
    """The address of each control plane: from the host, otherwise from its node, otherwise from the inventory."""
    registered = _registered(seen)
    found = {}
    for host in sorted(wanted.control_plane):
        look = seen.get(host)
        address = look.address if look else registered.get(wanted.node_name(host)) or wanted.addresses.get(host)
        if address:
            found[host] = address
    return found


def _registered(seen: Mapping[str, Observation | None]) -> dict[str, str]:
    """The addresses of the cluster's nodes by name."""
    registered: dict[str, str] = {}
    for _host, look in sorted(seen.items(), reverse=True):
        if look:
            registered.update((name, node["address"]) for name, node in look.nodes.items() if node["address"])
    return registered


def _without_address(plan: Plan, wanted: Wanted) -> list[Problem]:
    """Control planes without a known address, which load balancers would lose."""
    if not wanted.load_balancers & wanted.scope:
        return []
    return [
        Problem(
            host=host,
            subject="address",
            found="none, because the host does not answer and is not a node",
            expected="an address for the load balancers",
            action="Start the host, set its cluster_node_address, or remove it from the inventory.",
            code="UnknownAddress",
        )
        for host in sorted(wanted.control_plane - plan.control_plane_addresses.keys())
    ]


def _initialise(
    plan: Plan, wanted: Wanted, seen: Mapping[str, Observation | None], nodes: Mapping[str, Observation]
) -> None:
    """No API server answers: initialise a cluster, or finish an interrupted kubeadm init, if there is no other one."""
    with_files = sorted(host for host in nodes if nodes[host].files - wanted.etcd_client_files)
    candidates = sorted(wanted.control_plane & wanted.scope & nodes.keys())
    problem = _existing_cluster(wanted, seen, nodes, with_files) or _no_place_to_initialise(with_files, candidates)
    if problem:
        plan.refusals.append(problem)
        return
    plan.refusals += endpoint_checks.unreachable(
        wanted, open_firewalls.not_waiting(wanted, seen, plan.firewalls, nodes)
    )
    if not with_files:
        plan.refusals += etcd_hosts.check_unused({host: look for host in wanted.etcd if (look := seen.get(host))})
    # An etcd outside of the inventory can be reached only from hosts that have its client certificate.
    given = external_etcd.holders({host: look for host in candidates if (look := nodes[host].external_etcd)})
    first = wanted.details.first or (with_files or (given if wanted.foreign_etcd else []) or candidates)[0]
    action, reason = phases.INITIALISE, "there is no cluster yet"
    if with_files:
        action, reason = phases.RESUME, "kubeadm init was interrupted on this host"
    plan.api_host = first
    plan.refusals += _ca_without_key(wanted, first, nodes[first])
    for host in sorted(wanted.scope & nodes.keys()):
        role = CONTROL_PLANE if host in wanted.control_plane else WORKER
        look = nodes[host]
        step = (action, reason) if host == first else (phases.JOIN, f"after {first} has initialised the cluster")
        plan.steps[host] = Step(step[0], role, step[1], look.node_name, look.address)


def _existing_cluster(
    wanted: Wanted,
    seen: Mapping[str, Observation | None],
    nodes: Mapping[str, Observation],
    with_files: Collection[str],
) -> Problem | None:
    """A cluster that exists or may exist, although no API server answers on the control planes."""
    unknown = sorted(host for host in wanted.control_plane if seen.get(host) is None)
    with_api_server = sorted(
        host for host in wanted.control_plane & nodes.keys() if POD_MANIFESTS[0] in nodes[host].files
    )
    forbidding = [host for host in with_api_server if nodes[host].api_forbids]
    # After an interrupted kubeadm init, its API server may answer at the endpoint, too.
    answering = sorted(host for host, look in seen.items() if look and look.endpoint_answers and not forbidding)
    had_run = [host for host in with_files if nodes[host].has_run]
    if any(nodes[host].has_run for host in forbidding):
        return without_permissions(wanted, nodes)
    if answering and with_api_server:
        # The load balancer still uses a server that has stopped, or one API server was faster than the others.
        return Problem(
            host=CLUSTER,
            subject="API servers",
            found=f"no answer on the control planes ({_silence(nodes, with_api_server)}), but one at {wanted.endpoint} "
            f"(seen from {listed(answering)})",
            expected="an answer on a control plane",
            action=f"{WAIT} see the logs of etcd and kube-apiserver.",
            code="NoAPIServer",
        )
    if unknown:
        others = (
            f"an API server at {wanted.endpoint} that is not on the other ones"
            if answering
            else "no cluster on the others"
        )
        return Problem(
            host=CLUSTER,
            subject="control planes",
            found=f"no answer from {', '.join(unknown)}, and {others}",
            expected="an answer from all, because one of them may have the cluster",
            action="Start these hosts, or remove them from the inventory.",
            code="Unreachable",
        )
    if answering:
        return Problem(
            host=CLUSTER,
            subject=f"control plane endpoint {wanted.endpoint}",
            found=f"an API server (seen from {listed(answering)}) that is not on a control plane of the inventory",
            expected="no API server, or one of the inventory",
            action="Add the control planes of that cluster to the inventory, or set another endpoint.",
            code="ForeignCluster",
        )
    if had_run:
        silence = f" ({_silence(nodes, with_api_server)})" if with_api_server else ""
        return Problem(
            host=CLUSTER,
            subject="API servers",
            found=f"no answer, although {listed(had_run)} belong to a cluster{silence}",
            expected="an answer on a control plane",
            action="Repair a control plane: see its kubelet, its container runtime and etcd. recover.yml can help.",
            code="NoAPIServer",
        )
    return None


def _no_place_to_initialise(with_files: Collection[str], candidates: Collection[str]) -> Problem | None:
    if not candidates:
        return Problem(
            host=CLUSTER,
            subject="control planes",
            found="none in this run, and no cluster yet",
            expected="one on which to initialise the cluster",
            action="Run without --limit, or include a control plane.",
            code="ControlPlaneLeftOut",
        )
    if len(with_files) > 1 or {*with_files} - {*candidates}:
        return Problem(
            host=CLUSTER,
            subject="files of kubeadm",
            found=f"some on {listed(sorted(with_files))}, but no API server",
            expected="files on at most one control plane, which is in this run",
            action="Reset these hosts, or include the control plane on which kubeadm init was interrupted.",
            code="LeftoverFiles",
        )
    return None


def without_permissions(wanted: Wanted, nodes: Mapping[str, Observation]) -> Problem:
    """The ClusterRoleBinding that gives admin.conf its permissions since 1.29 is missing.

    The run does not create it again, because the user may have deleted it to revoke these permissions.
    """
    hosts = sorted(host for host, look in nodes.items() if look.api_forbids)
    return Problem(
        host=CLUSTER,
        subject=f"ClusterRoleBinding {ADMINS}",
        found=f"none, so that the user of admin.conf has no permissions (seen from {', '.join(hosts)})",
        expected="the permissions of an administrator",
        action=f"Create it on {hosts[0]}: `kubeadm init phase kubeconfig super-admin "
        f"--kubernetes-version=v{wanted.version} --control-plane-endpoint={wanted.endpoint} && "
        f"kubectl --kubeconfig={SUPER_ADMIN_CONF} create clusterrolebinding {ADMINS} "
        f"--clusterrole=cluster-admin --group={ADMINS}`.",
        code="AdminPermissions",
    )


def _silence(nodes: Mapping[str, Observation], hosts: Collection[str]) -> str:
    """Why the API servers on these hosts do not answer, and how many etcd members run there."""
    # An error begins with the method and the URL of the request.
    why = by_value({host: nodes[host].api_error.partition(": ")[2] or "no answer" for host in hosts})
    reasons = [f"{', '.join(same)}: {error}" for error, same in sorted(why.items())]
    voters = max((len(membership.voters(nodes[host].members)) for host in hosts), default=0)
    running = [host for host in hosts if nodes[host].etcd.answers]
    if voters:
        reasons.append(f"etcd runs on {', '.join(running)}: {len(running)} of {voters} voters, quorum {quorum(voters)}")
    return "; ".join(reasons)


def _ca_without_key(wanted: Wanted, host: str, look: Observation) -> list[Problem]:
    """A CA without its key. kubeadm init accepts it if all certificates exist, but then no control plane can join."""
    authority = pki.CLUSTER_CA
    if authority.public not in look.files or authority.private in look.files:
        return []
    signed = [path for leaf in pki.SIGNED_BY_CLUSTER_CA for path in leaf.paths]
    signed += [f"{KUBERNETES}/{conf}.conf" for conf in CONFS]
    missing = [path for path in signed if path not in look.files]
    joins = len(wanted.control_plane & wanted.scope) > 1
    if not missing and not joins:
        return []
    found = f"no key for {authority.public}" + (f", and no {', '.join(missing)}" if missing else "")
    expected = "the key of this CA" + ("" if joins else ", or all files that kubeadm would sign with it")
    action = "Copy the key to this host until the run ends, or delete the CA, so that kubeadm creates one."
    return [Problem(host, str(authority.private), found, expected, action, "MissingCAKey")]


def _extend(plan: Plan, wanted: Wanted, nodes: Mapping[str, Observation], source: Observation) -> None:
    """Decide what each host needs to be a member of the running cluster.

    Args:
        plan: to fill in.
        wanted: the state that the user wants.
        nodes: observations of control planes and workers.
        source: the observation of ``plan.api_host``, here and in the functions below.
    """
    if wanted.network:
        plan.applies_network = not source.network.get("applied") and "change" not in source.network
    if has_other_topology(wanted, source):
        return  # etcd_hosts.check_record refuses. The steps would be those of control planes without their members.
    for host in sorted(wanted.scope & nodes.keys()):
        look = nodes[host]
        if host in wanted.control_plane:
            action, reason = _control_plane_step(plan, wanted, host, look, source)
            role = CONTROL_PLANE
        else:
            action, reason = _worker_step(plan, host, look, source.nodes)
            role = WORKER
        plan.steps[host] = Step(action, role, reason, look.node_name, look.address)
    for host in node_registration.wrong_addresses(joined(plan, nodes), nodes, source.nodes, wanted.addresses)[0]:
        plan.steps[host] = replace(plan.steps[host], changes_address=True)
    silent = wanted.control_plane - nodes.keys()
    names = {look.node_name for look in nodes.values()} | {wanted.node_name(host) for host in silent}
    plan.unlisted = endpoint_checks.unlisted_members(source.nodes, plan.control_plane_addresses, names)
    plan.control_plane_addresses.update(plan.unlisted)


def has_other_topology(wanted: Wanted, source: Observation) -> bool:
    """Whether the cluster has etcd on its control planes and the inventory does not, or the other way round."""
    return bool(source.etcd_record) and (source.etcd_record["topology"] == "external") != wanted.external_etcd


def _control_plane_step(
    plan: Plan, wanted: Wanted, host: str, look: Observation, source: Observation
) -> tuple[str, str]:
    node = source.nodes.get(look.node_name)
    member = None if wanted.external_etcd else member_of(look, source)
    if look.files <= pki.preinstalled(external_etcd=wanted.external_etcd):
        if member is not None:
            plan.refusals.append(lost_data_problem(host, member))
        return _new_node(plan, host, look, node)
    if is_worker(look, source):
        plan.refusals.append(_other_role(host, "a worker, without the keys of a control plane", "control_plane"))
        return phases.NOTHING, "a worker of the cluster"
    unfinished = unfinished_init(wanted, look.node_name, source) if host == plan.api_host else None
    if unfinished:
        return phases.RESUME, f"kubeadm init was interrupted before {unfinished}"
    if node is None and member is not None:
        problem = membership.problem(membership.Remove(member), source.members, host, least_voters=1)
        plan.refusals += [problem] if problem else []
    if node is not None and member is None and source.members and not wanted.external_etcd and look.etcd.data:
        plan.refusals.append(_removed_member(host))
    votes = member is not None and member.started and not member.learner
    return phases.join_step(look.files, node, control_plane=True, votes=None if wanted.external_etcd else lambda: votes)


def is_worker(look: Observation, source: Observation) -> bool:
    """Whether a host has joined as a worker, whatever its group is."""
    node = source.nodes.get(look.node_name)
    return node is not None and SHARED_KEY not in look.files and not node["control_plane"]


def _removed_member(host: str) -> Problem:
    """A control plane whose etcd member was removed from the cluster, for example by an interrupted removal."""
    action = (
        "To remove the host, run remove_node.yml again. To keep it, run recover.yml with -e recover_apply=true, and it "
        "joins again."
    )
    found = "data of a member that was removed from the cluster"
    return Problem(host, "etcd", found, "a member, or no data", action, "RemovedMember")


def _worker_step(plan: Plan, host: str, look: Observation, cluster: Mapping[str, Mapping[str, Any]]) -> tuple[str, str]:
    node = cluster.get(look.node_name)
    if not look.files:
        return _new_node(plan, host, look, node)
    if node is not None and node["control_plane"]:
        plan.refusals.append(_other_role(host, "a control plane", "workers"))
        return phases.NOTHING, "a control plane of the cluster"
    return phases.join_step(look.files, node, control_plane=False)


def _other_role(host: str, found: str, group: str) -> Problem:
    action = "Move the host to the other group. To change its role, remove the node and join it again."
    return Problem(host, "role", found, f"the role of the group {group}", action, "FixedSetting")


def _new_node(plan: Plan, host: str, look: Observation, node: Mapping[str, Any] | None) -> tuple[str, str]:
    """The step of a host that has no files of kubeadm, except certificates from an interrupted run."""
    if node is None:
        return phases.JOIN, "not in the cluster yet"
    if node["ready"]:
        same = node["address"] == look.address
        plan.refusals.append(
            Problem(
                host=host,
                subject=f"node name {look.node_name}",
                found="a Ready node with this name, although this host has no files of a node",
                expected="an unused name",
                action="If you have just reset this host, wait a minute until its node is not Ready, and run again."
                if same
                else "Another machine has this name: rename one of them.",
                code="NodeNameInUse",
            )
        )
    return phases.JOIN, "reinstalled: the cluster has its old node"


def member_of(look: Observation, source: Observation) -> Member | None:
    """The etcd member on a control plane."""
    return membership.find(source.members, name=look.node_name, peer_urls=[membership.peer_url(look.address)])


def unfinished_init(wanted: Wanted, node_name: str, source: Observation) -> str | None:
    """The first missing phase of kubeadm init, if the cluster has no other node.

    With other nodes, kubeadm init was complete, and the object was deleted since.
    """
    if source.nodes.keys() - {node_name}:
        return None
    return phases.first_missing_phase(source.init_phases, wanted.skip_phases) or (
        None if node_name in source.nodes else "the registration of its node"
    )
