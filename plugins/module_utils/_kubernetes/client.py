# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A small client for the Kubernetes API. Nodes have no client library."""

from __future__ import annotations

import copy
import os
import time
import urllib.parse
from collections.abc import Iterator
from typing import Any

from .._common import constants, names, repeated
from .._common.files import read_text
from .._common.https_json import (
    Document,
    JsonClient,
    NoAnswer,
    RequestFailed,
    present_certificate,
    unverified_context,
    verified_context,
)
from . import kubeconfig

# The public ConfigMap with the address and the CA of a cluster.
CLUSTER_INFO = "/api/v1/namespaces/kube-public/configmaps/cluster-info"

_PAGE = 250
_LOST_ETCD = "rpc error: code = Unavailable"  # the admission gives it the status 403
_TOO_MANY_REQUESTS = 429
_LONGEST_PAUSE_SECONDS = 5.0
_BUSY_PAUSES = (0.1, 0.1, 0.2, 0.4)
"""The pauses after status 429, as parts of the time-out. An API server gives it while its caches start."""
_IMPATIENT = (0.2, 0.2, 0.2, 0.4)
"""The time-outs of the first attempts of a read, as parts of the full one.

For up to 40 s, an API server of 1.20 sends every third read to a dead etcd
host. Such a read hangs, and the next attempt may reach another member. When the host is back, it resets the former
connections. Then one read on each of them fails with status 500, also with current versions.
"""


class KubeApi(JsonClient):
    """An API server, with the user of a kubeconfig."""

    def __init__(self, config: kubeconfig.Kubeconfig, timeout: float = 10.0) -> None:
        context = verified_context(config.ca)
        present_certificate(context, config.certificate, config.key)
        super().__init__(config.server, context, timeout)

    def request(self, method: str, path: str, *arguments: Any, **options: Any) -> Document:
        """Repeat a request for which the server was too busy. For an eviction, that status is a budget's answer."""
        with repeated.request() as failures:
            for part in () if path.partition("?")[0].endswith("/eviction") else _BUSY_PAUSES:
                try:
                    return self._send(method, path, *arguments, **options)
                except RequestFailed as error:
                    if error.status != _TOO_MANY_REQUESTS:
                        raise
                    failures.append(error)
                time.sleep(min(part * self._timeout, _LONGEST_PAUSE_SECONDS))
            return self._send(method, path, *arguments, **options)

    def _send(self, method: str, path: str, *arguments: Any, **options: Any) -> Document:
        """Like a read, a dry run is repeated if it meets a connection that an etcd host has reset."""
        with repeated.request(is_answer=_is_denial) as failures:
            for _attempt in _IMPATIENT if "dryRun=All" in path else ():
                try:
                    return super().request(method, path, *arguments, **options)
                except RequestFailed as error:
                    if _LOST_ETCD not in error.reason:
                        raise
                    failures.append(error)
            return super().request(method, path, *arguments, **options)

    def get(self, path: str, **options: Any) -> Document:
        """The object at ``path``. The read is repeated if the server does not answer, or has an internal error."""
        with repeated.request() as failures:
            for part in _IMPATIENT:
                try:
                    return self.request("GET", path, timeout=part * self._timeout, **options)
                except RequestFailed as error:
                    if not isinstance(error, NoAnswer) and error.status != 500:
                        raise
                    failures.append(error)
            return self.request("GET", path, **options)

    def each(self, path: str) -> Iterator[Document]:
        """The objects of a list, read in pages. None if the API server lacks this kind."""
        first = f"{path}{'&' if '?' in path else '?'}limit={_PAGE}"
        page = self.find(first) or {}
        yield from page.get("items") or ()
        while token := page.get("metadata", {}).get("continue"):
            page = self.get(f"{first}&continue={urllib.parse.quote(token)}")
            yield from page["items"] or ()

    def nodes(self) -> list[Document]:
        """All nodes, without their largest fields."""
        found = []
        for node in self.each("/api/v1/nodes"):
            node["metadata"].pop("managedFields", None)
            node.get("status", {}).pop("images", None)
            found.append(node)
        return found

    def acting_as(self, user: str, group: str = "") -> KubeApi:
        other = copy.copy(self)
        other._authorization = {"Impersonate-User": user, **({"Impersonate-Group": group} if group else {})}
        return other

    def find(self, path: str) -> Document | None:
        """The object at ``path``, or None."""
        try:
            return self.get(path)
        except RequestFailed as error:
            if error.status == 404:
                return None
            raise

    def create(self, path: str, document: Document) -> Document:
        return self.request("POST", path, document)

    def replace(self, path: str, document: Document) -> Document:
        return self.request("PUT", path, document)

    def delete(self, path: str) -> bool:
        """Delete the object at ``path``, and return whether it existed."""
        try:
            self.request("DELETE", path)
            return True
        except RequestFailed as error:
            if error.status == 404:
                return False
            raise


