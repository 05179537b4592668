# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sets of nodes as the bits of a number, so that one operation compares a pod with all nodes. Pure."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator

from . import placement
from .census import Census

NodeSet = int
"""Has one bit for each node. ``a | b`` is the union, ``a & b`` the intersection, and ``a & ~b`` the difference."""
NO_NODES: NodeSet = 0


class NodeSets:
    """Translates between names and sets. The emptiest node comes first, as Kubernetes' scheduler prefers it.

    Attributes:
        everything: the set of all nodes.
    """

    def __init__(self, census: Census) -> None:
        loads = {name: placement.load(node, census.used.get(name, Counter())) for name, node in census.nodes.items()}
        self._names = sorted(loads, key=lambda name: (loads[name], name))
        self._by_name = {name: 1 << position for position, name in enumerate(self._names)}
        self._by_label: dict[tuple[str, str], NodeSet] = defaultdict(int)
        for name, node in census.nodes.items():
            for label in node["metadata"].get("labels", {}).items():
                self._by_label[label] |= self._by_name[name]
        self.everything = self.of(self._names)

    def only(self, name: str) -> NodeSet:
        """Return the set with this node. It is empty if the cluster has no such node."""
        return self._by_name.get(name, NO_NODES)

    def of(self, names: Iterable[str]) -> NodeSet:
        return union(map(self.only, names))

    def with_label(self, key: str, value: str) -> NodeSet:
        return self._by_label.get((key, value), NO_NODES)

    def first(self, nodes: NodeSet) -> str:
        """Return the name of the emptiest node of a set that has one."""
        lowest_bit = nodes & -nodes
        return self._names[lowest_bit.bit_length() - 1]

    def names(self, nodes: NodeSet) -> Iterator[str]:
        while nodes:
            name = self.first(nodes)
            yield name
            nodes &= ~self.only(name)


def union(sets: Iterable[NodeSet]) -> NodeSet:
    result = NO_NODES
    for nodes in sets:
        result |= nodes
    return result
