# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A change of kube-proxy's mode: the nodes of this run, what the mode needs, and what differs afterwards. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._common.versions import Version
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import find
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.proxy_mode import mode_of
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import calico

from ..._input import pod_network
from ..._input.wanted import Wanted
from ..._state.observation import Observation
from ..control_plane.settings import load

IPTABLES, IPVS, NFTABLES = "iptables", "ipvs", "nftables"


@dataclass(frozen=True)
class Move:
    """The plan for a change of kube-proxy's mode.

    Attributes:
        configuration: the new one; empty if the run only continues.
        hosts: their kube-proxy restarts.
        left: the nodes that still wait after this run.
        notes: what the user has to know before.
    """

    mode: str = ""
    configuration: str = ""
    hosts: tuple[str, ...] = ()
    left: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()

    def lines(self) -> list[str]:
        if not self.hosts and not self.configuration:
            return []
        notes = [*self.notes, *([] if self.hosts else ["No node is Ready, so none changes in this run."])]
        return [f"The mode {self.mode} of kube-proxy:", *(f"  {note}" for note in notes)] if notes else []

    def warnings(self) -> Iterator[Problem]:
        if self.hosts and not self.configuration:
            yield self._unfinished(self.hosts, "This run continues it.")
        if self.left:
            action = "Run site.yml with these nodes when they are Ready. They can have either mode until then."
            yield self._unfinished(self.left, action)

    def _unfinished(self, nodes: tuple[str, ...], action: str) -> Problem:
        found, expected = f"a change that has not reached {some(nodes)}", f"{self.mode} on all nodes"
        return Problem(CLUSTER, "mode of kube-proxy", found, expected, action, "ProxyMode")


def decide(wanted: str, version: Version, cluster: Observation, nodes: Mapping[str, Observation]) -> Move:
    """Plan the change. ``wanted`` is the new configuration, if any. This run can work on ``nodes``."""
    present = cluster.settings.get("kube_proxy", "")
    old, new = mode_of(present), mode_of(wanted or present)
    waiting = cluster.nodes.keys() & cluster.settings.get("proxy_waiting", ())
    if (old == new and not waiting) or "userspace" in (old, new):
        return Move()
    # While nodes wait, a rolling update for another setting would change their mode without a check.
    configuration = wanted if wanted and load(wanted) != load(present) else ""
    names = {*cluster.nodes} if configuration else waiting
    ready = {name for name in names if cluster.nodes[name]["ready"]}
    hosts = sorted(host for host, observation in nodes.items() if observation.node_name in ready)
    networks = " ".join(name for observation in nodes.values() for name in observation.machine.get("cni", ()))
    notes = [*_notes(old, new, load(wanted), version)] if old != new else []
    if old != new and "calico" in networks:
        notes += _calico_notes(old, new, cluster.network.get("release", ""))
    left = sorted(names - {nodes[host].node_name for host in hosts})
    return Move(new, configuration, tuple(hosts), tuple(left), tuple(notes))


def unfinished(cluster: Observation) -> Iterator[Problem]:
    """Warn of the nodes that a change has not reached. A node that was deleted meanwhile does not count."""
    waiting = sorted(cluster.nodes.keys() & cluster.settings.get("proxy_waiting", ()))
    return Move(mode_of(cluster.settings.get("kube_proxy", "")), left=tuple(waiting)).warnings()


def _notes(old: str, new: str, configuration: Mapping[str, Any], version: Version) -> Iterator[str]:
    yield f"On each node, the run removes the rules of {old}, and tries a Service. It stops at the first failure."
    yield "New connections to Services can fail for some seconds on that node."
    if old == IPVS:
        yield "Open connections through Services break on that node, and ipvs.scheduler has no effect afterwards."
    if old == IPTABLES and find(configuration, "iptables.localhostNodePorts") is not False:
        yield "Node ports no longer answer on 127.0.0.1."
    sections = [NFTABLES if mode == NFTABLES else IPTABLES for mode in (old, new)]
    for name, default in (("masqueradeAll", False), ("masqueradeBit", 14)):
        before, after = (find(configuration, f"{section}.{name}") or default for section in sections)
        if before != after:
            yield f"{sections[1]}.{name} applies instead of {sections[0]}.{name}, and has another value."
    if new == IPVS:
        yield "kube-proxy deletes the IPVS entries of other programs, except those in ipvs.excludeCIDRs."
    if new == NFTABLES:
        if not configuration.get("nodePortAddresses"):
            yield "Node ports answer only on the node's address. For others, or a virtual IP, set nodePortAddresses."
        yield "kube-proxy no longer opens a firewall for forwarded packets and for the health checks of load balancers."
        yield "At each start, kube-proxy deletes all IPVS entries, also those of keepalived or kube-vip."
        if version.minor < 33:
            yield f"The mode is stable from Kubernetes 1.33 on, and this cluster has {version}."


def _calico_notes(old: str, new: str, release: str) -> Iterator[str]:
    if NFTABLES in (old, new):
        yield _calico_data_plane(NFTABLES if new == NFTABLES else IPTABLES, release)
    if IPVS in (old, new):
        yield "Calico has its own rules for ipvs. Restart the pods of calico-node afterwards."


def _calico_data_plane(needed: str, release: str) -> str:
    follows = calico.follows_kube_proxy(release)
    if follows is None:
        return f"Calico needs its data plane for {needed}. Before 3.32, change its nftablesMode yourself."
    if follows:
        return f"Calico restarts with its data plane for {needed}, unless its nftablesMode is set. The run waits."
    return f"Calico needs its data plane for {needed}. This run does not change it, so change its nftablesMode."


def new_calico(wanted: Wanted, variables: Mapping[str, Any]) -> Iterator[Problem]:
    """Warn if the Calico of a new cluster may not use the data plane that fits kube-proxy's mode."""
    mode = wanted.details.applied["cluster_kube_proxy_configuration"].get("mode")
    if wanted.network != pod_network.CALICO or mode != NFTABLES or wanted.skips("addon/kube-proxy"):
        return
    manifests = pod_network.sources(wanted.network, variables["cluster_network_manifests"], str(wanted.version))
    release = "" if pod_network.is_chart(variables) else " ".join(manifest.place for manifest in manifests)
    if not calico.follows_kube_proxy(release):
        found, action = "nftables with Calico", _calico_data_plane(NFTABLES, release)
        yield Problem(CLUSTER, "mode of kube-proxy", found, "the same data plane in both", action, "ProxyMode")


def unmet(configuration: Mapping[str, Any], version: Version, nodes: Mapping[str, Observation]) -> Iterator[Problem]:
    """Yield the reasons why kube-proxy would not start with this configuration."""
    if configuration.get("mode") != NFTABLES:
        return
    if version.minor < 31 and not find(configuration, "featureGates.NFTablesProxyMode"):
        subject, found = "cluster_kube_proxy_configuration.mode", f"nftables with Kubernetes {version}"
        action = "Upgrade first, or set featureGates.NFTablesProxyMode in this variable."
        yield Problem(CLUSTER, subject, found, "1.31 or later", action, "ProxyMode")
    for host, observation in sorted(nodes.items()):
        release = observation.machine.get("kernel", "")
        kernel = [int(part) for part in re.findall(r"\d+", release)[:2]]
        if kernel and kernel < [5, 13]:
            expected = "5.13 or later for kube-proxy's mode nftables"
            action = "Install another kernel, or use iptables."
            yield Problem(host, "kernel", release, expected, action, "ProxyMode")
