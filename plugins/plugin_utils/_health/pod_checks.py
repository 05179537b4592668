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
    yield from each(FAIL, pod_ranges.stale(state.wanted.network, state.looks, state.api.nodes))
    for group in state.cluster.stuck:
        (status, action), more = _BY_BLAME[group["blame"]], group["count"] - len(group["pods"])
        subject = f"pods {', '.join(group['pods'])}{f' and {more} more' if more else ''}"
        expected, code = ("their end", "PodsNotEnding") if group["ends"] else ("their start", "PodsNotStarting")
        yield Finding(status, Problem(state.host_of(group["node"]), subject, group["cause"], expected, action, code))


@check("UsedUp", "pod addresses, inodes, memory, and tables of the kernel", "a reserve of each")
def reserves(state: State) -> Iterator[Finding]:
    for host, shown in state.hosts.items():
        for subject, used, most, action in shown.used_up:
            problem = Problem(host, subject, f"{used} of {most} in use", f"below {limits.NEARLY:.0%}", action, "UsedUp")
            yield Finding(FAIL if used >= 0.998 * most else WARN, problem)  # the tables of the kernel never stay full


@check("UsedUp", "numbers of pods", "room for more on each node")
def places(state: State) -> Iterator[Finding]:
    for name, most in state.cluster.full.items():
        action = "The node takes no further pod. Add a node, or raise maxPods of its kubelet."
        yield Finding(WARN, Problem(state.host_of(name), "pods", f"{most} of {most}", "fewer", action, "UsedUp"))


@check("MTU", "MTU of the hosts", "the same within each subnet")
def packet_sizes(state: State) -> Iterator[Finding]:
    """Between subnets, a router tells the sender of a smaller MTU. A switch drops the packet silently."""
    links = {
        host: look.machine["link"] for host, look in state.looks.items() if look.has_run and look.machine.get("link")
    }
    for subnet, hosts in by_value({host: link["subnet"] for host, link in links.items()}).items():
        counts = Counter(links[host]["mtu"] for host in hosts)
        usual = max(zip(counts.values(), counts))[1]
        for host in (host for host in hosts if links[host]["mtu"] != usual):
            subject, expected = (
                f"MTU of {state.looks[host].machine['interface']}",
                f"{usual}, as on other nodes in {subnet}",
            )
            action = "Large packets between them get lost. Set the same MTU on all of them."
            yield Finding(WARN, Problem(host, subject, str(links[host]["mtu"]), expected, action, "MTU"))


@check("DifferentKeys", "keys for tokens, and shared CAs", "the same on all control planes")
def keys(state: State) -> Iterator[Finding]:
    members = frozenset(
        host for host in state.wanted.control_plane & state.looks.keys() if state.looks[host].control_plane
    )
    yield from each(FAIL, conflicts.different_keys(state.looks, members))
    loaded = {
        host: {*look.cluster_health.token_keys} for host, look in state.control_planes.items() if look.cluster_health
    }
    for host, own in loaded.items():
        others = [other for other, theirs in loaded.items() if own and theirs and not own & theirs]
        if others and 2 * len(others) >= len(loaded):
            found, expected = f"no key for the tokens of {some(others)}", "the same sa.pub"
            action = "Copy sa.key and sa.pub from there. Then restart this API server and the controller manager."
            yield Finding(FAIL, Problem(host, "running API server", found, expected, action, "TokenRejected"))


def of_probes(
    state: State, results: Mapping[str, Mapping[str, Any]], others: Iterable[Mapping[str, str]]
) -> set[Finding]:
    """From the results of ``pod_probe`` on each host, and the findings of its last step."""
    found = {Finding(WARN, verdict.problem_of(one)) for one in others}
    tried = [host for host in results if host in state.looks and state.looks[host].has_run]
    for host in tried:
        if "findings" not in results[host]:
            why = str(
                results[host].get("msg") or ("a node that is not Ready" if state.control_planes else "no API server")
            ).strip()
            action = "Correct the errors, and run again."
            found.add(Finding(UNKNOWN, Problem(host, "probe pod", why, "a probe", action, "ProbeNotPossible")))
        # An operation only warns of a fault that is not that of its node.
        for one in results[host].get("findings", ()):
            found.add(Finding(UNKNOWN if one["status"] == UNKNOWN else FAIL, verdict.problem_of(one)))
    good = Problem(
        CLUSTER, "probe pods", f"a start, and answers to all requests, on {len(tried)} nodes", "", "", "PodNetwork"
    )
    on_hosts = {replace(one, problem=replace(one.problem, host=state.host_of(one.problem.host))) for one in found}
    return on_hosts or {Finding(PASS, good)}
