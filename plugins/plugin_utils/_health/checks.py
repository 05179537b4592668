# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The list of all health checks, and the selections that operations run before their first change. Pure.

To add a check:

1. If it needs a new fact, collect that in ``module_utils/_inspection``: in ``host.py`` for a fact of a host, and in
   ``cluster.py`` for one from the API. A check contacts nothing. It only reads a ``finding.State``.
2. Write a function with the decorator ``finding.check``, whose docstring has an example. Put it into the module for
   its subject:

   - ``liveness``: hosts, programs, nodes and critical pods run.
   - ``connectivity``: pods can be created and evicted, and requests pass through the networks.
   - ``pod_checks``, ``pod_networks``: why pods do not start or do not reach each other.
   - ``capacity``: what is left of etcd's quorum, of space, and of the lifetime of certificates; also clocks.
   - ``etcd_members``: whether the members of etcd have the same data, and reach each other.
   - ``drift``: what differs from the manifests and from kubeadm's configuration.
   - ``restarts``, ``next_upgrade``: what works now, but would fail after a restart or an upgrade.
   - ``security``: the security profile, the files of the control planes, and encryption at rest.
   - ``charts``, ``preset_checks``, ``manifests``, ``coredns``, ``certificate_timer``: add-ons and timers.
3. Add it to ``ALL``. If only some clusters need it, add it to ``_checks_for`` instead.
4. Declare a new code in _input/declared/messages, and add a case to this file's unit tests, test_checks.py.

``report`` turns the findings into health.json, and ``formats`` prints that. ``_operations/health`` adds
the findings that need more than a ``State``, such as those of ``backups``.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from .._state import etcd_views, unfinished
from . import (
    capacity,
    certificate_timer,
    charts,
    connectivity,
    coredns,
    drift,
    etcd_members,
    liveness,
    manifests,
    next_upgrade,
    pod_checks,
    pod_networks,
    preset_checks,
    restarts,
    security,
    standby,
)
from .finding import FAIL, WARN, Check, Finding, NotObserved, State
from .restart_advice import without_harm

ALL: Sequence[Check] = (
    liveness.hosts,
    liveness.work,
    liveness.api_servers,
    liveness.programs,
    liveness.settings,
    liveness.leaders,
    liveness.nodes,
    liveness.pods,
    liveness.kube_proxy,
    liveness.cluster_dns,
    liveness.dns_service,
    liveness.aggregated_apis,
    charts.releases,
    manifests.applied,
    connectivity.new_pods,
    connectivity.webhooks,
    connectivity.budgets,
    connectivity.endpoint,
    connectivity.open_ports,
    connectivity.services,
    connectivity.routes,
    connectivity.pod_network,
    connectivity.dns_lookups,
    connectivity.cni_plugins,
    connectivity.kubelets,
    pod_checks.pods,
    pod_networks.pod_addresses,
    pod_checks.node_resources,
    pod_checks.pod_limits,
    pod_checks.mtu,
    pod_checks.token_keys,
    capacity.zones,
    capacity.etcd,
    etcd_members.data,
    etcd_members.connections,
    etcd_members.protection,
    capacity.etcd_space,
    capacity.load_balancers,
    capacity.certificates,
    capacity.certificate_requests,
    capacity.disks_clocks_and_reboots,
    capacity.skew,
    drift.stray_manifests,
    drift.processes,
    drift.changed_by_hand,
    drift.kubelets_by_hand,
    drift.missing_settings,
    drift.config_maps,
    drift.mounted_config_maps,
    drift.role_labels,
    drift.endpoints,
    drift.kubeconfigs,
    drift.cgroup_drivers,
    *restarts.HOST_CHECKS,
    restarts.next_start,
    restarts.permissions,
    next_upgrade.rewritten,
    next_upgrade.removed_apis,
    security.parts,
    security.hosts,
    security.files,
    security.encryption,
)


def run(state: State, checks: Iterable[Check] | None = None) -> list[Finding]:
    """Return the findings of these checks, or of all that concern the inventory. The worst come first."""
    if checks is None:
        checks = _checks_for(state)
    if state.wanted.foreign_etcd:
        # The members of an etcd outside of the inventory are not asked for their sizes.
        checks = [check for check in checks if check is not capacity.etcd_space]
    findings = without_harm({finding for check in checks for finding in check(state)})
    return sorted(findings, key=lambda finding: finding.order)


def _checks_for(state: State) -> list[Check]:
    """Return ``ALL``, and the checks of the optional parts that this cluster has."""
    checks = list(ALL)
    checks += [check for check, preset in preset_checks.PRESETS.items() if state.wanted.preset(preset)]
    if state.wanted.coredns:
        checks.append(coredns.settings)
    if state.control_planes and state.api.settings.get("proxy_waiting"):
        checks.append(drift.proxy_mode)
    if certificate_timer.is_used(state):
        checks.append(certificate_timer.timers)
    if pod_networks.networks(state):
        checks += pod_networks.ALL
    return checks


def problems(state: State, checks: Iterable[Check], hosts: Collection[str]) -> list[Problem]:
    """Return the errors and warnings of these checks that concern these hosts or the whole cluster."""
    all_problems = (finding.problem for finding in run(state, checks) if finding.status in (FAIL, WARN))
    return [problem for problem in all_problems if problem.host == CLUSTER or problem.host in hosts]


def before_drains(state: State, nodes: Collection[str]) -> list[Finding]:
    """Return the reasons why pods cannot leave these nodes, or cannot start again."""
    findings: list[Finding] = []
    if nodes:
        try:
            findings += connectivity.new_pods.function(state)
            findings += connectivity.waiting_budgets(state, nodes)
            findings += drift.mounted_config_maps.function(state)
            findings += restarts.permissions.function(state)
        except NotObserved:  # the run finds out itself, when it waits for the evicted pods
            return []
    if unfinished.cordoned(state.api):
        # The missing pods may need the node that an interrupted run has left cordoned. This run uncordons it.
        return [Finding(WARN, finding.problem) for finding in findings]
    return findings


def before_restarts(state: State, hosts: Collection[str], *, system_pods: bool) -> list[Finding]:
    """Return the reasons why the static pods of these hosts cannot restart one after the other.

    Args:
        system_pods: the run also replaces the pods of kube-system.
    """
    findings = run(
        state, [liveness.programs, drift.stray_manifests, drift.processes, capacity.etcd, restarts.missing_files]
    )
    obstacles = [finding for finding in findings if finding.problem.host in hosts and finding.status in (FAIL, WARN)]
    # A member on any other host also keeps the others from restarting.
    obstacles += [
        finding
        for finding in findings
        if finding.problem.code == "EtcdMemberUnhealthy" and finding.problem.host not in hosts
    ]
    of_etcd = etcd_views.differing_data(state.answered) + etcd_views.broken_links(state.answered, hosts)
    obstacles += [Finding(FAIL, problem) for problem in of_etcd]
    # A renewal is also the repair of a kube-vip whose certificate has expired.
    obstacles += [Finding(WARN, finding.problem) for finding in standby.before_api_server_restarts(state, hosts)]
    # The kubelet is restarted, too, if it is slow to start a pod.
    obstacles += [finding for finding in restarts.unsupported_kubelets(state) if finding.problem.host in hosts]
    if system_pods:
        pod_start_checks = [connectivity.new_pods, drift.mounted_config_maps, restarts.permissions]
        obstacles += [finding for finding in run(state, pod_start_checks) if finding.status == FAIL]
    return obstacles
