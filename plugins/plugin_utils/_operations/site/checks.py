# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The errors and warnings of site.yml. Pure.

A check takes a ``Run``, changes nothing, and returns errors and warnings. The lists at the end have all checks in the
order of their warnings, and ``site.make`` runs them.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, listed
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import external as external_etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import quorum
from ansible_collections.kubeadm.ha.plugins.module_utils._helm.preset_objects import POLICIES
from ansible_collections.kubeadm.ha.plugins.module_utils._host import pod_routes
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import verdicts
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import control_plane, phases
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import dns as cluster_dns
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import network_policies
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._health import checks as health
from ..._health import drift, restarts
from ..._health.finding import State
from ..._input import calico, installation, pod_network, runtimes, subnets, variables
from ..._input.wanted import Wanted
from ..._state import conflicts, node_registration, split_brain
from ..._state.findings import FAIL, WARN, Finding
from ..._state.observation import Observation
from ..._state.unfinished import cordoned, left_cordoned
from ..._subjects.bundle import downloads
from ..._subjects.control_plane import certificates, etcd_hosts, settings
from ..._subjects.hosts import host_changes, host_software, machine_checks, open_firewalls
from ..._subjects.network import coredns, endpoint, endpoint_move, node_proxies, proxy_move, virtual_ip_placement
from . import build, kubespray, profile_steps
from .effective import Effective


@dataclass(frozen=True)
class Run:
    """What a check can read: the arguments of ``site.make``, and the plan so far."""

    wanted: Wanted
    seen: Mapping[str, Observation | None]
    plan: build.Plan
    looked_for_seconds: float
    expiring: Sequence[Problem]
    takes_over: bool = False

    @cached_property
    def nodes(self) -> dict[str, Observation]:
        return build.nodes_of(self.wanted, self.seen)

    @cached_property
    def with_kubelet(self) -> dict[str, Observation]:
        """Nodes and etcd hosts."""
        return {**self.nodes, **{host: look for host, look in self.seen.items() if look and host in self.wanted.etcd}}

    @cached_property
    def effective(self) -> Effective:
        return Effective(self.wanted, self.seen)

    @property
    def of_kubespray(self) -> dict[str, Observation]:
        """The nodes whose kubelets this run moves to kubeadm's files."""
        return kubespray.pending(build.joined(self.plan, self.nodes)) if self.takes_over else {}

    @property
    def proxies_of_kubespray(self) -> tuple[list[str], list[Problem]]:
        nodes = build.joined(self.plan, self.nodes) if self.takes_over else {}
        return kubespray.proxies(self.wanted, nodes, self.source, moves=self.plan.move.runs)

    @property
    def source(self) -> Observation:
        """The observation of ``plan.api_host``; an empty one without such a host."""
        return self.nodes[self.plan.api_host] if self.plan.api_host else Observation("", "")

    @property
    def is_between_versions(self) -> bool:
        """Whether this is a repair of a cluster in which some parts have the inventory's version, and others do not."""
        if not self.wanted.details.recovers:
            return False
        found = [node["kubelet"] for node in self.source.nodes.values()]
        found += [
            look.programs.get("kubeadm", {}).get("version") for look in self.with_kubelet.values() if look.is_member
        ]
        present = {*map(versions.find, [*found, self.effective.recorded.get("kubernetesVersion")])} - {None}
        return self.wanted.version in present and len(present) > 1

    def doing(self, *actions: str, role: str = "") -> list[str]:
        """The hosts whose step is one of these actions, optionally only those with this role."""
        return [host for host, step in self.plan.steps.items() if step.action in actions and role in ("", step.role)]

    def installation_of(self, host: str) -> installation.Installation:
        return self.wanted.installations.get(host, installation.Installation())


Found = tuple[list[Problem], list[Problem]]
Check = Callable[[Run], Found]

# Contradictions between hosts.


def _unusable(run: Run) -> Found:
    return conflicts.unusable(run.wanted, run.seen), []


def _identities(run: Run) -> Found:
    errors = conflicts.duplicates(run.with_kubelet) + conflicts.wrong_addresses(run.wanted, run.nodes)
    return errors + conflicts.renamed(run.nodes) + conflicts.other_runtimes(run.wanted, run.nodes), []


