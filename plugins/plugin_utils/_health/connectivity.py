# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of what works: new pods, evictions, and requests through the cluster's networks. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import probes
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import network_policies, published_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import pod_routes

from .._state.observation import Observation
from .._subjects.hosts import firewalls, machine_checks, open_firewalls
from .finding import FAIL, PASS, UNKNOWN, WARN, Finding, NotObserved, State, check, each


def _webhook(hook: Mapping[str, Any]) -> Finding:
    effect = "The API rejects the requests for it. " if hook["rejects"] else ""
    action = f"{effect}Start its pods, or run `kubectl delete {hook['configuration']}`."
    subject, found = f"webhook {hook['name']}", f"no Ready pod for the Service {hook['service']}"
    return Finding(
        FAIL if hook["rejects"] else WARN, Problem(CLUSTER, subject, found, "one", action, "AdmissionWebhook")
    )


@check("PodCreation", "a new pod (dry run)", "an answer from the admission")
def new_pods(state: State) -> Iterator[Finding]:
    dead_hooks = [hook for hook in state.cluster.webhooks if hook["pods"]]
    yield from map(_webhook, dead_hooks)
    error = state.cluster.pod_error
    if error and not any(hook["name"] in error for hook in dead_hooks):
        action = "Pods that end are not replaced. Repair the admission webhook, or delete its configuration."
        yield Finding(FAIL, Problem(CLUSTER, "a new pod (dry run)", error, "an accepted pod", action, "PodCreation"))


@check("AdmissionWebhook", "other admission webhooks", "a backend for each")
def webhooks(state: State) -> Iterator[Finding]:
    return (_webhook(hook) for hook in state.cluster.webhooks if not hook["pods"])


def waiting_budgets(state: State, drained: Collection[str]) -> Iterator[Finding]:
    """Yield the budgets that keep pods on these nodes until other pods are Ready.

    A finding is an error if waiting is unlikely to help.
    """
    for budget in state.cluster.budgets:
        if nodes := sorted({*budget["nodes"]} & {*drained}):
            unready_pods = some([f"{name} ({reason})" for name, reason in budget["others"].items()]) or "missing pods"
            found = f"no eviction allowed from {some(nodes)} now, because of {unready_pods}"
            action = "Make these pods Ready, or change the budget until the run has ended."
            subject = f"PodDisruptionBudget {budget['name']}"
            problem = Problem(CLUSTER, subject, found, "at least one", action, "PodDisruptionBudget")
            yield Finding(FAIL if budget["stuck"] else WARN, problem)


def strict_budgets(cluster: Observation, drained: Collection[str]) -> Iterator[Problem]:
    """Yield the budgets that keep pods on these nodes although all their pods are Ready."""
    for name, pod_nodes in cluster.budgets.items():
        if nodes := sorted({*pod_nodes} & {*drained}):
            found = f"no eviction allowed, with pods on {some(nodes)}"
            action = "Add a replica, or change the budget while nodes are drained."
            yield Problem(CLUSTER, f"PodDisruptionBudget {name}", found, "at least one", action, "PodDisruptionBudget")


@check("PodDisruptionBudget", "PodDisruptionBudgets", "none that keeps a node from being drained")
def budgets(state: State) -> Iterator[Finding]:
    yield from each(WARN, (finding.problem for finding in waiting_budgets(state, state.api.nodes)))
    yield from each(WARN, strict_budgets(state.api, state.api.nodes))


@check("EndpointUnreachable", "control plane endpoint", "an API server, for each host")
def endpoint(state: State) -> Iterator[Finding]:
    nodes = sorted((state.wanted.control_plane | state.wanted.workers) & state.answered.keys())
    if not nodes:
        raise NotObserved("no node that answers")
    for host in nodes:
        if not state.answered[host].endpoint_answers:
            subject, found = (
                f"endpoint {state.wanted.endpoint}",
                state.answered[host].endpoint_error or "no API server",
            )
            action = "Check the load balancers, and the network to them."
            if state.wanted.local_proxy:
                action = "Check local-proxy.service on this host, and the network to the control planes."
            if recorded := _other_recorded_endpoint(state):
                action = f"The cluster uses {recorded}. Correct cluster_control_plane_endpoint, unless you move it."
            yield Finding(FAIL, Problem(host, subject, found, "an API server", action, "EndpointUnreachable"))


def _other_recorded_endpoint(state: State) -> str:
    if not state.control_planes:
        return ""
    recorded = published_endpoint.recorded(state.api.settings.get("cluster", ""))
    return recorded if recorded and recorded != state.wanted.endpoint else ""


@check(firewalls.CODE, "firewalls of nodes and etcd hosts", "nothing blocked that the cluster needs")
def open_ports(state: State) -> Iterator[Finding]:
    """Open connections survive a new rule, and the requests of this report do not pass through each node."""
    for host, observation in state.answered.items():
        if observation.is_member:
            candidate = open_firewalls.candidate(state.wanted, host, observation)
            is_certain = firewalls.stops_build(
                machine_checks.duties(candidate, state.wanted.needs), observation.machine, observation.address
            )
            findings = machine_checks.check_firewall(candidate, state.wanted.needs, is_new=False)
            yield from each(FAIL if is_certain else WARN, (finding.problem for finding in findings))


