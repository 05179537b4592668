# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find a node for an evicted pod, with the rules of ``placement``. Pure.

A test of each pod against each node would take minutes with 1,000 nodes. So each obstacle has the set of the nodes that
it closes, and a pod gets the emptiest node that is in none of them.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator

from . import placement
from .census import Census, Pod, Workload
from .node_filter import ALLOWED, NodeFilter
from .node_sets import NO_NODES, NodeSet
from .shortage import Shortage
from .siblings import Homes, Siblings


class Scheduler:
    """Places the pods of a census, which it does not change, for one batch after the other."""

    def __init__(self, census: Census, node_filter: NodeFilter) -> None:
        self._nodes, self._filter, self._sets = census.nodes, node_filter, node_filter.sets
        self._used = {name: census.used.get(name, Counter()) for name in census.nodes}
        self._used_with_moved_pods: dict[str, Counter[str]] = {}
        self._batch_names: frozenset[str] = frozenset()
        self._batch = NO_NODES
        self._homes: dict[str, Homes] = {}
        self._shortages = {resource: Shortage(amounts) for resource, amounts in _requested_amounts(census).items()}
        for name, used in self._used.items():
            self._note_usage(name, used, self._shortages)

    def reserve(self, name: str, resources: Counter[str]) -> None:
        """Take these resources from a node for all later batches."""
        if name in self._nodes:
            self._used[name] = self._used[name] + resources
            self._note_usage(name, self._used[name], resources.keys() & self._shortages.keys())

    def begin(self, batch: Collection[str]) -> None:
        """Begin the drain of these nodes, with all pods where the census has found them."""
        for name, used in self._used_with_moved_pods.items():
            self._note_usage(name, self._used[name], used.keys() & self._shortages.keys())
        self._used_with_moved_pods = {}
        self._batch_names, self._batch = frozenset(batch), self._sets.of(batch)

    def siblings(self, workload: Workload) -> Siblings:
        """Return the pods of a workload that are outside of the batch at its begin."""
        if workload.title not in self._homes:
            self._homes[workload.title] = Homes(workload, self._nodes, self._sets)
        return Siblings(self._homes[workload.title], self._batch_names, self._batch)

    def is_pinned(self, pod: Pod, workload: Workload) -> bool:
        """Return whether no node outside of the batch will ever take the pod."""
        return not self._filter.possible_nodes(pod, workload) & ~self._batch

    def schedule(self, pod: Pod, workload: Workload, siblings: Siblings) -> set[str]:
        """Give the pod a node outside of the batch, or return the reasons why none takes it.

        On success the result is empty, and the pod is added to ``siblings``.
        """
        candidates = self._sets.everything & ~self._batch
        reasons = set()
        for reason, closed in self._obstacles(pod, workload, siblings):
            if candidates & closed:
                reasons.add(reason)
                candidates &= ~closed
        if not candidates:
            return reasons or {"the size of the cluster"}
        name = self._sets.first(candidates)
        used = self._used_with_moved_pods.get(name, self._used[name]) + workload.needs
        self._used_with_moved_pods[name] = used
        self._note_usage(name, used, workload.needs)
        siblings.add(name)
        return set()

    def _obstacles(self, pod: Pod, workload: Workload, siblings: Siblings) -> Iterator[tuple[str, NodeSet]]:
        """Yield each reason with the nodes that it closes to the pod. A message names only the first one of a node."""
        for obstacle, nodes in self._filter.by_obstacle(pod, workload).items():
            if obstacle != ALLOWED:
                yield obstacle, nodes
        yield "a cordon", self._filter.cordoned
        yield "a node that is not Ready", self._filter.not_ready
        for resource, amount in workload.needs.items():
            yield placement.lack_of(resource), self._shortages[resource].lacking(amount)
        yield "its anti-affinity", siblings.occupied(placement.apart_by(workload.spec, pod.labels))

    def _note_usage(self, name: str, used: Counter[str], changed_resources: Iterable[str]) -> None:
        for resource in changed_resources:
            free = placement.free(resource, self._nodes[name], used)
            self._shortages[resource].set_free(name, self._sets.only(name), free)


def _requested_amounts(census: Census) -> dict[str, set[int]]:
    """Return by resource the amounts that the evicted pods request."""
    amounts: dict[str, set[int]] = defaultdict(set)
    for pod in census.pods:
        if pod.workload:
            for resource, amount in pod.workload.needs.items():
                amounts[resource].add(amount)
    return amounts
