# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detect pods that can never start, so that a wait for them is futile.

Crashes, failed pulls, and missing ConfigMaps, Secrets or ordinary folders do not count. A healthy workload can have
each of these while it starts.
"""

from __future__ import annotations

import re
import time
from typing import NamedTuple

from .._common.https_json import Document
from .._kubernetes import pods as pod_state
from .._kubernetes.client import KubeApi
from . import pod_evidence

_CONFIRMATION_SECONDS = 15  # a corrected workload replaces its pods in this time
_MISSING_KERNEL_PATH = re.compile(r"(?:hostPath type check failed:|mkdir) /(?:sys|proc)/")


class _Sighting(NamedTuple):
    moment: float
    failed_mounts: int


class BlockedPods:
    """Remembers during one wait since when each pod has had a lasting fault."""

    def __init__(self) -> None:
        self._first_sightings: dict[str, _Sighting] = {}

    def cannot_start(self, api: KubeApi, pod: Document) -> bool:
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
