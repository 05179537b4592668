# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of what is left: etcd's members and space, load balancers, days, disks and versions. Pure."""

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
from .._subjects.control_plane import certificates as renewal
from .._subjects.hosts import machine_checks
from .finding import FAIL, PASS, UNKNOWN, WARN, Finding, NotObserved, State, check, each

_DEFAULT_QUOTA = 2 << 30


@check("EtcdQuorum", "etcd", "a quorum")
def etcd(state: State) -> Iterator[Finding]:
    if state.wanted.foreign_etcd:
        views = {host: look.external_etcd for host, look in state.looks.items() if look.external_etcd}
        if not views:
            raise NotObserved("no control plane that could ask")
        errors, warnings = external.judge(views, state.wanted.version)
        yield from (Finding(FAIL if one.code == "EtcdQuorum" else WARN, one) for one in warnings)
        yield from each(FAIL, errors)
        return
    members = maintenance.despite_alarm(state.members)
    yield from each(FAIL, conflicts.split_etcd(state.looks, state.wanted.control_plane))
    learners = {one.name for one in members if one.healthy and one.learner}
    for one in verdicts.of_members(members, (member.name for member in members), state.repair_of):
        problem = replace(one, host=state.host_of(one.host))
        yield Finding(WARN, replace(problem, code="EtcdLearner")) if one.host in learners else Finding(FAIL, problem)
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


@check("ZoneQuorum", "zones of etcd's members", "none whose loss costs the quorum")
def zones(state: State) -> Iterator[Finding]:
    voters = membership.voters(state.members)
    for zone, names in by_value(
        {one.name: "".join(state.zones_of(state.host_of(one.name))[:1]) for one in voters}
    ).items():
        if zone and len(voters) > 1 and 2 * len(names) >= len(voters):
            found = f"{len(names)} of {len(voters)} etcd voters ({some(names)})"
            action = "If this zone fails, the API stops. Spread the members over three zones."
            yield Finding(WARN, Problem(CLUSTER, f"zone {zone}", found, "less than half", action, "ZoneQuorum"))


@check("EtcdQuota", "etcd's database", "enough space, and no alarm")
def etcd_space(state: State) -> Iterator[Finding]:
    members = maintenance.despite_alarm(state.members)
    if not any(member.healthy for member in members):
        raise NotObserved("no healthy member")
    yield from each(FAIL, {one for look in state.looks.values() for one in conflicts.etcd_alarms(look.members)})
    for member in members:
        host = state.host_of(member.name)
        if member.healthy and host in state.looks:
            given = state.looks[host].etcd.flags.get("quota-backend-bytes", "")
            quota = (int(given) if given.isdigit() else 0) or _DEFAULT_QUOTA
            found = f"{member.file_bytes >> 20} of {quota >> 20} MiB"
            action = "Run etcd_maintenance.yml, which frees unused space."
            problem = Problem(
                host, "etcd's database", found, f"below {maintenance.NEAR_QUOTA:.0%}", action, "EtcdQuota"
            )
            is_full = member.file_bytes >= maintenance.NEAR_QUOTA * quota
            yield Finding(WARN, problem) if is_full else Finding(PASS, replace(problem, action=""))