def _one_etcd(run: Run) -> Found:
    split = [] if run.wanted.external_etcd else conflicts.split_etcd(run.nodes, run.wanted.control_plane)
    return split_brain.problems(run.with_kubelet) or split or conflicts.empty_etcd(run.nodes), []


def _one_cluster(run: Run) -> Found:
    several = conflicts.several_clusters(conflicts.authorities(run.nodes, run.seen), run.nodes)
    return several or conflicts.different_keys(run.nodes, run.wanted.control_plane), []


# What a running cluster has recorded.


def _version(run: Run) -> Found:
    version = f"v{run.wanted.version}"
    if run.is_between_versions:
        recorded = run.effective.recorded.get("kubernetesVersion", version)
        if recorded == version or not build.joining(run.plan):
            return [], []
        expected = f"{recorded}, with which hosts join until the upgrade goes on"
        action = f"Repair the cluster with -e cluster_kubernetes_version={recorded.lstrip('v')}, then run upgrade.yml."
        return [Problem(CLUSTER, "cluster_kubernetes_version", version, expected, action, "FixedSetting")], []
    found = {node["kubelet"] for node in run.source.nodes.values() if node["control_plane"]} - {None, version}
    if not found:
        return [], []
    expected = f"{', '.join(sorted(found))}, as on the control planes"
    action = "To upgrade the cluster, run upgrade.yml. Otherwise set the version of the cluster."
    return [Problem(CLUSTER, "cluster_kubernetes_version", version, expected, action, "FixedSetting")], []


def _recorded_etcd(run: Run) -> Found:
    return etcd_hosts.check_record(run.wanted, run.plan.etcd, run.source.etcd_record), []


def _recorded_subnets(run: Run) -> Found:
    wanted = {constants.POD_SUBNET: run.wanted.pods, constants.SERVICE_SUBNET: run.wanted.services}
    return subnets.check_fixed(wanted, run.source.subnets), []


def _recorded_network(run: Run) -> Found:
    if not run.wanted.network:
        return [], []
    adopts = any(one.is_network for one in run.wanted.charts)
    objects = run.source.network.get("objects", ()) if adopts else run.wanted.network_objects
    errors, warnings = pod_network.check_record(run.wanted.network, objects, run.source.network)
    if run.wanted.network == pod_network.CALICO and not adopts:
        has_run = any("calico" in name for name in run.source.machine.get("cni", ()))
        errors += calico.check_running(run.wanted.needs.calico_mode, run.source.network, has_run=has_run)
    return errors, warnings + ([] if run.wanted.preset(POLICIES) else network_policies.ignored(run.source.network))


# The nodes and members of a running cluster.


def _list_of_members(run: Run) -> Found:
    if run.wanted.external_etcd or run.source.members:
        return [], []
    found = "no answer from this host's member, although its API server answers"
    action = "See the log of etcd on this host."
    return [Problem(run.plan.api_host or CLUSTER, "etcd", found, "the list of members", action, "EtcdUnreachable")], []


def _control_plane_files(run: Run) -> Found:
    paths = [*constants.POD_MANIFESTS, *([] if run.wanted.external_etcd else [constants.ETCD_MANIFEST])]
    paths += [f"{constants.KUBERNETES}/{conf}.conf" for conf in build.CONFS]
    action = "Restore them, unless you removed them on purpose. The host stays a control plane."
    return [], [
        Problem(host, "files of kubeadm", f"no {missing}", "all files of a control plane", action, "MissingFiles")
        for host in run.doing(phases.NOTHING, role=build.CONTROL_PLANE)
        if not build.is_worker(run.nodes[host], run.source)
        and (missing := ", ".join(path for path in paths if path not in run.nodes[host].files))
    ]


def _node_addresses(run: Run) -> Found:
    joined, cluster = build.joined(run.plan, run.nodes), run.source.nodes
    errors = node_registration.addresses_in_use({host: run.nodes[host] for host in build.joining(run.plan)}, cluster)
    return errors, node_registration.wrong_addresses(joined, run.nodes, cluster, run.wanted.addresses)[1]


def _routes_to_pods(run: Run) -> Found:
    joined = build.joined(run.plan, run.nodes) if run.wanted.network == pod_network.BRIDGE else {}
    return [], [problem for host, look in joined.items() for problem in pod_routes.check(host, look.missing_routes)]


