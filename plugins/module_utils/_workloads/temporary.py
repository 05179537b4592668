# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pods with which a run asks the cluster something.

They belong to a Job that starts no pod itself. If the run is killed, the Job's deadline passes, and Kubernetes deletes
it with all that it owns.
"""

from __future__ import annotations

import contextlib
import secrets
from collections.abc import Callable, Iterator
from typing import TypeVar

from .._common import constants, wait
from .._common.https_json import Document, RequestFailed
from .._inspection.components import seconds_since
from .._kubernetes.client import KubeApi

NAMESPACE = "/api/v1/namespaces/kube-system"
_JOBS = "/apis/batch/v1/namespaces/kube-system/jobs"
_END_SECONDS = 20
T = TypeVar("T")


def with_retries(request: Callable[[], T]) -> T:
    """Send the request, and repeat it while the API server is unavailable, as it is after the start of a new kubelet.

    The error of a webhook is not repeated, because the webhook would fail again.
    """

    def is_transient(error: RequestFailed) -> bool:
        if error.status == 403:  # a new API server knows no roles at first; policies refuse with other words
            return 'is forbidden: User "' in str(error)
        return error.status in (0, 429, 500, 503, 504) and "webhook" not in str(error)

    return wait.result(request, 75, 1, done=lambda _answer: True, repeats=is_transient)


class Group:
    """The pods of one run."""

    def __init__(self, api: KubeApi, name: str = "") -> None:
        self._api, self.name = api, name or f"kubeadm-ha-probe-{secrets.token_hex(4)}"
        self._metadata: Document = {"labels": {constants.TEMPORARY: self.name, "sidecar.istio.io/inject": "false"}}
        self._pods = f"{NAMESPACE}/pods?labelSelector={constants.TEMPORARY}%3D{self.name}"

    def begin(self, example: Document, seconds: int) -> None:
        """Create the Job, and a ServiceAccount without permissions. Policies check the Job's ``example`` of a pod."""
        for job in self._api.each(f"{_JOBS}?labelSelector={constants.TEMPORARY}"):
            # Kubernetes 1.20 deletes no Job.
            if seconds_since(job["metadata"]["creationTimestamp"]) > job["spec"]["activeDeadlineSeconds"] + 60:
                self._api.delete(f"{_JOBS}/{job['metadata']['name']}?propagationPolicy=Background")
        spec = {"parallelism": 0, "completions": 1, "activeDeadlineSeconds": seconds, "ttlSecondsAfterFinished": 0}
        job = self._create(_JOBS, self.name, spec={**spec, "template": {"spec": {**example, "restartPolicy": "Never"}}})
        owner = {"apiVersion": "batch/v1", "kind": "Job", "name": self.name, "uid": job["metadata"]["uid"]}
        self._metadata["ownerReferences"] = [owner]
        self._create(f"{NAMESPACE}/serviceaccounts", self.name)

    def start(self, number: int, node: str, spec: Document) -> str:
        """Start a pod, also on a cordoned or tainted node, and return its name."""
        name = f"{self.name}-{number}"
        spec = {"serviceAccountName": self.name, **spec, "nodeName": node, "tolerations": [{"operator": "Exists"}]}
        self._create(
            f"{NAMESPACE}/pods", name, spec={**spec, "terminationGracePeriodSeconds": 1, "enableServiceLinks": False}
        )
        return name

    def add_config_map(self, data: Document) -> None:
        """Create a ConfigMap that has the name of the group."""
        self._create(f"{NAMESPACE}/configmaps", self.name, data=data)

    def _create(self, path: str, name: str, **content: Document) -> Document:
        manifest = {"metadata": {**self._metadata, "name": name}, **content}
        try:
            return with_retries(lambda: self._api.request("POST", path, manifest, timeout=35))
        except RequestFailed as error:
            if error.status != 409:  # an attempt without an answer has created it
                raise
        return self._api.get(f"{path}/{name}")

    def pods(self) -> Iterator[Document]:
        return self._api.each(self._pods)

    def end(self) -> list[str]:
        """Delete everything, and return the nodes on which a pod did not end in time."""
        late_nodes = []
        with contextlib.suppress(RequestFailed):  # then Kubernetes does it
            with_retries(lambda: self._api.request("DELETE", self._pods, timeout=60))
            if not wait.until(lambda: not any(self.pods()), _END_SECONDS):
                late_nodes = sorted({pod["spec"]["nodeName"] for pod in self.pods()})
                self._api.delete(f"{self._pods}&gracePeriodSeconds=0")
            self._api.delete(f"{NAMESPACE}/serviceaccounts/{self.name}")
            self._api.delete(f"{_JOBS}/{self.name}?propagationPolicy=Background")
        return late_nodes
