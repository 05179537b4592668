# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the pods that do not start or end, and decide whose fault that is.

The ways in which a pod's own specification can be wrong are few and known. Every other cause counts against its node.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Iterable, Mapping
from typing import Any, NamedTuple

from .._common.https_json import Document
from .._common.scrubber import Scrubber
from .._kubernetes import pods as pod_state
from .._kubernetes.client import KubeApi, is_ready
from .components import seconds_since

NODE, UNCLEAR, APPLICATION = "node", "unclear", "application"
EVENTS = "/api/v1/events?fieldSelector=involvedObject.kind%3DPod"

_START_SECONDS, _END_SECONDS, _SETTLE_SECONDS = 300, 60, 20
_NAMED_PODS, _CAUSES_PER_NODE = 5, 5
_BEFORE_START = ("ContainerCreating", "PodInitializing")
_IRRELEVANT_EVENTS = (
    "Scheduled",
    "SandboxChanged",
    "DNSConfigForming",
    "TaintManagerEviction",
    "BackOff",
    "MissingClusterDNS",
)
_SANDBOX_EVENTS = ("FailedCreatePodSandBox", "FailedCreatePodContainer", "NetworkNotReady")
_HOST_ERRORS = re.compile(
    r"no space left|too many open files|input/output error|cannot allocate memory|disk quota exceeded"
    r"|resource temporarily unavailable|/var/(?:lib/kubelet|log/pods)/\S+ read-only file system",
    re.IGNORECASE,
)
_POD_SPEC_ERRORS = re.compile(
    r"no runtime for|runtime ?(?:class|handler)|sysctl|/proc/sys/|network-attachment|OOM.killed|memory limit|FQDN"
    r"|hostname.*too long|sethostname|exec: \W|exec format error|no command specified|unable to find (?:user|group)"
    r"|no users found|chdir to cwd|error mounting|failed to mkdir|apparmor profile|seccomp profile"
    r"|environment variable|argument list too long|memory\.(?:max|limit_in_bytes)|cpu\.(?:max|cfs_quota_us)",
    re.IGNORECASE,
)
_MISSING_DRIVER = re.compile(r"registered CSI drivers|helper program|unknown filesystem type|kube-api-access-")
_NOISE = re.compile(
    r'rpc error: code = \w+ desc = | ?\\?"?(?:\b|(?<=pod))[0-9a-f][0-9a-f_-]{31,}\\?"?|\(combined from [\w ]+\): '
)


class Sign(NamedTuple):
    """What ``judge`` needs to know of a waiting pod. It is small, because a cluster can have many thousands.

    Attributes:
        ends: whether the pod waits for its end, and not for its start.
        seconds: how long it has waited.
    """

    name: str
    node: str
    ends: bool
    seconds: float
    reason: str
    message: str


def sign(pod: Document) -> Sign | None:
    """Return what a pod waits for; None if its containers have started, or if its grace period is not over."""
    metadata, statuses = pod["metadata"], pod_state.containers(pod)
    place = pod_state.title(pod), pod["spec"].get("nodeName", "")
    if due := metadata.get("deletionTimestamp"):
        runs = any("running" in status.get("state", ()) for status in statuses)
        finalizers = "" if runs else ", ".join(metadata.get("finalizers", ()))
        overdue_seconds = seconds_since(due)
        return (
            Sign(*place, True, overdue_seconds, "finalizer" if finalizers else "Terminating", finalizers)
            if overdue_seconds > 0
            else None
        )
    if is_ready(pod) or not pod_state.is_active(pod):
        return None
    changes = [condition.get("lastTransitionTime") or "" for condition in pod["status"].get("conditions") or ()]
    seconds = seconds_since(max([metadata["creationTimestamp"], *changes]))
    runs = False
    for status in statuses:
        state = status.get("state", {})
        terminated = state.get("terminated") or status.get("lastState", {}).get("terminated") or {}
        runs = runs or "running" in state
        # Other messages of a container that has ended are the application's own text.
        if "running" not in state and terminated.get("reason") in ("StartError", "ContainerCannotRun"):
            return Sign(*place, False, seconds, "RunContainerError", Scrubber().text(terminated.get("message", "")))
        if "waiting" in state and not (runs and state["waiting"].get("reason") in _BEFORE_START):
            return Sign(*place, False, seconds, state["waiting"].get("reason", ""), state["waiting"].get("message", ""))
        if "terminated" in state and terminated.get("exitCode"):
            return Sign(*place, False, seconds, terminated.get("reason", "Error"), "")
    return None if statuses else Sign(*place, False, seconds, "no status from the kubelet", "")


def last_events(events: Iterable[Document], uids: Collection[str]) -> dict[str, tuple[str, str]]:
    """Return the reason and the message of each pod's last event, by the pod's UID."""
    latest: dict[str, tuple[str, bool, str, str]] = {}
    for event in events:
        uid, reason = event["involvedObject"].get("uid"), event.get("reason", "")
        if uid in uids and reason not in _IRRELEVANT_EVENTS:
            moment = event.get("lastTimestamp") or event.get("eventTime") or ""
            entry = (moment, event.get("type") == "Warning", reason, event.get("message", ""))
            latest[uid] = max(latest.get(uid, entry), entry)
    return {uid: entry[2:] for uid, entry in latest.items()}


