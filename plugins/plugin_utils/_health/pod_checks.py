# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of whether pods start, end and reach each other, and of the usual causes if they do not. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, by_value, some
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import limits, stuck_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads import verdict

from .._state import conflicts, pod_ranges
from .finding import FAIL, PASS, UNKNOWN, WARN, Finding, State, check, each

_BY_BLAME = {
    stuck_pods.NODE: (FAIL, "The cause is on this node. See its other findings, and `journalctl --unit kubelet`."),
    stuck_pods.UNCLEAR: (WARN, "See `kubectl describe pod` for one of them."),
    stuck_pods.APPLICATION: (PASS, "The cause is in these pods, and not in the cluster."),
}


@check("PodsNotStarting", "pods of all namespaces", "none that its node keeps from starting or ending")
def pods(state: State) -> Iterator[Finding]:
    yield from each(FAIL, pod_ranges.stale(state.wanted.network, state.answered, state.api.nodes))
    for group in state.cluster.stuck:
        status, action = _BY_BLAME[group["blame"]]
        subject = f"pods {', '.join(group['pods'])}"
        if unnamed := group["count"] - len(group["pods"]):
            subject += f" and {unnamed} more"
        expected, code = ("pods that end", "PodsNotEnding") if group["ends"] else ("pods that start", "PodsNotStarting")
        yield Finding(status, Problem(state.host_of(group["node"]), subject, group["cause"], expected, action, code))


@check("UsedUp", "pod addresses, inodes, memory, and tables of the kernel", "a reserve of each")
def node_resources(state: State) -> Iterator[Finding]:
    for host, health in state.hosts.items():
        for subject, used, limit, action in health.used_up:
            problem = Problem(
                host, subject, f"{used} of {limit} in use", f"below {limits.NEARLY:.0%}", action, "UsedUp"
            )
            yield Finding(FAIL if used >= 0.998 * limit else WARN, problem)  # the tables of the kernel never stay full


@check("UsedUp", "numbers of pods", "room for more on each node")
def pod_limits(state: State) -> Iterator[Finding]:
    for name, limit in state.cluster.full.items():
        action = "The node takes no further pod. Add a node, or raise maxPods of its kubelet."
        yield Finding(WARN, Problem(state.host_of(name), "pods", f"{limit} of {limit}", "fewer", action, "UsedUp"))


@check("MTU", "MTU of the hosts", "the same within each subnet")
def mtu(state: State) -> Iterator[Finding]:
    """Between subnets, a router tells the sender of a smaller MTU. A switch drops the packet silently."""
    links = {
        host: observation.machine["link"]
        for host, observation in state.answered.items()
        if observation.has_run and observation.machine.get("link")
    }
    for subnet, hosts in by_value({host: link["subnet"] for host, link in links.items()}).items():
        counts = Counter(links[host]["mtu"] for host in hosts)
        _count, usual = max((count, size) for size, count in counts.items())
        for host in hosts:
            if links[host]["mtu"] == usual:
                continue
            subject = f"MTU of {state.answered[host].machine['interface']}"
            expected = f"{usual}, as on other nodes in {subnet}"
            action = "Large packets between them get lost. Set the same MTU on all of them."
            yield Finding(WARN, Problem(host, subject, str(links[host]["mtu"]), expected, action, "MTU"))


@check("DifferentKeys", "keys for tokens, and shared CAs", "the same on all control planes")
def token_keys(state: State) -> Iterator[Finding]:
    members = frozenset(
        host for host in state.wanted.control_plane & state.answered.keys() if state.answered[host].control_plane
    )
    yield from each(FAIL, conflicts.different_keys(state.answered, members))
    key_ids_by_host = {
        host: {*observation.cluster_health.token_keys}
        for host, observation in state.control_planes.items()
        if observation.cluster_health
    }
    for host, key_ids in key_ids_by_host.items():
        rejected_peers = [
            peer
            for peer, peer_key_ids in key_ids_by_host.items()
            if key_ids and peer_key_ids and not key_ids & peer_key_ids
        ]
        if rejected_peers and 2 * len(rejected_peers) >= len(key_ids_by_host):
            found, expected = f"no key for the tokens of {some(rejected_peers)}", "the same sa.pub"
            action = "Copy sa.key and sa.pub from there. Then restart this API server and the controller manager."
            yield Finding(FAIL, Problem(host, "running API server", found, expected, action, "TokenRejected"))


def probe_findings(
    state: State, results: Mapping[str, Mapping[str, Any]], last_step_findings: Iterable[Mapping[str, str]]
) -> set[Finding]:
    """Return the findings of the probe pods, from the results of ``pod_probe`` on each host and of its last step."""
    findings = {Finding(WARN, verdict.problem_of(record)) for record in last_step_findings}
    probed = [host for host in results if host in state.answered and state.answered[host].has_run]
    for host in probed:
        if "findings" not in results[host]:
            default_reason = "a node that is not Ready" if state.control_planes else "no API server"
            reason = str(results[host].get("msg") or default_reason).strip()
            action = "Correct the errors, and run again."
            findings.add(Finding(UNKNOWN, Problem(host, "probe pod", reason, "a probe", action, "ProbeNotPossible")))
        # An operation only warns of a fault that is not that of its node.
        for record in results[host].get("findings", ()):
            findings.add(Finding(UNKNOWN if record["status"] == UNKNOWN else FAIL, verdict.problem_of(record)))
    if not findings:
        found = f"a start, and answers to all requests, on {len(probed)} nodes"
        return {Finding(PASS, Problem(CLUSTER, "probe pods", found, "", "", "PodNetwork"))}
    return {
        replace(finding, problem=replace(finding.problem, host=state.host_of(finding.problem.host)))
        for finding in findings
    }
