# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of what runs: hosts, their programs, nodes and critical pods. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import components, services, verdicts
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.host import STOPPED, Program
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import dns
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import leaders as leases
from ansible_collections.kubeadm.ha.plugins.module_utils._node import static_pods

from .._state import conflicts, unfinished
from .._subjects import pools
from .._subjects.hosts import host_changes
from .finding import FAIL, PASS, UNKNOWN, WARN, Finding, State, check, each

_RESTARTS, _RESTART_SECONDS = 5, 600
# A host and the API are not asked at the same moment.
_SAME_END_SECONDS = 30


@check("Unreachable", "hosts", "an answer from each one")
def hosts(state: State) -> Iterator[Finding]:
    for host in sorted(state.seen.keys() - state.answered.keys()):
        action = "See the message of SSH above. If the host is dead, recover.yml shows how to replace it."
        yield Finding(UNKNOWN, Problem(host, "connection", "no answer", "an answer", action, "Unreachable"))


@check("UnfinishedRestore", "restores, upgrades, rotations and other work", "none unfinished")
def work(state: State) -> Iterator[Finding]:
    for name, operation in state.unfinished.items():
        if name != unfinished.DRAIN:  # ``nodes`` reports all cordons
            yield from each(FAIL if name in (unfinished.RESTORE, unfinished.SELF_HOSTED) else WARN, operation.problems)


@check("NoAPIServer", "API servers", "an answer")
def api_servers(state: State) -> Iterator[Finding]:
    if unfinished.RESTORE not in state.unfinished:
        yield from each(FAIL, conflicts.empty_etcd(state.answered))
    unreadable = {
        host for host, observation in state.answered.items() if observation.api_error.startswith(constants.ADMIN_CONF)
    }
    if not unreadable and not any(observation.api_answers for observation in state.answered.values()):
        yield Finding(FAIL, conflicts.no_api_server(state.wanted.control_plane))
    for host, observation in state.answered.items():
        is_down = host in state.hosts and any(program.error for program in state.hosts[host].programs.values())
        if host in unreadable:
            found, action = (
                observation.api_error.partition(": ")[2],
                "Copy it from another control plane, or from a backup.",
            )
            yield Finding(FAIL, Problem(host, constants.ADMIN_CONF, found, "a kubeconfig", action, "NoKubeconfig"))
        elif observation.api_error and not is_down:
            action = "recover.yml shows the cause."
            yield Finding(FAIL, Problem(host, "API server", observation.api_error, "an answer", action, "NoAPIServer"))


@check("ComponentDown", "programs of the hosts", "all running")
def programs(state: State) -> Iterator[Finding]:
    balancers = state.wanted.load_balancers
    only_on = {"haproxy": balancers, "keepalived": balancers & state.wanted.virtual_ip_hosts}
    voters = conflicts.expected_voters(state.wanted, state.answered)
    for host, health in state.hosts.items():
        etcd = state.answered[host].etcd
        for name, program in health.programs.items():
            if not program.error or (name in only_on and host not in only_on[name]):
                continue
            if program.error.endswith(STOPPED) and name not in only_on and etcd.flags and etcd.lacks_data(voters):
                action = "Do not start it, because etcd on this host lacks its data. Run recover.yml."
            else:
                action = _advice_for_program(name, program)
            error = components.with_log(program.error, program.log)
            yield Finding(FAIL, Problem(host, name, error, "a healthy process", action, "ComponentDown"))
        yield from _missing_manifests(state, host)


def _advice_for_program(name: str, program: Program) -> str:
    is_static_pod = name in static_pods.NAMES
    log = "its log in /var/log/pods" if is_static_pod else f"`journalctl --unit {name}`"
    if program.error.endswith(STOPPED):
        return f"Run `systemctl start {name}` on this host. {log} shows when it has stopped."
    if is_static_pod and not program.log:
        return "See `journalctl --unit kubelet` on this host. The kubelet may not accept the manifest."
    return f"See {log} on this host."


def _missing_manifests(state: State, host: str) -> Iterator[Finding]:
    observation = state.answered[host]
    if host not in state.wanted.control_plane or not observation.has_run:
        return
    needed = [] if observation.self_hosted else [*constants.POD_MANIFESTS]
    if not state.wanted.external_etcd:
        needed.append(constants.ETCD_MANIFEST)
    for path in needed:
        if path not in observation.files:
            action = "Restore the file, or remove the host with remove_node.yml and add it again with site.yml."
            yield Finding(FAIL, Problem(host, path, "no file", "a manifest", action, "ComponentDown"))


@check("ChangedHost", "settings of the hosts", "no harmful change")
def settings(state: State) -> Iterator[Finding]:
    yield from each(WARN, host_changes.check(state.wanted, state.seen))
    for host, observation in state.answered.items():
        if names := [name for name in host_changes.since_preparation(observation) if name.startswith("sysctl ")]:
            action = "recover.yml -e recover_apply=true sets them again."
            yield Finding(
                WARN, Problem(host, some(names), "other values", "those of the last run", action, "ChangedHost")
            )


@check("NoLeader", "controller manager and scheduler", "a leader for each")
def leaders(state: State) -> Iterator[Finding]:
    return each(FAIL, leases.missing(state.cluster.without_leader))


