# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The errors and warnings of site.yml. Pure.

A check takes a ``Run``, changes nothing, and returns errors and warnings. To add one, write such a function, and name
it in one of the lists at the end. ``site.decide`` runs these lists, and warnings are printed in their order.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, listed
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import external as external_etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import maintenance, membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import quorum
from ansible_collections.kubeadm.ha.plugins.module_utils._helm.preset_objects import POLICIES
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import verdicts
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import control_plane, phases
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.check import SEPARATE_GATEWAY
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import dns as cluster_dns
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import network_policies
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import pod_routes
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._health import checks as health
from ..._health import drift, restarts
from ..._health.finding import State
from ..._input import calico, installation, network_moves, pod_network, runtimes, schedules, subnets, variables
from ..._input.profile_parts import ENCRYPTION
from ..._input.wanted import Wanted
from ..._state import conflicts, etcd_views, node_registration, split_brain
from ..._state.findings import FAIL, WARN, Finding
from ..._state.observation import Observation
from ..._state.unfinished import cordoned, left_cordoned, network_change
from ..._subjects import pools
from ..._subjects.bundle import downloads
from ..._subjects.control_plane import certificates, etcd_hosts, etcd_versions, settings
from ..._subjects.hosts import host_changes, host_software, machine_checks, open_firewalls
from ..._subjects.network import coredns, endpoint, endpoint_move, node_proxies, proxy_move, virtual_ip_placement
from . import build, kubespray, profile_steps
from .effective import Effective

_CODES_OF_VERSIONS = {"KubeadmVersion", "KubeletVersion", "KubectlVersion", "HeldPackage", "Downgrade"}


@dataclass(frozen=True)
class Run:
    """What a check can read: the arguments of ``site.decide``, and the plan so far."""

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
        """Return the nodes and the etcd hosts."""
        etcd = {
            host: observation for host, observation in self.seen.items() if observation and host in self.wanted.etcd
        }
        return self.nodes | etcd

    @cached_property
    def effective(self) -> Effective:
        return Effective(self.wanted, self.seen)

    @property
    def of_kubespray(self) -> dict[str, Observation]:
        """Return the nodes whose kubelets this run moves to kubeadm's files."""
        return kubespray.pending(build.joined(self.plan, self.nodes)) if self.takes_over else {}

    @property
    def proxies_of_kubespray(self) -> tuple[list[str], list[Problem]]:
        nodes = build.joined(self.plan, self.nodes) if self.takes_over else {}
        return kubespray.proxies(self.wanted, nodes, self.source, moves=self.plan.move.runs)

    @property
    def source(self) -> Observation:
        """Return the observation of ``plan.api_host``, or an empty one without such a host."""
        return self.nodes[self.plan.api_host] if self.plan.api_host else Observation("", "")

    @property
    def is_between_versions(self) -> bool:
        """Return whether this repairs a cluster in which only some parts have the inventory's version."""
        if not self.wanted.details.recovers:
            return False
        version_texts = [node["kubelet"] for node in self.source.nodes.values() if "pool" not in node]
        version_texts += [
            observation.programs.get("kubeadm", {}).get("version")
            for observation in self.with_kubelet.values()
            if observation.is_member
        ]
        present = {*map(versions.find, [*version_texts, self.effective.recorded.get("kubernetesVersion")])} - {None}
        return self.wanted.version in present and len(present) > 1

    def doing(self, *actions: str, role: str = "") -> list[str]:
        """Return the hosts whose step is one of these actions, optionally only those with this role."""
        return [host for host, step in self.plan.steps.items() if step.action in actions and role in ("", step.role)]

    def installation_of(self, host: str) -> installation.Installation:
        return self.wanted.installations.get(host, installation.Installation())


ErrorsAndWarnings = tuple[list[Problem], list[Problem]]
Check = Callable[[Run], ErrorsAndWarnings]

# Contradictions between hosts.


def _unusable(run: Run) -> ErrorsAndWarnings:
    return conflicts.unusable(run.wanted, run.seen), []


def _identities(run: Run) -> ErrorsAndWarnings:
    errors = conflicts.duplicates(run.with_kubelet) + conflicts.wrong_addresses(run.wanted, run.nodes)
    return errors + conflicts.renamed(run.nodes) + conflicts.other_runtimes(run.wanted, run.nodes), []


def _one_etcd(run: Run) -> ErrorsAndWarnings:
    split = [] if run.wanted.external_etcd else conflicts.split_etcd(run.nodes, run.wanted.control_plane)
    differing = etcd_views.differing_data(run.with_kubelet)
    return split_brain.problems(run.with_kubelet) or split or differing or conflicts.empty_etcd(run.nodes), []


