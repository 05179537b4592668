# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Know where the pods of a workload are during a drain, and which nodes their anti-affinity closes. Pure.

A *domain* is the set of nodes that have the same value for a topology key, such as a zone or a single host.
"""

from __future__ import annotations

from collections.abc import Iterable

from .._common.https_json import Document
from .census import Workload
from .node_sets import NO_NODES, NodeSet, NodeSets, union


class Homes:
    """The nodes that have pods of a workload before the drains. All batches share it.

    Attributes:
        names: their names, also of those that are no longer in the cluster.
        nodes: their set.
    """

    def __init__(self, workload: Workload, nodes: dict[str, Document], sets: NodeSets) -> None:
        self._documents, self._sets = nodes, sets
        self.names = frozenset(name for name, count in workload.places.items() if count > 0)
        self.nodes = sets.of(self.names)
        self._domains: dict[str, NodeSet] = {}

    def domain_of(self, name: str, key: str) -> NodeSet:
        """Return the domain of any node. It is empty if the node lacks this label."""
        labels = self._documents[name]["metadata"].get("labels", {})
        return self._sets.with_label(key, labels[key]) if key in labels else NO_NODES

    def occupied_without(self, batch: NodeSet, key: str) -> NodeSet:
        """Return the domains that still have a pod when this batch is drained."""
        if key not in self._domains:
            self._domains[key] = union(self.domain_of(name, key) for name in self._sets.names(self.nodes))
        staying = self.nodes & ~batch
        drained_domains = (self.domain_of(name, key) for name in self._sets.names(self.nodes & batch))
        vacated = union(domain for domain in drained_domains if not domain & staying)
        return self._domains[key] & ~vacated


class Siblings:
    """The pods of a workload outside of one batch: those that were there, and those that its drain has moved."""

    def __init__(self, homes: Homes, batch_names: frozenset[str], batch: NodeSet) -> None:
        self._homes, self._batch = homes, batch
        self._were_outside = not homes.names <= batch_names
        self._moved_to: list[str] = []
        self._occupied: dict[str, NodeSet] = {}

    @property
    def exist(self) -> bool:
        return self._were_outside or bool(self._moved_to)

    def add(self, name: str) -> None:
        """Note that a pod has moved to this node."""
        self._moved_to.append(name)
        for key in self._occupied:
            self._occupied[key] |= self._homes.domain_of(name, key)

    def occupied(self, keys: Iterable[str]) -> NodeSet:
        """Return the nodes that share a domain of one of these topology keys with a pod."""
        return union(map(self._occupied_by, keys))

    def _occupied_by(self, key: str) -> NodeSet:
        if key not in self._occupied:
            of_moved_pods = union(self._homes.domain_of(name, key) for name in self._moved_to)
            self._occupied[key] = self._homes.occupied_without(self._batch, key) | of_moved_pods
        return self._occupied[key]