@check("NodeNotReady", "nodes", "all Ready, and without pressure")
def nodes(state: State) -> Iterator[Finding]:
    for name, conditions in state.cluster.conditions.items():
        host, action = state.host_of(name), f"See `kubectl describe node {name}`, and the kubelet's journal."
        for kind, message in conditions.items():
            if kind == "Ready":
                found = f"a node that is not Ready ({message})"
                problem = verdicts.not_ready(host, name, found, repair=state.repair_of(name))
                if "pool" in state.api.nodes.get(name, {}):
                    problem = replace(problem, action=f"If its machine is gone, run {pools.removal([name])}.")
                yield Finding(FAIL, problem)
            else:
                yield Finding(FAIL, Problem(host, "node", f"{kind} ({message})", "no problem", action, "NodeCondition"))
    for name in state.cluster.cordoned:
        action = f"If this is not intended, run `kubectl uncordon {name}`."
        if state.api.nodes.get(name, {}).get("drained"):
            action = unfinished.left_cordoned(name).action
        found, expected = "a cordoned node", "a schedulable one"
        yield Finding(WARN, Problem(state.host_of(name), "node", found, expected, action, "CordonedNode"))
    for host in sorted((state.wanted.control_plane | state.wanted.workers) & state.answered.keys()):
        observation = state.answered[host]
        if observation.node_name not in state.api.nodes:
            action = (
                f"{'Restart its kubelet, and run' if observation.has_run else 'To join it, run'} {state.join_of(host)}."
            )
            yield Finding(
                FAIL if observation.has_run else WARN, Problem(host, "node", "none", "one", action, "NotANode")
            )


@check("ComponentDown", "critical pods, such as kube-proxy and the pod network", "all Ready")
def pods(state: State) -> Iterator[Finding]:
    # The host of a static pod knows it better, and ``cluster_dns`` judges its pods together.
    for pod in state.cluster.pods:
        host = state.host_of(pod.node) or CLUSTER
        if pod.starting and not pod.static:
            action = "It has just started, and shows no fault."
            yield Finding(
                PASS, Problem(host, f"pod {pod.name}", pod.reason, "a Ready pod soon", action, "ComponentDown")
            )
        elif not (pod.static and host in state.hosts):
            yield from each(FAIL if pod.daemon else WARN, components.not_ready([replace(pod, node=host)]))
        if pod.restarts >= _RESTARTS and _has_crashed(pod, state):
            found = f"{pod.restarts} restarts, the last one {pod.crashed_seconds:.0f} s ago"
            action = "See `kubectl logs --previous` for this pod."
            yield Finding(WARN, Problem(host, f"pod {pod.name}", found, "no crash", action, "ComponentRestarts"))


def _has_crashed(pod: components.Pod, state: State) -> bool:
    """Return whether a container has recently ended with an error, and not because a run has restarted it."""
    if pod.crashed_seconds is None or pod.crashed_seconds >= _RESTART_SECONDS:
        return False
    health = state.hosts.get(state.host_of(pod.node) or "")
    if not health or not pod.static:
        return True
    program = health.programs.get(pod.name.removeprefix("kube-system/").removesuffix(f"-{pod.node}"))
    if not program or program.ended_seconds is None:
        return True
    return pod.crashed_seconds < program.ended_seconds - _SAME_END_SECONDS


@check("MissingKubeProxy", "kube-proxy", "on each node, or left out by the inventory")
def kube_proxy(state: State) -> Iterator[Finding]:
    """The rules of a deleted kube-proxy stay, so that old Services still answer."""
    present = state.api.init_phases
    if not present or state.wanted.skips("addon/kube-proxy"):
        return
    status = FAIL if state.wanted.network == "bridge" else WARN
    replaced = "If your network replaces it, add addon/kube-proxy to cluster_kubeadm_skip_phases."
    if "addon/kube-proxy" not in present:
        action = f"Create it again with `kubeadm init phase addon kube-proxy --config FILE`. {replaced}"
        yield Finding(status, Problem(CLUSTER, "DaemonSet kube-proxy", "none", "one", action, "MissingKubeProxy"))
        return
    served = {pod.node for pod in state.cluster.pods if components.is_kube_proxy(pod)}
    for name in sorted(state.api.nodes.keys() - served):
        if state.host_of(name) in state.answered and "Ready" not in state.cluster.conditions.get(name, ()):
            action = f"See `kubectl --namespace kube-system describe daemonset kube-proxy`. {replaced}"
            problem = Problem(state.host_of(name), "kube-proxy", "no pod", "one", action, "MissingKubeProxy")
            yield Finding(status, problem)


@check("ClusterDNSNotReady", "pods of cluster DNS", "as configured")
def cluster_dns(state: State) -> Iterator[Finding]:
    dns_state = state.api.dns
    yield from each(FAIL, dns.unavailable(dns_state))
    yield from each(WARN, dns.crowding(dns_state))
    if not dns_state["pods"] and not state.wanted.skips("addon/coredns"):
        action = "See `kubectl --namespace kube-system describe deployment coredns`."
        yield Finding(FAIL, Problem(CLUSTER, "cluster DNS", "no pods", "at least 1", action, "ClusterDNSNotReady"))


@check("ClusterDNS", "Service of cluster DNS", "present")
def dns_service(state: State) -> Iterator[Finding]:
    return each(FAIL, services.without_dns_service(state.cluster.dns_service))


@check("AggregatedAPI", "aggregated APIs", "all available")
def aggregated_apis(state: State) -> Iterator[Finding]:
    for name, reason in state.cluster.aggregated.items():
        action = f"Until then, no namespace can be deleted. Repair it, or run `kubectl delete apiservice {name}`."
        yield Finding(FAIL, Problem(CLUSTER, f"APIService {name}", reason, "an available API", action, "AggregatedAPI"))