def _one_cluster(run: Run) -> ErrorsAndWarnings:
    several = conflicts.several_clusters(conflicts.authorities(run.nodes, run.seen), run.nodes)
    return several or conflicts.different_keys(run.nodes, run.wanted.control_plane), []


# What a running cluster has recorded.


def _version(run: Run) -> ErrorsAndWarnings:
    version = f"v{run.wanted.version}"
    if run.is_between_versions:
        recorded = run.effective.recorded.get("kubernetesVersion", version)
        if recorded == version or not build.joining(run.plan):
            return [], []
        expected = f"{recorded}, with which hosts join until the upgrade goes on"
        action = f"Repair the cluster with -e cluster_kubernetes_version={recorded.lstrip('v')}, then run upgrade.yml."
        return [Problem(CLUSTER, "cluster_kubernetes_version", version, expected, action, "FixedSetting")], []
    other_versions = {node["kubelet"] for node in run.source.nodes.values() if node["control_plane"]} - {None, version}
    if not other_versions:
        return [], []
    expected = f"{', '.join(sorted(other_versions))}, as on the control planes"
    action = "To upgrade the cluster, run upgrade.yml. Otherwise set the version of the cluster."
    return [Problem(CLUSTER, "cluster_kubernetes_version", version, expected, action, "FixedSetting")], []


def _recorded_etcd(run: Run) -> ErrorsAndWarnings:
    return etcd_hosts.check_record(run.wanted, run.plan.etcd, run.source.etcd_record), []


def _recorded_subnets(run: Run) -> ErrorsAndWarnings:
    wanted = {constants.POD_SUBNET: run.wanted.pods, constants.SERVICE_SUBNET: run.wanted.services}
    is_changing = network_change(run.source) or any(_recorded_network(run)[0])
    if is_changing and network_moves.is_enlarged(run.source.subnets.get(constants.POD_SUBNET), run.wanted.pods):
        del wanted[constants.POD_SUBNET]  # change_network.yml brings it
    return subnets.check_fixed(wanted, run.source.subnets), []


def _recorded_network(run: Run) -> ErrorsAndWarnings:
    if not run.wanted.network:
        return [], []
    for work in network_change(run.source):
        # A repair leaves both networks as they are.
        return ([], [*work.problems]) if run.wanted.details.recovers else ([*work.problems], [])
    adopts = any(chart.is_network for chart in run.wanted.charts)
    objects = run.source.network.get("objects", ()) if adopts else run.wanted.network_objects
    errors, warnings = pod_network.check_record(run.wanted.network, objects, run.source.network)
    if run.wanted.network == pod_network.CALICO and not adopts:
        has_run = any("calico" in name for name in run.source.machine.get("cni", ()))
        errors += calico.check_running(run.wanted.needs.calico_mode, run.source.network, has_run=has_run)
    if run.wanted.preset(POLICIES):
        return errors, warnings
    return errors, warnings + network_policies.ignored(run.source.network)


# The nodes and members of a running cluster.


def _list_of_members(run: Run) -> ErrorsAndWarnings:
    if run.wanted.external_etcd or run.source.members:
        return [], []
    found = "no answer from this host's member, although its API server answers"
    action = "See the log of etcd on this host."
    if SEPARATE_GATEWAY in run.source.etcd.flags:
        action = f"Remove --{SEPARATE_GATEWAY} from each member. With it, etcd's client port answers only gRPC."
    return [Problem(run.plan.api_host or CLUSTER, "etcd", found, "the list of members", action, "EtcdUnreachable")], []


def _control_plane_files(run: Run) -> ErrorsAndWarnings:
    paths = list(constants.POD_MANIFESTS)
    if not run.wanted.external_etcd:
        paths.append(constants.ETCD_MANIFEST)
    paths += [f"{constants.KUBERNETES}/{conf}.conf" for conf in build.CONFS]
    expected = "all files of a control plane"
    action = "Restore them, unless you removed them on purpose. The host stays a control plane."
    warnings = []
    for host in run.doing(phases.NOTHING, role=build.CONTROL_PLANE):
        if build.is_worker(run.nodes[host], run.source):
            continue
        missing = [path for path in paths if path not in run.nodes[host].files]
        if missing:
            found = f"no {', '.join(missing)}"
            warnings.append(Problem(host, "files of kubeadm", found, expected, action, "MissingFiles"))
    return [], warnings


def _node_addresses(run: Run) -> ErrorsAndWarnings:
    joined, cluster = build.joined(run.plan, run.nodes), run.source.nodes
    errors = node_registration.addresses_in_use({host: run.nodes[host] for host in build.joining(run.plan)}, cluster)
    return errors, node_registration.wrong_addresses(joined, run.nodes, cluster, run.wanted.addresses)[1]


