# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Explain a wait that has failed: report the pods that it waited for, with their events and last log lines."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Collection, Iterable, Iterator

from .._common.https_json import Document, RequestFailed
from .._common.problems import CLUSTER, Failure, Problem, Refusal, describe, some
from .._kubernetes import client as kube_api
from .._kubernetes import pods as pod_state
from .._kubernetes.client import KubeApi, is_ready
from . import components, logs, pod_evidence
from .pod_evidence import Hide

Selection = Callable[[KubeApi], Iterable[Document]]
"""Reads the pods that a wait depends on."""

_QUOTED_GROUPS = 6
_LOG_LINES = 3


def of_system(api: KubeApi) -> Iterator[Document]:
    """Yield the critical pods and those of the pod network that are not Ready. Those on dead nodes explain nothing."""
    alive = {node["metadata"]["name"] for node in api.nodes() if components.has_live_kubelet(node)}
    for pod in filter(_is_unready, components.system_pods(api)):
        if "nodeName" not in pod["spec"] or pod["spec"]["nodeName"] in alive:
            yield pod


def of_network(api: KubeApi, node: str) -> Iterator[Document]:
    """Yield the pods of the pod network on this node that are not Ready.

    Without news from its kubelet, all pods of a node count as not Ready. That explains nothing, so none is yielded.
    """
    if components.has_live_kubelet(api.find(f"/api/v1/nodes/{node}") or {}):
        yield from (pod for pod in pod_state.on_node(api, node) if pod_state.is_of_network(pod) and _is_unready(pod))


def of_namespace(api: KubeApi, namespace: str) -> Iterator[Document]:
    """Yield the pods of this namespace that are not Ready, also those of failed Jobs, such as the hooks of a chart."""
    for pod in api.each(f"/api/v1/namespaces/{namespace}/pods"):
        if not is_ready(pod) and pod["status"].get("phase") != "Succeeded":
            yield pod


def of_workloads(api: KubeApi, workloads: Collection[str]) -> Iterator[Document]:
    """Yield the pods that are not Ready of these workloads, which have the form ``kind/namespace/name``."""
    for namespace in sorted({workload.split("/")[1] for workload in workloads}):
        yield from (pod for pod in of_namespace(api, namespace) if _is_unready(pod) and _workload(pod) in workloads)


def of_drain(api: KubeApi, node: str, seconds: float) -> Iterator[Document]:
    """Yield the pods that have outlasted a drain of so many seconds, and those for which their budgets may wait."""
    remaining = [
        pod
        for pod in filter(pod_state.is_evicted_by_drain, pod_state.on_node(api, node))
        if components.seconds_since(pod["metadata"]["creationTimestamp"]) >= seconds  # others came after the uncordon
    ]
    yield from remaining
    yield from of_workloads(api, {_workload(pod) for pod in remaining if pod_state.is_active(pod)})
    yield from of_network(api, node)


@contextlib.contextmanager
def explaining(*selections: Selection) -> Iterator[None]:
    """Put the report on these pods before the message of a refusal."""
    try:
        yield
    except Refusal as refusal:
        if any(problem.code == "InvalidVariable" for problem in refusal.problems):
            raise  # no wait has begun
        raise Failure(explain(refusal.problems, *selections)) from refusal


def explain(
    problems: Collection[Problem],
    *selections: Selection,
    connect: Callable[[], KubeApi] = kube_api.local_admin,
    hide: Hide = str,
) -> str:
    """Return the message of a failed wait. Its pods come first, because its own problems are usually their effects."""
    causes: list[Problem] = []
    with contextlib.suppress(RequestFailed):
        api = connect()
        causes = report(api, (pod for select in selections for pod in select(api)), hide)
    return "\n".join([*map(str, causes), describe(problems)])


def report(api: KubeApi, pods: Iterable[Document], hide: Hide = str) -> list[Problem]:
    """Return one problem for each group of pods with the same workload and state. The pod network comes first."""
    examples: dict[tuple[str, str], Document] = {}
    pod_nodes: dict[tuple[str, str], dict[str, str]] = {}
    for pod in pods:
        group = (_workload(pod), _state(pod))
        examples.setdefault(group, pod)
        pod_nodes.setdefault(group, {})[pod_state.title(pod)] = pod["spec"].get("nodeName", "no node")
    groups = sorted(examples, key=lambda group: _rank(examples[group]))
    problems = []
    for group in groups[:_QUOTED_GROUPS]:
        _example, *similar_pods = (f"{name} on {node}" for name, node in pod_nodes[group].items())
        problems.append(_problem(api, examples[group], similar_pods, hide))
    if rest := [name for group in groups[_QUOTED_GROUPS:] for name in pod_nodes[group]]:
        action = "See `kubectl describe pod` for them."
        problems.append(Problem(CLUSTER, "further awaited pods", some(rest), "none", action, "AwaitedPod"))
    return problems


def _is_unready(pod: Document) -> bool:
    return pod_state.is_active(pod) and not is_ready(pod)


def _workload(pod: Document) -> str:
    owner = pod_state.controller(pod)
    if not owner or owner["kind"] == "Node":
        return f"Pod/{pod_state.title(pod)}"
    return f"{owner['kind']}/{pod['metadata']['namespace']}/{owner['name']}"


def _rank(pod: Document) -> tuple[bool, bool, bool]:
    """Return a sort key that puts likely causes before their effects.

    A pod in the host's network does not depend on the pod network, which can depend on it.
    """
    return not pod_state.is_of_network(pod), not pod["spec"].get("hostNetwork"), pod_state.is_active(pod)


def _state(pod: Document) -> str:
    if "deletionTimestamp" in pod["metadata"]:
        return "Terminating"
    return "no eviction" if is_ready(pod) else pod_state.reason(pod)


def _problem(api: KubeApi, pod: Document, similar_pods: list[str], hide: Hide) -> Problem:
    subject, found = f"pod {pod_state.title(pod)}", _state(pod)
    action = "See `kubectl --namespace {namespace} describe pod {name}`.".format(**pod["metadata"])
    if pod_state.is_of_network(pod):
        subject += " of the pod network"
        action = f"Correct this first, because nodes, cluster DNS and other pods depend on it. {action}"
    if similar_pods:
        action += f" In the same state: {some(similar_pods)}."
    # A healthy pod that a budget keeps has nothing to tell.
    if not (is_ready(pod) and pod_state.is_active(pod)):
        found += _evidence(api, pod, hide)
    expected = "its end" if is_ready(pod) or "deletionTimestamp" in pod["metadata"] else "Ready"
    return Problem(pod["spec"].get("nodeName", CLUSTER), subject, found, expected, action, "AwaitedPod")


def _evidence(api: KubeApi, pod: Document, hide: Hide) -> str:
    text = ""
    if events := pod_evidence.quote_events(api, pod, pod_evidence.events(api, pod), hide):
        text += f" (its events: {events})"
    log = pod_evidence.log(api, pod, after_crash=components.has_just_crashed(pod), hide=hide)
    lines = [line for line in log.splitlines() if line.strip()]
    error, tail = logs.last_error(log), lines[-_LOG_LINES:]
    if error and error != logs.last_error("\n".join(tail)):
        tail = [error, "...", *tail]
    if tail:
        text += f" (its log: {' | '.join(map(pod_evidence.one_line, tail))})"
    return text
