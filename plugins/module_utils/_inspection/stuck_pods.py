# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pods that do not start or end, and whose fault that is.

The ways in which a pod's own specification can be wrong are few and known. Every other cause counts against its node.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Iterable, Mapping
from typing import Any, NamedTuple

from .._common.https_json import Document
from .._kubernetes import pods as pod_state
from .._kubernetes.client import KubeApi, is_ready
from .components import seconds_since

NODE, UNCLEAR, APPLICATION = "node", "unclear", "application"
EVENTS = "/api/v1/events?fieldSelector=involvedObject.kind%3DPod"

_START_SECONDS, _END_SECONDS, _SETTLE_SECONDS = 300, 60, 20
_NAMED_PODS, _CAUSES_OF_A_NODE = 5, 5
_BEFORE_START = ("ContainerCreating", "PodInitializing")
_ASIDE = ("Scheduled", "SandboxChanged", "DNSConfigForming", "TaintManagerEviction", "BackOff", "MissingClusterDNS")
_OF_SANDBOX = ("FailedCreatePodSandBox", "FailedCreatePodContainer", "NetworkNotReady")
_OF_HOST = re.compile(
    r"no space left|too many open files|input/output error|cannot allocate memory|disk quota exceeded"
    r"|resource temporarily unavailable|/var/(?:lib/kubelet|log/pods)/\S+ read-only file system",
    re.IGNORECASE,
)
_OF_SPECIFICATION = re.compile(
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
    """The little that the judgement needs of a pod. A cluster can have many thousands."""

    name: str
    node: str
    ends: bool
    seconds: float
    reason: str
    message: str


def sign(pod: Document) -> Sign | None:
    """What a pod waits for; None if its containers have started, or if its grace period is not over."""
    metadata, statuses = pod["metadata"], pod_state.containers(pod)
    place = pod_state.title(pod), pod["spec"].get("nodeName", "")
    if due := metadata.get("deletionTimestamp"):
        runs = any("running" in one.get("state", ()) for one in statuses)
        held = "" if runs else ", ".join(metadata.get("finalizers", ()))
        late = seconds_since(due)
        return Sign(*place, True, late, "finalizer" if held else "Terminating", held) if late > 0 else None
    if is_ready(pod) or not pod_state.is_active(pod):
        return None
    changes = [one.get("lastTransitionTime") or "" for one in pod["status"].get("conditions") or ()]
    seconds = seconds_since(max([metadata["creationTimestamp"], *changes]))
    runs = False
    for one in statuses:
        state = one.get("state", {})
        end = state.get("terminated") or one.get("lastState", {}).get("terminated") or {}
        runs = runs or "running" in state
        # Other messages of a container that has ended are the application's own text.
        if "running" not in state and end.get("reason") in ("StartError", "ContainerCannotRun"):
            return Sign(*place, False, seconds, "RunContainerError", end.get("message", ""))
        if "waiting" in state and not (runs and state["waiting"].get("reason") in _BEFORE_START):
            return Sign(*place, False, seconds, state["waiting"].get("reason", ""), state["waiting"].get("message", ""))
        if "terminated" in state and end.get("exitCode"):
            return Sign(*place, False, seconds, end.get("reason", "Error"), "")
    return None if statuses else Sign(*place, False, seconds, "no status from the kubelet", "")


def last_events(events: Iterable[Document], uids: Collection[str]) -> dict[str, tuple[str, str]]:
    """By the UID of a pod, the reason and the message of its last event."""
    found: dict[str, tuple[str, bool, str, str]] = {}
    for event in events:
        uid, reason = event["involvedObject"].get("uid"), event.get("reason", "")
        if uid in uids and reason not in _ASIDE:
            moment = event.get("lastTimestamp") or event.get("eventTime") or ""
            one = (moment, event.get("type") == "Warning", reason, event.get("message", ""))
            found[uid] = max(found.get(uid, one), one)
    return {uid: one[2:] for uid, one in found.items()}


def judge(pod: Sign, event: tuple[str, str] = ("", "")) -> tuple[str, str]:
    """Whose fault it is, and the cause. The first is empty if the pod only needs more time. Pure."""
    own, reported = (_NOISE.sub("", ": ".join(filter(None, one)))[-400:] for one in (pod[-2:], event))
    if pod.ends:
        if event[0] == "FailedKillPod":
            return NODE, reported
        return "" if pod.seconds < _END_SECONDS else UNCLEAR if pod.reason == "finalizer" else NODE, own
    if event[0] in _OF_SANDBOX:
        return _unless_specified(event[1]), reported
    if pod.reason in ("CreateContainerError", "RunContainerError"):
        return _unless_specified(pod.message), own
    if pod.reason == "ImageInspectError" or (pod.reason != "PostStartHookError" and _OF_HOST.search(pod.message)):
        return NODE, own
    if event[0] in ("Failed", "FailedMount") and _OF_HOST.search(event[1]):
        return NODE, reported
    if pod.reason not in (*_BEFORE_START, "no status from the kubelet"):
        return APPLICATION, pod.reason
    if event[0] in ("FailedMount", "FailedMapVolume", "FailedAttachVolume"):
        return UNCLEAR if _MISSING_DRIVER.search(event[1]) and pod.seconds > _END_SECONDS else APPLICATION, reported
    if event[0] == "Started":  # its postStart hook has not ended
        return APPLICATION, own
    return "" if pod.seconds < _START_SECONDS else UNCLEAR if event[0] == "Pulling" else NODE, reported or own


def _unless_specified(message: str) -> str:
    return APPLICATION if _OF_SPECIFICATION.search(message) and not _OF_HOST.search(message) else NODE


def look(api: KubeApi, nodes: Mapping[str, Document]) -> tuple[list[dict[str, Any]], dict[str, int]]:
    """Read all pods of these Ready nodes.

    Returns:
        The stuck ones in groups, each with ``node``, whether they should end (``ends``), ``blame``, ``cause``, their
        ``count`` and the first ``pods``. And the nodes that have as many pods as they accept, with this number.
    """
    signs: dict[str, Sign] = {}
    counts: Counter[str] = Counter()
    ready = {name: _ready_seconds(node) for name, node in nodes.items()}
    for pod in api.each("/api/v1/pods"):
        node = pod["spec"].get("nodeName")
        if node in nodes and not pod_state.is_temporary(pod):
            counts[node] += pod_state.is_active(pod)
            if pod_state.controller(pod).get("kind") != "Node" and (one := sign(pod)):
                signs[pod["metadata"]["uid"]] = one._replace(seconds=min(one.seconds, ready[node]))
    events = last_events(api.each(EVENTS), signs) if signs else {}
    groups: dict[tuple[str, bool, str], dict[str, list[str]]] = {}
    for uid, one in signs.items():
        blame, cause = judge(one, events.get(uid, ("", "")))
        if blame and ready[one.node] > _SETTLE_SECONDS:
            cause = re.sub(rf"(?<![\w ]){re.escape(one.name.partition('/')[2])}(?![a-z0-9])", "POD", cause)
            groups.setdefault((one.node, one.ends, blame), {}).setdefault(cause, []).append(one.name)
    stuck = [
        {"node": node, "ends": ends, "blame": blame, "cause": cause, "count": len(pods), "pods": pods[:_NAMED_PODS]}
        for (node, ends, blame), causes in sorted(groups.items())
        for cause, pods in sorted(causes.items(), key=lambda pair: -len(pair[1]))[:_CAUSES_OF_A_NODE]
    ]
    limits = {name: node["status"].get("allocatable", {}).get("pods", "") for name, node in nodes.items()}
    return stuck, {name: int(most) for name, most in limits.items() if most.isdigit() and counts[name] >= int(most)}


def _ready_seconds(node: Document) -> float:
    """A node that has just returned needs time for the pods that have waited for it."""
    since = next(one.get("lastTransitionTime") for one in node["status"]["conditions"] if one["type"] == "Ready")
    return seconds_since(since or node["metadata"]["creationTimestamp"])
