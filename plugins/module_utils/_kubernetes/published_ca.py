# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster's CAs as the API publishes them, for joining nodes, for additional API servers and for pods."""

from __future__ import annotations

import base64
from collections.abc import Callable, Iterator

from .._common import wait
from .._common.https_json import Document
from .._common.problems import CLUSTER, Problem, Refusal
from .._pki import files as pki
from .._pki import x509
from . import kubeconfig
from .client import CLUSTER_INFO, KubeApi

# API servers add their CAs to this ConfigMap, and never remove one (clusterauthenticationtrust's controller).
AUTHENTICATION = "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication"
_CLIENT_CA = "client-ca-file"
# The controller manager writes one into each namespace. The kubelet gives it to pods.
FOR_PODS = "/api/v1/namespaces/kube-system/configmaps/kube-root-ca.crt"
ALL_FOR_PODS = "/api/v1/configmaps?fieldSelector=metadata.name%3Dkube-root-ca.crt"
# Before 1.21, pods get their token and the CAs from such a Secret.
TOKENS = "/api/v1/namespaces/kube-system/secrets?fieldSelector=type%3Dkubernetes.io/service-account-token"
_TOKEN_FOLDER = "/var/run/secrets/kubernetes.io/serviceaccount"
_KINDS = {"DaemonSet": "daemonsets", "Deployment": "deployments"}
# On the pods of the system: the IDs of the CAs that were published when they started.
ANNOTATION = "kubeadm.ha/trusted-ca"
_SYSTEM = "system-"
_MERGE = "application/merge-patch+json"


class PublishedCA:
    """The CAs in a cluster's API.

    Args:
        api: an API server with the administrator's rights.
        ca: the CAs that the cluster has to trust, PEM. The first one signs.

    Attributes:
        several: there is more than one, because a replacement is under way.
    """

    def __init__(self, api: KubeApi, ca: str) -> None:
        self._api, self._ca = api, ca
        self.several = len(_hashes(ca)) > 1
        self._mark = ".".join(sorted(map(pki.cluster_id, _hashes(ca))))

    def differing(self) -> list[str]:
        """The objects that ``publish`` changes."""
        return [_title(wanted) for _path, wanted in self._config_maps()] + [
            _title(found) for _path, found in self._workloads() if not self._is_marked(found["spec"]["template"])
        ]

    def publish(self, patience: float) -> None:
        """Update the objects, and restart the pods of the system.

        Args:
            patience: seconds to wait for the controller manager, and again for the pods.

        Raises:
            Refusal: one of them was not ready in time.
            RequestFailed: the API server does not answer.
        """
        expected = f"the CAs {self._mark}"
        _wait(
            self._reaches_pods, patience, "ConfigMap kube-root-ca.crt", expected, "the log of kube-controller-manager"
        )
        workloads = dict(self._workloads())
        for path, found in workloads.items():
            if not self._is_marked(found["spec"]["template"]):
                template = {"metadata": {"annotations": {ANNOTATION: self._mark}}}
                self._api.request("PATCH", path, {"spec": {"template": template}}, _MERGE)
        for path, found in workloads.items():
            _wait(lambda path=path: is_rolled_out(self._api.get(path)), patience, _title(found), "new pods", "its pods")
        # The last change, because the plan finds an interrupted run by it.
        for path, wanted in self._config_maps():
            self._api.replace(path, wanted)

    def former_pods(self) -> list[str]:
        """Pods with a token for the API that started before the first restarted pod of the system."""
        since = min((_started(pod) for pod in self._api.each("/api/v1/pods") if self._is_marked(pod)), default="")
        return sorted(
            f"{pod['metadata']['namespace']}/{pod['metadata']['name']}"
            for pod in self._api.each("/api/v1/pods")
            if _started(pod) < since and _has_token(pod) and pod["status"].get("phase") == "Running"
            if "deletionTimestamp" not in pod["metadata"]
        )

    def _is_marked(self, template: Document) -> bool:
        return (template["metadata"].get("annotations") or {}).get(ANNOTATION) == self._mark

    def _reaches_pods(self) -> bool:
        def cas(path: str) -> list[str]:
            return [(one.get("data") or {}).get("ca.crt", "") for one in self._api.get(path)["items"]]

        found = cas(ALL_FOR_PODS) + [base64.b64decode(one).decode() for one in cas(TOKENS) if one]
        return all({*_hashes(one)} == {*_hashes(self._ca)} for one in found)

    def _config_maps(self) -> Iterator[tuple[str, Document]]:
        """Those with other CAs, as they have to be."""
        clients = self._api.find(AUTHENTICATION)
        if clients and {*_hashes(clients["data"].get(_CLIENT_CA, ""))} - {*_hashes(self._ca)}:
            yield AUTHENTICATION, {**clients, "data": {**clients["data"], _CLIENT_CA: self._ca}}
        info = self._api.find(CLUSTER_INFO)
        data = (info or {}).get("data") or {}
        text = data.get("kubeconfig", "")  # without it, nodes cannot join with a token
        wanted = kubeconfig.with_ca(text, self._ca)
        if info and wanted != text:
            yield CLUSTER_INFO, {**info, "data": {**data, "kubeconfig": wanted}}

    def _workloads(self) -> Iterator[tuple[str, Document]]:
        """The DaemonSets and Deployments of the system."""
        for kind, resource in _KINDS.items():
            for found in self._api.get(f"/apis/apps/v1/{resource}")["items"]:
                if found["spec"]["template"]["spec"].get("priorityClassName", "").startswith(_SYSTEM):
                    name = found["metadata"]
                    path = f"/apis/apps/v1/namespaces/{name['namespace']}/{resource}/{name['name']}"
                    yield path, {"kind": kind, **found}