def _routes_to_pods(run: Run) -> ErrorsAndWarnings:
    joined = build.joined(run.plan, run.nodes) if run.wanted.network == pod_network.BRIDGE else {}
    return [], [
        problem
        for host, observation in joined.items()
        for problem in pod_routes.check(host, observation.missing_routes)
    ]


def _health_of_members(run: Run) -> ErrorsAndWarnings:
    """Warn of unhealthy etcd members on control planes. An alarm is an error if hosts have to join."""
    if run.wanted.external_etcd:
        return [], []
    voters = [member for member in run.source.members if not member.learner]
    voters.sort(key=lambda member: (member.name, member.id))
    alarms = conflicts.etcd_alarms(voters)
    action = "See the log of etcd on its host. Until it is healthy, no control plane can join."
    seen_from = f"seen from {run.plan.api_host}"
    without_alarm = [
        replace(member, name=member.name or member.id, error=f"{member.error or 'no answer'}, {seen_from}")
        for member in voters
        if not conflicts.ALARM.search(member.error)
    ]
    unhealthy = [
        replace(problem, host=CLUSTER, subject=f"etcd member {problem.host}", action=action)
        for problem in verdicts.of_members(without_alarm, (member.name for member in without_alarm))
    ]
    if build.joining(run.plan):
        return alarms, unhealthy
    return [], alarms + unhealthy


def _learners(run: Run) -> ErrorsAndWarnings:
    """Check that no learner of another machine keeps the members of control planes from joining."""
    if run.wanted.external_etcd:
        return [], []
    joining = run.doing(phases.JOIN, phases.REJOIN, phases.FINISH, role=build.CONTROL_PLANE)
    own = [build.member_of(run.nodes[host], run.source) for host in joining]
    learners = [member for member in run.source.members if member.learner and member not in own]
    problems = [membership.left_over(learner, CLUSTER) for learner in sorted(learners, key=lambda one: one.id)]
    needs_learner = any(member is None for member in own) or run.doing(phases.REJOIN, role=build.CONTROL_PLANE)
    return (problems, []) if needs_learner else ([], problems)


def _shared_keys(run: Run) -> ErrorsAndWarnings:
    """Check that ``plan.api_host`` has the keys that joining control planes need."""
    if not run.doing(phases.JOIN, phases.REJOIN, role=build.CONTROL_PLANE):
        return [], []
    source, client = run.source, pki.etcd_client_files(run.wanted.foreign_etcd)
    pairs = pki.COMMON if run.wanted.external_etcd and not client else pki.shared_pairs(client)
    present_client_files = set(client) - set(source.external_etcd.missing if source.external_etcd else client)
    problems = pki.missing(pairs, dict.fromkeys({*source.files, *present_client_files})) + conflicts.unfinished_ca(
        {"": source}
    )
    return [replace(problem, host=run.plan.api_host or CLUSTER) for problem in problems], []


def _rejoins(run: Run) -> ErrorsAndWarnings:
    """Check that etcd keeps its quorum. Control planes are reset in parallel, so their members may leave at once."""
    if run.wanted.external_etcd:
        return [], []
    hosts = run.doing(phases.REJOIN, role=build.CONTROL_PLANE)
    members = (build.member_of(run.nodes[host], run.source) for host in hosts)
    leaving = {member.id for member in members if member is not None and not member.learner}
    voters = [member for member in run.source.members if not member.learner]
    staying = [member for member in voters if member.id not in leaving]
    healthy = sum(1 for member in staying if member.healthy)
    # In the worst case the healthy members leave first, while the unhealthy ones still count.
    unhealthy = sum(1 for member in voters if member.id in leaving and not member.healthy)
    needed = quorum(len(staying) + unhealthy)
    if len(leaving) < 2 or healthy >= needed:
        return [], []
    found = f"{healthy} healthy voters while {', '.join(sorted(hosts))} join again"
    action = "Join them one after the other, with --limit."
    return [Problem(CLUSTER, "etcd quorum", found, str(needed), action, "EtcdQuorum")], []


def _endpoint(run: Run) -> ErrorsAndWarnings:
    """Check that the endpoint leads to the cluster."""
    joining = build.joining(run.plan)
    nodes = open_firewalls.not_waiting(run.wanted, run.seen, run.plan.firewalls, run.nodes)
    moving = run.plan.move.nodes if run.plan.move.runs else ()
    errors, warnings = endpoint.without_api_server(run.wanted, nodes, [*joining, *moving])
    warnings += endpoint.left_out(run.wanted, joining)
    unlisted = run.plan.unlisted.keys() - run.wanted.details.dead
    if unlisted and run.wanted.load_balancers & run.wanted.scope:
        warnings.append(endpoint.unlisted(unlisted))
    return errors, warnings


