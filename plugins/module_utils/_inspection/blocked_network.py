# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detect that a wait for Ready nodes is futile, because the pod network cannot start on one of them."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection

from .._common import constants
from .._common.https_json import RequestFailed
from .._kubernetes import pods as pod_state
from .._kubernetes.client import KubeApi
from . import components
from .blocked_pods import BlockedPods

_INTERVAL_SECONDS = 5
_WATCHED_NODES = 5


class Watch:
    """Follows the pods of the pod network on these nodes during one wait."""

    def __init__(self, connect: Callable[[], KubeApi], nodes: Collection[str]) -> None:
        self._connect, self._nodes = connect, set(nodes)
        self._next_check = time.monotonic() + _INTERVAL_SECONDS
        self._pods = BlockedPods()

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
            self._pods.cannot_start(api, pod) for pod in pod_state.on_node(api, node) if pod_state.is_of_network(pod)
        ]
        return bool(verdicts) and all(verdicts)