def _health_of_members(run: Run) -> Found:
    """Warn of unhealthy etcd members on control planes. An alarm is an error if hosts have to join."""
    if run.wanted.external_etcd:
        return [], []
    voters = sorted((each for each in run.source.members if not each.learner), key=lambda each: (each.name, each.id))
    alarms = conflicts.etcd_alarms(voters)
    action = "See the log of etcd on its host. Until it is healthy, no control plane can join."
    seen = [
        replace(one, name=one.name or one.id, error=f"{one.error or 'no answer'}, seen from {run.plan.api_host}")
        for one in voters
        if not conflicts.ALARM.search(one.error)
    ]
    unhealthy = [
        replace(one, host=CLUSTER, subject=f"etcd member {one.host}", action=action)
        for one in verdicts.of_members(seen, (member.name for member in seen))
    ]
    return (alarms, unhealthy) if build.joining(run.plan) else ([], alarms + unhealthy)


def _shared_keys(run: Run) -> Found:
    """Keys that joining control planes need, and that ``plan.api_host`` does not have."""
    if not run.doing(phases.JOIN, phases.REJOIN, role=build.CONTROL_PLANE):
        return [], []
    source, client = run.source, pki.etcd_client_files(run.wanted.foreign_etcd)
    pairs = pki.COMMON if run.wanted.external_etcd and not client else pki.shared_pairs(client)
    given = set(client) - set(source.external_etcd.missing if source.external_etcd else client)
    problems = pki.missing(pairs, dict.fromkeys({*source.files, *given})) + conflicts.unfinished_ca({"": source})
    return [replace(problem, host=run.plan.api_host or CLUSTER) for problem in problems], []


def _rejoins(run: Run) -> Found:
    """Control planes are reset in parallel, so that etcd may lose all of their members at the same time."""
    if run.wanted.external_etcd:
        return [], []
    hosts = run.doing(phases.REJOIN, role=build.CONTROL_PLANE)
    found = (build.member_of(run.nodes[host], run.source) for host in hosts)
    leaving = {member.id for member in found if member is not None and not member.learner}
    voters = [member for member in run.source.members if not member.learner]
    staying = [member for member in voters if member.id not in leaving]
    healthy = sum(1 for member in staying if member.healthy)
    # In the worst case the healthy members leave first, while the unhealthy ones still count.
    unhealthy = sum(1 for member in voters if member.id in leaving and not member.healthy)
    needed = quorum(len(staying) + unhealthy)
    if len(leaving) < 2 or healthy >= needed:
        return [], []
    shown = f"{healthy} healthy voters while {', '.join(sorted(hosts))} join again"
    action = "Join them one after the other, with --limit."
    return [Problem(CLUSTER, "etcd quorum", shown, str(needed), action, "EtcdQuorum")], []


def _endpoint(run: Run) -> Found:
    """The endpoint has to lead to the cluster."""
    joining = build.joining(run.plan)
    nodes = open_firewalls.not_waiting(run.wanted, run.seen, run.plan.firewalls, run.nodes)
    moving = run.plan.move.nodes if run.plan.move.runs else ()
    errors, warnings = endpoint.without_api_server(run.wanted, nodes, [*joining, *moving])
    warnings += endpoint.left_out(run.wanted, joining)
    if run.plan.unlisted and run.wanted.load_balancers & run.wanted.scope:
        warnings.append(endpoint.unlisted(run.plan.unlisted))
    return errors, warnings


def _moved_endpoint(run: Run) -> Found:
    made, wanted = run.plan.move, run.wanted
    errors, warnings = endpoint_move.left_out(made, wanted, run.effective.absent(), run.source)
    errors += endpoint_move.unconfirmed(made, wanted, build.joining(run.plan))
    return [*errors, *endpoint_move.interruptions(made, wanted, run.seen)], warnings


def _api_host(run: Run) -> Found:
    """The only control plane with an API server has to be complete, so that other hosts can join it."""
    host = run.plan.api_host or CLUSTER
    if host in run.doing(phases.JOIN, phases.REJOIN):
        found = "an answer from this host only, which has to join again"
        expected = "an answer from another control plane"
        return [Problem(host, "API servers", found, expected, "Start another control plane first.", "NoAPIServer")], []
    unfinished = build.unfinished_init(run.wanted, run.source.node_name, run.source)
    if not unfinished or host in run.wanted.scope:
        return [], []
    found, expected = f"interrupted before {unfinished}", "a complete control plane before other hosts join"
    action = "Include this host in the run, which then completes it."
    return [Problem(host, "kubeadm init", found, expected, action, "InterruptedInit")], []


