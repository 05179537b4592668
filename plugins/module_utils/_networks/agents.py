# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replace the pod of the pod network on one node, while its DaemonSet has the update strategy OnDelete."""

from __future__ import annotations

from .._common import wait
from .._common.https_json import Document
from .._common.problems import CLUSTER, Problem, Refusal
from .._kubernetes import pods
from .._kubernetes.client import KubeApi, is_ready

CODE = "NetworkUpgrade"
PAUSED = "kubeadm.ha/paused"
"""The annotation of Calico's DaemonSet until all nodes have passed."""
PAUSED_DIGEST = "paused-"
"""The digest of a paused release of Helm begins with this, so the next plan finds a difference."""

_HASH = "controller-revision-hash"


class Agent:
    """The pod of a DaemonSet on a node."""

    def __init__(self, api: KubeApi, namespace: str, daemon_set: str, node: str, seconds: float) -> None:
        self._api = api
        self._namespace = namespace
        self._node = node
        self._seconds = seconds
        self._daemon_set = self._observed(daemon_set)
        self._hash = self._newest_hash()

    def outdated(self) -> list[str]:
        """Return the names of the pods with a former template."""
        return [pod["metadata"]["name"] for pod in self._pods() if not self._is_current(pod)]

    def replace(self) -> None:
        """Replace the outdated pods, and raise Refusal unless the node gets a Ready one with the newest template."""
        if not self._pods() and self._has_all_pods():
            return  # the DaemonSet leaves this node out
        for name in self.outdated():
            self._api.delete(f"/api/v1/namespaces/{self._namespace}/pods/{name}")
        if not wait.until(self._works, self._seconds, pause=1.0):
            subject = f"pod of {self._daemon_set['metadata']['name']}"
            found = f"no Ready pod of the new release after {self._seconds} s"
            raise Refusal([Problem(self._node, subject, found, "one", "See its events and its log.", "PodNotHealthy")])

    def _has_all_pods(self) -> bool:
        own_pods = filter(self._is_own, self._api.each(f"/api/v1/namespaces/{self._namespace}/pods"))
        nodes = {pod["spec"].get("nodeName") for pod in own_pods} - {None, self._node}
        return len(nodes) >= int(self._daemon_set["status"]["desiredNumberScheduled"])

    def _observed(self, name: str) -> Document:
        """Return the DaemonSet once its controller has seen the new template, and so no longer creates former pods."""
        path = f"/apis/apps/v1/namespaces/{self._namespace}/daemonsets/{name}"
        daemon_set = self._api.find(path)
        subject = f"DaemonSet {self._namespace}/{name}"
        if not daemon_set:
            raise Refusal([Problem(CLUSTER, subject, "none", "that of the pod network", "Correct its name.", CODE)])
        generation = daemon_set["metadata"]["generation"]
        if not wait.until(
            lambda: self._api.get(path)["status"].get("observedGeneration", 0) >= generation, self._seconds
        ):
            found, expected = "a change that no controller manager has seen", "a working controller manager"
            raise Refusal([Problem(CLUSTER, subject, found, expected, "Run health.yml.", CODE)])
        return daemon_set

    def _newest_hash(self) -> str:
        revisions = filter(
            self._is_own, self._api.each(f"/apis/apps/v1/namespaces/{self._namespace}/controllerrevisions")
        )
        return str(max(revisions, key=lambda revision: revision["revision"])["metadata"]["labels"][_HASH])

    def _pods(self) -> list[Document]:
        return list(filter(self._is_own, pods.on_node(self._api, self._node)))

    def _is_own(self, dependent: Document) -> bool:
        return bool(pods.controller(dependent).get("uid") == self._daemon_set["metadata"]["uid"])

    def _is_current(self, pod: Document) -> bool:
        return bool(pod["metadata"]["labels"].get(_HASH) == self._hash)

    def _works(self) -> bool:
        return any(self._is_current(pod) and pods.is_active(pod) and is_ready(pod) for pod in self._pods())
