# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the nodes that the rules and the volumes of a pod allow, however long it waits. Pure.

The nodes are filtered once for all pods with the same rules. ``placement`` is asked only about those that the labels
leave, so that a workload or a volume for one node costs the same in a cluster of any size.
"""

from __future__ import annotations

import json
from collections import defaultdict
from collections.abc import Iterator

from .._common.https_json import Document
from .._kubernetes.client import describe_node
from . import placement
from .census import Census, Pod, Workload
from .node_sets import NO_NODES, NodeSet, NodeSets, union

ALLOWED = ""
"""The obstacle of the nodes that have none."""


class NodeFilter:
    """Answers what does not depend on the course of the drains.

    Attributes:
        sets: translates the results into names.
        cordoned: without the nodes that a run has cordoned, because a run uncordons them again.
        not_ready: the nodes that are not Ready.
    """

    def __init__(self, census: Census) -> None:
        self._nodes = census.nodes
        self.sets = NodeSets(census)
        self.cordoned = self.not_ready = NO_NODES
        for name, node in census.nodes.items():
            described = describe_node(node)
            if node["spec"].get("unschedulable") and not described["drained"]:
                self.cordoned |= self.sets.only(name)
            if not described["ready"]:
                self.not_ready |= self.sets.only(name)
        self._affinity_by_claim = {volume.claim: volume.affinity for volume in census.volumes}
        self._selected: dict[str, NodeSet] = {}
        self._filtered: dict[str, dict[str, NodeSet]] = {}

    def nodes_with(self, affinity: Document) -> NodeSet:
        """Return the nodes that meet the required node affinity of a volume or of a pod."""
        key = json.dumps(affinity)
        if key not in self._selected:
            candidates = self.sets.names(union(map(self._candidates_for, affinity["nodeSelectorTerms"])))
            selected = (name for name in candidates if placement.is_selected(self._nodes[name], affinity))
            self._selected[key] = self.sets.of(selected)
        return self._selected[key]

    def possible_nodes(self, pod: Pod, workload: Workload) -> NodeSet:
        """Return the nodes that could take the pod later: resources become free, and nodes become Ready."""
        return self.by_obstacle(pod, workload).get(ALLOWED, NO_NODES) & ~self.cordoned

    def by_obstacle(self, pod: Pod, workload: Workload) -> dict[str, NodeSet]:
        """Group all nodes by what keeps the pod from them: one of its volumes, or else ``placement.obstacle``."""
        rules, affinities = placement.node_rules(workload.spec), self._affinities(pod)
        key = json.dumps([rules, affinities], sort_keys=True)
        if key not in self._filtered:
            mounting = self.sets.everything
            for affinity in affinities:
                mounting &= self.nodes_with(affinity)
            groups = defaultdict(int, {"its volume": self.sets.everything & ~mounting})
            for nodes in self._with_same_obstacle(rules, mounting):
                example = self._nodes[self.sets.first(nodes)]
                groups[placement.obstacle(rules, example)] |= nodes
            self._filtered[key] = dict(groups)
        return self._filtered[key]

    def _with_same_obstacle(self, rules: Document, nodes: NodeSet) -> Iterator[NodeSet]:
        """Split the nodes: those that one rule excludes stay together, and each of the others is alone."""
        for admitted in self._admitted_by_each(rules):
            if excluded := nodes & ~admitted:
                yield excluded
            nodes &= admitted
        yield from map(self.sets.only, self.sets.names(nodes))

    def _admitted_by_each(self, rules: Document) -> Iterator[NodeSet]:
        """Yield the nodes that each rule admits, in the order in which ``placement.obstacle`` tests them."""
        if rules.get("nodeName"):
            yield self.sets.only(rules["nodeName"])
            return
        for key, value in (rules.get("nodeSelector") or {}).items():
            yield self.sets.with_label(key, value)
        if rules["nodeAffinity"]:
            yield self.nodes_with(rules["nodeAffinity"])

    def _affinities(self, pod: Pod) -> list[Document]:
        return [self._affinity_by_claim[claim] for claim in pod.claims if claim in self._affinity_by_claim]

    def _candidates_for(self, term: Document) -> NodeSet:
        """Return at least the nodes that match this term. That of a local volume names one node."""
        candidates = self.sets.everything
        for rule in term.get("matchExpressions") or ():
            if rule["operator"] == "In":
                candidates &= union(self.sets.with_label(rule["key"], value) for value in rule.get("values") or ())
        for rule in term.get("matchFields") or ():  # the only field is the name
            if rule["operator"] == "In":
                candidates &= self.sets.of(rule.get("values") or ())
        return candidates