def _unlisted_nodes(run: Run) -> Found:
    outside = sorted(run.source.nodes.keys() - {look.node_name for look in run.nodes.values()})
    # A limited run does not check every host, so it cannot determine which nodes are missing from the inventory.
    is_limited = run.wanted.details.dead or not run.wanted.scope >= run.wanted.control_plane | run.wanted.workers
    if not outside or is_limited:
        return [], []
    found = f"{listed(outside)} in the cluster, but not in the inventory"
    action = "They stay in the cluster. To remove them, run remove_node.yml."
    return [], [Problem(CLUSTER, "nodes", found, "all nodes in the inventory", action, "NotInInventory")]


# What the steps need.


def _etcd_hosts(run: Run) -> Found:
    """During an alarm, members can get a higher quota, but no host can join."""
    members = [one for host in run.wanted.etcd if (look := run.seen.get(host)) for one in look.members]
    grows = run.plan.etcd.changes or build.joining(run.plan) or run.doing(phases.INITIALISE)
    return run.plan.etcd.refusals + (conflicts.etcd_alarms(members) if grows else []), run.plan.etcd.warnings


def _external_etcd(run: Run) -> Found:
    """External etcd as control planes see it."""
    wanted = run.wanted
    looks = {host: look.external_etcd for host, look in run.nodes.items() if look.external_etcd}
    if not wanted.foreign_etcd:
        # The etcd hosts are in the inventory, and have their own check. This run creates the clients' files.
        looks = {host: replace(look, missing=(), unfit=()) for host, look in looks.items() if look.answers}
        errors, warnings = external_etcd.judge(looks, wanted.version, endpoints=run.plan.etcd.endpoints)
        return [], errors + warnings
    errors, warnings = external_etcd.judge(
        looks,
        wanted.version,
        endpoints=wanted.foreign_etcd["endpoints"],
        new=run.doing(phases.INITIALISE, phases.JOIN, phases.REJOIN, role=build.CONTROL_PLANE),
        begins=bool(run.doing(phases.INITIALISE)),
    )
    if run.source.etcd_record:
        errors += external_etcd.check_record(wanted.foreign_etcd, run.source.etcd_record)
    return errors, warnings


def _machines(run: Run) -> Found:
    """The requirements for machines. A problem is an error on new hosts, and a warning on others."""
    wanted, steps = run.wanted, run.plan.steps
    new = {host for host, look in run.with_kubelet.items() if host in steps and build.is_new(steps[host], look)}
    looks = {host: look for host, look in run.with_kubelet.items() if look.machine}
    findings: list[Finding] = []
    for host in sorted(looks.keys() & steps.keys()):
        candidate = machine_checks.Candidate(
            host=host,
            node_name=looks[host].node_name,
            address=looks[host].address,
            machine=_opened(run, host, looks[host]),
            control_plane=host in wanted.control_plane,
            etcd=wanted.etcd_of(host) if host in wanted.etcd else None,
            joins=steps[host].action != phases.INITIALISE,
            is_only=wanted.control_plane == {host},
        )
        check = machine_checks.check_new_node if host in new else machine_checks.check_node
        findings += check(candidate, wanted.version, wanted.needs)
    machines = {host: look.machine for host, look in looks.items()}
    findings += machine_checks.check_distinct(machines) + machine_checks.check_clocks(machines, run.looked_for_seconds)
    return machine_checks.sort_out(findings, new, wanted.needs)


def _firewalls_of_balancers(run: Run) -> Found:
    wanted = run.wanted
    looks = {host: look for host in sorted(wanted.load_balancers & wanted.scope) if (look := run.seen.get(host))}
    findings: list[Finding] = []
    for host, look in looks.items():
        # The rules for IPv6 are not checked.
        peers = [peer for peer in open_firewalls.vrrp_peers(wanted, run.seen, host) if ":" not in peer]
        port = open_firewalls.balancer_port(wanted, host)
        findings += machine_checks.check_load_balancer(host, _opened(run, host, look), port, peers, look.address)
    new = [host for host, look in looks.items() if open_firewalls.is_new_balancer(look)]
    return machine_checks.sort_out(findings, new, wanted.needs)


def _opened(run: Run, host: str, look: Observation) -> machine_checks.Machine:
    """A machine after this run has opened its firewall. The module checks what stays blocked."""
    return {**look.machine, "blocked": []} if host in run.plan.firewalls else look.machine


