# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out in which condition a cluster is, and what can be done with its present files. Pure.

``diagnose`` tries one reason at a time, the gravest first, and ``recover`` plans the actions for it. A restore that is
planned here replaces etcd's data in place. ``diagnosis`` decides whether the control planes are built again instead.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import cached_property

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import agreement
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member

from ..._health import checks
from ..._health.finding import State
from ..._input.wanted import Wanted
from ..._state import conflicts, etcd_views, split_brain
from ..._state.findings import PASS, Finding
from ..._state.observation import Observation
from ..._subjects.control_plane import etcd_hosts, settings
from ..._subjects.hosts import host_changes
from ..site import build
from . import recover, repairs
from .recover import Ask, Examination, Recovery

AllHosts = Mapping[str, Observation | None]
"""The observations by host. None is a host that did not answer."""


class _Cluster:
    """The facts from which the condition of a cluster follows.

    Attributes:
        nodes: the control planes and workers that answer.
        member_hosts: the hosts that answer, and that have an etcd member by the inventory.
        lone_members: the hosts whose member has begun a cluster of its own.
        outvoted: the hosts whose member has other data than the majority.
        api_host: a control plane whose API server shows the cluster.
        etcd_host: a host whose member has a quorum.
    """

    def __init__(self, wanted: Wanted, all_hosts: AllHosts) -> None:
        self.wanted = wanted
        self.nodes = build.nodes_of(wanted, all_hosts)
        self.member_hosts: dict[str, Observation] = {
            host: observation for host in recover.member_hosts(wanted) if (observation := all_hosts.get(host))
        }
        self.authorities = conflicts.authorities(self.nodes, all_hosts)
        self.lone_members = conflicts.lone_members(self.member_hosts)
        self.outvoted = etcd_views.outvoted_hosts(self.member_hosts)
        self._with_other_data = self.lone_members | self.outvoted
        self.api_host = build.choose_api_host(self.nodes, wanted.control_plane - self._with_other_data)
        with_quorum = etcd_hosts.with_quorum(self.member_hosts)
        self.etcd_host = next((host for host in with_quorum if host not in self._with_other_data), None)

    @property
    def members(self) -> tuple[Member, ...]:
        return self.member_hosts[self.etcd_host].members if self.etcd_host else ()

    @cached_property
    def has_lost_quorum(self) -> bool:
        return not self.etcd_host and any(map(etcd_hosts.was_formed, self.member_hosts.values()))

    @property
    def is_down(self) -> bool:
        return self.has_lost_quorum or not self.api_host

    @property
    def is_stuck_between_two_cas(self) -> bool:
        """Whether certificates.yml was interrupted, and lacks an API server to continue. All hosts trust both CAs."""
        return self.has_lost_quorum and len(self.authorities) == 2 and bool(conflicts.unfinished_ca(self.nodes))

    @property
    def ca(self) -> str | None:
        if self.is_stuck_between_two_cas:
            control_planes = sorted(self.wanted.control_plane & self.nodes.keys())
            return self.nodes[control_planes[0]].ca if control_planes else None
        return next(iter(self.authorities)) if len(self.authorities) == 1 else None

    @property
    def has_outvoted_etcd_hosts(self) -> bool:
        return bool(self.wanted.external_etcd and self.outvoted and self.etcd_host)

    @property
    def hosts_with_empty_api(self) -> list[str]:
        """The control planes whose API server runs, but has none of kubeadm's objects."""
        hosts = {host for host, node in self.nodes.items() if node.api_emptied}
        return sorted(hosts - self._with_other_data)


