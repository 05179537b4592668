# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of site.yml: what each host needs, and why; or errors, with which nothing changes.

Pure functions. Hosts are kept in sets, because their order in the inventory must not matter.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.constants import (
    ETCD_MANIFEST,
    KUBERNETES,
    POD_MANIFESTS,
    SHARED_KEY,
    SUPER_ADMIN_CONF,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import split_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, by_value, report
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import external as external_etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import (
    Member,
    lost_data_problem,
    quorum,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._host import pod_routes
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import phases
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.phases import INIT_PHASES
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import dns as cluster_dns
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import network_policies
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.users import ADMINS
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from . import (
    conflicts,
    etcd_hosts,
    installation,
    machine_checks,
    node_registration,
    pod_network,
    preparation,
    rolling,
    subnets,
    virtual_ip,
)
from . import endpoint as endpoint_checks
from .state import Observation, Wanted

BALANCE = "balance"

CONTROL_PLANE = "control plane"
WORKER = "worker"
LOAD_BALANCER = "load balancer"
ETCD_MEMBER = etcd_hosts.MEMBER

_CONFS = ("admin", "controller-manager", "scheduler", "kubelet")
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

    def __str__(self) -> str:
        if self.action == BALANCE and self.prepared:
            return "already configured"
        more = {
            _UPDATE_ETCD_ENDPOINTS: self.follows,
            _CORRECT_ADDRESS: self.changes_address,
            _MEANING[BALANCE]: self.balances and not self.prepared,
        }
        return ", ".join(
            [_MEANING[self.action].format(role=self.role), *(text for text, is_set in more.items() if is_set)]
        )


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
        virtual_ip_hosts: the hosts that can have the virtual IP; see ``virtual_ip.Placement``.
        applies_network: the run applies the objects of the pod network. Only the API server can compare manifests.
        spreads_dns: pods of cluster DNS share a node, and other nodes can run them now or after this run.
        given: what the preparing roles get from this plan.
        taken_over: nodes that the collection did not create, and that no run has prepared yet.
        cordoned: names of joining nodes that an interrupted run left cordoned.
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
    virtual_ip_hosts: dict[str, dict[str, str]] = field(default_factory=dict)
    applies_network: bool = True
    spreads_dns: bool = False
    given: list[str] = field(default_factory=list)
    taken_over: list[str] = field(default_factory=list)
    cordoned: list[str] = field(default_factory=list)


def make(wanted: Wanted, seen: Mapping[str, Observation | None], looked_for_seconds: float = 0.0) -> Plan:
    """Plan a run.

    Args:
        wanted: the state that the user wants.
        seen: observations by inventory name, of every host in scope, of every control plane, and of every etcd host if
            ``etcd_hosts.are_asked``. None is a host that did not answer.
        looked_for_seconds: time between the first and the last observation. Clocks may seem to differ by it.
    """
    plan = Plan()
    nodes = {host: look for host, look in seen.items() if look and host in wanted.control_plane | wanted.workers}
    etcd = {host: look for host, look in seen.items() if look and host in wanted.etcd}
    plan.refusals += conflicts.unusable(wanted, seen)
    plan.refusals += conflicts.duplicates({**nodes, **etcd})
    plan.refusals += conflicts.wrong_addresses(wanted, nodes)
    plan.refusals += conflicts.renamed(nodes)
    plan.refusals += conflicts.other_runtimes(wanted, nodes)
    split = [] if wanted.external_etcd else conflicts.split_etcd(nodes, wanted.control_plane)
    plan.refusals += split or conflicts.empty_etcd(nodes)
    authorities = conflicts.authorities(nodes, seen)
    plan.refusals += conflicts.several_clusters(authorities, nodes) or conflicts.different_keys(
        nodes, wanted.control_plane
    )
    for host in sorted(wanted.load_balancers & wanted.scope - wanted.control_plane - wanted.workers - wanted.etcd):
        plan.steps[host] = Step(BALANCE, LOAD_BALANCER, f"it forwards {wanted.endpoint} to the control planes")
    if plan.refusals:
        return plan
    plan.ca = next(iter(authorities), None)
    plan.control_plane_addresses = _addresses(wanted, seen)
    plan.addresses = {**_registered(seen), **{look.node_name: look.address for look in seen.values() if look}}
    plan.addresses = {name: address for name, address in plan.addresses.items() if name and address}
    everyone = wanted.control_plane | wanted.workers | wanted.load_balancers | wanted.etcd
    plan.is_complete = all(seen.get(host) for host in everyone)
    plan.refusals += _without_address(plan, wanted)
    plan.etcd = etcd_hosts.decide(wanted, seen)
    plan.api_host = choose_api_host(nodes, wanted.control_plane)
    if plan.api_host:
        _extend(plan, wanted, nodes, nodes[plan.api_host])
    elif not etcd_hosts.concern_alone(wanted):
        _initialise(plan, wanted, seen, nodes)
    _add_etcd_hosts(plan, wanted, seen)
    _check_external_etcd(plan, wanted, nodes)
    for host in _with_old_etcd_endpoints(plan, wanted, nodes):
        plan.steps[host] = replace(plan.steps[host], follows=True)
    _check_machines(plan, wanted, seen, {**nodes, **etcd}, looked_for_seconds)
    _check_networks(plan, wanted, seen)
    _check_programs(plan, wanted, {**nodes, **etcd})
    _take_over(plan, wanted, nodes)
    _place_virtual_ip(plan, wanted, seen)
    _check_dns(plan, wanted, nodes)
    plan.warnings += endpoint_checks.of_one_host(wanted, nodes)
    plan.warnings += _interrupted_packages(plan, seen)
    plan.warnings += _expired_keys(plan, seen)
    for host in wanted.load_balancers & plan.steps.keys() & (nodes.keys() | etcd.keys()):
        plan.steps[host] = replace(plan.steps[host], balances=True)
    if not wanted.external_etcd:
        plan.warnings += _even_number(len(wanted.control_plane))
    _pass_over_prepared(plan, seen)
    if plan.refusals:
        plan.api_host = None
    return plan


def choose_api_host(nodes: Mapping[str, Observation], control_planes: Collection[str]) -> str | None:
    """One of these control planes whose API server answers; None without one."""
    live = [host for host in control_planes if host in nodes and nodes[host].api_answers]
    # Prefer a host that is a node: another one may have to join again, and cannot use its own API server for that.
    return min(live, key=lambda host: (nodes[host].node_name not in nodes[host].nodes, host), default=None)


def _pass_over_prepared(plan: Plan, seen: Mapping[str, Observation | None]) -> None:
    """Prepare only new hosts, and those on which something has changed since they were prepared."""
    plan.given = preparation.given(plan.addresses, plan.control_plane_addresses, plan.virtual_ip_hosts)
    for host, step in plan.steps.items():
        look = seen.get(host)
        changes = preparation.changes(look.preparation, plan.given, complete=plan.is_complete) if look else None
        if changes is None or look.packages_interrupted or step.action not in (phases.NOTHING, BALANCE):
            continue
        reason = (
            f"{step.reason}; the run prepares it again, because of changes in: {', '.join(changes)}"
            if changes
            else step.reason
        )
        plan.steps[host] = replace(step, prepared=not changes, reason=reason)


def _even_number(control_planes: int) -> list[Problem]:
    """With etcd on the control planes, the last of an even number of members does not help."""
    if control_planes % 2:
        return []
    found = f"{control_planes}, of which {(control_planes - 1) // 2} can fail, as with {control_planes - 1}"
    return [
        Problem(CLUSTER, "control planes", found, "an odd number", "Add or remove a control plane.", "EtcdMemberCount")
    ]


def _add_etcd_hosts(plan: Plan, wanted: Wanted, seen: Mapping[str, Observation | None]) -> None:
    """Add the decision on etcd hosts, and the host that signs certificates for them and for the first control plane."""
    initialising = {host for host, step in plan.steps.items() if step.action in (phases.INITIALISE, phases.RESUME)}
    etcd_hosts.certify(plan.etcd, wanted, seen, initialising)
    for host, (action, reason) in plan.etcd.actions.items():
        look = seen[host]
        if look:
            plan.steps[host] = Step(action, ETCD_MEMBER, reason, look.node_name, look.address)
    plan.refusals += plan.etcd.refusals
    plan.warnings += plan.etcd.warnings


def _check_external_etcd(plan: Plan, wanted: Wanted, nodes: Mapping[str, Observation]) -> None:
    """Check external etcd as control planes see it."""
    looks = {host: look.external_etcd for host, look in nodes.items() if look.external_etcd}
    if not wanted.foreign_etcd:
        # The etcd hosts are in the inventory, and were checked before. This run creates the clients' files.
        looks = {host: replace(look, missing=(), unfit=()) for host, look in looks.items() if look.answers}
        plan.warnings += [
            problem
            for problems in external_etcd.judge(looks, wanted.version, endpoints=plan.etcd.endpoints)
            for problem in problems
        ]
        return
    steps = {host: step.action for host, step in plan.steps.items() if step.role == CONTROL_PLANE}
    refusals, warnings = external_etcd.judge(
        looks,
        wanted.version,
        endpoints=wanted.foreign_etcd["endpoints"],
        new=[host for host, action in steps.items() if action in (phases.INITIALISE, phases.JOIN, phases.REJOIN)],
        begins=phases.INITIALISE in steps.values(),
    )
    plan.refusals += refusals
    plan.warnings += warnings
    if plan.api_host and nodes[plan.api_host].etcd_record:
        plan.refusals += external_etcd.check_record(wanted.foreign_etcd, nodes[plan.api_host].etcd_record)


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


def _new_hosts(plan: Plan, looks: Mapping[str, Observation | None]) -> set[str]:
    """Hosts without any file of the node or etcd member that they will be."""
    return {
        host
        for host, step in plan.steps.items()
        if step.action in (phases.INITIALISE, phases.JOIN)
        or (step.action in (phases.START, phases.ADD) and (look := looks.get(host)) and not etcd_hosts.has_begun(look))
    }


def _check_machines(
    plan: Plan,
    wanted: Wanted,
    seen: Mapping[str, Observation | None],
    nodes: Mapping[str, Observation],
    looked_for_seconds: float,
) -> None:
    """Check the requirements for machines. A problem is an error on new hosts, and a warning on others."""
    new = _new_hosts(plan, nodes)
    looks = {host: look for host, look in nodes.items() if look.machine}
    findings: list[machine_checks.Finding] = []
    for host in sorted(looks.keys() & plan.steps.keys()):
        candidate = machine_checks.Candidate(
            host=host,
            node_name=looks[host].node_name,
            address=looks[host].address,
            machine=looks[host].machine,
            control_plane=host in wanted.control_plane,
            etcd=wanted.etcd_of(host) if host in wanted.etcd else None,
            joins=plan.steps[host].action != phases.INITIALISE,
            is_only=wanted.control_plane == {host},
        )
        check = machine_checks.check_new_node if host in new else machine_checks.check_node
        findings += check(candidate, wanted.version, wanted.needs)
    machines = {host: look.machine for host, look in looks.items()}
    findings += machine_checks.check_distinct(machines) + machine_checks.check_clocks(machines, looked_for_seconds)
    port = wanted.needs.balancer_port or split_endpoint(wanted.endpoint)[1]
    for host in sorted(wanted.load_balancers & wanted.scope):
        if look := seen.get(host):
            findings += machine_checks.check_load_balancer(host, look.machine, port, _vrrp_peers(wanted, seen, host))
    refusals, warnings = machine_checks.sort_out(findings, new, wanted.needs)
    plan.refusals += refusals
    plan.warnings += warnings


def _vrrp_peers(wanted: Wanted, seen: Mapping[str, Observation | None], host: str) -> list[str]:
    """The IPv4 addresses of the other hosts whose keepalived shares the virtual IP with this host.

    Those of IPv6 are left out, because the rules for them are not checked.
    """
    others = wanted.virtual_ip_hosts - {host} if wanted.virtual_ip and not wanted.virtual_ip.in_pods else ()
    looks = (seen.get(other) for other in sorted(others))
    return [address for look in looks if look and (address := look.virtual_ip.get("address")) and ":" not in address]


def _check_networks(plan: Plan, wanted: Wanted, seen: Mapping[str, Observation | None]) -> None:
    """Compare the cluster's subnets with the networks of hosts. An overlap is an error only on new nodes."""
    new = {host for host, step in plan.steps.items() if step.action in (phases.INITIALISE, phases.JOIN)}
    for host in sorted(new | ((wanted.load_balancers | wanted.etcd) & wanted.scope)):
        look = seen[host]
        if look is None:
            continue
        networks = look.machine.get("networks", [])
        if networks is None:
            found, action = "unknown, because the program ip is missing", "Install the package iproute2 (or iproute)."
            problem = Problem(host, "networks", found, "addresses and routes of the host", action, "MissingProgram")
            plan.warnings.append(problem)
        refused, known = subnets.check_host(host, networks or [], wanted.pods, wanted.services)
        (plan.refusals if host in new else plan.warnings).extend(refused)
        plan.warnings += known
        if host in new & wanted.control_plane:
            plan.refusals += subnets.check_family(host, look.address, wanted.services)
        if host in new:
            refused, known = pod_network.check_configurations(host, wanted.network, look.machine.get("cni", ()))
            plan.refusals += refused
            plan.warnings += known
            plan.refusals += subnets.check_endpoint(
                wanted.endpoint, look.endpoint_addresses, wanted.pods, wanted.services
            )


def _place_virtual_ip(plan: Plan, wanted: Wanted, seen: Mapping[str, Observation | None]) -> None:
    placed = virtual_ip.place(wanted, seen)
    plan.virtual_ip_hosts = placed.hosts
    plan.refusals += placed.refusals
    plan.warnings += placed.warnings


def _check_dns(plan: Plan, wanted: Wanted, nodes: Mapping[str, Observation]) -> None:
    """Check cluster DNS, and decide whether the run has to spread its pods over the nodes."""
    if plan.api_host is None:
        return
    dns, actions = nodes[plan.api_host].dns, {step.action for step in plan.steps.values()}
    plan.warnings += cluster_dns.unavailable(dns) + cluster_dns.crowding(dns)
    joins = bool(actions & {phases.JOIN, phases.REJOIN, phases.FINISH})
    if actions & {phases.INITIALISE, phases.RESUME}:
        deployed = phases.first_missing_phase({*INIT_PHASES} - {"addon/coredns"}, wanted.skip_phases) is not None
        plan.spreads_dns = joins and deployed and wanted.network != pod_network.NONE
    else:
        plan.spreads_dns = bool(dns.get("movable") or (joins and dns.get("crowded")))


def _interrupted_packages(plan: Plan, seen: Mapping[str, Observation | None]) -> list[Problem]:
    """Hosts with an interrupted installation of packages, which the run completes first."""
    found, action = "an interrupted installation of packages", "This run completes it: `dpkg --configure -a`."
    return [
        Problem(host, "dpkg", found, "a completed one", action, "InterruptedPackages")
        for host in sorted(plan.steps)
        if (look := seen[host]) and look.packages_interrupted
    ]


def _expired_keys(plan: Plan, seen: Mapping[str, Observation | None]) -> list[Problem]:
    """Hosts with expired repository keys, which the run renews before it installs packages."""
    action = "This run downloads it again, and uses it if only its expiry date has changed."
    return [
        Problem(host, path, "an expired key", "a valid key", action, "ExpiredKey")
        for host in sorted(plan.steps)
        if (look := seen[host])
        for path in look.expired_keys
    ]


def _check_programs(plan: Plan, wanted: Wanted, nodes: Mapping[str, Observation]) -> None:
    """Check the installed kubeadm, kubelet and kubectl."""
    for host, step in plan.steps.items():
        if host not in nodes:
            continue
        look, method = nodes[host], wanted.installations.get(host, installation.Installation())
        unit = etcd_hosts.kubelet_unit(look) if step.role == ETCD_MEMBER else look.kubelet_unit
        if step.action not in (phases.NOTHING, BALANCE):
            plan.refusals += installation.check_new_node(
                host, method, wanted.version, look.programs, unit, look.package_manager
            )
        elif method.method == installation.EXISTING:
            plan.warnings += installation.check_skew(host, wanted.version, look.programs)
        else:
            plan.refusals += installation.check_member(host, method, wanted.version, look.programs, unit)
    if plan.api_host:
        plan.warnings += installation.check_nodes(wanted.version, nodes[plan.api_host].nodes)
        cordoned, joining = rolling.cordoned(nodes[plan.api_host]), {nodes[host].node_name for host in _joining(plan)}
        plan.cordoned = [name for name in cordoned if name in joining]
        plan.warnings += [_still_cordoned(name) for name in cordoned if name not in joining]


def _take_over(plan: Plan, wanted: Wanted, nodes: Mapping[str, Observation]) -> None:
    """Find the nodes that the collection did not create, and check that the run can prepare them."""
    plan.taken_over = sorted(
        host
        for host, step in plan.steps.items()
        if host in nodes and step.action == phases.NOTHING and nodes[host].preparation is None
    )
    for host in plan.taken_over:
        look, method = nodes[host], wanted.installations.get(host, installation.Installation())
        refusals, warnings = installation.check_taken_over(host, method, look.programs, look.kubelet_unit)
        plan.refusals += refusals
        plan.refusals += pod_network.check_taken_over(host, wanted.network, look.machine.get("cni", ()))
        plan.warnings += warnings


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
    plan.refusals += endpoint_checks.unreachable(wanted, nodes)
    if not with_files:
        plan.refusals += etcd_hosts.check_unused({host: look for host in wanted.etcd if (look := seen.get(host))})
    # An etcd outside of the inventory can be reached only from hosts that have its client certificate.
    given = external_etcd.holders({host: look for host in candidates if (look := nodes[host].external_etcd)})
    first = (with_files or (given if wanted.foreign_etcd else []) or candidates)[0]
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
            f"(seen from {', '.join(answering)})",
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
            found=f"an API server (seen from {', '.join(answering)}) that is not on a control plane of the inventory",
            expected="no API server, or one of the inventory",
            action="Add the control planes of that cluster to the inventory, or set another endpoint.",
            code="ForeignCluster",
        )
    if had_run:
        silence = f" ({_silence(nodes, with_api_server)})" if with_api_server else ""
        return Problem(
            host=CLUSTER,
            subject="API servers",
            found=f"no answer, although {', '.join(had_run)} belong to a cluster{silence}",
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
            found=f"some on {', '.join(with_files)}, but no API server",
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
    voters = max((sum(not member.learner for member in nodes[host].members) for host in hosts), default=0)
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
    signed += [f"{KUBERNETES}/{conf}.conf" for conf in _CONFS]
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
    cluster = source.nodes
    plan.refusals += _other_version(wanted, cluster)
    plan.refusals += etcd_hosts.check_record(wanted, plan.etcd, source.etcd_record)
    plan.refusals += subnets.check_fixed(
        {constants.POD_SUBNET: wanted.pods, constants.SERVICE_SUBNET: wanted.services}, source.subnets
    )
    if wanted.network:
        refused, known = pod_network.check_record(wanted.network, wanted.network_objects, source.network)
        plan.refusals += refused
        plan.warnings += known + network_policies.ignored(source.network)
        plan.applies_network = not source.network.get("applied")
    if source.etcd_record and (source.etcd_record["topology"] == "external") != wanted.external_etcd:
        return  # check_record refuses. The steps would be those of control planes that have lost their members.
    if not wanted.external_etcd and not source.members:
        plan.refusals.append(
            Problem(
                host=plan.api_host or CLUSTER,
                subject="etcd",
                found="no answer from this host's member, although its API server answers",
                expected="the list of members",
                action="See the log of etcd on this host.",
                code="EtcdUnreachable",
            )
        )
    for host in sorted(wanted.scope & nodes.keys()):
        look = nodes[host]
        if host in wanted.control_plane:
            action, reason = _control_plane_step(plan, wanted, host, look, source)
            role = CONTROL_PLANE
        else:
            action, reason = _worker_step(plan, host, look, cluster)
            role = WORKER
        plan.steps[host] = Step(action, role, reason, look.node_name, look.address)
    _check_registration(plan, wanted, nodes, cluster)
    _check_members(plan, wanted, source)
    plan.refusals += _missing_shared_keys(plan, wanted, source)
    plan.refusals += _too_many_rejoins(plan, wanted, nodes, source)
    _check_endpoint(plan, wanted, nodes, cluster)
    plan.refusals += _broken_api_host(plan, wanted, source)
    outside = sorted(cluster.keys() - {look.node_name for look in nodes.values()})
    # A limited run does not check every host, so it cannot determine which nodes are missing from the inventory.
    if outside and wanted.scope >= wanted.control_plane | wanted.workers:
        plan.warnings.append(
            Problem(
                host=CLUSTER,
                subject="nodes",
                found=f"{', '.join(outside)} in the cluster, but not in the inventory",
                expected="all nodes in the inventory",
                action="They stay in the cluster. To remove them, run remove_node.yml.",
                code="NotInInventory",
            )
        )


def _broken_api_host(plan: Plan, wanted: Wanted, source: Observation) -> list[Problem]:
    """The only control plane with an API server is not complete, so that other hosts cannot join it."""
    host = plan.api_host or CLUSTER
    if host in plan.steps and plan.steps[host].action in (phases.JOIN, phases.REJOIN):
        return [
            Problem(
                host=host,
                subject="API servers",
                found="an answer from this host only, which has to join again",
                expected="an answer from another control plane",
                action="Start another control plane first.",
                code="NoAPIServer",
            )
        ]
    unfinished = _unfinished_init(wanted, source.node_name, source)
    if not unfinished or host in wanted.scope:
        return []
    return [
        Problem(
            host=host,
            subject="kubeadm init",
            found=f"interrupted before {unfinished}",
            expected="a complete control plane before other hosts join",
            action="Include this host in the run, which then completes it.",
            code="InterruptedInit",
        )
    ]


def _check_registration(
    plan: Plan, wanted: Wanted, nodes: Mapping[str, Observation], cluster: Mapping[str, Mapping[str, Any]]
) -> None:
    """Check the address of each node, and its routes to the pods on other nodes."""
    members = {
        host: nodes[host] for host, step in plan.steps.items() if step.action == phases.NOTHING and host in nodes
    }
    joining = {host: nodes[host] for host in _joining(plan)}
    plan.refusals += node_registration.addresses_in_use(joining, cluster)
    corrected, warnings = node_registration.wrong_addresses(members, nodes, cluster, wanted.addresses)
    plan.warnings += warnings
    for host in corrected:
        plan.steps[host] = replace(plan.steps[host], changes_address=True)
    if wanted.network == pod_network.BRIDGE:
        for host, look in members.items():
            plan.warnings += pod_routes.check(host, look.missing_routes)


def _joining(plan: Plan) -> set[str]:
    return {host for host, step in plan.steps.items() if step.action in (phases.JOIN, phases.REJOIN, phases.FINISH)}


def _check_endpoint(
    plan: Plan, wanted: Wanted, nodes: Mapping[str, Observation], cluster: Mapping[str, Mapping[str, Any]]
) -> None:
    """Check that the endpoint leads to the cluster, and add control planes outside of the inventory as servers."""
    joining = _joining(plan)
    refusals, warnings = endpoint_checks.without_api_server(wanted, nodes, joining)
    plan.refusals += refusals
    plan.warnings += warnings + endpoint_checks.left_out(wanted, joining)
    silent = wanted.control_plane - nodes.keys()
    names = {look.node_name for look in nodes.values()} | {wanted.node_name(host) for host in silent}
    unlisted = endpoint_checks.unlisted_members(cluster, plan.control_plane_addresses, names)
    plan.control_plane_addresses.update(unlisted)
    if unlisted and wanted.load_balancers & wanted.scope:
        plan.warnings.append(endpoint_checks.unlisted(unlisted))


def _other_version(wanted: Wanted, cluster: Mapping[str, Mapping[str, Any]]) -> list[Problem]:
    found = {node["kubelet"] for node in cluster.values() if node["control_plane"]} - {None, f"v{wanted.version}"}
    if not found:
        return []
    return [
        Problem(
            host=CLUSTER,
            subject="cluster_kubernetes_version",
            found=f"v{wanted.version}",
            expected=f"{', '.join(sorted(found))}, as on the control planes",
            action="To upgrade the cluster, run upgrade.yml. Otherwise set the version of the cluster.",
            code="FixedSetting",
        )
    ]


def _control_plane_step(
    plan: Plan, wanted: Wanted, host: str, look: Observation, source: Observation
) -> tuple[str, str]:
    node = source.nodes.get(look.node_name)
    member = None if wanted.external_etcd else _member(look, source)
    if look.files <= pki.preinstalled(external_etcd=wanted.external_etcd):
        if member is not None:
            plan.refusals.append(lost_data_problem(host, member))
        return _new_node(plan, host, look, node)
    if node is not None and SHARED_KEY not in look.files and not node["control_plane"]:
        plan.refusals.append(_other_role(host, "a worker, without the keys of a control plane", "control_plane"))
        return phases.NOTHING, "a worker of the cluster"
    unfinished = _unfinished_init(wanted, look.node_name, source) if host == plan.api_host else None
    if unfinished:
        return phases.RESUME, f"kubeadm init was interrupted before {unfinished}"
    if node is None and member is not None:
        problem = membership.problem(membership.Remove(member), source.members, host, least_voters=1)
        plan.refusals += [problem] if problem else []
    if node is not None and member is None and source.members and not wanted.external_etcd and look.etcd.data:
        plan.refusals.append(_removed_member(host))
    votes = member is not None and member.started and not member.learner
    step = phases.join_step(look.files, node, control_plane=True, votes=None if wanted.external_etcd else lambda: votes)
    missing = [path for path in _control_plane_files(wanted) if path not in look.files]
    if step[0] == phases.NOTHING and missing:
        plan.warnings.append(
            Problem(
                host=host,
                subject="files of kubeadm",
                found=f"no {', '.join(missing)}",
                expected="all files of a control plane",
                action="Restore them, unless you removed them on purpose. The host stays a control plane.",
                code="MissingFiles",
            )
        )
    return step


def _still_cordoned(name: str) -> Problem:
    """A node that a run has cordoned. It may still work on this node."""
    commands = f"kubectl uncordon {name}; kubectl annotate node {name} {constants.DRAINED}-"
    action = f"If no other run is working on this node, uncordon it and remove the run's mark: `{commands}`."
    return Problem(f"node {name}", "scheduling", "cordoned by a run", "schedulable", action, "CordonedNode")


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


def _member(look: Observation, source: Observation) -> Member | None:
    """The etcd member on a control plane."""
    return membership.find(source.members, name=look.node_name, peer_urls=[membership.peer_url(look.address)])


def _check_members(plan: Plan, wanted: Wanted, source: Observation) -> None:
    """Warn of unhealthy etcd members on control planes. An alarm is an error if hosts have to join."""
    if wanted.external_etcd:
        return
    voters = sorted((each for each in source.members if not each.learner), key=lambda each: (each.name, each.id))
    (plan.refusals if _joining(plan) else plan.warnings).extend(conflicts.etcd_alarms(voters))
    plan.warnings += [
        Problem(
            host=CLUSTER,
            subject=f"etcd member {each.name or each.id}",
            found=f"not healthy ({each.error or 'no answer'}, seen from {plan.api_host})",
            expected="a healthy member",
            action="See the log of etcd on its host. Until it is healthy, no control plane can join.",
            code="EtcdMemberUnhealthy",
        )
        for each in voters
        if not each.healthy and not conflicts.ALARM.search(each.error)
    ]


def _missing_shared_keys(plan: Plan, wanted: Wanted, source: Observation) -> list[Problem]:
    """Keys that joining control planes need, and that ``plan.api_host`` does not have."""
    if not any(
        step.role == CONTROL_PLANE and step.action in (phases.JOIN, phases.REJOIN) for step in plan.steps.values()
    ):
        return []
    client = pki.etcd_client_files(wanted.foreign_etcd)
    pairs = pki.COMMON if wanted.external_etcd and not client else pki.shared_pairs(client)
    given = set(client) - set(source.external_etcd.missing if source.external_etcd else client)
    problems = pki.missing(pairs, dict.fromkeys({*source.files, *given}))
    problems += conflicts.unfinished_ca({"": source})
    return [replace(problem, host=plan.api_host or CLUSTER) for problem in problems]


def _too_many_rejoins(
    plan: Plan, wanted: Wanted, nodes: Mapping[str, Observation], source: Observation
) -> list[Problem]:
    """Control planes are reset in parallel, so that etcd may lose all of their members at the same time."""
    if wanted.external_etcd:
        return []
    found = {
        host: _member(nodes[host], source)
        for host, step in plan.steps.items()
        if step.action == phases.REJOIN and step.role == CONTROL_PLANE
    }
    leaving = {member.id for member in found.values() if member is not None and not member.learner}
    voters = [member for member in source.members if not member.learner]
    staying = [member for member in voters if member.id not in leaving]
    healthy = sum(1 for member in staying if member.healthy)
    # In the worst case the healthy members leave first, while the unhealthy ones still count.
    unhealthy = sum(1 for member in voters if member.id in leaving and not member.healthy)
    needed = quorum(len(staying) + unhealthy)
    if len(leaving) < 2 or healthy >= needed:
        return []
    shown = f"{healthy} healthy voters while {', '.join(sorted(found))} join again"
    action = "Join them one after the other, with --limit."
    return [Problem(CLUSTER, "etcd quorum", shown, str(needed), action, "EtcdQuorum")]


def _control_plane_files(wanted: Wanted) -> list[str]:
    manifests = [*POD_MANIFESTS, *([] if wanted.external_etcd else [ETCD_MANIFEST])]
    return manifests + [f"{KUBERNETES}/{conf}.conf" for conf in _CONFS]


def _unfinished_init(wanted: Wanted, node_name: str, source: Observation) -> str | None:
    """The first missing phase of kubeadm init, if the cluster has no other node.

    With other nodes, kubeadm init was complete, and the object was deleted since.
    """
    if source.nodes.keys() - {node_name}:
        return None
    return phases.first_missing_phase(source.init_phases, wanted.skip_phases) or (
        None if node_name in source.nodes else "the registration of its node"
    )


def text(wanted: Wanted, plan: Plan) -> str:
    """The printed plan: a line for each host with the reason, then warnings. With errors, there are no steps."""
    kind = "external" if wanted.external_etcd else "stacked"
    cluster = f", cluster {pki.cluster_id(plan.ca)}" if plan.ca else ""
    version = versions.described(wanted.version)
    lines = [f"Plan for Kubernetes {version}, {kind} etcd, endpoint {wanted.endpoint}{cluster}"]
    if plan.refusals:
        return "\n".join([*lines, *report(plan.warnings)])
    if wanted.network in network_policies.IGNORED_BY:
        lines.append(f"Pod network {wanted.network}, which ignores NetworkPolicy objects")
    if wanted.pods and not plan.ca:
        pods, services = (", ".join(map(str, networks)) for networks in (wanted.pods, wanted.services))
        lines.append(f"Subnets {pods} for pods and {services} for services, which cannot change later")
    if plan.taken_over:
        lines += [
            f"This run takes over nodes that kubeadm.ha did not create: {', '.join(plan.taken_over)}",
            "  It installs missing packages, and configures the kernel and the container runtime.",
            "  It changes nothing else on these nodes, in Kubernetes and in etcd, except what this plan lists.",
        ]
    lines += rolling.uncordon_lines(plan.cordoned)
    width = max((len(host) for host in plan.steps), default=0)
    act = max((len(str(step)) for step in plan.steps.values()), default=0)
    lines += [f"  {host:<{width}}  {step!s:<{act}}  {step.reason}" for host, step in sorted(plan.steps.items())]
    return "\n".join([*lines, *report(plan.warnings)])
