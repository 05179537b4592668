# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the PodDisruptionBudgets of a pod, without a test of each one in its namespace. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence

from .._common.https_json import Document
from . import placement
from .census import Pod


class Budgets:
    """The budgets of a census, sorted by the labels that their selectors require."""

    def __init__(self, by_namespace: Mapping[str, Sequence[Document]]) -> None:
        self._by_namespace = by_namespace
        # The selectors of a namespace differ in their values, and have only a few combinations of keys.
        self._keys_by_namespace: dict[str, set[frozenset[str]]] = defaultdict(set)
        self._positions: dict[tuple[str, frozenset[tuple[str, str]]], list[int]] = defaultdict(list)
        for namespace, budgets in by_namespace.items():
            for position, budget in enumerate(budgets):
                required = (budget["selector"] or {}).get("matchLabels") or {}
                self._keys_by_namespace[namespace].add(frozenset(required))
                self._positions[namespace, frozenset(required.items())].append(position)

    def of(self, pod: Pod) -> list[Document]:
        """Return the budgets that select this pod, in the order of the census."""
        namespace = pod.name.partition("/")[0]
        positions: list[int] = []
        for keys in self._keys_by_namespace.get(namespace, ()):
            if keys <= pod.labels.keys():
                labels = frozenset((key, pod.labels[key]) for key in keys)
                positions += self._positions.get((namespace, labels), ())
        candidates = (self._by_namespace[namespace][position] for position in sorted(positions))
        return [budget for budget in candidates if placement.selects(budget["selector"], pod.labels)]
