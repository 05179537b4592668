# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Predict from a census what drains would do to applications. Pure.

A finding fails only if the run would certainly stop at it.
"""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import islice

from .._common.https_json import Document
from .._common.problems import CLUSTER, Problem, listed, some
from .._kubernetes.pods import is_cilium_operator
from . import placement
from .budgets import Budgets
from .census import Answer, Census, Pod, Workload
from .node_filter import NodeFilter
from .scheduler import Scheduler
from .siblings import Siblings
from .verdict import FAIL, UNMANAGED, WARN, Record, record

_UNAVAILABLE = "WorkloadUnavailable"
# Webhooks of operators also deny evictions, while they move the pod themselves.
_PERMANENT_REFUSAL = re.compile(r"more than one PodDisruptionBudget|ValidatingAdmissionPolicy|service \S+ not found")


@dataclass(frozen=True)
class Forecast:
    """The findings about the drains of one operation.

    Attributes:
        batches: the names of the nodes that are drained together, in the order of the drains.
        seconds: the timeout of each drain.
        operation: the name of the playbook, with which its variables begin.
        reservations: the option of the module ``drain_plan`` with this name.
        with_spare: likewise.
    """

    census: Census
    batches: Sequence[Collection[str]]
    seconds: int
    operation: str
    reservations: Sequence[Document] = ()
    with_spare: Mapping[str, str] = field(default_factory=dict)

    @property
    def removal(self) -> bool:
        return self.operation == "remove_node"

    def lost_data(self) -> list[str]:
        """Return the volumes whose data a replacement deletes. Their names stay the same when a pod moves."""
        if self.operation != "replace":
            return []
        volumes = {f"PersistentVolume {name}" for _node, names in self._volumes_by_node() for name in names}
        for pod in self.census.pods:
            owner = pod.workload.title if pod.workload else f"pod {pod.name}"
            volumes.update(f"hostPath {path} of {owner}" for path in pod.host_paths)
        return sorted(volumes)

    def nodes_with_local_data(self) -> set[str]:
        with_volumes = {node for node, _names in self._volumes_by_node()}
        return with_volumes | {pod.node for pod in self.census.pods if pod.host_paths}

    def scheduler_with_all_reservations(self) -> Scheduler:
        """Return one with the least room that the nodes have in the course of the run."""
        scheduler = Scheduler(self._with_spares, self._filter)
        for at_drain in (False, True):
            for node, memory in _reserved(self.reservations, at_drain=at_drain).items():
                scheduler.reserve(node, memory)
        return scheduler

    def findings(self) -> Iterator[Record]:
        by_node = _grouped(self.census.pods, lambda pod: pod.node)
        for node, pods in by_node.items():
            yield from (record(WARN, problem) for problem in self._node_warnings(f"node {node}", pods))
        for pods in _grouped(self.census.pods, lambda pod: pod.workload.title if pod.workload else pod.name).values():
            yield from _dry_run_findings(pods)
        yield from self._drains(by_node)
        yield from (record(WARN, problem) for problem in self._bound_volumes())

    def _drains(self, by_node: dict[str, list[Pod]]) -> Iterator[Record]:
        """Yield the findings about each batch, for the room that pods and the reservations until then leave."""
        scheduler = Scheduler(self._with_spares, self._filter)
        for node, memory in _reserved(self.reservations, at_drain=False).items():
            scheduler.reserve(node, memory)
        at_drain = _reserved(self.reservations, at_drain=True)
        for batch in self.batches:
            evicted = [pod for node in batch for pod in by_node.get(node, ()) if not pod.held]
            yield from self._rescheduling(scheduler, batch, evicted)
            for node in at_drain.keys() & batch:
                scheduler.reserve(node, at_drain[node])

    def _node_warnings(self, node: str, pods: list[Pod]) -> Iterator[Problem]:
        """Yield a warning for each kind of pod or data that the drain of this node loses or interrupts."""
        if names := unmanaged(pods):
            action = "Nothing creates them again, so the run refuses to begin until you delete them or approve it."
            yield Problem(node, "pods without a controller", listed(names), "none", action, UNMANAGED)
        if names := [f"{pod.name} ({', '.join(pod.empty_dirs)})" for pod in pods if pod.empty_dirs]:
            action = "The drain deletes their data. Copy what you need first."
            yield Problem(node, "emptyDir volumes", ", ".join(names), "none", action, "LocalData")
        if names := [f"{pod.name} ({', '.join(pod.host_paths)})" for pod in pods if pod.host_paths]:
            action = "Their data stays on this host, and a pod on another node does not have it."
            if self.operation == "replace":
                action = "Their data ends with this machine."
            yield Problem(node, "hostPath volumes", ", ".join(names), "none", action, "LocalData")
        if slow := [pod for pod in pods if pod.grace >= self.seconds and not pod.held]:
            found, expected = some([f"{pod.grace} s for {pod.name}" for pod in slow]), f"less than {self.seconds} s"
            action = (
                "The pods get this time, but the drain gives up earlier. To wait for them, set "
                f"{self.operation}_drain_timeout_seconds to {max(pod.grace for pod in slow) + 60}."
            )
            yield Problem(node, "grace periods", found, f"{expected}, the drain's timeout", action, "GracePeriod")
        if names := [f"{pod.name} ({pod.held})" for pod in pods if pod.held]:
            action = "The drain does not wait for them. A StatefulSet does not replace such a pod."
            yield Problem(node, "pods past their deletion", some(names), "none", action, "PodsNotEnding")
        if names := [
            pod.name for pod in pods if pod.workload and pod.workload.title.startswith("Job ") and not pod.held
        ]:
            action = "The drain ends them, and each counts as a failed attempt of its Job."
            yield Problem(node, "running Jobs", some(names), "none", action, "Interruption")

    def _bound_volumes(self) -> Iterator[Problem]:
        """Yield a warning for the PersistentVolumes that only one node can mount, if this node is drained."""
        action = "The data stays, and its pods cannot run until the node is back."
        if self.removal or self.operation == "replace":
            action = "The data leaves the cluster with this node. Copy it first, and delete the claims."
        for node, names in self._volumes_by_node():
            subject = "PersistentVolumes that are bound to it"
            yield Problem(f"node {node}", subject, ", ".join(names), "none", action, "LocalData")

    def _volumes_by_node(self) -> Iterator[tuple[str, list[str]]]:
        """Yield the drained nodes, with the PersistentVolumes that no other node can mount."""
        drained = {name for batch in self.batches for name in batch}
        spares = {*self.with_spare.values()}  # they get the labels of a node, but not its data
        by_affinity: dict[str, tuple[Document, list[str]]] = {}
        for volume in self.census.volumes:
            _affinity, names = by_affinity.setdefault(json.dumps(volume.affinity), (volume.affinity, []))
            names.append(f"{volume.name} (claim {volume.claim})")
        for affinity, names in by_affinity.values():
            mounting = self._filter.sets.names(self._filter.nodes_with(affinity))
            nodes = [*islice((name for name in mounting if name not in spares), 2)]
            if len(nodes) == 1 and nodes[0] in drained:
                yield nodes[0], names

    @cached_property
    def _with_spares(self) -> Census:
        """The spares join before the first drain."""
        nodes = self.census.nodes
        spares = {new: placement.spare_of(nodes[old], new) for old, new in self.with_spare.items() if old in nodes}
        return replace(self.census, nodes={**nodes, **spares})

    @cached_property
    def _filter(self) -> NodeFilter:
        return NodeFilter(self._with_spares)

    @cached_property
    def _budgets(self) -> Budgets:
        return Budgets(self.census.budgets)

    def _rescheduling(self, scheduler: Scheduler, batch: Collection[str], pods: list[Pod]) -> Iterator[Record]:
        """Simulate the scheduler for the Ready pods of one batch, and yield what would interrupt their workloads."""
        scheduler.begin(batch)
        place = f"node {some(sorted(batch))}"
        all_pinned: list[Pod] = []
        for group in _grouped(pods, lambda pod: pod.workload.title if pod.workload else "").values():
            example = group[0]
            workload = example.workload
            ready = [pod for pod in group if pod.ready]
            if not workload or not workload.needs or not ready:
                continue
            siblings = scheduler.siblings(workload)
            has_all_pods_in_batch = not siblings.exist
            stranded: list[Pod] = []  # no other node takes them now
            reasons: set[str] = set()
            for pod in ready:
                if obstacles := scheduler.schedule(pod, workload, siblings):
                    stranded.append(pod)
                    reasons |= obstacles

            if workload.spec.get("nodeName") or placement.tolerates(workload.spec, placement.CORDON):
                action = "Its next pod can start on the same node, and is then stopped without a drain."
                yield record(
                    WARN, Problem(place, workload.title, "pods that ignore a cordon", "none", action, "Interruption")
                )
            elif stranded:
                pinned = [pod for pod in stranded if scheduler.is_pinned(pod, workload)]
                lost = [pod for pod in pinned if not self._can_return(pod, workload)]
                all_pinned += pinned
                status, action, code = self._judge_stranded(example, lost, siblings)
                found = f"no other node for {some([pod.name for pod in stranded])}, because of {some(sorted(reasons))}"
                yield record(status, Problem(place, workload.title, found, "one", action, code))
            # Runs move cluster DNS before a drain.
            elif (
                has_all_pods_in_batch and example.labels.get("k8s-app") != "kube-dns" and not self._budgets.of(example)
            ):
                action = "It is down until a new pod is Ready. Give it several replicas and a PodDisruptionBudget."
                yield record(
                    WARN, Problem(place, workload.title, "all its pods here", "one elsewhere", action, "Interruption")
                )
        yield from self._deadlocks(place, all_pinned)

    def _judge_stranded(self, example: Pod, lost: list[Pod], siblings: Siblings) -> tuple[str, str, str]:
        """Return the status, the action and the code for a workload with pods that no other node takes now."""
        if self.removal and not lost and siblings.exist and is_cilium_operator(example.labels):
            action = "One pod is enough. Remove the host from the inventory afterwards, and run site.yml."
            return WARN, action, _UNAVAILABLE
        if lost or self.removal:
            action = "The pods would not start again. Give them another node, or scale the workload down."
            return FAIL if lost else WARN, action, _UNAVAILABLE
        return WARN, "The pods do not run until their node is back.", "Interruption"

    def _can_return(self, pod: Pod, workload: Workload) -> bool:
        """Return whether a node takes a pinned pod after its drain."""
        if self.removal:
            return False
        names = self._filter.sets.names(self._filter.possible_nodes(pod, workload))
        return any(name not in self.with_spare for name in names)

    def _deadlocks(self, place: str, pinned: list[Pod]) -> Iterator[Record]:
        """Yield an error for each budget that allows the eviction of some of these pods, but not of all.

        The last eviction would wait for the replacement of an earlier pod, which waits for the end of the drain.
        """
        counts: Counter[tuple[str, int]] = Counter()
        for pod in pinned:
            for budget in self._budgets.of(pod):
                counts[budget["name"], budget["expectedPods"] - budget["desiredHealthy"]] += 1
        for (name, max_unavailable), count in counts.items():
            if 0 < max_unavailable < count:
                found = f"{count} pods without another node"
                action = "Let them run on other nodes, change the budget, or use smaller batches."
                subject, expected = f"PodDisruptionBudget {name}", f"at most {max_unavailable}"
                yield record(FAIL, Problem(place, subject, found, expected, action, "PodDisruptionBudget"))


def unmanaged(pods: Iterable[Pod]) -> list[str]:
    """Return the names of the pods that a drain would delete for good, because they have no controller."""
    return [pod.name for pod in pods if not pod.workload and not pod.held]


def _reserved(reservations: Iterable[Document], *, at_drain: bool) -> dict[str, Counter[str]]:
    """Return the reservations that begin at this time by node, in the form of ``placement.needs``."""
    return {
        reservation["node"]: Counter(memory=reservation["memory_bytes"] * 1000)
        for reservation in reservations
        if reservation["at_drain"] == at_drain
    }


def _grouped(pods: Iterable[Pod], key: Callable[[Pod], str]) -> dict[str, list[Pod]]:
    groups: dict[str, list[Pod]] = {}
    for pod in pods:
        groups.setdefault(key(pod), []).append(pod)
    return groups


def _dry_run_findings(pods: list[Pod]) -> Iterator[Record]:
    """Yield the findings about the dry runs for the pods of one workload: their eviction, and their replacement."""
    if refused := {pod.name: pod.refusal.text for pod in pods if pod.refusal}:
        lasting = next(filter(_PERMANENT_REFUSAL.search, refused.values()), "")
        action = "The drain cannot end. Correct this first." if lasting else "The drain waits until this changes."
        subject, found = f"eviction of {some([*refused])} (dry run)", lasting or min(refused.values())
        yield record(FAIL if lasting else WARN, Problem(CLUSTER, subject, found, "success", action, "EvictionRefused"))
    workload = pods[0].workload
    if workload and workload.refusal and not _frees_its_quota(workload.refusal):
        # Without an answer, nothing is certain. And the run waits only for pods that are Ready now.
        is_denied = workload.refusal.status in (400, 403, 422) and not re.search(
            "impersonate|dry.run|code = Unavailable", workload.refusal.text
        )
        is_certain = is_denied and any(pod.ready and not pod.held for pod in pods)
        subject = f"next pod of {workload.title} (dry run)"
        action = "Evicted pods would not return. Correct this first."
        problem = Problem(CLUSTER, subject, workload.refusal.text, "its admission", action, _UNAVAILABLE)
        yield record(FAIL if is_certain else WARN, problem)


def _frees_its_quota(refusal: Answer) -> bool:
    """Return whether a ResourceQuota refuses only because the dry run is one pod more.

    The real replacement takes the share of the evicted pod.
    """
    match = re.search(r"exceeded quota: .* used: (\S+), limited: (\S+)", refusal.text)
    if not match:
        return False
    used, limits = (dict(pair.split("=") for pair in text.split(",")) for text in match.groups())
    return all(placement.thousandths(used[name]) <= placement.thousandths(limits[name]) for name in used)
