# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that name why Calico, Cilium or Flannel does not work. Pure."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Mapping

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import probes
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.components import Pod
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import descriptions, reservations

from .finding import FAIL, WARN, Finding, State, check

FILE, ADDRESS, TUNNEL, POOL = "NetworkPluginFile", "NetworkAddress", "NetworkTunnel", "NetworkPoolFull"


def networks(state: State) -> dict[str, descriptions.Network]:
    """Return the pod network of each node that has a known one."""
    return {
        host: descriptions.BY_NAME[observed.pod_network.name]
        for host, observed in state.hosts.items()
        if observed.pod_network.name and state.answered[host].has_run
    }


def agents(state: State) -> dict[str, Pod]:
    """Return the pod of the pod network by host."""
    names = {network.agent for network in descriptions.ALL}
    return {
        state.host_of(pod.node): pod
        for pod in state.cluster.pods
        if pod.daemon and pod.name.partition("/")[2].rpartition("-")[0] in names
    }


def _restart_command(agent: Pod) -> str:
    namespace, _slash, name = agent.name.partition("/")
    return f"`kubectl --namespace {namespace} delete pod {name}`"


@check(FILE, "files and credentials of the pod network's plugin", "none that is missing or refused")
def plugin_files(state: State) -> Iterator[Finding]:
    pods = agents(state)
    for host, network in networks(state).items():
        if host not in pods or pods[host].reason:
            continue  # the agent writes these files when it starts
        action = (
            f"No pod can start or end on this node. Let {network.title} write it again: {_restart_command(pods[host])}."
        )
        for path, fault in state.hosts[host].pod_network.file_faults.items():
            yield Finding(FAIL, Problem(host, path, fault, f"a file that {network.title} can use", action, FILE))


@check(POOL, "address pools of the pod network", "no pod that waits for an address")
def pools(state: State) -> Iterator[Finding]:
    network_by_host = networks(state)
    for group in state.cluster.stuck:
        host = state.host_of(group["node"])
        network = network_by_host.get(host)
        if network and network.out_of_addresses and re.search(network.out_of_addresses, group["cause"]):
            subject, found = f"address pool of {network.title}", "no free address"
            yield Finding(FAIL, Problem(host, subject, found, "one for each pod", network.more_addresses, POOL))


@check(reservations.CODE, "addresses of pods", "none that the pod network considers free")
def pod_addresses(state: State) -> Iterator[Finding]:
    action = "Other pods can get the same addresses. Run recover.yml, which restarts the pods."
    for host, observed in state.hosts.items():
        if names := observed.pod_network.stale_pods:
            found, expected = "addresses without a reservation", "those that the pod network has reserved for them"
            yield Finding(WARN, Problem(host, f"pods {some(names)}", found, expected, action, reservations.CODE))


@check(ADDRESS, "addresses of nodes in the pod network", "none that is shared or out of date")
def addresses(state: State) -> Iterator[Finding]:
    """An address other than the node's is no fault by itself. Some sites have a network only for pods."""
    published = state.cluster.network_addresses
    counts = {name: Counter(by_node.values()) for name, by_node in published.items()}
    cut_off = _cut_off(state)
    for host, network in networks(state).items():
        observed = state.answered[host]
        address = published.get(network.name, {}).get(observed.node_name)
        if not address or address in (observed.address, observed.machine.get("second_address")):
            continue
        if counts[network.name][address] > 1:
            found = f"{address}, which another node has, too"
        elif state.wanted.virtual_ip and address == str(state.wanted.virtual_ip.address):
            found = f"{address}, which is the virtual IP"
        elif host in cut_off:
            found = f"{address}, with which the pods of this node and of others do not reach each other"
        else:
            continue
        action = (
            f"Correct how {network.title} chooses its interface, and delete the pod of {network.agent} on this node."
        )
        subject = f"annotation {network.address_annotation}"
        status = FAIL if host in cut_off else WARN
        yield Finding(status, Problem(host, subject, found, f"{observed.address}, the node's address", action, ADDRESS))


@check(TUNNEL, "tunnels of the pod network", "no sign of a closed port")
def tunnels(state: State) -> Iterator[Finding]:
    pods, network_by_host = agents(state), networks(state)
    misaddressed = {finding.problem.host for finding in addresses.function(state)}
    suspects = _cut_off(state) & network_by_host.keys()
    # Between two nodes, the probes do not show which one is to blame.
    if any(host in misaddressed or host not in pods or pods[host].reason for host in suspects):
        return
    blocking = {host for host in suspects if _blocked_tunnels(state, host)}
    for host in blocking or suspects:
        ports = some(_blocked_tunnels(state, host) or state.hosts[host].pod_network.tunnels)
        if not ports:
            continue
        subject = f"tunnel of {network_by_host[host].title}"
        if disabled := state.api.network.get("disabled_pools"):
            found = f"no address for it, because each IPPool for pods is disabled ({some(disabled)})"
            action = "Set spec.disabled of the pool for pods to false, or add another IPPool."
            yield Finding(FAIL, Problem(host, subject, found, "an enabled IPPool", action, TUNNEL))
            continue
        if blocking:
            found, action = f"{ports} blocked by the host's firewall", "Accept it from all nodes."
        else:
            found = "no traffic of pods to or from other nodes"
            action = (
                f"Let the firewalls and security groups of all nodes accept {ports}. If they do, look for a policy "
                "that keeps other nodes from the pods of cluster DNS."
            )
        yield Finding(FAIL, Problem(host, subject, found, f"{ports} open between all nodes", action, TUNNEL))


def _blocked_tunnels(state: State, host: str) -> list[str]:
    blocked = state.answered[host].machine.get("blocked", ())
    return [port for port in state.hosts[host].pod_network.tunnels if port in blocked]


def _cut_off(state: State) -> set[str]:
    """Return the hosts whose pods the probes cannot reach from other nodes, and the reverse."""
    if state.cluster.dns_policies:
        return set()  # a policy can drop the probes
    paths: dict[tuple[str, str], bool] = {}
    for host, observed in state.hosts.items():
        for target, error in observed.probes.get(probes.POD, {}).items():
            path = (host, state.host_of(target.split()[-1]))
            paths[path] = paths.get(path, False) or not error
    return cut_off_hosts(paths)


def cut_off_hosts(paths: Mapping[tuple[str, str], bool]) -> set[str]:
    """Return the hosts that exchange no packet of pods with another host.

    Args:
        paths: by the host that has asked and the host of a pod, whether that pod has answered.
    """
    # A pod that does not even answer its own node tells nothing about the way between nodes.
    between = {
        (source, target): works
        for (source, target), works in paths.items()
        if source != target and paths.get((target, target))
    }
    connected = {host for path, works in between.items() if works for host in path}
    failed = [set(path) for path, works in between.items() if not works]
    suspects = set[str]().union(*failed) - connected
    return suspects.intersection(*failed) or suspects


ALL = (plugin_files, pools, addresses, tunnels)
