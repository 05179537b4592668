# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of capacity: etcd's quorum and space, load balancers, certificates, disks and version skew. Pure."""

from __future__ import annotations

import datetime
from collections.abc import Iterator, Sequence
from dataclasses import replace

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, by_value, some
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import external, maintenance, membership
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import verdicts
from ansible_collections.kubeadm.ha.plugins.module_utils._pki.expiry import Expiry

from .._state import conflicts
from .._subjects import pools
from .._subjects.control_plane import certificates as renewal
from .._subjects.hosts import machine_checks
from .finding import FAIL, PASS, UNKNOWN, WARN, Finding, NotObserved, State, check, each

_DEFAULT_QUOTA = 2 << 30


@check("EtcdQuorum", "etcd", "a quorum")
def etcd(state: State) -> Iterator[Finding]:
    if state.wanted.foreign_etcd:
        yield from _foreign_etcd(state)
        return
    members = maintenance.despite_alarm(state.members)
    yield from each(FAIL, conflicts.split_etcd(state.answered, state.wanted.control_plane))
    learners = {member.name for member in members if member.healthy and member.learner}
    for problem in verdicts.of_members(members, (member.name for member in members), state.repair_of):
        on_host = replace(problem, host=state.host_of(problem.host))
        if problem.host in learners:
            yield Finding(WARN, replace(on_host, code="EtcdLearner"))
        else:
            yield Finding(FAIL, on_host)
    voters, spare = membership.voters(members), verdicts.spare_voters(members)
    healthy = len(verdicts.healthy_voters(members))
    found = f"{healthy} of {len(voters)} voters healthy" if voters else "no member that lists the others"
    if spare < 0:
        yield Finding(FAIL, Problem(CLUSTER, "etcd", found, "a quorum", "Run recover.yml.", "EtcdQuorum"))
    elif spare == 0 and len(voters) > 1:
        action = "If one more fails, the API stops. Repair or add a member."
        yield Finding(WARN, Problem(CLUSTER, "etcd", found, "more than the quorum", action, "EtcdVoters"))
    else:
        yield Finding(PASS, Problem(CLUSTER, "etcd", f"{found}, {spare} may fail", "", "", "EtcdQuorum"))


def _foreign_etcd(state: State) -> Iterator[Finding]:
    """Check an etcd outside of the inventory, by the answers that the control planes have got from it."""
    views = {
        host: observation.external_etcd for host, observation in state.answered.items() if observation.external_etcd
    }
    if not views:
        raise NotObserved("no control plane that could ask")
    errors, warnings = external.judge(views, state.wanted.version)
    yield from (Finding(FAIL if problem.code == "EtcdQuorum" else WARN, problem) for problem in warnings)
    yield from each(FAIL, errors)


@check("ZoneQuorum", "zones of etcd's members", "none whose loss costs the quorum")
def zones(state: State) -> Iterator[Finding]:
    voters = membership.voters(state.members)
    zone_by_voter = {voter.name: next(iter(state.zones_of(state.host_of(voter.name))), "") for voter in voters}
    for zone, names in by_value(zone_by_voter).items():
        if zone and len(voters) > 1 and 2 * len(names) >= len(voters):
            found = f"{len(names)} of {len(voters)} etcd voters ({some(names)})"
            action = "If this zone fails, the API stops. Spread the members over three zones."
            yield Finding(WARN, Problem(CLUSTER, f"zone {zone}", found, "less than half", action, "ZoneQuorum"))


