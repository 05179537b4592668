# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detect that a wait for Ready nodes is futile, because the pod network cannot start on one of them.

Crashes, failed pulls, and missing ConfigMaps, Secrets or ordinary folders do not count. A healthy network can have
each of these while it starts.
"""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Collection
from typing import NamedTuple

from .._common import constants
from .._common.https_json import Document, RequestFailed
from .._kubernetes import pods as pod_state
from .._kubernetes.client import KubeApi
from . import components, pod_evidence

_INTERVAL_SECONDS = 5
_CONFIRMATION_SECONDS = 15  # a corrected DaemonSet replaces its pods in this time
_WATCHED_NODES = 5
_MISSING_KERNEL_PATH = re.compile(r"(?:hostPath type check failed:|mkdir) /(?:sys|proc)/")


class _Sighting(NamedTuple):
    moment: float
    failed_mounts: int


class Watch:
    """Follows the pods of the pod network on these nodes during one wait."""

    def __init__(self, connect: Callable[[], KubeApi], nodes: Collection[str]) -> None:
        self._connect, self._nodes = connect, set(nodes)
        self._next_check = time.monotonic() + _INTERVAL_SECONDS
        self._first_sightings: dict[str, _Sighting] = {}

    def is_blocked(self) -> bool:
        """Return whether the wait is futile. Call it in each round of the wait; a short wait causes no request."""
        if not self._nodes or time.monotonic() < self._next_check:
            return False
        self._next_check = time.monotonic() + _INTERVAL_SECONDS
        try:
            api = self._connect()
            if (api.find(constants.NETWORK_RECORD) or {}).get("data", {}).get("network") == "bridge":
                return False  # it needs no pods
            waiting = self._nodes & {node["metadata"]["name"] for node in api.nodes() if components.lacks_network(node)}
            return any(self._is_blocked_on(api, node) for node in sorted(waiting)[:_WATCHED_NODES])
        except RequestFailed:
            return False

    def _is_blocked_on(self, api: KubeApi, node: str) -> bool:
        """Return whether none of the node's network pods can start. Any of them may be the one that makes it Ready."""
        verdicts = [
            self._cannot_start(api, pod) for pod in pod_state.on_node(api, node) if pod_state.is_of_network(pod)
        ]
        return bool(verdicts) and all(verdicts)

    def _cannot_start(self, api: KubeApi, pod: Document) -> bool:
        has_invalid_image = pod_state.reason(pod) == "InvalidImageName"
        failed_mounts = _failed_kernel_mounts(pod_evidence.events(api, pod))
        if not pod_state.is_active(pod) or not (has_invalid_image or failed_mounts):
            return False
        first = self._first_sightings.setdefault(pod["metadata"]["uid"], _Sighting(time.monotonic(), failed_mounts))
        if time.monotonic() - first.moment < _CONFIRMATION_SECONDS:
            return False
        # An earlier failure proves nothing: after a repair, the kubelet's next attempt can be two minutes away.
        return has_invalid_image or failed_mounts > first.failed_mounts


def _failed_kernel_mounts(history: list[Document]) -> int:
    return sum(
        event.get("count", 1)
        for event in pod_evidence.current_warnings(history)
        if event.get("reason") == "FailedMount" and _MISSING_KERNEL_PATH.search(event.get("message", ""))
    )