def judge(pod: Sign, event: tuple[str, str] = ("", "")) -> tuple[str, str]:
    """Return whose fault it is, and the cause. The first is empty if the pod only needs more time. Pure.

    ``event`` has the reason and the message of the pod's last event.
    """
    event_reason, event_message = event
    status_cause, event_cause = _cause(pod.reason, pod.message), _cause(event_reason, event_message)
    if pod.ends:
        if event_reason == "FailedKillPod":
            return NODE, event_cause
        if pod.seconds < _END_SECONDS:
            return "", status_cause
        return UNCLEAR if pod.reason == "finalizer" else NODE, status_cause
    if event_reason in _SANDBOX_EVENTS:
        return _blame_for_message(event_message), event_cause
    if pod.reason in ("CreateContainerError", "RunContainerError"):
        return _blame_for_message(pod.message), status_cause
    if pod.reason == "ImageInspectError" or (pod.reason != "PostStartHookError" and _HOST_ERRORS.search(pod.message)):
        return NODE, status_cause
    if event_reason in ("Failed", "FailedMount") and _HOST_ERRORS.search(event_message):
        return NODE, event_cause
    if pod.reason not in (*_BEFORE_START, "no status from the kubelet"):
        return APPLICATION, pod.reason
    if event_reason in ("FailedMount", "FailedMapVolume", "FailedAttachVolume"):
        lacks_driver = _MISSING_DRIVER.search(event_message) and pod.seconds > _END_SECONDS
        return UNCLEAR if lacks_driver else APPLICATION, event_cause
    if event_reason == "Started":  # its postStart hook has not ended
        return APPLICATION, status_cause
    if pod.seconds < _START_SECONDS:
        return "", event_cause or status_cause
    return UNCLEAR if event_reason == "Pulling" else NODE, event_cause or status_cause


def _cause(reason: str, message: str) -> str:
    """Return both as one short text, without the IDs that differ between pods with the same cause."""
    return _NOISE.sub("", ": ".join(filter(None, (reason, message))))[-400:]


def _blame_for_message(message: str) -> str:
    return APPLICATION if _POD_SPEC_ERRORS.search(message) and not _HOST_ERRORS.search(message) else NODE


def observe(api: KubeApi, nodes: Mapping[str, Document]) -> tuple[list[dict[str, Any]], dict[str, int]]:
    """Read all pods of these Ready nodes.

    Returns:
        The stuck ones in groups, each with ``node``, whether they should end (``ends``), ``blame``, ``cause``, their
        ``count`` and the first ``pods``. And the nodes that have as many pods as they accept, with this number.
    """
    signs: dict[str, Sign] = {}
    counts: Counter[str] = Counter()
    ready_seconds = {name: _ready_seconds(node) for name, node in nodes.items()}
    for pod in api.each("/api/v1/pods"):
        node = pod["spec"].get("nodeName")
        if node in nodes and not pod_state.is_temporary(pod):
            counts[node] += pod_state.is_active(pod)
            if pod_state.controller(pod).get("kind") != "Node" and (pod_sign := sign(pod)):
                signs[pod["metadata"]["uid"]] = pod_sign._replace(seconds=min(pod_sign.seconds, ready_seconds[node]))
    events = last_events(api.each(EVENTS), signs) if signs else {}
    groups: dict[tuple[str, bool, str], dict[str, list[str]]] = {}
    for uid, pod_sign in signs.items():
        blame, cause = judge(pod_sign, events.get(uid, ("", "")))
        if blame and ready_seconds[pod_sign.node] > _SETTLE_SECONDS:
            cause = re.sub(rf"(?<![\w ]){re.escape(pod_sign.name.partition('/')[2])}(?![a-z0-9])", "POD", cause)
            groups.setdefault((pod_sign.node, pod_sign.ends, blame), {}).setdefault(cause, []).append(pod_sign.name)
    stuck = [
        {"node": node, "ends": ends, "blame": blame, "cause": cause, "count": len(pods), "pods": pods[:_NAMED_PODS]}
        for (node, ends, blame), causes in sorted(groups.items())
        for cause, pods in sorted(causes.items(), key=lambda pair: -len(pair[1]))[:_CAUSES_PER_NODE]
    ]
    limits = {name: node["status"].get("allocatable", {}).get("pods", "") for name, node in nodes.items()}
    return stuck, {name: int(limit) for name, limit in limits.items() if limit.isdigit() and counts[name] >= int(limit)}


def _ready_seconds(node: Document) -> float:
    """Return for how long the node has been Ready. One that has just returned needs time for its waiting pods."""
    since = next(
        condition.get("lastTransitionTime")
        for condition in node["status"]["conditions"]
        if condition["type"] == "Ready"
    )
    return seconds_since(since or node["metadata"]["creationTimestamp"])
