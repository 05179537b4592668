# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of what works: new pods, evictions, and requests through the cluster's networks. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._host import pod_routes
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import probes
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import network_policies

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
    dead = [hook for hook in state.cluster.webhooks if hook["pods"]]
    yield from map(_webhook, dead)
    error = state.cluster.pod_error
    if error and not any(hook["name"] in error for hook in dead):
        action = "Pods that end are not replaced. Repair the admission webhook, or delete its configuration."
        yield Finding(FAIL, Problem(CLUSTER, "a new pod (dry run)", error, "its admission", action, "PodCreation"))


@check("AdmissionWebhook", "other admission webhooks", "a backend for each")
def webhooks(state: State) -> Iterator[Finding]:
    return (_webhook(hook) for hook in state.cluster.webhooks if not hook["pods"])


def waiting_budgets(state: State, drained: Collection[str]) -> Iterator[Finding]:
    """Budgets that keep pods on these nodes until others are Ready. They fail if waiting is unlikely to help."""
    for budget in state.cluster.budgets:
        if nodes := sorted({*budget["nodes"]} & {*drained}):
            others = some([f"{name} ({why})" for name, why in budget["others"].items()]) or "missing pods"
            found = f"no eviction allowed from {some(nodes)} now, because of {others}"
            action = "Make these pods Ready, or change the budget until the run has ended."
            subject = f"PodDisruptionBudget {budget['name']}"
            problem = Problem(CLUSTER, subject, found, "at least one", action, "PodDisruptionBudget")
            yield Finding(FAIL if budget["stuck"] else WARN, problem)


def strict_budgets(cluster: Observation, drained: Collection[str]) -> Iterator[Problem]:
    """Budgets that keep pods on these nodes although all their pods are Ready."""
    for name, places in cluster.budgets.items():
        if nodes := sorted({*places} & {*drained}):
            found = f"no eviction allowed, with pods on {some(nodes)}"
            action = "Add a replica, or change the budget while nodes are drained."
            yield Problem(CLUSTER, f"PodDisruptionBudget {name}", found, "at least one", action, "PodDisruptionBudget")


@check("PodDisruptionBudget", "PodDisruptionBudgets", "none that keeps a node from being drained")
def budgets(state: State) -> Iterator[Finding]:
    yield from each(WARN, (one.problem for one in waiting_budgets(state, state.api.nodes)))
    yield from each(WARN, strict_budgets(state.api, state.api.nodes))


@check("EndpointUnreachable", "control plane endpoint", "an API server, for each host")
def endpoint(state: State) -> Iterator[Finding]:
    nodes = sorted((state.wanted.control_plane | state.wanted.workers) & state.looks.keys())
    if not nodes:
        raise NotObserved("no node that answers")
    for host in nodes:
        if not state.looks[host].endpoint_answers:
            subject, found = f"endpoint {state.wanted.endpoint}", state.looks[host].endpoint_error or "no API server"
            action = "Check the load balancers, and the network to them."
            if state.wanted.local_proxy:
                action = "Check local-proxy.service on this host, and the network to the control planes."
            yield Finding(FAIL, Problem(host, subject, found, "an API server", action, "EndpointUnreachable"))


@check(firewalls.CODE, "firewalls of nodes and etcd hosts", "nothing blocked that the cluster needs")
def open_ports(state: State) -> Iterator[Finding]:
    """Open connections survive a new rule, and the requests of this report do not pass through each node."""
    for host, look in state.looks.items():
        if look.is_member:
            candidate = open_firewalls.candidate(state.wanted, host, look)
            is_sure = firewalls.stops_build(
                machine_checks.duties(candidate, state.wanted.needs), look.machine, look.address
            )
            found = machine_checks.check_firewall(candidate, state.wanted.needs, is_new=False)
            yield from each(FAIL if is_sure else WARN, (one.problem for one in found))


