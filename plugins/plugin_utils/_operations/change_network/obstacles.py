# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What keeps a possible change of the pod network from beginning or going on. Pure."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterator

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.network_policies import IGNORED_BY
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import policy_suspension
from ansible_collections.kubeadm.ha.plugins.module_utils._networks.change import (
    CODE,
    NEXT,
    NetworkChange,
    other,
    without,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._frame.rolling import Rolling
from ..._health.finding import State
from ..._input import subnets
from ..._input.pod_network import CALICO
from ..._state.findings import FAIL, Finding, each
from ..._subjects import pools
from ..._subjects.hosts import firewalls, open_firewalls
from ..._subjects.network import calico_releases, rollout
from .request import ClusterNetwork, Request

SUSPENDED = "NetworkPolicy objects"
"""The entry in ``NetworkChange.confirmed`` for their suspension. The others are objects that get lost."""


def missing_nodes(made: Rolling, state: State) -> Iterator[Problem]:
    """Find the nodes that the run cannot give both networks. Their pods would not reach those of the next one."""
    nodes, expected = state.api.nodes, "that the run reaches all nodes"
    for pool, names in pools.nodes_by_pool(nodes).items():
        action = f"Scale the pool down to no machine, and run {pools.removal(names)}."
        yield Problem(CLUSTER, f"pool {pool}", f"the nodes {some(names)}", expected, action, CODE)
    for name in sorted(name for name, node in nodes.items() if "pool" not in node):
        if name not in made.names.values():
            action = f"Let the inventory reach its host, or run {pools.removal([name])}."
            yield Problem(CLUSTER, f"node {name}", "no host of this run", expected, action, CODE)
        elif not nodes[name]["ready"]:
            action = "Repair it with recover.yml, or remove it."
            yield Problem(state.host_of(name), f"node {name}", "one that is not Ready", "a Ready one", action, CODE)


def of_hosts(request: Request, made: Rolling, change: NetworkChange) -> Iterator[Finding]:
    """Find the hosts on which the next network would not work."""
    wanted = request.state.wanted
    nodes = {host: request.state.answered[host] for host in made.names}
    for host, node in nodes.items():
        is_opened = open_firewalls.is_managed(wanted, host, node)
        machine = {**node.machine, "blocked": ()} if is_opened else node.machine
        needed = firewalls.of_next_network(change.next.ports, is_calico=change.next.name == CALICO)
        yield from each(FAIL, firewalls.check(host, machine, needed, "all nodes"))
    yield from each(FAIL, _in_second_subnet(request.state, change))
    if change.next.name == CALICO and not change.changes_mode:
        yield from calico_releases.check(rollout.calico_release(request.network.objects), "", {}, nodes)


def _in_second_subnet(state: State, change: NetworkChange) -> Iterator[Problem]:
    """Find the networks of hosts in the addresses that pods have not had so far."""
    added = [ipaddress.ip_network(part) for part in without(change.subnet, [change.former_subnet])]
    for host, observation in state.answered.items():
        yield from subnets.check_endpoint(state.wanted.endpoint, observation.endpoint_addresses, added, ())
        errors, _warnings = subnets.check_host(host, observation.machine.get("networks") or (), added, ())
        yield from errors


def suspended(change: NetworkChange, shown: ClusterNetwork) -> list[str]:
    """Return the policies that do not apply until the change has ended."""
    of_calico = policy_suspension.of_calico(shown.own_objects.get(CALICO, ()))
    return [] if change.changes_mode else [*shown.policies, *of_calico]


def lasting_policies(change: NetworkChange, shown: ClusterNetwork) -> Iterator[Problem]:
    """Find the policies that the run cannot suspend. Calico would drop the packets of the other network's pods."""
    if shown.not_suspendable and not change.changes_mode:
        found = f"{some(shown.not_suspendable)}, which the run cannot suspend"
        action = "Keep a copy, and delete them. Calico's own kinds can also get the tier default and an order above 0."
        yield Problem(CLUSTER, "policies of Calico", found, "none that come before all others", action, CODE)


def consequences(change: NetworkChange, target: str, shown: ClusterNetwork) -> list[str]:
    """Return what the user has to accept for the cluster's policies."""
    if change.changes_mode:
        # Calico keeps them all. Only its sessions with routers end.
        own = shown.own_objects.get(CALICO, ())
        return [name for name in own if name.startswith("BGPPeer ") and target == NEXT]
    suspension = [SUSPENDED] if suspended(change, shown) and not change.leaving else []
    return [*suspension, *shown.own_objects.get(change.side(other(target)).name, ())]


def without_consent(
    request: Request, made: Rolling, change: NetworkChange, target: str, shown: ClusterNetwork
) -> Iterator[Problem]:
    """Refuse the consequences that neither this run nor an earlier one has confirmed."""
    cluster_id = pki.cluster_id(made.ca)
    if request.confirm and request.confirm != cluster_id:
        action = "Check that the inventory is that of the cluster that you mean."
        yield Problem(CLUSTER, "change_network_confirm", request.confirm, cluster_id, action, "Confirmation")
    unconfirmed = [name for name in consequences(change, target, shown) if name not in change.confirmed]
    if request.confirm or not unconfirmed:
        return
    consent = f"To accept this, add -e change_network_confirm={cluster_id}."
    if SUSPENDED in unconfirmed:
        found = f"{some(suspended(change, shown))}, which block no traffic until the change has ended"
        if change.former.name in IGNORED_BY and not change.former.release:
            found = f"{some(shown.policies)}, which have had no effect so far, and could cut traffic afterwards"
        yield Problem(CLUSTER, SUSPENDED, found, "your consent", consent, "Confirmation")
    if lost := [name for name in unconfirmed if name != SUSPENDED]:
        found = f"{some(lost)}, which {change.side(target).title} does not implement"
        fate = "Their sessions end." if change.changes_mode else "The run deletes them. Keep a copy, and rewrite them."
        subject = f"objects of {change.side(other(target)).title}"
        yield Problem(CLUSTER, subject, found, "your consent", f"{fate} {consent}", "Confirmation")