def _networks(run: Run) -> Found:
    """Compare the cluster's subnets with the networks of hosts. An overlap is an error only on new nodes."""
    wanted, new = (
        run.wanted,
        {host for host in run.doing(phases.INITIALISE, phases.JOIN) if not run.nodes[host].is_reused},
    )
    errors: list[Problem] = []
    warnings: list[Problem] = []
    for host in sorted(new | ((wanted.load_balancers | wanted.etcd) & wanted.scope)):
        look = run.seen[host]
        if look is None:
            continue
        networks = look.machine.get("networks", [])
        if networks is None:
            found, action = "unknown, because the program ip is missing", "Install the package iproute2 (or iproute)."
            problem = Problem(host, "networks", found, "addresses and routes of the host", action, "MissingProgram")
            warnings.append(problem)
        refused, known = subnets.check_host(host, networks or [], wanted.pods, wanted.services)
        (errors if host in new else warnings).extend(refused)
        warnings += known
        if host in new & wanted.control_plane:
            errors += subnets.check_family(host, look.address, wanted.services)
        if host in new:
            refused, known = pod_network.check_configurations(host, wanted.network, look.machine.get("cni", ()))
            errors += refused
            warnings += known
            errors += subnets.check_endpoint(wanted.endpoint, look.endpoint_addresses, wanted.pods, wanted.services)
    return errors, warnings


def _programs(run: Run) -> Found:
    """The installed kubeadm, kubelet and kubectl."""
    version, is_between_versions = run.wanted.version, run.is_between_versions
    errors: list[Problem] = []
    warnings: list[Problem] = []
    for host, step in run.plan.steps.items():
        if host not in run.with_kubelet:
            continue
        look, method = run.with_kubelet[host], run.installation_of(host)
        unit = etcd_hosts.kubelet_unit(look) if step.role == build.ETCD_MEMBER else look.kubelet_unit
        if step.action != phases.NOTHING:
            found = installation.check_new_node(host, method, version, look.programs, unit, look.package_manager)
            is_ours = run.wanted.details.recovers and (look.is_reused or look.is_member)
            errors += [one for one in found if not (is_ours and one.code in ("HeldPackage", "Downgrade"))]
        elif method.method == installation.EXISTING or is_between_versions:
            warnings += installation.check_skew(host, version, look.programs)
        else:
            errors += installation.check_member(host, method, version, look.programs, unit)
    return errors, warnings + installation.check_nodes(version, run.source.nodes)


def _runtimes(run: Run) -> Found:
    """The container runtimes of nodes and etcd members, which this run does not change."""
    warnings: list[Problem] = []
    for host, look in run.with_kubelet.items():
        if host in run.plan.steps and look.is_member:
            wanted = run.wanted.runtime_of(host)
            warnings += runtimes.check_member(host, wanted, look.release_of(wanted), run.wanted.version)
    return [], warnings


def _runtime_files(run: Run) -> Found:
    new = [host for host, look in run.with_kubelet.items() if not look.is_member]
    looks = {host: look for host, look in run.with_kubelet.items() if host in run.plan.steps}
    return machine_checks.sort_out(host_software.missing_runtime_files(looks), new, run.wanted.needs)


def _cordoned(run: Run) -> Found:
    """Nodes that a run has cordoned. It may still work on them."""
    return [], [left_cordoned(name) for name in cordoned(run.source) if name not in run.plan.cordoned]


def _taken_over(run: Run) -> Found:
    """The run has to be able to prepare the nodes that the collection did not create."""
    moved = run.of_kubespray
    errors = kubespray.check(run.wanted, moved, run.source, run.plan.steps)
    joining = run.doing(phases.JOIN, phases.REJOIN)
    errors += kubespray.check_joins(run.wanted, run.nodes, run.source, joining, moves=run.plan.move.runs)
    warnings = run.proxies_of_kubespray[1]
    for host in {*run.plan.taken_over, *kubespray.pending(build.joined(run.plan, run.nodes))}:
        look = run.nodes[host]
        refused, known = installation.check_taken_over(
            host, run.installation_of(host), look.programs, {} if host in moved else look.kubelet_unit
        )
        errors += refused + pod_network.check_taken_over(host, run.wanted.network, look.machine.get("cni", ()))
        warnings += known
    return errors, warnings