def _moved_endpoint(run: Run) -> ErrorsAndWarnings:
    move, wanted = run.plan.move, run.wanted
    errors, warnings = endpoint_move.left_out(move, wanted, run.effective.absent(), run.source)
    errors += endpoint_move.unconfirmed(move, wanted, build.joining(run.plan))
    return [*errors, *endpoint_move.interruptions(move, wanted, run.seen)], warnings


def _api_host(run: Run) -> ErrorsAndWarnings:
    """Check that the only control plane with an API server is complete, so that other hosts can join it."""
    host = run.plan.api_host or CLUSTER
    if host in run.doing(phases.JOIN, phases.REJOIN):
        found = "an answer from this host only, which has to join again"
        expected = "an answer from another control plane"
        return [Problem(host, "API servers", found, expected, "Start another control plane first.", "NoAPIServer")], []
    unfinished = build.unfinished_init(run.wanted, run.source.node_name, run.source)
    if not unfinished or host in run.wanted.scope:
        return [], []
    found, expected = (
        f"a run that was interrupted before {unfinished}",
        "a complete control plane before other hosts join",
    )
    action = "Include this host in the run, which then completes it."
    return [Problem(host, "kubeadm init", found, expected, action, "InterruptedInit")], []


def _unlisted_nodes(run: Run) -> ErrorsAndWarnings:
    without_pool = {name for name, node in run.source.nodes.items() if "pool" not in node}
    outside = sorted(without_pool - {observation.node_name for observation in run.nodes.values()})
    # A limited run does not check every host, so it cannot determine which nodes are missing from the inventory.
    is_limited = run.wanted.details.dead or not run.wanted.scope >= run.wanted.control_plane | run.wanted.workers
    if not outside or is_limited:
        return [], []
    found = f"{listed(outside)} in the cluster, but not in the inventory"
    action = "They stay in the cluster. To remove them, run remove_node.yml."
    return [], [Problem(CLUSTER, "nodes", found, "all nodes in the inventory", action, "NotInInventory")]


def _pools(run: Run) -> ErrorsAndWarnings:
    """Only pools.yml keeps the addresses of hosts from the pools."""
    unknown = sorted(build.joining(run.plan) - pools.reserved_hosts(run.source))
    if not unknown or not pools.in_cluster(run.source):
        return [], []
    found, expected = f"rules that do not know {listed(unknown)}", "rules for all hosts"
    return [], [Problem(CLUSTER, "pools", found, expected, "Afterwards, run pools.yml.", "Pool")]


# What the steps need.


def _etcd_hosts(run: Run) -> ErrorsAndWarnings:
    """Check the plan for the etcd hosts. During an alarm, members can get a higher quota, but no host can join."""
    members = [
        member for host in run.wanted.etcd if (observation := run.seen.get(host)) for member in observation.members
    ]
    grows = run.plan.etcd.changes or build.joining(run.plan) or run.doing(phases.INITIALISE)
    return run.plan.etcd.refusals + (conflicts.etcd_alarms(members) if grows else []), run.plan.etcd.warnings


def _etcd_image_tags(run: Run) -> ErrorsAndWarnings:
    """Refuse a changed tag that takes etcd hosts on a way that etcd does not support, and that has no way back."""
    observations = {host: run.with_kubelet[host] for host in run.wanted.etcd & run.with_kubelet.keys()}
    members = [member for observation in observations.values() for member in observation.members]
    tags = {host: run.wanted.etcd_of(host).image_tag for host in run.wanted.scope & observations.keys()}
    findings = [Finding(FAIL, problem) for problem in etcd_versions.check_image_tags(tags, members)]
    return machine_checks.sort_out(findings, tags.keys(), run.wanted.needs)


def _external_etcd(run: Run) -> ErrorsAndWarnings:
    """Check the external etcd as the control planes see it."""
    wanted = run.wanted
    views = {host: observation.external_etcd for host, observation in run.nodes.items() if observation.external_etcd}
    if not wanted.foreign_etcd:
        # The etcd hosts are in the inventory, and have their own check. This run creates the clients' files.
        views = {host: replace(view, missing=(), unfit=()) for host, view in views.items() if view.answers}
        errors, warnings = external_etcd.judge(views, wanted.version, endpoints=run.plan.etcd.endpoints)
        return [], errors + warnings
    errors, warnings = external_etcd.judge(
        views,
        wanted.version,
        endpoints=wanted.foreign_etcd["endpoints"],
        new=run.doing(phases.INITIALISE, phases.JOIN, phases.REJOIN, role=build.CONTROL_PLANE),
        begins=bool(run.doing(phases.INITIALISE)),
    )
    if run.source.etcd_record:
        errors += external_etcd.check_record(wanted.foreign_etcd, run.source.etcd_record)
    return errors, warnings


