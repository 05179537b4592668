# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What drains would do to applications. Pure.

A finding fails only if the run would certainly stop at it.
"""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property

from .._common.https_json import Document
from .._common.problems import CLUSTER, Problem, listed, some
from .._kubernetes.client import describe_node
from .._kubernetes.pods import is_cilium_operator
from . import placement
from .census import Answer, Census, Pod, Workload
from .verdict import FAIL, WARN, Record, record

_UNAVAILABLE = "WorkloadUnavailable"
# Webhooks of operators also deny evictions, while they move the pod themselves.
_LASTING = re.compile(r"more than one PodDisruptionBudget|ValidatingAdmissionPolicy|service \S+ not found")


@dataclass(frozen=True)
class Forecast:
    """Of an operation's drains in these batches, each with this time limit."""

    census: Census
    batches: Sequence[Collection[str]]
    seconds: int
    operation: str

    @property
    def removal(self) -> bool:
        return self.operation == "remove_node"

    def findings(self) -> Iterator[Record]:
        by_node = _grouped(self.census.pods, lambda pod: pod.node)
        for node, pods in by_node.items():
            yield from (record(WARN, one) for one in self._losses(f"node {node}", pods))
        for pods in _grouped(self.census.pods, lambda pod: pod.workload.title if pod.workload else pod.name).values():
            yield from _refusals(pods)
        for batch in self.batches:
            yield from self._moves(batch, [pod for node in batch for pod in by_node.get(node, ()) if not pod.held])
        yield from (record(WARN, one) for one in self._bound_volumes())

    def _losses(self, node: str, pods: list[Pod]) -> Iterator[Problem]:
        if names := [pod.name for pod in pods if not pod.workload and not pod.held]:
            action = "The drain deletes them, and nothing creates them again."
            yield Problem(node, "pods without a controller", listed(names), "none", action, "UnmanagedPods")
        if names := [f"{pod.name} ({', '.join(pod.empty_dirs)})" for pod in pods if pod.empty_dirs]:
            action = "The drain deletes their data. Copy what you need first."
            yield Problem(node, "emptyDir volumes", ", ".join(names), "none", action, "LocalData")
        if names := [f"{pod.name} ({', '.join(pod.host_paths)})" for pod in pods if pod.host_paths]:
            action = "Their data stays on this host, and a pod on another node does not have it."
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
        drained = {name for batch in self.batches for name in batch}
        alike: dict[str, tuple[Document, list[str]]] = {}
        for volume in self.census.volumes:
            alike.setdefault(json.dumps(volume.affinity), (volume.affinity, []))[1].append(
                f"{volume.name} (claim {volume.claim})"
            )
        action = "The data stays, and its pods cannot run until the node is back."
        if self.removal:
            action = "The data leaves the cluster with this node. Copy it first, and delete the claims."
        for affinity, names in alike.values():
            places = [name for name, node in self.census.nodes.items() if placement.is_selected(node, affinity)]
            if len(places) == 1 and places[0] in drained:
                subject = "PersistentVolumes that are bound to it"
                yield Problem(f"node {places[0]}", subject, ", ".join(names), "none", action, "LocalData")

    @cached_property
    def _affinities(self) -> dict[str, Document]:
        return {volume.claim: volume.affinity for volume in self.census.volumes}

    @cached_property
    def _closed(self) -> dict[str, str]:
        """The nodes that take no pod now. A run uncordons those that a run has cordoned."""
        shown = {name: describe_node(node) for name, node in self.census.nodes.items()}
        found = {name: "a node that is not Ready" for name, one in shown.items() if not one["ready"]}
        cordoned = (name for name, node in self.census.nodes.items() if node["spec"].get("unschedulable"))
        return found | {name: "a cordon" for name in cordoned if not shown[name]["drained"]}

    def _moves(self, batch: Collection[str], pods: list[Pod]) -> Iterator[Record]:
        """Give each pod the first other node that takes it."""
        used, place, waiting = dict(self.census.used), f"node {some(sorted(batch))}", []
        for group in _grouped(pods, lambda pod: pod.workload.title if pod.workload else "").values():
            workload, ready = group[0].workload, [pod for pod in group if pod.ready]
            if not workload or not workload.needs or not ready:
                continue
            siblings = {node for node in +workload.places if node not in batch}
            is_alone, stranded, reasons = not siblings, [], set()
            for pod in ready:
                if why := self._place(pod, workload, batch, used, siblings):
                    stranded.append(pod)
                    reasons |= why
            if workload.spec.get("nodeName") or placement.tolerates(workload.spec, placement.CORDON):
                action = "Its next pod can start on the same node, and is then stopped without a drain."
                yield record(
                    WARN, Problem(place, workload.title, "pods that ignore a cordon", "none", action, "Interruption")
                )
            elif stranded:
                fixed = [
                    pod for pod in stranded if not self._may_go(pod, workload, self.census.nodes.keys() - {*batch})
                ]
                waiting += fixed
                lost = [pod for pod in fixed if self.removal or not self._may_go(pod, workload, batch)]
                found = f"no other node for {some([pod.name for pod in stranded])}, because of {some(sorted(reasons))}"
                if self.removal and not lost and siblings and is_cilium_operator(group[0].labels):
                    action = "One pod is enough. Remove the host from the inventory afterwards, and run site.yml."
                    yield record(WARN, Problem(place, workload.title, found, "one", action, _UNAVAILABLE))
                elif lost or self.removal:
                    action = "The pods would not start again. Give them another node, or scale the workload down."
                    yield record(
                        FAIL if lost else WARN, Problem(place, workload.title, found, "one", action, _UNAVAILABLE)
                    )
                else:
                    action = "The pods do not run until their node is back."
                    yield record(WARN, Problem(place, workload.title, found, "one", action, "Interruption"))
            # Runs move cluster DNS before a drain.
            elif is_alone and group[0].labels.get("k8s-app") != "kube-dns" and not self._budgets(group[0]):
                action = "It is down until a new pod is Ready. Give it several replicas and a PodDisruptionBudget."
                yield record(
                    WARN, Problem(place, workload.title, "all its pods here", "one elsewhere", action, "Interruption")
                )
        yield from self._deadlocks(place, waiting)

    def _obstacle(self, pod: Pod, workload: Workload, node: str) -> str:
        return placement.obstacle(workload.spec, map(self._affinities.get, pod.claims), self.census.nodes[node])

    def _may_go(self, pod: Pod, workload: Workload, nodes: Iterable[str]) -> bool:
        """Ever. Resources can become free, and a node can become Ready."""
        known = (node for node in nodes if node in self.census.nodes and self._closed.get(node) != "a cordon")
        return any(not self._obstacle(pod, workload, node) for node in known)

    def _place(
        self, pod: Pod, workload: Workload, batch: Collection[str], used: dict[str, Counter[str]], siblings: set[str]
    ) -> set[str]:
        """Book a node in ``used`` and ``siblings``, or return why there is none."""
        nodes, reasons, keys = self.census.nodes, set(), placement.apart_by(workload.spec, pod.labels)
        taken = {(key, nodes[name]["metadata"]["labels"].get(key)) for key in keys for name in siblings & nodes.keys()}
        for name in (name for name in nodes if name not in batch):
            why = (
                self._obstacle(pod, workload, name)
                or self._closed.get(name)
                or placement.lacking(workload.needs, nodes[name], used.get(name, Counter()))
                or ("its anti-affinity" if taken & nodes[name]["metadata"]["labels"].items() else "")
            )
            if not why:
                used[name] = used.get(name, Counter()) + workload.needs
                siblings.add(name)
                return set()
            reasons.add(why)
        return reasons or {"the size of the cluster"}

    def _budgets(self, pod: Pod) -> list[Document]:
        budgets = self.census.budgets.get(pod.name.partition("/")[0], ())
        return [one for one in budgets if placement.selects(one["selector"], pod.labels)]

    def _deadlocks(self, place: str, waiting: list[Pod]) -> Iterator[Record]:
        """The second eviction waits for a pod that waits for the node."""
        counts = Counter(
            (one["name"], one["expectedPods"] - one["desiredHealthy"]) for pod in waiting for one in self._budgets(pod)
        )
        for (name, spare), count in counts.items():
            if 0 < spare < count:
                found, action = (
                    f"{count} pods without another node",
                    "Let them run on other nodes, change the budget, or use smaller batches.",
                )
                subject, expected = f"PodDisruptionBudget {name}", f"at most {spare}"
                yield record(FAIL, Problem(place, subject, found, expected, action, "PodDisruptionBudget"))


def _grouped(pods: Iterable[Pod], key: Callable[[Pod], str]) -> dict[str, list[Pod]]:
    found: dict[str, list[Pod]] = {}
    for pod in pods:
        found.setdefault(key(pod), []).append(pod)
    return found


def _refusals(pods: list[Pod]) -> Iterator[Record]:
    """Of the pods of one workload."""
    if refused := {pod.name: pod.refusal.text for pod in pods if pod.refusal}:
        lasting = next(filter(_LASTING.search, refused.values()), "")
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
        subject, action = (
            f"next pod of {workload.title} (dry run)",
            "Evicted pods would not return. Correct this first.",
        )
        problem = Problem(CLUSTER, subject, workload.refusal.text, "its admission", action, _UNAVAILABLE)
        yield record(FAIL if is_certain else WARN, problem)


def _frees_its_quota(refusal: Answer) -> bool:
    """The dry run is one pod more. The real one takes the share of the evicted pod."""
    found = re.search(r"exceeded quota: .* used: (\S+), limited: (\S+)", refusal.text)
    if not found:
        return False
    used, most = (dict(pair.split("=") for pair in text.split(",")) for text in found.groups())
    return all(placement.thousandths(used[name]) <= placement.thousandths(most[name]) for name in used)