def _probed(state: State, kind: str) -> Iterator[Finding]:
    asked = {host: found.probes[kind] for host, found in state.hosts.items() if found.probes.get(kind)}
    if not asked:
        raise NotObserved("no node that could ask")
    # A pod on a dead host tells nothing about the network.
    dead = tuple(f" on {state.wanted.node_name(host)}" for host in state.seen.keys() - state.looks.keys())
    views = (look for look in state.control_planes.values() if not network_policies.ignored(look.network))
    policies = next((look.cluster_health.dns_policies for look in views if look.cluster_health), [])
    for one in (one for host, errors in asked.items() for one in probes.problems(host, kind, errors)):
        if policies and kind != probes.SERVICE and not one.found.startswith(probes.WRONG_ANSWER):
            action = f"A policy ({some(policies)}) may keep hosts from cluster DNS. health_probe_pods asks from pods."
            yield Finding(PASS, replace(one, action=action))
        elif not one.subject.endswith(dead):
            yield Finding(FAIL, one)


@check("ServiceUnreachable", "address of the Service kubernetes", "a connection from each node")
def services(state: State) -> Iterator[Finding]:
    yield from _probed(state, probes.SERVICE)
    for host, found in state.hosts.items():
        yield from each(FAIL, probes.problems(host, probes.PROXY, found.probes.get(probes.PROXY, {})))
        if found.unprobed:
            expected, action = "an answer", "Without it, Services, DNS and pods are not checked from this node."
            yield Finding(
                UNKNOWN, Problem(host, "API, as the kubelet", found.unprobed, expected, action, "NoAPIServer")
            )


def _has_dns(state: State) -> bool:
    return bool(not state.wanted.skips("addon/coredns") or state.api.dns["pods"])


@check("PodRoutes", "routes of the network bridge", "none missing")
def routes(state: State) -> Iterator[Finding]:
    for host, look in state.looks.items():
        if state.wanted.network == "bridge" and look.has_run and look.missing_routes is None:
            action = "Run site.yml, which starts it."
            yield Finding(FAIL, Problem(host, "bridge-network.service", "stopped", "running", action, "PodRoutes"))
        yield from each(FAIL, pod_routes.check(host, look.missing_routes or ()))


@check("PodNetwork", "pod network", "connections from each node to pods of cluster DNS")
def pod_network(state: State) -> Iterator[Finding]:
    return _probed(state, probes.POD) if _has_dns(state) else _without_dns("PodNetwork", "pod network")


@check("ClusterDNS", "cluster DNS", "an answer on each node")
def names(state: State) -> Iterator[Finding]:
    return _probed(state, probes.DNS) if _has_dns(state) else _without_dns("ClusterDNS", "cluster DNS")


def _without_dns(code: str, subject: str) -> Iterator[Finding]:
    action = f"Install cluster DNS, or add {code} to health_waivers."
    yield Finding(WARN, Problem(CLUSTER, subject, "no pods of cluster DNS to ask", "some", action, code))


@check("PodNetwork", "plugins of the pod network", "host ports, and pods that reach their own Service")
def plugins(state: State) -> Iterator[Finding]:
    for host, found in state.hosts.items():
        if found.unmapped_pods:
            subject, action = f"hostPort of {some(found.unmapped_pods)}", "Add the plugin portmap to it."
            wrong, expected = "a pod network without the capability portMappings in /etc/cni/net.d", "one with it"
            yield Finding(FAIL, Problem(host, subject, wrong, expected, action, "HostPort"))
        for bridge in found.without_hairpin:
            action = "A pod cannot reach itself through its Service. Set hairpinMode in the pod network's settings."
            yield Finding(WARN, Problem(host, f"bridge {bridge}", "no hairpin mode", "this mode", action, "Hairpin"))


@check("KubeletUnreachable", "kubelets", "an answer to each API server")
def kubelets(state: State) -> Iterator[Finding]:
    views = {host: look.cluster_health for host, look in state.control_planes.items() if look.cluster_health}
    for name in state.cluster.kubelets:
        errors = {host: view.kubelets[name] for host, view in views.items() if view.kubelets.get(name)}
        if errors:
            found = f"no answer to the API server on {some([*errors])} ({errors[min(errors)]})"
            action = "kubectl logs and exec fail. Check the node's address, its port 10250 and its certificate."
            own = state.hosts.get(state.host_of(name))
            if own and ("kubelet" not in own.programs or own.programs["kubelet"].error):
                action = "The kubelet does not work on its host. See the other findings for this host."
            yield Finding(FAIL, Problem(state.host_of(name), "kubelet", found, "one", action, "KubeletUnreachable"))