def _machines(run: Run) -> ErrorsAndWarnings:
    """Check the requirements for machines. A problem is an error on new hosts, and a warning on others."""
    wanted, steps = run.wanted, run.plan.steps
    new = {
        host
        for host, observation in run.with_kubelet.items()
        if host in steps and build.is_new(steps[host], observation)
    }
    observations = {host: observation for host, observation in run.with_kubelet.items() if observation.machine}
    findings: list[Finding] = []
    for host in sorted(observations.keys() & steps.keys()):
        candidate = machine_checks.Candidate(
            host=host,
            node_name=observations[host].node_name,
            address=observations[host].address,
            machine=_machine_with_open_firewall(run, host, observations[host]),
            control_plane=host in wanted.control_plane,
            etcd=wanted.etcd_of(host) if host in wanted.etcd else None,
            joins=steps[host].action != phases.INITIALISE,
            is_only=wanted.control_plane == {host},
        )
        check = machine_checks.check_new_node if host in new else machine_checks.check_node
        findings += check(candidate, wanted.version, wanted.needs)
    machines = {host: observation.machine for host, observation in observations.items()}
    findings += machine_checks.check_distinct(machines) + machine_checks.check_clocks(machines, run.looked_for_seconds)
    return machine_checks.sort_out(findings, new, wanted.needs)


def _firewalls_of_balancers(run: Run) -> ErrorsAndWarnings:
    wanted = run.wanted
    balancers = {
        host: observation
        for host in sorted(wanted.load_balancers & wanted.scope)
        if (observation := run.seen.get(host))
    }
    findings: list[Finding] = []
    for host, observation in balancers.items():
        # The rules for IPv6 are not checked.
        peers = [peer for peer in open_firewalls.vrrp_peers(wanted, run.seen, host) if ":" not in peer]
        port = open_firewalls.balancer_port(wanted, host)
        findings += machine_checks.check_load_balancer(
            host, _machine_with_open_firewall(run, host, observation), port, peers, observation.address
        )
    new = [host for host, observation in balancers.items() if open_firewalls.is_new_balancer(observation)]
    return machine_checks.sort_out(findings, new, wanted.needs)


def _machine_with_open_firewall(run: Run, host: str, observation: Observation) -> machine_checks.Machine:
    """Return a machine as it is after this run has opened its firewall. The module checks what stays blocked."""
    return {**observation.machine, "blocked": []} if host in run.plan.firewalls else observation.machine


def _networks(run: Run) -> ErrorsAndWarnings:
    """Compare the cluster's subnets with the networks of hosts. An overlap is an error only on new nodes."""
    wanted = run.wanted
    new = {host for host in run.doing(phases.INITIALISE, phases.JOIN) if not run.nodes[host].is_reused}
    errors: list[Problem] = []
    warnings: list[Problem] = []
    for host in sorted(new | ((wanted.load_balancers | wanted.etcd) & wanted.scope)):
        observation = run.seen[host]
        if observation is None:
            continue
        networks = observation.machine.get("networks", [])
        if networks is None:
            found, action = (
                "no information, because the program ip is missing",
                "Install the package iproute2 (or iproute).",
            )
            problem = Problem(host, "networks", found, "addresses and routes of the host", action, "MissingProgram")
            warnings.append(problem)
        host_errors, host_warnings = subnets.check_host(host, networks or [], wanted.pods, wanted.services)
        if host in new:
            errors += host_errors
        else:
            warnings += host_errors
        warnings += host_warnings
        if host in new & wanted.control_plane:
            errors += subnets.check_family(host, observation.address, wanted.services)
        if host in new:
            host_errors, host_warnings = pod_network.check_configurations(
                host, wanted.network, observation.machine.get("cni", ())
            )
            errors += host_errors
            warnings += host_warnings
            errors += subnets.check_endpoint(
                wanted.endpoint, observation.endpoint_addresses, wanted.pods, wanted.services
            )
    return errors, warnings


def _programs(run: Run) -> ErrorsAndWarnings:
    """Check the installed kubeadm, kubelet and kubectl."""
    version, is_between_versions = run.wanted.version, run.is_between_versions
    errors: list[Problem] = []
    warnings: list[Problem] = []
    for host, step in run.plan.steps.items():
        if host not in run.with_kubelet:
            continue
        observation, method = run.with_kubelet[host], run.installation_of(host)
        unit = etcd_hosts.kubelet_unit(observation) if step.role == build.ETCD_MEMBER else observation.kubelet_unit
        if step.action != phases.NOTHING:
            problems = installation.check_new_node(
                host, method, version, observation.programs, unit, observation.package_manager
            )
            is_ours = run.wanted.details.recovers and (observation.is_reused or observation.is_member)
            errors += [
                problem for problem in problems if not (is_ours and problem.code in ("HeldPackage", "Downgrade"))
            ]
        elif method.method == installation.EXISTING or is_between_versions:
            warnings += installation.check_skew(host, version, observation.programs)
        else:
            errors += installation.check_member(host, method, version, observation.programs, unit)
    warnings += installation.check_nodes(version, run.source.nodes)
    if run.source.api_answers and _version(run)[0]:
        return _without_versions(errors), _without_versions(warnings)
    return errors, warnings


