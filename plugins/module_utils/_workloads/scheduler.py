# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find a node for an evicted pod, with the rules of ``placement``. Pure.

A test of each pod against each node would take minutes with 1,000 nodes. So the nodes are filtered once for all pods
with the same rules, and the emptiest node is tried first, as Kubernetes' scheduler prefers it.
"""

from __future__ import annotations

import json
from collections import Counter, defaultdict
from collections.abc import Collection, Iterator

from .._common.https_json import Document
from .._kubernetes.client import describe_node
from . import placement
from .census import Census, Pod, Workload

_CORDON = "a cordon"
_ALLOWED = ""


class Scheduler:
    """Places pods on the nodes of a census, which it does not change."""

    def __init__(self, census: Census) -> None:
        self._nodes = census.nodes
        self._load = {
            name: placement.load(node, census.used.get(name, Counter())) for name, node in self._nodes.items()
        }
        self._unschedulable = _unschedulable(census.nodes)
        self._affinity_by_claim = {volume.claim: volume.affinity for volume in census.volumes}
        self._nodes_by_label: dict[tuple[str, str], set[str]] = defaultdict(set)
        for name, node in self._nodes.items():
            for label in node["metadata"].get("labels", {}).items():
                self._nodes_by_label[label].add(name)
        self._filtered: dict[str, dict[str, list[str]]] = {}

    def nodes_with(self, affinity: Document) -> set[str]:
        """Return the nodes that meet the node affinity of a volume."""
        candidates = {name for term in affinity["nodeSelectorTerms"] for name in self._candidates_for(term)}
        return {name for name in candidates if placement.is_selected(self._nodes[name], affinity)}

    def possible_nodes(self, pod: Pod, workload: Workload) -> Iterator[str]:
        """Yield the nodes that could take the pod later: resources become free, and nodes become Ready."""
        allowed = self._nodes_by_obstacle(pod, workload).get(_ALLOWED, ())
        return (name for name in allowed if self._unschedulable.get(name) != _CORDON)

    def has_volume_on(self, pod: Pod, name: str) -> bool:
        """Return whether a volume of the pod is on the machine of this node."""
        return any(placement.selects_by_name(self._nodes[name], affinity) for affinity in self._affinities(pod))

    def schedule(
        self, pod: Pod, workload: Workload, batch: Collection[str], used: dict[str, Counter[str]], siblings: set[str]
    ) -> set[str]:
        """Give the pod a node outside of the batch, or return the reasons why none takes it.

        On success the result is empty, the node is added to ``siblings``, and the pod's requests are added to ``used``.
        """
        occupied_domains = {
            (key, self._nodes[name]["metadata"]["labels"].get(key))
            for key in placement.apart_by(workload.spec, pod.labels)
            for name in siblings & self._nodes.keys()
        }
        by_obstacle = self._nodes_by_obstacle(pod, workload)
        reasons = set()
        for name in by_obstacle.get(_ALLOWED, ()):
            if name in batch:
                continue
            if reason := self._present_obstacle(name, workload, used.get(name, Counter()), occupied_domains):
                reasons.add(reason)
                continue
            used[name] = used.get(name, Counter()) + workload.needs
            siblings.add(name)
            return set()
        return (reasons | self._lasting_obstacles(by_obstacle, batch)) or {"the size of the cluster"}

    def _present_obstacle(
        self, name: str, workload: Workload, used: Counter[str], occupied_domains: set[tuple[str, str]]
    ) -> str:
        """Return why a node that the pod's rules allow does not take it now; empty if it does."""
        node = self._nodes[name]
        if name in self._unschedulable:
            return self._unschedulable[name]
        if lacking := placement.lacking(workload.needs, node, used):
            return lacking
        if not occupied_domains.isdisjoint(node["metadata"]["labels"].items()):
            return "its anti-affinity"
        return ""

    def _lasting_obstacles(self, by_obstacle: dict[str, list[str]], batch: Collection[str]) -> set[str]:
        """Return the rules of the pod that exclude a node outside of the batch."""
        counts = {obstacle: sum(name not in batch for name in names) for obstacle, names in by_obstacle.items()}
        obstacles = {obstacle for obstacle, count in counts.items() if count and obstacle != _ALLOWED}
        other_nodes = len(self._nodes) - sum(name in self._nodes for name in batch)
        if sum(counts.values()) < other_nodes:
            obstacles.add("its volume")
        return obstacles

    def _nodes_by_obstacle(self, pod: Pod, workload: Workload) -> dict[str, list[str]]:
        """Group the nodes that can mount the pod's volumes by ``placement.obstacle``, with the emptiest node first."""
        affinities = self._affinities(pod)
        rules = placement.node_rules(workload.spec)
        key = json.dumps([rules, affinities], sort_keys=True)
        if key not in self._filtered:
            mounting = set.intersection(*map(self.nodes_with, affinities)) if affinities else set(self._nodes)
            by_obstacle: dict[str, list[str]] = {}
            for name in sorted(mounting, key=lambda name: (self._load[name], name)):
                by_obstacle.setdefault(placement.obstacle(rules, self._nodes[name]), []).append(name)
            self._filtered[key] = by_obstacle
        return self._filtered[key]

    def _affinities(self, pod: Pod) -> list[Document]:
        return [self._affinity_by_claim[claim] for claim in pod.claims if claim in self._affinity_by_claim]

    def _candidates_for(self, term: Document) -> Collection[str]:
        """Return at least the nodes that match this term. That of a local volume names the label of one node."""
        for rule in term.get("matchExpressions") or ():
            if rule["operator"] == "In":
                return [name for value in rule["values"] for name in self._nodes_by_label[rule["key"], value]]
        return self._nodes


def _unschedulable(nodes: dict[str, Document]) -> dict[str, str]:
    """Return the nodes that take no pod now, each with the reason.

    A node that a run has cordoned does not count as cordoned, because a run uncordons it again.
    """
    reasons = {}
    for name, node in nodes.items():
        described = describe_node(node)
        if node["spec"].get("unschedulable") and not described["drained"]:
            reasons[name] = _CORDON
        elif not described["ready"]:
            reasons[name] = "a node that is not Ready"
    return reasons
