# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the leaders, and the pods that every cluster needs. The health report and the end of a run share this."""

from __future__ import annotations

import datetime
import time
from collections import Counter
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass

from .._common import constants
from .._common.files import read_text
from .._common.https_json import Document
from .._common.problems import CLUSTER, Problem
from .._kubernetes import client as kube_api
from .._kubernetes import pods as pod_state
from .._kubernetes.client import KubeApi
from .._kubernetes.leaders import LEASES
from .._node import static_pods
from . import logs, pod_evidence

_CRITICAL = ("system-node-critical", "system-cluster-critical")
_RENEWAL_SECONDS = 3  # a leader renews its lease every 2 s
_QUOTED_LOGS = 5
_START_SECONDS = 120
_HARMLESS_AT_START = ("Unhealthy", "DNSConfigForming")


@dataclass(frozen=True)
class Pod:
    """A pod of the control plane or of the pod network, or one with a critical priority, such as that of kube-proxy.

    Attributes:
        name: with its namespace.
        node: empty if it has none.
        static: it belongs to the control plane.
        daemon: its node needs it, because it is static or belongs to a DaemonSet.
        reason: why it is not Ready; empty if it is.
        log: with a reason, the decisive line of its log, if the API server gets it.
        restarts: how often its containers have started again.
        config_maps: those that it needs as volumes, with their namespace.
        crashed_seconds: how long ago one of them ended with an error; None if none did.
        events: with a reason, its last warnings.
        starting: see ``is_starting``.
    """

    name: str
    node: str
    static: bool
    daemon: bool
    reason: str
    log: str
    restarts: int
    crashed_seconds: float | None
    config_maps: list[str]
    events: str = ""
    starting: bool = False


def seconds_since(moment: str) -> float:
    """Return the seconds since a timestamp of the API."""
    then = datetime.datetime.strptime(moment[:19], "%Y-%m-%dT%H:%M:%S").replace(tzinfo=datetime.timezone.utc)
    return time.time() - then.timestamp()


def has_live_kubelet(node: Document) -> bool:
    """Return whether the node's kubelet reports. Without news from it, the condition Ready is Unknown."""
    return _ready_condition(node).get("status") in ("True", "False")


def lacks_network(node: Document) -> bool:
    """Return whether the kubelet reports that its node is not Ready for lack of a pod network."""
    condition = _ready_condition(node)
    return condition.get("status") == "False" and "NetworkReady=false" in condition.get("message", "")


def _ready_condition(subject: Document) -> Document:
    conditions = subject.get("status", {}).get("conditions") or ()
    return next((condition for condition in conditions if condition["type"] == "Ready"), {})


def system_pods(api: KubeApi) -> Iterator[Document]:
    """Yield the active pods of the pod network, and those with a critical priority."""
    namespaces = {"kube-system"}
    for daemon_set in api.each("/apis/apps/v1/daemonsets"):
        template = daemon_set["spec"]["template"]
        if _is_critical(template) or pod_state.installs_network(template["spec"]):
            namespaces.add(daemon_set["metadata"]["namespace"])
    for namespace in sorted(namespaces):
        for pod in filter(pod_state.is_active, api.each(f"/api/v1/namespaces/{namespace}/pods")):
            if _is_critical(pod) or pod_state.is_of_network(pod):
                yield pod


def pods(api: KubeApi, ready_nodes: Collection[str], without_network: Collection[str] = ()) -> list[Pod]:
    """Describe the ``system_pods`` that have no node or a Ready one, and network pods on nodes without a network."""
    described: list[Pod] = []
    failing: Counter[bool] = Counter()  # other pods must not use up the quotes of the pod network
    for pod in system_pods(api):
        node, of_network = pod["spec"].get("nodeName", ""), pod_state.is_of_network(pod)
        if not node or node in ready_nodes or (of_network and node in without_network):
            described.append(_describe(api, pod, quote=failing[of_network] < _QUOTED_LOGS))
            failing[of_network] += bool(described[-1].reason)
    return described


def is_starting(pod: Document, events: list[Document]) -> bool:
    """Return whether a pod that is not Ready has just begun, and shows no fault but a probe that does not pass yet."""
    since = _ready_condition(pod).get("lastTransitionTime") or pod["metadata"].get("creationTimestamp")
    if not since or seconds_since(since) > _START_SECONDS:
        return False
    started = pod_evidence.failing_container(pod).get("state", {}).get("running", {}).get("startedAt")
    if started and seconds_since(started) > _START_SECONDS:
        return False
    if pod_state.is_stuck(pod) or has_just_crashed(pod):
        return False
    return all(event.get("reason") in _HARMLESS_AT_START for event in pod_evidence.current_warnings(events))