def _without_versions(problems: Sequence[Problem]) -> list[Problem]:
    """Leave out what follows for each host if the inventory has another version than the cluster."""
    return [problem for problem in problems if problem.code not in _CODES_OF_VERSIONS]


def _runtimes(run: Run) -> ErrorsAndWarnings:
    """Warn about the container runtimes of nodes and etcd members, which this run does not change."""
    warnings: list[Problem] = []
    for host, observation in run.with_kubelet.items():
        if host in run.plan.steps and observation.is_member:
            wanted = run.wanted.runtime_of(host)
            warnings += runtimes.check_member(host, wanted, observation.release_of(wanted), run.wanted.version)
    return [], warnings


def _runtime_files(run: Run) -> ErrorsAndWarnings:
    new = [host for host, observation in run.with_kubelet.items() if not observation.is_member]
    observations = {host: observation for host, observation in run.with_kubelet.items() if host in run.plan.steps}
    return machine_checks.sort_out(host_software.missing_runtime_files(observations), new, run.wanted.needs)


def _old_mirrors(run: Run) -> ErrorsAndWarnings:
    findings = [
        finding
        for host, observation in run.with_kubelet.items()
        if host in run.plan.steps
        for finding in host_software.old_mirrors(host, run.wanted.runtime_of(host), observation)
    ]
    errors = [finding.problem for finding in findings if finding.status == FAIL]
    return errors, [finding.problem for finding in findings if finding.status == WARN]


def _cordoned(run: Run) -> ErrorsAndWarnings:
    """Warn of nodes that a run has cordoned. It may still work on them."""
    return [], [left_cordoned(name) for name in cordoned(run.source) if name not in run.plan.cordoned]


def _taken_over(run: Run) -> ErrorsAndWarnings:
    """Check that the run can prepare the nodes that the collection did not create."""
    moved = run.of_kubespray
    errors = kubespray.check(run.wanted, moved, run.source, run.plan.steps)
    joining = run.doing(phases.JOIN, phases.REJOIN)
    errors += kubespray.check_joins(run.wanted, run.nodes, run.source, joining, moves=run.plan.move.runs)
    warnings = run.proxies_of_kubespray[1]
    for host in {*run.plan.taken_over, *kubespray.pending(build.joined(run.plan, run.nodes))}:
        observation = run.nodes[host]
        host_errors, host_warnings = installation.check_taken_over(
            host, run.installation_of(host), observation.programs, {} if host in moved else observation.kubelet_unit
        )
        errors += host_errors + pod_network.check_taken_over(
            host, run.wanted.network, observation.machine.get("cni", ())
        )
        warnings += host_warnings
    return errors, warnings


def _virtual_ip(run: Run) -> ErrorsAndWarnings:
    placement = virtual_ip_placement.place(run.wanted, run.seen)
    return placement.refusals, placement.warnings


def _dns(run: Run) -> ErrorsAndWarnings:
    dns = run.source.dns
    # The warnings return at the end of the run, when a step has already moved the pod.
    return [], cluster_dns.unavailable(dns) + ([] if dns.get("movable") else cluster_dns.crowding(dns))


def _coredns(run: Run) -> ErrorsAndWarnings:
    if not run.plan.api_host:
        return [], []
    is_new = bool(run.doing(phases.INITIALISE, phases.RESUME))
    if is_new and run.wanted.details.recovers:
        return [], []  # a restore compares CoreDNS in its second plan, when the API answers
    return coredns.errors(run.wanted, run.source, is_new=is_new), coredns.postponed(run.wanted, run.source)


def _endpoint_of_one_host(run: Run) -> ErrorsAndWarnings:
    return [], endpoint.of_one_host(run.wanted, run.nodes)


def _port_of_proxies(run: Run) -> ErrorsAndWarnings:
    if not run.wanted.local_proxy:
        return [], []
    return node_proxies.port_in_use(run.wanted, run.nodes), []


def _interrupted_packages(run: Run) -> ErrorsAndWarnings:
    """Warn of an interrupted installation of packages, which the run completes first."""
    found, action = "an interrupted installation of packages", "This run completes it: `dpkg --configure -a`."
    return [], [
        Problem(host, "dpkg", found, "a completed one", action, "InterruptedPackages")
        for host in sorted(run.plan.steps)
        if (observation := run.seen[host]) and observation.packages_interrupted
    ]


