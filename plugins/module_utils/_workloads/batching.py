# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the nodes that can be drained together without more harm than that of one drain. Pure."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Collection, Iterator, Sequence

from .budgets import Budgets
from .census import Pod
from .forecast import Forecast

_CANDIDATES_PER_PLACE = 10
"""A batch looks at so many nodes for each of its places. That keeps the time linear if few nodes fit together."""


def merged(forecast: Forecast, groups: Sequence[Sequence[str]], most: int) -> list[list[str]]:
    """Return the batches of the forecast, in which nodes of the same group go together as far as possible.

    Args:
        forecast: has a batch for each node of the groups.
        groups: the nodes that may share a batch, such as the workers of one zone.
        most: the largest size of a batch.
    """
    chooser = _Chooser(forecast)
    groups_by_first_node = {group[0]: group for group in groups if group}
    grouped = {name for group in groups for name in group}
    batches: list[list[str]] = []
    for batch in map(list, forecast.batches):
        if batch[0] in groups_by_first_node:
            batches += chooser.batches(groups_by_first_node[batch[0]], most)
        elif batch[0] not in grouped:
            batches.append(batch)
    return batches


class _Chooser:
    def __init__(self, forecast: Forecast) -> None:
        self._scheduler = forecast.scheduler_with_all_reservations()
        self._with_local_data = forecast.nodes_with_local_data()
        self._pods: dict[str, list[Pod]] = defaultdict(list)
        self._losses: dict[str, Counter[str]] = defaultdict(Counter)  # by node: pods of each budget or workload
        self._allowed: dict[str, int] = {}
        budgets = Budgets(forecast.census.budgets)
        for pod in forecast.census.pods:
            if not pod.held:
                limits = dict(_limits(pod, budgets))
                self._pods[pod.node].append(pod)
                self._losses[pod.node].update(limits.keys())
                self._allowed |= limits

    def batches(self, group: Sequence[str], most: int) -> Iterator[list[str]]:
        waiting = []
        for name in group:
            if name in self._with_local_data or not self._has_room_without([name]):
                yield [name]
            else:
                waiting.append(name)
        size = most = max(most, 1)
        while waiting:
            batch = self._within_limits(waiting[: size * _CANDIDATES_PER_PLACE], size)
            while len(batch) > 1 and not self._has_room_without(batch):
                batch = batch[: len(batch) // 2]
            yield batch
            for name in batch:
                waiting.remove(name)
            size = min(most, 2 * len(batch))

    def _within_limits(self, candidates: Sequence[str], size: int) -> list[str]:
        """One node can exceed a limit by itself. Then no other node of its batch has such pods."""
        batch: list[str] = []
        lost: Counter[str] = Counter()
        for name in candidates:
            losses = self._losses[name]
            if all(lost[key] + losses[key] <= self._allowed[key] for key in losses.keys() & lost.keys()):
                batch.append(name)
                lost.update(losses)
            if len(batch) == size:
                break
        return batch

    def _has_room_without(self, batch: Collection[str]) -> bool:
        """Return whether other nodes take all Ready pods of these."""
        self._scheduler.begin(batch)
        siblings = {}
        for pod in (pod for name in batch for pod in self._pods[name]):
            workload = pod.workload
            if not (workload and workload.needs and pod.ready):
                continue
            if workload.title not in siblings:
                siblings[workload.title] = self._scheduler.siblings(workload)
            if self._scheduler.schedule(pod, workload, siblings[workload.title]):
                return False
        return True


def _limits(pod: Pod, budgets: Budgets) -> Iterator[tuple[str, int]]:
    """Yield the sets of pods that this one is in, each with the number of pods that it can lose at once."""
    if own := budgets.of(pod):
        yield from ((f"PodDisruptionBudget {budget['name']}", budget["disruptionsAllowed"]) for budget in own)
    elif pod.workload:
        yield pod.workload.title, 1