def _is_denial(error: RequestFailed) -> bool:
    return 400 <= error.status < 500 and _LOST_ETCD not in error.reason


def has_admin() -> bool:
    """Whether this host has the administrator's kubeconfig."""
    return os.path.exists(constants.ADMIN_CONF)


def local_admin(timeout: float = 10.0) -> KubeApi:
    """The API server of this control plane, with the administrator's rights.

    admin.conf contains the address of the load balancer, which may choose another API server. The address of the local
    one is in controller-manager.conf (kubeadm 1.20 and later).

    Raises:
        RequestFailed: this host has no valid admin.conf.
    """
    admin, local = read_text(constants.ADMIN_CONF), read_text(constants.CONTROLLER_MANAGER_CONF)
    if admin is None:
        raise RequestFailed(
            f"{constants.ADMIN_CONF}: found no file, expected a kubeconfig [NoKubeconfig]. Run this on a control plane."
        )
    try:
        config = kubeconfig.read(constants.ADMIN_CONF)
        server = kubeconfig.parse(local).server if local else config.server
        return KubeApi(kubeconfig.Kubeconfig(server, config.ca, config.certificate, config.key), timeout)
    except (ValueError, OSError) as error:
        raise RequestFailed(f"{constants.ADMIN_CONF}: {error}") from error


def local_is_ready(timeout: float = 5.0) -> bool:
    """Whether the API server of this control plane is ready."""
    try:
        local_admin(timeout).get("/readyz")
    except RequestFailed:
        return False
    return True


def kubelet_api(endpoint: str, timeout: float = 10.0) -> KubeApi:
    """The API server at this endpoint, with the rights of this node's kubelet.

    Raises:
        RequestFailed: the certificate or the CA on this host cannot be read.
    """
    identity = read_text(constants.KUBELET_CERTIFICATE) or ""
    config = kubeconfig.Kubeconfig(f"https://{endpoint}", read_text(constants.CLUSTER_CA) or "", identity)
    try:
        return KubeApi(config, timeout)
    except (ValueError, OSError) as error:
        raise RequestFailed(f"{constants.KUBELET_CERTIFICATE} or {constants.CLUSTER_CA}: {error}") from error


def cluster_info(server: str, timeout: float) -> kubeconfig.Kubeconfig | None:
    """Address and CA of a cluster from its public ConfigMap. The server's certificate is not verified.

    Returns:
        None if the server does not return them, for example without a quorum.

    Raises:
        RequestFailed: no API server answers there.
    """
    client = JsonClient(server, unverified_context(), timeout)
    try:
        info = client.request("GET", CLUSTER_INFO)
    except RequestFailed as error:
        if error.status:
            return None
        raise
    try:
        return kubeconfig.parse(info["data"]["kubeconfig"])
    except (ValueError, KeyError, TypeError):
        return None


def is_ready(described: Document) -> bool:
    """Whether a node or a pod has the condition Ready."""
    conditions = (described.get("status") or {}).get("conditions") or ()
    return any((one["type"], one["status"]) == ("Ready", "True") for one in conditions)


def describe_node(node: Document) -> dict[str, Any]:
    """The parts of a Node object that plans and summaries use."""
    metadata, status = node["metadata"], node.get("status", {})
    addresses = [entry["address"] for entry in status.get("addresses", []) if entry["type"] == "InternalIP"]
    return {
        "ready": is_ready(node),
        "control_plane": any(
            f"node-role.kubernetes.io/{role}" in metadata.get("labels", {}) for role in ("control-plane", "master")
        ),
        "address": addresses[0] if addresses else None,  # a second one is of the other IP family
        "kubelet": status.get("nodeInfo", {}).get("kubeletVersion"),
        "runtime": status.get("nodeInfo", {}).get("containerRuntimeVersion"),
        "pod_cidr": node.get("spec", {}).get("podCIDR"),
        "drained": metadata.get("annotations", {}).get(constants.DRAINED) in constants.PLAYBOOK_OWNERS,
        **({"zone": zone} if (zone := metadata.get("labels", {}).get(constants.ZONE)) else {}),
        **({"pool": pool} if (pool := names.pool_of(metadata)) else {}),
        **({"hook": hook} if (hook := metadata.get("annotations", {}).get(constants.OPEN_HOOK)) else {}),
    }