def _virtual_ip(run: Run) -> Found:
    placed = virtual_ip_placement.place(run.wanted, run.seen)
    return placed.refusals, placed.warnings


def _dns(run: Run) -> Found:
    return [], cluster_dns.unavailable(run.source.dns) + cluster_dns.crowding(run.source.dns)


def _coredns(run: Run) -> Found:
    if not run.plan.api_host:
        return [], []
    is_new = bool(run.doing(phases.INITIALISE, phases.RESUME))
    return coredns.errors(run.wanted, run.source, is_new=is_new), coredns.postponed(run.wanted, run.source)


def _endpoint_of_one_host(run: Run) -> Found:
    return [], endpoint.of_one_host(run.wanted, run.nodes)


def _port_of_proxies(run: Run) -> Found:
    return node_proxies.port_in_use(run.wanted, run.nodes) if run.wanted.local_proxy else [], []


def _interrupted_packages(run: Run) -> Found:
    """Hosts with an interrupted installation of packages, which the run completes first."""
    found, action = "an interrupted installation of packages", "This run completes it: `dpkg --configure -a`."
    return [], [
        Problem(host, "dpkg", found, "a completed one", action, "InterruptedPackages")
        for host in sorted(run.plan.steps)
        if (look := run.seen[host]) and look.packages_interrupted
    ]


def _expired_keys(run: Run) -> Found:
    """Hosts with expired repository keys, which the run renews before it installs packages."""
    action = "This run downloads it again, and uses it if only its expiry date has changed."
    return [], [
        Problem(host, path, "an expired key", "a valid key", action, "ExpiredKey")
        for host in sorted(run.plan.steps)
        if (look := run.seen[host])
        for path in look.expired_keys
    ]


def _even_number(run: Run) -> Found:
    """With etcd on the control planes, the last of an even number of members does not help."""
    count = len(run.wanted.control_plane)
    if run.wanted.external_etcd or count % 2:
        return [], []
    found = f"{count}, of which {(count - 1) // 2} can fail, as with {count - 1}"
    action = "Add or remove a control plane."
    return [], [Problem(CLUSTER, "control planes", found, "an odd number", action, "EtcdMemberCount")]


# What is reported also if there are no steps.


def _changed_hosts(run: Run) -> Found:
    """If no API server answers, they can be the reason."""
    changed = host_changes.check(run.wanted, run.seen)
    if any(problem.code == certificates.SILENT for problem in run.plan.refusals):
        return changed + host_changes.since_last_run(run.wanted, run.seen), []
    return [], changed


def _expiring_certificates(run: Run) -> Found:
    return [], [*run.expiring]


def _software(run: Run) -> Found:
    missing = host_software.missing_packages(run.wanted.details.packaged_runtimes, run.seen)
    missing += host_software.wrong_architectures(run.wanted, run.seen)
    return missing + host_software.unmanaged_services(run.wanted, run.seen), []


def _downloads(run: Run) -> Found:
    errors, warnings = machine_checks.sort_out(downloads.for_site(run.wanted, run.seen), run.seen, run.wanted.needs)
    return variables.merge(errors, run.wanted.scope), warnings


def _hosts_files(run: Run) -> Found:
    return [], host_software.overwritten_hosts_files(run.wanted.details.hosts_entries, run.seen)


def _inventory(run: Run) -> Found:
    return [], [*run.wanted.details.warnings]


def _fixed_settings(run: Run) -> Found:
    details, recorded = run.wanted.details, run.source.settings
    named = {"clusterName": details.name} if details.name else {}
    configuration = {**details.applied["cluster_configuration"], **named}
    return settings.fixed(details.dns_domain, recorded), settings.unapplied(configuration, recorded)


def _changed_settings(run: Run) -> Found:
    made = run.plan.settings
    changing = {host: run.nodes[host] for host in (*made.control_planes, *made.members)}
    refused = {(problem.host, problem.subject) for problem in made.refusals}
    undone = [
        Finding(FAIL, settings.by_hand(host, one, "This run would undo it."))
        for host, found in made.undone.items()
        for one in found
        if (host, one.setting) not in refused
    ]
    errors, warnings = machine_checks.sort_out(undone, made.undone, run.wanted.needs)
    for host in changing if len(run.wanted.control_plane) == 1 else ():
        action = "The API stops for some seconds if its server or etcd restarts. Workloads continue."
        warnings.append(Problem(host, "other control planes", "none", "two", action, "EtcdVoters"))
    return conflicts.unfinished_ca(changing) + made.refusals + errors, warnings