def has_just_crashed(pod: Document) -> bool:
    return any(seconds < _START_SECONDS for seconds in _crashes(pod, "state") + _crashes(pod, "lastState"))


def _crashes(pod: Document, state: str) -> list[float]:
    """Return the seconds since each crash. The runtime reports 255 for the containers that a reboot has ended."""
    terminations = [status.get(state, {}).get("terminated") or {} for status in pod_state.containers(pod)]
    return [
        seconds_since(termination["finishedAt"])
        for termination in terminations
        if termination.get("exitCode", 0) % 255 and termination["finishedAt"]
    ]


def _decisive_line(api: KubeApi, pod: Document) -> str:
    """Return the log line that explains the pod's state. Of a program that still runs, only an error tells anything."""
    after_crash = has_just_crashed(pod)
    log = pod_evidence.log(api, pod, after_crash=after_crash)
    is_running = "running" in pod_evidence.failing_container(pod).get("state", {})
    return logs.last_error(log) if is_running and not after_crash else logs.decisive(log)


def _is_critical(pod: Document) -> bool:
    return pod["spec"].get("priorityClassName") in _CRITICAL


def _describe(api: KubeApi, pod: Document, *, quote: bool) -> Pod:
    metadata, containers = pod["metadata"], pod_state.containers(pod)
    reason = "" if kube_api.is_ready(pod) else pod_state.reason(pod)
    events = pod_evidence.events(api, pod) if reason and quote else []
    owners = {owner["kind"] for owner in metadata.get("ownerReferences", ())}
    static = "Node" in owners and metadata.get("labels", {}).get("tier") == "control-plane"
    volumes = pod["spec"].get("volumes", ()) if _is_critical(pod) else ()
    mounted = [volume["configMap"] for volume in volumes if "configMap" in volume]
    return Pod(
        name=f"{metadata['namespace']}/{metadata['name']}",
        node=pod["spec"].get("nodeName", ""),
        static=static,
        daemon=static or "DaemonSet" in owners,
        reason=reason,
        log=_decisive_line(api, pod) if reason and quote else "",
        events=pod_evidence.quote_events(api, pod, events),
        starting=bool(reason) and is_starting(pod, events),
        restarts=sum(container["restartCount"] for container in containers),
        crashed_seconds=min(_crashes(pod, "lastState"), default=None),
        config_maps=[
            f"{metadata['namespace']}/{config_map['name']}" for config_map in mounted if not config_map.get("optional")
        ],
    )


def is_kube_proxy(pod: Pod) -> bool:
    return pod.name.startswith("kube-system/kube-proxy-")


def with_log(found: str, log: str) -> str:
    return f"{found} (its log: {log})" if log else found


def not_ready(critical: Iterable[Pod]) -> Iterator[Problem]:
    """Yield a problem for each of these pods that is not Ready."""
    for pod in critical:
        if pod.reason:
            namespace, _slash, name = pod.name.partition("/")
            action = f"See `kubectl --namespace {namespace} describe pod {name}`, and its log."
            found = with_log(f"{pod.reason} (its events: {pod.events})" if pod.events else pod.reason, pod.log)
            yield Problem(pod.node or CLUSTER, f"pod {pod.name}", found, "Ready", action, "ComponentDown")


def electing() -> list[str]:
    """Return the components that elect a leader. A single control plane can run them without."""
    manifests = dict(zip(constants.CONTROL_PLANE_PODS[1:], map(read_text, constants.POD_MANIFESTS[1:])))
    return [name for name, text in manifests.items() if static_pods.flags_of(text or "").get("leader-elect") != "false"]


def without_leader(api: KubeApi) -> list[str]:
    """Return the components whose lease nobody renews. Those without a lease are left out."""

    def leases() -> dict[str, Document]:
        by_name = {name: api.find(f"{LEASES}/{name}") for name in electing()}
        return {name: lease["spec"] for name, lease in by_name.items() if lease}

    expired = {
        name: lease
        for name, lease in leases().items()
        if not lease.get("holderIdentity") or seconds_since(lease["renewTime"]) > lease["leaseDurationSeconds"]
    }
    if not expired:
        return []
    time.sleep(_RENEWAL_SECONDS)  # the clock of this host may be wrong
    return sorted(name for name, lease in leases().items() if lease == expired.get(name))
