# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the events and the log of a pod, without secrets. What the API does not give quickly is left out."""

from __future__ import annotations

import base64
import contextlib
import re
from collections.abc import Callable, Iterable, Iterator

from .._common.https_json import Document, RequestFailed
from .._common.problems import SECRET_WORDS
from .._common.scrubber import Scrubber
from .._kubernetes import pods as pod_state
from .._kubernetes.client import KubeApi

Hide = Callable[[str], str]
"""Removes the secrets that only the caller knows."""

_REQUEST_SECONDS = 2.0
_LOG_LINES = 300
_QUOTED_EVENTS = 3
_LONGEST_QUOTE = 500
_SHORTEST_SECRET = 4
_PROGRESS = ("Pulling", "Pulled", "Created", "Started")


def events(api: KubeApi, pod: Document) -> list[Document]:
    """Return the events of a pod, the oldest first."""
    metadata = pod["metadata"]
    path = f"/api/v1/namespaces/{metadata['namespace']}/events?fieldSelector=involvedObject.uid%3D{metadata.get('uid')}"
    try:
        return sorted(_get(api, path).get("items") or (), key=_last_seen)
    except RequestFailed:
        return []


def current_warnings(history: list[Document]) -> list[Document]:
    """Return the warnings after which the pod has made no progress."""
    progress = max((_last_seen(event) for event in history if event.get("reason") in _PROGRESS), default="")
    return [event for event in history if event.get("type") == "Warning" and _last_seen(event) > progress]


def quote_events(api: KubeApi, pod: Document, history: list[Document], hide: Hide = str) -> str:
    """Quote the last different warnings, the newest first, or without any the last event, such as a slow pull."""
    warnings = [event for event in history if event.get("type") == "Warning"] or history[-1:]
    messages: dict[str, str] = {}
    for event in reversed(warnings):
        reason, message = event.get("reason", ""), event.get("message", "")
        # The cause of a failed pull has the same reason as these later events.
        if message not in ("Error: ErrImagePull", "Error: ImagePullBackOff"):
            messages.setdefault(reason, message)
    if not messages:
        return ""
    try:
        scrubber = _scrubber(api, pod)  # an event can have the output of a probe
    except RequestFailed:
        return ", ".join(messages)
    quotes = [f"{reason}: {one_line(scrubber.text(hide(message)))}" for reason, message in messages.items()]
    return " | ".join(quotes[:_QUOTED_EVENTS])


def failing_container(pod: Document) -> Document:
    """Return the status of the first container that is not ready, or else of the first one that runs."""
    statuses = pod_state.containers(pod)
    unready = [status for status in statuses if not status["ready"]]
    running = [status for status in statuses if "running" in status.get("state", {})]
    return next(iter(unready + running), {})


def log(api: KubeApi, pod: Document, *, after_crash: bool, hide: Hide = str) -> str:
    """Return the end of the failing container's log; after a crash, that of the attempt that has crashed."""
    container = failing_container(pod)
    if not container:
        return ""
    path = "/api/v1/namespaces/{namespace}/pods/{name}/log".format(**pod["metadata"])
    path += f"?container={container['name']}&tailLines={_LOG_LINES}"
    if after_crash and "running" in container.get("state", {}) and container.get("lastState"):
        path += "&previous=true"
    with contextlib.suppress(RequestFailed):
        # With a time before it, a single line of JSON does not look like an answer of the API.
        if text := _get(api, f"{path}&timestamps=true").get("text"):
            return _scrubber(api, pod).text(hide(re.sub(r"(?m)^\d{4}-\d\d-\d\dT\S+ ", "", text)))
    return ""


def one_line(text: str) -> str:
    """Return the text as a short, printable line. It keeps the end, where nested errors have their cause."""
    line = "".join(filter(str.isprintable, " ".join(text.split())))
    if len(line) <= _LONGEST_QUOTE:
        return line
    return f"{line[: _LONGEST_QUOTE // 2]} ... {line[-_LONGEST_QUOTE // 2 :]}"


def _get(api: KubeApi, path: str) -> Document:
    return api.request("GET", path, timeout=_REQUEST_SECONDS)


def _last_seen(event: Document) -> str:
    return str(event.get("lastTimestamp") or event.get("eventTime") or "")[:19]


def _scrubber(api: KubeApi, pod: Document) -> Scrubber:
    """Return a scrubber that knows the pod's own secrets: a program can print a password without a telling word."""
    spec = pod["spec"]
    containers = [*spec.get("initContainers", ()), *spec.get("containers", ())]
    variables = [variable for container in containers for variable in container.get("env", ())]
    values = [entry.get("value", "") for entry in variables if re.search(SECRET_WORDS, entry["name"], re.IGNORECASE)]
    for name in set(filter(None, _secret_names(containers, spec.get("volumes", ())))):
        values += _secret_values(api, pod["metadata"]["namespace"], name)
    lines = (line.strip() for value in values for line in value.splitlines())
    return Scrubber(line for line in lines if len(line) >= _SHORTEST_SECRET)


def _secret_names(containers: Iterable[Document], volumes: Iterable[Document]) -> Iterator[str | None]:
    for container in containers:
        for variable in container.get("env", ()):
            yield variable.get("valueFrom", {}).get("secretKeyRef", {}).get("name")
        for source in container.get("envFrom", ()):
            yield source.get("secretRef", {}).get("name")
    for volume in volumes:
        yield volume.get("secret", {}).get("secretName")
        for source in volume.get("projected", {}).get("sources") or ():
            yield source.get("secret", {}).get("name")


def _secret_values(api: KubeApi, namespace: str, name: str) -> list[str]:
    try:
        data = _get(api, f"/api/v1/namespaces/{namespace}/secrets/{name}").get("data") or {}
    except RequestFailed as error:
        if error.status == 404:
            return []
        raise
    return [base64.b64decode(value or "").decode(errors="replace") for value in data.values()]
