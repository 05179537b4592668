# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The list of all checks, and those that an operation needs before its first change. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from .._state import unfinished
from . import (
    capacity,
    certificate_timer,
    charts,
    connectivity,
    coredns,
    drift,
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
    connectivity.names,
    connectivity.plugins,
    connectivity.kubelets,
    pod_checks.pods,
    pod_checks.reserves,
    pod_checks.places,
    pod_checks.packet_sizes,
    pod_checks.keys,
    capacity.zones,
    capacity.etcd,
    capacity.etcd_space,
    capacity.load_balancers,
    capacity.certificates,
    capacity.requests,
    capacity.machines,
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
    *restarts.OF_HOSTS,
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
    """The findings of these checks, or of all that concern the inventory. The worst come first."""
    if checks is None:
        checks = [*ALL, *(one for one, name in preset_checks.PRESETS.items() if state.wanted.preset(name))]
        checks += [coredns.settings] if state.wanted.coredns else []
        checks += [certificate_timer.timers] if certificate_timer.is_used(state) else []
        checks += pod_networks.ALL if pod_networks.networks(state) else ()
    # The members of an etcd outside of the inventory are not asked for their sizes.
    apply = [one for one in checks if one is not capacity.etcd_space or not state.wanted.foreign_etcd]
    found = without_harm({finding for one in apply for finding in one(state)})
    return sorted(found, key=lambda finding: finding.order)


def problems(state: State, checks: Iterable[Check], hosts: Collection[str]) -> list[Problem]:
    """What these checks find on these hosts and in the whole cluster."""
    found = (one.problem for one in run(state, checks) if one.status in (FAIL, WARN))
    return [problem for problem in found if problem.host == CLUSTER or problem.host in hosts]


def before_drains(state: State, nodes: Collection[str]) -> list[Finding]:
    """Why pods cannot leave these nodes, or cannot start again."""
    try:
        found = [*connectivity.new_pods.function(state), *connectivity.waiting_budgets(state, nodes)] if nodes else []
        found += [*drift.mounted_config_maps.function(state), *restarts.permissions.function(state)] if nodes else []
    except NotObserved:  # the run finds out itself, when it waits for the evicted pods
        return []
    # The missing pods may need the node that an interrupted run has left cordoned. This run uncordons it.
    resumes = unfinished.cordoned(state.api)
    return [Finding(WARN, one.problem) for one in found] if resumes else found


def before_restarts(state: State, hosts: Collection[str], *, system_pods: bool) -> list[Finding]:
    """Why the static pods of these hosts cannot restart one after the other.

    Args:
        system_pods: the run also replaces the pods of kube-system.
    """
    found = run(
        state, [liveness.programs, drift.stray_manifests, drift.processes, capacity.etcd, restarts.missing_files]
    )
    ours = [one for one in found if one.problem.host in hosts and one.status in (FAIL, WARN)]
    # A member on a host that does not answer also keeps the others from restarting.
    ours += [one for one in found if one.problem.code == "EtcdMemberUnhealthy" and one.problem.host not in state.looks]
    # A renewal is also the repair of a kube-vip whose certificate has expired.
    ours += [Finding(WARN, finding.problem) for finding in standby.before_api_server_restarts(state, hosts)]
    # The kubelet is restarted, too, if it is slow to start a pod.
    ours += [finding for finding in restarts.unsupported_kubelets(state) if finding.problem.host in hosts]
    if system_pods:
        needed = [connectivity.new_pods, drift.mounted_config_maps, restarts.permissions]
        ours += [one for one in run(state, needed) if one.status == FAIL]
    return ours
