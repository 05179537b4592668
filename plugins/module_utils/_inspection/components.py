# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Leaders, and the pods that every cluster needs. The report and the verification of a run share these checks."""

from __future__ import annotations

import contextlib
import datetime
import time
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass

from .._common import constants
from .._common.files import read_text
from .._common.https_json import Document, RequestFailed
from .._common.problems import CLUSTER, Problem
from .._host import static_pods
from .._kubernetes import client as kube_api
from .._kubernetes import pods as pod_state
from .._kubernetes.client import KubeApi
from .._kubernetes.leaders import LEASES
from . import logs

_CRITICAL = ("system-node-critical", "system-cluster-critical")
_RENEWAL_SECONDS = 3  # a leader renews its lease every 2 s
_QUOTED_LOGS = 5


@dataclass(frozen=True)
class Pod:
    """A pod of the control plane, or one with a critical priority, such as those of kube-proxy and the pod network.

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


def seconds_since(moment: str) -> float:
    """The age of a time of the API."""
    then = datetime.datetime.strptime(moment[:19], "%Y-%m-%dT%H:%M:%S").replace(tzinfo=datetime.timezone.utc)
    return time.time() - then.timestamp()


def pods(api: KubeApi, up: Collection[str]) -> list[Pod]:
    """The critical pods, without those on other nodes than the Ready ones in ``up``."""
    daemons = api.each("/apis/apps/v1/daemonsets")
    namespaces = {one["metadata"]["namespace"] for one in daemons if _is_critical(one["spec"]["template"])}
    found: list[Pod] = []
    failing = 0
    for namespace in sorted({"kube-system", *namespaces}):
        for pod in api.each(f"/api/v1/namespaces/{namespace}/pods"):
            node = pod["spec"].get("nodeName", "")
            if _is_critical(pod) and pod_state.is_active(pod) and (not node or node in up):
                found.append(_describe(api, pod, quote=failing < _QUOTED_LOGS))
                failing += bool(found[-1].reason)
    return found


def _is_critical(pod: Document) -> bool:
    return pod["spec"].get("priorityClassName") in _CRITICAL


def _describe(api: KubeApi, pod: Document, *, quote: bool) -> Pod:
    metadata, containers = pod["metadata"], pod_state.containers(pod)
    reason, log = "" if kube_api.is_ready(pod) else pod_state.reason(pod), ""
    failing = next((one["name"] for one in containers if not one["ready"]), "")
    if reason and failing and quote:
        path = f"/api/v1/namespaces/{metadata['namespace']}/pods/{metadata['name']}/log"
        with contextlib.suppress(RequestFailed):
            answer = api.request("GET", f"{path}?container={failing}&tailLines=300", timeout=2.0)
            log = logs.decisive(answer.get("text", ""))
    # The runtime reports 255 for the containers that a reboot has ended.
    ends = [one.get("lastState", {}).get("terminated") or {} for one in containers]
    crashes = [seconds_since(one["finishedAt"]) for one in ends if one.get("exitCode", 0) % 255 and one["finishedAt"]]
    owners = {owner["kind"] for owner in metadata.get("ownerReferences", ())}
    static = "Node" in owners and metadata.get("labels", {}).get("tier") == "control-plane"
    mounted = [volume["configMap"] for volume in pod["spec"].get("volumes", ()) if "configMap" in volume]
    return Pod(
        name=f"{metadata['namespace']}/{metadata['name']}",
        node=pod["spec"].get("nodeName", ""),
        static=static,
        daemon=static or "DaemonSet" in owners,
        reason=reason,
        log=log,
        restarts=sum(one["restartCount"] for one in containers),
        crashed_seconds=min(crashes, default=None),
        config_maps=[f"{metadata['namespace']}/{one['name']}" for one in mounted if not one.get("optional")],
    )


def is_kube_proxy(pod: Pod) -> bool:
    return pod.name.startswith("kube-system/kube-proxy-")


def with_log(found: str, log: str) -> str:
    return f"{found} (its log: {log})" if log else found


def not_ready(critical: Iterable[Pod]) -> Iterator[Problem]:
    """Those of these pods that are not Ready."""
    for pod in critical:
        if pod.reason:
            namespace, _slash, name = pod.name.partition("/")
            action = f"See `kubectl --namespace {namespace} describe pod {name}`, and its log."
            found = with_log(pod.reason, pod.log)
            yield Problem(pod.node or CLUSTER, f"pod {pod.name}", found, "Ready", action, "ComponentDown")


def electing() -> list[str]:
    """The components that elect a leader. A single control plane can run them without."""
    manifests = dict(zip(constants.CONTROL_PLANE_PODS[1:], map(read_text, constants.POD_MANIFESTS[1:])))
    return [name for name, text in manifests.items() if static_pods.flags_of(text or "").get("leader-elect") != "false"]


def without_leader(api: KubeApi) -> list[str]:
    """The components whose lease nobody renews. Those without a lease are left out."""

    def leases() -> dict[str, Document]:
        found = {name: api.find(f"{LEASES}/{name}") for name in electing()}
        return {name: lease["spec"] for name, lease in found.items() if lease}

    old = {
        name: lease
        for name, lease in leases().items()
        if not lease.get("holderIdentity") or seconds_since(lease["renewTime"]) > lease["leaseDurationSeconds"]
    }
    if not old:
        return []
    time.sleep(_RENEWAL_SECONDS)  # the clock of this host may be wrong
    return sorted(name for name, lease in leases().items() if lease == old.get(name))