@check("EtcdQuota", "etcd's database", "enough space, and no alarm")
def etcd_space(state: State) -> Iterator[Finding]:
    members = maintenance.despite_alarm(state.members)
    if not any(member.healthy for member in members):
        raise NotObserved("no healthy member")
    yield from each(
        FAIL,
        {alarm for observation in state.answered.values() for alarm in conflicts.etcd_alarms(observation.members)},
    )
    for member in members:
        host = state.host_of(member.name)
        if member.healthy and host in state.answered:
            quota_flag = state.answered[host].etcd.flags.get("quota-backend-bytes", "")
            quota = (int(quota_flag) if quota_flag.isdigit() else 0) or _DEFAULT_QUOTA
            found = f"{member.file_bytes >> 20} of {quota >> 20} MiB"
            action = "Run etcd_maintenance.yml, which frees unused space."
            problem = Problem(
                host, "etcd's database", found, f"below {maintenance.NEAR_QUOTA:.0%}", action, "EtcdQuota"
            )
            is_full = member.file_bytes >= maintenance.NEAR_QUOTA * quota
            yield Finding(WARN, problem) if is_full else Finding(PASS, replace(problem, action=""))


@check("LoadBalancer", "load balancers and virtual IP", "as in the inventory")
def load_balancers(state: State) -> Iterator[Finding]:
    api_servers = {
        observation.address
        for host, observation in state.answered.items()
        if host in state.wanted.control_plane and observation.has_run
    }
    yield from _haproxy_servers(state, api_servers)
    if state.wanted.local_proxy:
        yield from _local_proxy_servers(state, api_servers)
    yield from _virtual_ip_holders(state)


def _haproxy_servers(state: State, api_servers: set[str]) -> Iterator[Finding]:
    # An unknown server may be a control plane that has not answered.
    all_have_answered = state.wanted.control_plane <= state.answered.keys()
    for host in sorted(state.wanted.load_balancers & state.answered.keys()):
        configured = set(state.answered[host].back_ends)
        if api_servers - configured or (all_have_answered and configured - api_servers):
            found, expected, action = some(sorted(configured)) or "none", some(sorted(api_servers)), "Run site.yml."
            status = WARN if api_servers & configured else FAIL
            yield Finding(status, Problem(host, "servers of HAProxy", found, expected, action, "LoadBalancer"))


def _local_proxy_servers(state: State, api_servers: set[str]) -> Iterator[Finding]:
    for host in sorted((state.wanted.control_plane | state.wanted.workers) & state.answered.keys()):
        configured = set(state.answered[host].proxy_servers)
        if api_servers - configured and state.answered[host].has_run:
            found, expected = some(sorted(configured)) or "none", some(sorted(api_servers))
            action = "Run site.yml. See the journal of local-proxy-servers.service on this host."
            status = WARN if api_servers & configured else FAIL
            yield Finding(status, Problem(host, "servers of the proxy", found, expected, action, "LoadBalancer"))


def _virtual_ip_holders(state: State) -> Iterator[Finding]:
    """Check that exactly one host has the virtual IP."""
    wanted = state.wanted
    if not wanted.virtual_ip:
        return
    subject = f"virtual IP {wanted.virtual_ip.address}"
    reachable = wanted.virtual_ip_hosts & state.answered.keys()
    holders = sorted(host for host in reachable if state.answered[host].virtual_ip["has_address"])
    if stale := _stale_holders(state, holders):
        command = f"ip address flush to {wanted.virtual_ip.address}"
        action = f"If a second report shows the same, run `{command}` on this host."
        for host, found in stale.items():
            yield Finding(FAIL, Problem(host, subject, found, "only one holder", action, "VirtualIPHolders"))
    elif not holders and wanted.virtual_ip.in_pods and (leader := _kube_vip_leader(state)) in reachable:
        found = "no host with the address, although this one has the Lease of kube-vip"
        action = "Its log has the reason: `crictl logs $(crictl ps --quiet --name kube-vip)` on this host."
        action += " site.yml writes its manifest again."
        yield Finding(FAIL, Problem(leader, subject, found, "exactly one holder", action, "VirtualIPHolders"))
    elif len(holders) != 1:
        found = f"the address on {some(holders) or 'no host that answers'}"
        action = "See the log of keepalived or kube-vip, and check that these hosts reach each other."
        status = FAIL if holders or reachable == wanted.virtual_ip_hosts else UNKNOWN
        yield Finding(status, Problem(CLUSTER, subject, found, "exactly one holder", action, "VirtualIPHolders"))