def diagnose(
    wanted: Wanted,
    all_hosts: AllHosts,
    options: Ask,
    looked_for_seconds: float = 0.0,
    *,
    expired: Sequence[Problem] = (),
    expiring: Sequence[Problem] = (),
) -> Recovery:
    """Find the problems of a cluster, and plan the actions against them.

    Args:
        wanted: the state that the user wants, with all hosts of the inventory in its scope.
        all_hosts: the state of these hosts.
        options: the user's variables, such as ``recover_confirm``.
        looked_for_seconds: see ``site.make``.
        expired: certificates, see ``certificates.check``. site.yml refuses to run with them.
        expiring: the warnings of that check.
    """
    cluster = _Cluster(wanted, all_hosts)
    recovery = Recovery(api_host=cluster.api_host, etcd_host=cluster.etcd_host, ca=cluster.ca)
    recovery.findings = _health_findings(wanted, all_hosts, looked_for_seconds)
    # A restore has no preview of site.yml. With these flags, it would fail before the hosts join.
    recovery.refusals += settings.rejected_flags(wanted.version, filter(None, all_hosts.values()))
    examination = Examination(wanted, all_hosts, options, recovery, cluster.lone_members, cluster.outvoted)
    recover.check_ca_rotation(examination)

    # Nothing else can be judged until the hosts agree on which cluster they are.
    if disagreements := _disagreements(cluster, options):
        recovery.refusals += disagreements
        return recovery
    if cluster.has_outvoted_etcd_hosts:
        recover.replace_external_members(examination, cluster.members)
        return recovery

    if cluster.api_host and not cluster.is_down:
        recovery.small = repairs.decide(wanted, all_hosts, cluster.api_host)
    expired = [problem for problem in expired if not recovery.small.covers(problem)]
    server_problems = _report_host_problems(cluster, examination, expired, looked_for_seconds)

    if cluster.is_down and server_problems and not options.confirm:
        # Without these problems, etcd and the API servers may start again. Then nothing has to be restored.
        recovery.refusals += server_problems
    elif cluster.has_lost_quorum:
        recover.restore_quorum(examination)
    elif cluster.hosts_with_empty_api:
        recover.restore_empty_etcd(examination, cluster.hosts_with_empty_api)
    elif _confirms_earlier_state(cluster, recovery, options):
        recover.go_back(examination, cluster.members, expired)
    elif not cluster.api_host:
        _without_api_server(cluster, examination)
    else:
        examination.nodes, examination.members = cluster.nodes[cluster.api_host].nodes, cluster.members
        recover.repair(examination, looked_for_seconds, expired, expiring)
    return recovery


def _health_findings(wanted: Wanted, all_hosts: AllHosts, looked_for_seconds: float) -> list[Finding]:
    if not any(observation and observation.health for observation in all_hosts.values()):
        return []
    findings = checks.run(State(wanted, all_hosts, looked_for_seconds))
    return [finding for finding in findings if finding.status != PASS]


def _disagreements(cluster: _Cluster, options: Ask) -> list[Problem]:
    """Return the first reason why the hosts are not one cluster with one set of data."""
    several_clusters = conflicts.several_clusters(cluster.authorities, cluster.nodes)
    if several_clusters and not cluster.is_stuck_between_two_cas:
        return list(several_clusters)
    # A restore that builds the control planes again chooses between etcd clusters itself.
    if not options.rebuilds and (several_etcds := split_brain.problems(cluster.nodes | cluster.member_hosts)):
        action = "Switch off the hosts whose data you do not want, and run again. Reset them before they return."
        return [
            replace(problem, action=action) if problem.code == "EtcdClusterMismatch" else problem
            for problem in several_etcds
        ]
    if agreement.is_undecided(etcd_views.members(cluster.member_hosts)):
        return list(etcd_views.differing_data(cluster.member_hosts))
    return []


def _report_host_problems(
    cluster: _Cluster, examination: Examination, expired: Sequence[Problem], looked_for_seconds: float
) -> list[Problem]:
    """Report what a person has to mend on the hosts. Return the part that can keep etcd or an API server down."""
    wanted, all_hosts, small_repairs = examination.wanted, examination.seen, examination.made.small
    changes = [problem for problem in host_changes.check(wanted, all_hosts) if not small_repairs.covers(problem)]
    problems = [*expired, *changes]
    suspects = host_changes.since_last_run(wanted, all_hosts) if cluster.is_down else []
    recover.check_machines(examination, looked_for_seconds, problems + suspects)
    return [problem for problem in problems if problem.host in wanted.control_plane | wanted.etcd]


def _confirms_earlier_state(cluster: _Cluster, recovery: Recovery, options: Ask) -> bool:
    """Return whether the user overwrites a working etcd. That needs its ID, which each restore changes."""
    if not options.snapshot or not cluster.etcd_host:
        return False
    return options.confirm == split_brain.confirmation(recovery.cluster_id, cluster.member_hosts[cluster.etcd_host])


def _without_api_server(cluster: _Cluster, examination: Examination) -> None:
    refusals = examination.made.refusals
    if any(node.api_forbids for node in cluster.nodes.values()):
        refusals.append(build.without_permissions(cluster.wanted, cluster.nodes))
    elif not recover.resume_restore(examination):
        refusals.append(recover.no_api_server(examination))