def is_rolled_out(found: Document) -> bool:
    """Whether all pods of a DaemonSet or Deployment are new and available.

    Some are not replaced until a person does it. ``former_pods`` finds these.
    """
    spec, status = found["spec"], found.get("status", {})
    if spec.get("paused") or spec.get("updateStrategy", {}).get("type") == "OnDelete":
        return True
    if status.get("observedGeneration", 0) < found["metadata"]["generation"]:
        return False
    if "replicas" in spec:
        wanted = spec["replicas"]
        counts = (status.get(name, 0) for name in ("replicas", "updatedReplicas", "availableReplicas"))
    else:
        wanted = status.get("desiredNumberScheduled", 0)
        counts = (status.get(name, 0) for name in ("updatedNumberScheduled", "numberAvailable"))
    return all(count == wanted for count in counts)


def _hashes(pem: str) -> list[str]:
    return [one.public_key_hash for one in x509.parse_all(pem)] if pem else []


def _title(found: Document) -> str:
    metadata = found["metadata"]
    return f"{found.get('kind', 'ConfigMap')} {metadata['namespace']}/{metadata['name']}"


def _started(pod: Document) -> str:
    return str(pod["metadata"]["creationTimestamp"])  # UTC, in a form that sorts by time


def _has_token(pod: Document) -> bool:
    """Whether the kubelet gives it a token and the CA."""
    mounts = (mount for one in pod["spec"].get("containers", ()) for mount in one.get("volumeMounts", ()))
    if any(mount["mountPath"] == _TOKEN_FOLDER for mount in mounts):
        return True
    projected = (volume.get("projected", {}) for volume in pod["spec"].get("volumes", ()))
    return any("serviceAccountToken" in source for entry in projected for source in entry.get("sources") or ())


def _wait(condition: Callable[[], bool], patience: float, subject: str, expected: str, where: str) -> None:
    if not wait.until(condition, patience, pause=1):
        found, action = f"former ones, or no answer, after {patience:.0f} s", f"See {where}, and run again."
        raise Refusal([Problem(CLUSTER, subject, found, expected, action, "FormerCA")])
