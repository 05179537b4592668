# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Know which nodes have too little of a resource for a pod, while pods come and go. Pure."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterable

from .node_sets import NO_NODES, NodeSet


class Shortage:
    """The nodes that lack each of the amounts of one resource that pods request.

    The *level* of a node is how many of these amounts it has room for. So the nodes that lack the third amount are
    those of the levels 0, 1 and 2. A Fenwick tree has the unions of ranges of levels: with a thousand amounts, both a
    question and a change need ten of them.
    """

    def __init__(self, amounts: Iterable[int]) -> None:
        self._amounts = sorted(set(amounts))
        self._levels: dict[str, int] = {}
        self._tree = [NO_NODES] * len(self._amounts)

    def set_free(self, name: str, node: NodeSet, free: int) -> None:
        """Note how much a node has left. ``node`` is the set with only this node."""
        room_for_all = len(self._amounts)  # the tree leaves this level out
        former_level, level = self._levels.get(name, room_for_all), bisect_right(self._amounts, free)
        if level != former_level:
            self._add_or_remove(node, former_level)
            self._add_or_remove(node, level)
            self._levels[name] = level

    def lacking(self, amount: int) -> NodeSet:
        """Return the nodes that have less than this, which is one of the amounts."""
        nodes = NO_NODES
        level = bisect_right(self._amounts, amount) - 1
        while level >= 0:
            nodes |= self._tree[level]
            first_of_range = level & (level + 1)
            level = first_of_range - 1
        return nodes

    def _add_or_remove(self, node: NodeSet, level: int) -> None:
        while level < len(self._tree):
            self._tree[level] ^= node
            level |= level + 1  # the next range that includes this one