@check("LoadBalancer", "load balancers and virtual IP", "as in the inventory")
def load_balancers(state: State) -> Iterator[Finding]:
    wanted = state.wanted
    planes = {look.address for host, look in state.looks.items() if host in wanted.control_plane and look.has_run}
    for host in sorted(wanted.load_balancers & state.looks.keys()):
        listed = {*state.looks[host].back_ends}
        others = listed - planes if wanted.control_plane <= state.looks.keys() else set()
        if planes - listed or others:
            found, expected, action = some(sorted(listed)) or "none", some(sorted(planes)), "Run site.yml."
            status = WARN if planes & listed else FAIL
            yield Finding(status, Problem(host, "servers of HAProxy", found, expected, action, "LoadBalancer"))
    for host in sorted((wanted.control_plane | wanted.workers) & state.looks.keys()) if wanted.local_proxy else ():
        listed = {*state.looks[host].proxy_servers}
        if planes - listed and state.looks[host].has_run:
            found, expected = some(sorted(listed)) or "none", some(sorted(planes))
            action = "Run site.yml. See the journal of local-proxy-servers.service on this host."
            status = WARN if planes & listed else FAIL
            yield Finding(status, Problem(host, "servers of the proxy", found, expected, action, "LoadBalancer"))
    if wanted.virtual_ip:
        able = wanted.virtual_ip_hosts & state.looks.keys()
        holders = sorted(host for host in able if state.looks[host].virtual_ip["has_address"])
        if stale := _stale_holders(state, holders):
            address = wanted.virtual_ip.address
            action = f"If a second report shows the same, run `ip address flush to {address}` on this host."
            for host, found in stale.items():
                problem = Problem(host, f"virtual IP {address}", found, "only one holder", action, "VirtualIPHolders")
                yield Finding(FAIL, problem)
        elif len(holders) != 1:
            subject, found = f"virtual IP {wanted.virtual_ip.address}", f"on {some(holders) or 'no host that answers'}"
            action = "See the log of keepalived or kube-vip, and check that these hosts reach each other."
            status = FAIL if holders or able == wanted.virtual_ip_hosts else UNKNOWN
            yield Finding(status, Problem(CLUSTER, subject, found, "on one host", action, "VirtualIPHolders"))


def _stale_holders(state: State, holders: Sequence[str]) -> dict[str, str]:
    """Return those that have kept the address after another host has taken it, each with the evidence."""
    if state.wanted.virtual_ip and state.wanted.virtual_ip.in_pods:
        views = [look.cluster_health for look in state.control_planes.values() if look.cluster_health]
        leader = state.host_of(views[0].kube_vip_leader) if views else ""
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
    files = {host: [*map(Expiry.from_dict, look.certificates)] for host, look in state.looks.items()}
    expired, expiring = renewal.check(files, now)
    yield from each(FAIL, expired)
    yield from each(WARN, expiring)
    for host, found in state.hosts.items():
        for one in map(Expiry.from_dict, found.served):
            if one.is_due(now) and one.ends not in {file.ends for file in files[host]}:
                subject, ends = f"certificate on {one.path}", f"one that ends on {one.ends.date()}"
                action = "Restart this server, which has not read its new certificate."
                status = FAIL if one.is_due(now, 0) else WARN
                yield Finding(status, Problem(host, subject, ends, "the new one", action, "CertificateNotRenewed"))


@check("CertificateRequests", "certificate requests", "none that waits")
def requests(state: State) -> Iterator[Finding]:
    if state.cluster.requests:
        found, action = some(state.cluster.requests), "See `kubectl get csr`, and approve or deny them."
        yield Finding(WARN, Problem(CLUSTER, "waiting requests", found, "none", action, "CertificateRequests"))


@check("DiskSpace", "disks, clocks and reboots", "enough space, the same time, and no reboot due")
def machines(state: State) -> Iterator[Finding]:
    known = {host: look.machine for host, look in state.looks.items() if look.machine}
    yield from (one for host, machine in known.items() for one in machine_checks.check_disks(host, machine))
    yield from machine_checks.check_clocks(known, state.seconds)
    for host, found in state.hosts.items():
        if found.reboot:
            option = " -e reboot_include_load_balancers=true" * (host in state.wanted.load_balancers)
            yield Finding(
                WARN, Problem(host, "reboot", some(found.reboot), "none due", f"Run reboot.yml{option}.", "RebootDue")
            )


@check("VersionSkew", "versions", "kubelets that the control planes support")
def skew(state: State) -> Iterator[Finding]:
    planes = state.api.versions["control_planes"]
    known = sorted({version for text in planes.values() if (version := versions.find(text))})
    if not known:
        raise NotObserved("no pod of the control plane with a version")
    action = "Run upgrade.yml."
    for name, node in state.api.nodes.items():
        kubelet = versions.find(node["kubelet"])
        if rule := kubelet and versions.kubelet_rule(kubelet, known[0]):
            yield Finding(FAIL, Problem(state.host_of(name), "kubelet", str(kubelet), rule, action, "VersionSkew"))
