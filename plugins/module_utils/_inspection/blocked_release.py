# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detect that Helm's wait is futile, because a new pod of its release cannot start."""

from __future__ import annotations

import time

from .._common.https_json import Document, RequestFailed
from .._kubernetes import pods as pod_state
from .._kubernetes.client import KubeApi
from . import components
from .blocked_pods import BlockedPods

_AWAITED_KINDS = {**pod_state.WORKLOADS, "DaemonSet": "/apis/apps/v1/namespaces/{}/daemonsets/{}"}
# A ReplicaSet has the annotations of its Deployment.
_RELEASE_NAME = "meta.helm.sh/release-name"
_WATCHED_PODS = 10


class Watch:
    """Follows the pods that a release creates in its namespace from now on."""

    def __init__(self, api: KubeApi, namespace: str, release: str) -> None:
        self._api, self._namespace, self._release = api, namespace, release
        self._began = time.monotonic()
        self._pods = BlockedPods()

    def is_blocked(self) -> bool:
        """Return whether the wait is futile. Call it again and again, because a fault has to last."""
        path = f"/api/v1/namespaces/{self._namespace}/pods?fieldSelector=status.phase%3DPending"
        try:
            pods = [pod for pod in self._api.each(path) if self._is_new(pod) and _can_be_judged(pod)][:_WATCHED_PODS]
            return any(self._pods.cannot_start(self._api, pod) and self._is_of_release(pod) for pod in pods)
        except RequestFailed:
            return False

    def _is_new(self, pod: Document) -> bool:
        """An older pod can have the fault that this revision corrects, and can last as long as its hooks run."""
        age = components.seconds_since(pod["metadata"]["creationTimestamp"])
        return age <= time.monotonic() - self._began + 1  # timestamps have whole seconds

    def _is_of_release(self, pod: Document) -> bool:
        owner = pod_state.controller(pod)
        if owner.get("kind") not in _AWAITED_KINDS:
            return False
        workload = self._api.find(_AWAITED_KINDS[owner["kind"]].format(self._namespace, owner["name"]))
        return workload is not None and workload["metadata"].get("annotations", {}).get(_RELEASE_NAME) == self._release


def _can_be_judged(pod: Document) -> bool:
    """Other pods than those of the pod network can wait for a driver that creates its folder in /sys or /proc."""
    return pod_state.is_of_network(pod) or pod_state.reason(pod) == "InvalidImageName"