def _kube_vip_leader(state: State) -> str:
    views = [observation.cluster_health for observation in state.control_planes.values() if observation.cluster_health]
    return state.host_of(views[0].kube_vip_leader) if views else ""


def _stale_holders(state: State, holders: Sequence[str]) -> dict[str, str]:
    """Return the hosts that have kept the address after another host has taken it, each with the evidence."""
    if state.wanted.virtual_ip and state.wanted.virtual_ip.in_pods:
        leader = _kube_vip_leader(state)
        stale, evidence = [host for host in holders if host != leader], f"{leader} has the Lease of kube-vip"
    else:
        programs = {host: state.hosts[host].programs.get("keepalived") for host in holders if host in state.hosts}
        stale = [host for host, program in programs.items() if program and program.error]
        evidence = "keepalived does not run"
    if len(holders) - len(stale) != 1:
        return {}
    return dict.fromkeys(stale, f"the address on this host, although {evidence}")


@check("CertificateExpires", "certificates in files and on ports", "none that expires within 30 days")
def certificates(state: State) -> Iterator[Finding]:
    now = datetime.datetime.now(datetime.timezone.utc)
    files = {host: [*map(Expiry.from_dict, observation.certificates)] for host, observation in state.answered.items()}
    expired, expiring = renewal.check(files, now)
    yield from each(FAIL, expired)
    yield from each(WARN, expiring)
    for host, health in state.hosts.items():
        for served in map(Expiry.from_dict, health.served):
            if served.is_due(now) and served.ends not in {file.ends for file in files[host]}:
                subject, ends = f"certificate on {served.path}", f"one that ends on {served.ends.date()}"
                action = "Restart this server, which has not read its new certificate."
                status = FAIL if served.is_due(now, 0) else WARN
                yield Finding(status, Problem(host, subject, ends, "the new one", action, "CertificateNotRenewed"))


@check("CertificateRequests", "certificate requests", "none that waits")
def certificate_requests(state: State) -> Iterator[Finding]:
    if state.cluster.requests:
        found, action = some(state.cluster.requests), "See `kubectl get csr`, and approve or deny them."
        yield Finding(WARN, Problem(CLUSTER, "waiting requests", found, "none", action, "CertificateRequests"))


@check("DiskSpace", "disks, clocks and reboots", "enough space, the same time, and no reboot due")
def disks_clocks_and_reboots(state: State) -> Iterator[Finding]:
    machine_by_host = {host: observation.machine for host, observation in state.answered.items() if observation.machine}
    for host, machine in machine_by_host.items():
        yield from machine_checks.check_disks(host, machine)
    yield from machine_checks.check_clocks(machine_by_host, state.seconds)
    for host, health in state.hosts.items():
        if health.reboot:
            problem = Problem(host, "reboot", some(health.reboot), "none due", "Run reboot.yml.", "RebootDue")
            yield Finding(WARN, problem)


@check("VersionSkew", "versions", "kubelets that the control planes support")
def skew(state: State) -> Iterator[Finding]:
    version_by_host = state.api.versions["control_planes"]
    server_versions = sorted({version for text in version_by_host.values() if (version := versions.find(text))})
    if not server_versions:
        raise NotObserved("no pod of the control plane with a version")
    for name, node in state.api.nodes.items():
        kubelet = versions.find(node["kubelet"])
        if kubelet and (rule := versions.kubelet_rule(kubelet, server_versions[0])):
            action = pools.NEW_MACHINES if "pool" in node else "Run upgrade.yml."
            yield Finding(FAIL, Problem(state.host_of(name), "kubelet", str(kubelet), rule, action, "VersionSkew"))