def _proxy_mode(run: Run) -> Found:
    """What the mode needs is an error only in the run that introduces it."""
    made, present = run.plan.proxy_mode, run.source.settings.get("kube_proxy", "")
    configuration = {} if settings.damage(present) else settings.load(made.configuration or present)
    is_new = bool(run.doing(phases.INITIALISE)) and not run.wanted.skips("addon/kube-proxy")
    if is_new:
        configuration = dict(run.wanted.details.applied["cluster_kube_proxy_configuration"])
    found = [Finding(FAIL, one) for one in proxy_move.unmet(configuration, run.wanted.version, run.nodes)]
    refused = {CLUSTER, *run.nodes} if is_new or made.configuration else ()
    errors, warnings = machine_checks.sort_out(found, refused, run.wanted.needs)
    return errors, [*warnings, *made.warnings()]


def _profile(run: Run) -> Found:
    errors, warnings = profile_steps.check(run.effective, run.plan)
    if run.plan.move.runs and run.plan.move.uncertified and run.plan.settings.kubelets and run.wanted.profile.on:
        # The profile restarts kubelets before the certificates change, and checks them through the endpoint.
        found, action = "also changed settings of kubelets", "Change the endpoint in a run of its own."
        errors.append(Problem(CLUSTER, endpoint_move.SUBJECT, found, "none", action, "ConflictingVariables"))
    return variables.merge(errors, run.wanted.control_plane), warnings


def _drift(run: Run) -> Found:
    """Findings of the health report. They are errors if this run needs what they name."""
    if not run.source.api_answers or run.doing(phases.RESUME):
        return [], []
    state, named = State(run.wanted, run.seen), run.effective.applied["cluster_configuration"]
    checks = [
        drift.stray_manifests,
        restarts.missing_files,
        restarts.configurations,
        drift.config_maps,
        *([] if run.plan.move.runs else [drift.endpoints]),
    ]
    found = health.problems(state, checks, run.wanted.scope)
    changes = any(
        control_plane.differences(named, look.control_plane)
        or control_plane.etcd_differences(named, look.etcd.flags, look.etcd.folder, look.etcd.patched)
        for look in run.nodes.values()
        if look.control_plane
    )

    def is_fatal(problem: Problem) -> bool:
        if problem.code == "MissingConfigMap":
            return bool(build.joining(run.plan) or (changes and problem.subject.endswith(settings.KUBEADM_CONFIG)))
        # A changed flag can be the way to do without a missing file of the user.
        breaks_restarts = problem.code == "StrayManifest" or problem.subject in pki.paths(pki.ALL)
        return breaks_restarts and bool(run.plan.settings.parts(problem.host))

    findings = [Finding(FAIL if is_fatal(problem) else WARN, problem) for problem in found]
    return machine_checks.sort_out(findings, {problem.host for problem in found}, run.wanted.needs)


CONFLICTS: tuple[Check, ...] = (_unusable, _identities, _one_etcd, _one_cluster)
OF_RECORDS: tuple[Check, ...] = (_version, _recorded_etcd, _recorded_subnets, _recorded_network)
OF_MEMBERS: tuple[Check, ...] = (
    _list_of_members,
    _control_plane_files,
    _node_addresses,
    _routes_to_pods,
    _health_of_members,
    _shared_keys,
    _rejoins,
    _endpoint,
    _moved_endpoint,
    _api_host,
    _unlisted_nodes,
)
OF_STEPS: tuple[Check, ...] = (
    _etcd_hosts,
    _external_etcd,
    _machines,
    _firewalls_of_balancers,
    _networks,
    _programs,
    _runtimes,
    _runtime_files,
    _cordoned,
    _taken_over,
    _virtual_ip,
    _dns,
    _coredns,
    _endpoint_of_one_host,
    _port_of_proxies,
    _interrupted_packages,
    _expired_keys,
    _even_number,
)
OF_EVERY_RUN: tuple[Check, ...] = (
    _changed_hosts,
    _expiring_certificates,
    _software,
    _downloads,
    _hosts_files,
    _inventory,
    _fixed_settings,
    _changed_settings,
    _proxy_mode,
    _profile,
    _drift,
)