def _expired_keys(run: Run) -> ErrorsAndWarnings:
    """Warn of expired repository keys, which the run renews before it installs packages."""
    action = "This run downloads it again, and uses it if only its expiry date has changed."
    return [], [
        Problem(host, path, "an expired key", "a valid key", action, "ExpiredKey")
        for host in sorted(run.plan.steps)
        if (observation := run.seen[host])
        for path in observation.expired_keys
    ]


def _has_dead_control_plane(run: Run) -> bool:
    return any(
        observation.nodes.get(name, {}).get("control_plane")
        for observation in run.nodes.values()
        for name in run.wanted.details.dead
    )


def _even_number(run: Run) -> ErrorsAndWarnings:
    """Warn of an even number of control planes with etcd, because the last member does not help."""
    count = len(run.wanted.control_plane)
    # A dead host is no choice of the user, and has its own message.
    if run.wanted.external_etcd or count % 2 or _has_dead_control_plane(run):
        return [], []
    found = f"{count}, of which {(count - 1) // 2} can fail, as with {count - 1}"
    action = "Add or remove a control plane."
    return [], [Problem(CLUSTER, "control planes", found, "an odd number", action, "EtcdMemberCount")]


# What is reported also if there are no steps.


def _changed_hosts(run: Run) -> ErrorsAndWarnings:
    """Warn of changes on the hosts. If no API server answers, they can be the reason, and are errors."""
    changed = host_changes.check(run.wanted, run.seen)
    if any(problem.code == certificates.SILENT for problem in run.plan.refusals):
        return changed + host_changes.since_last_run(run.wanted, run.seen), []
    return [], changed


def _expiring_certificates(run: Run) -> ErrorsAndWarnings:
    return [], [*run.expiring]


def _software(run: Run) -> ErrorsAndWarnings:
    missing = host_software.missing_packages(run.wanted.details.packaged_runtimes, run.seen)
    missing += host_software.wrong_architectures(run.wanted, run.seen)
    return missing + host_software.unmanaged_services(run.wanted, run.seen), []


def _downloads(run: Run) -> ErrorsAndWarnings:
    errors, warnings = machine_checks.sort_out(downloads.for_site(run.wanted, run.seen), run.seen, run.wanted.needs)
    return variables.merge(errors, run.wanted.scope), warnings


def _hosts_files(run: Run) -> ErrorsAndWarnings:
    return [], host_software.overwritten_hosts_files(run.wanted.details.hosts_entries, run.seen)


def _inventory(run: Run) -> ErrorsAndWarnings:
    answers = [observation.schedules for observation in run.seen.values() if observation]
    return [], [*run.wanted.details.warnings, *schedules.warnings(answers)]


def _fixed_settings(run: Run) -> ErrorsAndWarnings:
    details, recorded = run.wanted.details, run.source.settings
    named = {"clusterName": details.name or None, "imageRepository": details.image_repository or None}
    configuration = {**details.applied["cluster_configuration"], **named}
    return settings.fixed(details.dns_domain, recorded), settings.unapplied(configuration, recorded)


def _changed_settings(run: Run) -> ErrorsAndWarnings:
    decision = run.plan.settings
    changing = {host: run.nodes[host] for host in (*decision.control_planes, *decision.members)}
    refused = {(problem.host, problem.subject) for problem in decision.refusals}
    undone = [
        Finding(FAIL, settings.by_hand(host, change, "This run would undo it."))
        for host, changes in decision.undone.items()
        for change in changes
        if (host, change.setting) not in refused
    ]
    errors, warnings = machine_checks.sort_out(undone, decision.undone, run.wanted.needs)
    if len(run.wanted.control_plane) == 1:
        action = "The API stops for some seconds if its server or etcd restarts. Workloads continue."
        warnings += [Problem(host, "other control planes", "none", "two", action, "EtcdVoters") for host in changing]
    return conflicts.unfinished_ca(changing) + decision.refusals + errors, warnings


def _restarts_of_members(run: Run) -> ErrorsAndWarnings:
    """Warn if the guard of the quorum would stop the run. It decides later, so a member can still recover in time."""
    if broken := etcd_views.broken_links(run.with_kubelet, run.plan.settings.members):
        return broken, []
    members = maintenance.despite_alarm(list(run.source.members))
    blocked = [
        host
        for host in run.plan.settings.members
        if membership.restart_problem(run.nodes[host].etcd.flags.get("name", ""), members, unavoidable=True)
    ]
    if not blocked:
        return [], []
    unhealthy = sorted(member.name or member.id for member in members if not member.healthy)
    found = f"no quorum without the member that restarts (unhealthy: {listed(unhealthy)})"
    action = "The run will stop before this restart. Repair these members first, for example with recover.yml."
    return [], [Problem(listed(blocked), "changed settings of etcd", found, "a quorum", action, "EtcdQuorum")]