def _probed(state: State, kind: str) -> Iterator[Finding]:
    """Yield the findings for the requests of one kind that the nodes have sent."""
    errors_by_host = {host: health.probes[kind] for host, health in state.hosts.items() if health.probes.get(kind)}
    if not errors_by_host:
        raise NotObserved("no node that could ask")
    # A pod on a dead host tells nothing about the network.
    on_dead_nodes = tuple(f" on {state.wanted.node_name(host)}" for host in state.seen.keys() - state.answered.keys())
    policies = _enforced_dns_policies(state)
    for host, errors in errors_by_host.items():
        for problem in probes.problems(host, kind, errors):
            if policies and kind != probes.SERVICE and not problem.found.startswith(probes.WRONG_ANSWER):
                action = (
                    f"A policy ({some(policies)}) may keep hosts from cluster DNS. health_probe_pods asks from pods."
                )
                yield Finding(PASS, replace(problem, action=action))
            elif not problem.subject.endswith(on_dead_nodes):
                yield Finding(FAIL, problem)


def _enforced_dns_policies(state: State) -> list[str]:
    for observation in state.control_planes.values():
        if not network_policies.ignored(observation.network) and observation.cluster_health:
            return observation.cluster_health.dns_policies
    return []


@check("ServiceUnreachable", "address of the Service kubernetes", "a connection from each node")
def services(state: State) -> Iterator[Finding]:
    yield from _probed(state, probes.SERVICE)
    for host, health in state.hosts.items():
        yield from each(FAIL, probes.problems(host, probes.PROXY, health.probes.get(probes.PROXY, {})))
        if health.unprobed:
            expected, action = "an answer", "Without it, Services, DNS and pods are not checked from this node."
            yield Finding(
                UNKNOWN, Problem(host, "API, as the kubelet", health.unprobed, expected, action, "NoAPIServer")
            )


def _has_dns(state: State) -> bool:
    return bool(not state.wanted.skips("addon/coredns") or state.api.dns["pods"])


@check("PodRoutes", "routes of the network bridge", "none missing")
def routes(state: State) -> Iterator[Finding]:
    for host, observation in state.answered.items():
        if state.wanted.network == "bridge" and observation.has_run and observation.missing_routes is None:
            action = "Run site.yml, which starts it."
            found, expected = "a stopped service", "a running one"
            yield Finding(FAIL, Problem(host, "bridge-network.service", found, expected, action, "PodRoutes"))
        yield from each(FAIL, pod_routes.check(host, observation.missing_routes or ()))


@check("PodNetwork", "pod network", "connections from each node to pods of cluster DNS")
def pod_network(state: State) -> Iterator[Finding]:
    return _probed(state, probes.POD) if _has_dns(state) else _without_dns("PodNetwork", "pod network")


@check("ClusterDNS", "cluster DNS", "an answer on each node")
def dns_lookups(state: State) -> Iterator[Finding]:
    return _probed(state, probes.DNS) if _has_dns(state) else _without_dns("ClusterDNS", "cluster DNS")


def _without_dns(code: str, subject: str) -> Iterator[Finding]:
    action = f"Install cluster DNS, or add {code} to health_waivers."
    yield Finding(WARN, Problem(CLUSTER, subject, "no pods of cluster DNS to ask", "at least one", action, code))


@check("PodNetwork", "plugins of the pod network", "host ports, and pods that reach their own Service")
def cni_plugins(state: State) -> Iterator[Finding]:
    for host, health in state.hosts.items():
        if health.unmapped_pods:
            subject, action = f"hostPort of {some(health.unmapped_pods)}", "Add the plugin portmap to it."
            wrong, expected = "a pod network without the capability portMappings in /etc/cni/net.d", "one with it"
            yield Finding(FAIL, Problem(host, subject, wrong, expected, action, "HostPort"))
        for bridge in health.without_hairpin:
            action = "A pod cannot reach itself through its Service. Set hairpinMode in the pod network's settings."
            yield Finding(WARN, Problem(host, f"bridge {bridge}", "no hairpin mode", "hairpin mode", action, "Hairpin"))


@check("KubeletUnreachable", "kubelets", "an answer to each API server")
def kubelets(state: State) -> Iterator[Finding]:
    views = {
        host: observation.cluster_health
        for host, observation in state.control_planes.items()
        if observation.cluster_health
    }
    for name in state.cluster.kubelets:
        errors = {host: view.kubelets[name] for host, view in views.items() if view.kubelets.get(name)}
        if errors:
            found = f"no answer to the API server on {some([*errors])} ({errors[min(errors)]})"
            action = "kubectl logs and exec fail. Check the node's address, its port 10250 and its certificate."
            health = state.hosts.get(state.host_of(name))
            if health and ("kubelet" not in health.programs or health.programs["kubelet"].error):
                action = "The kubelet does not work on its host. See the other findings for this host."
            yield Finding(FAIL, Problem(state.host_of(name), "kubelet", found, "one", action, "KubeletUnreachable"))