def _proxy_mode(run: Run) -> ErrorsAndWarnings:
    """Check what the mode of kube-proxy needs. That is an error only in the run that introduces the mode."""
    mode_change, present = run.plan.proxy_mode, run.source.settings.get("kube_proxy", "")
    configuration = {} if settings.damage(present) else settings.load(mode_change.configuration or present)
    is_new = bool(run.doing(phases.INITIALISE)) and not run.wanted.skips("addon/kube-proxy")
    if is_new:
        configuration = dict(run.wanted.details.applied["cluster_kube_proxy_configuration"])
    findings = [Finding(FAIL, problem) for problem in proxy_move.unmet(configuration, run.wanted.version, run.nodes)]
    fatal_hosts = {CLUSTER, *run.nodes} if is_new or mode_change.configuration else ()
    errors, warnings = machine_checks.sort_out(findings, fatal_hosts, run.wanted.needs)
    return errors, [*warnings, *mode_change.warnings()]


def _profile(run: Run) -> ErrorsAndWarnings:
    errors, warnings = profile_steps.check(run.effective, run.plan)
    has_parts = run.wanted.profile.on.keys() - {ENCRYPTION}
    if run.plan.move.runs and run.plan.move.uncertified and run.plan.settings.kubelets and has_parts:
        # The profile restarts kubelets before the certificates change, and checks them through the endpoint.
        found, action = "changed settings of kubelets in the same run", "Change the endpoint in a run of its own."
        errors.append(Problem(CLUSTER, endpoint_move.SUBJECT, found, "none", action, "ConflictingVariables"))
    return variables.merge(errors, run.wanted.control_plane), warnings


def _drift(run: Run) -> ErrorsAndWarnings:
    """Report findings of the health report. They are errors if this run needs what they name."""
    if not run.source.api_answers or run.doing(phases.RESUME):
        return [], []
    state, configuration = State(run.wanted, run.seen), run.effective.applied["cluster_configuration"]
    checks = [
        drift.stray_manifests,
        restarts.missing_files,
        restarts.configurations,
        drift.config_maps,
        *([] if run.plan.move.runs else [drift.endpoints]),
    ]
    problems = health.problems(state, checks, run.wanted.scope)
    has_changed_flags = any(
        control_plane.differences(configuration, observation.control_plane)
        or control_plane.etcd_differences(
            configuration, observation.etcd.flags, observation.etcd.folder, observation.etcd.patched
        )
        for observation in run.nodes.values()
        if observation.control_plane
    )

    def is_fatal(problem: Problem) -> bool:
        if problem.code == "MissingConfigMap":
            return bool(
                build.joining(run.plan) or (has_changed_flags and problem.subject.endswith(settings.KUBEADM_CONFIG))
            )
        # A changed flag can be the way to do without a missing file of the user.
        breaks_restarts = problem.code == "StrayManifest" or problem.subject in pki.paths(pki.ALL)
        return breaks_restarts and bool(run.plan.settings.parts(problem.host))

    findings = [Finding(FAIL if is_fatal(problem) else WARN, problem) for problem in problems]
    return machine_checks.sort_out(findings, {problem.host for problem in problems}, run.wanted.needs)


# These run first. After an error in them, no steps are planned.
CONFLICTS: tuple[Check, ...] = (_unusable, _identities, _one_etcd, _one_cluster)
# These run if an API server answers, and compare the inventory with what the cluster has recorded.
OF_RECORDS: tuple[Check, ...] = (_version, _recorded_etcd, _recorded_subnets, _recorded_network)
# These run if an API server answers, and the cluster has the inventory's topology of etcd.
OF_MEMBERS: tuple[Check, ...] = (
    _list_of_members,
    _control_plane_files,
    _node_addresses,
    _routes_to_pods,
    _health_of_members,
    _learners,
    _shared_keys,
    _rejoins,
    _endpoint,
    _moved_endpoint,
    _api_host,
    _unlisted_nodes,
    _pools,
)
# These run whenever steps are planned, also for a new cluster. Most checks of a host belong here.
OF_STEPS: tuple[Check, ...] = (
    _etcd_hosts,
    _etcd_image_tags,
    _external_etcd,
    _machines,
    _firewalls_of_balancers,
    _networks,
    _programs,
    _runtimes,
    _runtime_files,
    _old_mirrors,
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
# These run last, also after errors.
OF_EVERY_RUN: tuple[Check, ...] = (
    _changed_hosts,
    _expiring_certificates,
    _software,
    _downloads,
    _hosts_files,
    _inventory,
    _fixed_settings,
    _changed_settings,
    _restarts_of_members,
    _proxy_mode,
    _profile,
    _drift,
)
