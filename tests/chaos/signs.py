# SPDX-License-Identifier: GPL-3.0-or-later
"""Signs that show the progress of a module on a host: files, etcd members and API objects.

Files are read from the lab's folder with the host's disk. This is fast and does not use the host.
"""

from __future__ import annotations

import contextlib
import functools
import glob
import os
import time
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from kubelab.lab import Lab
from kubelab.machine import REAL_FOLDERS
from kubelab.settings import HOSTS
from release import RELEASE

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import (
    JsonClient,
    RequestFailed,
    present_certificate,
    verified_context,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import KubeApi

KUBERNETES = "/etc/kubernetes"
CONFS = tuple(f"{KUBERNETES}/{name}.conf" for name in ("admin", "kubelet", "bootstrap-kubelet", "scheduler"))
ETCD_PKI = f"{KUBERNETES}/pki/etcd"
NODES = "/api/v1/nodes"
CONFIG_MAPS = "/api/v1/namespaces/kube-system/configmaps"


@dataclass(frozen=True)
class Sign:
    """Something that a run creates.

    Attributes:
        host: the host that the run changes when the sign appears.
        what: the sign's name.
        exists: returns whether the sign exists now.
        path: the path, for files that kubeadm writes. kubeadm does not sync them, so a power loss can empty them.
        step: whether the module starts or ends a step here. Within a step, it makes no difference when the controller
            dies, because the module continues.
    """

    host: str
    what: str
    exists: Callable[[], bool]
    path: str = ""
    step: bool = True


def within_one_step(first: Sign, *others: Sign) -> list[Sign]:
    """Mark all signs but the first as part of the first one's step."""
    return [first, *(replace(one, step=False) for one in others)]


@functools.cache
def path_on_disk(host: str, path: str) -> Path:
    """The path of a host's file on this machine. Files of the base system are not included."""
    folder = Lab.active().machines[host].folder
    for name in REAL_FOLDERS:
        if path.startswith(f"/var/lib/{name}/"):
            return folder / path.removeprefix("/var/lib/")
    return folder / "upper" / path.lstrip("/")


def file(host: str, path: str, holds: str = "", what: str = "") -> Sign:
    """The sign that a file exists, or contains a text. Its default name is the path."""

    def exists() -> bool:
        place = path_on_disk(host, path)
        if not holds:
            return place.is_symlink() or place.exists()
        try:
            return holds in place.read_text()
        except FileNotFoundError:
            return False

    by_kubeadm = path if path.startswith((f"{KUBERNETES}/pki/", f"{KUBERNETES}/manifests/")) or path in CONFS else ""
    return Sign(host, what or path.removeprefix(f"{KUBERNETES}/"), exists, "" if holds else by_kubeadm)


def files(host: str, *paths: str) -> list[Sign]:
    """Signs for several files. Paths can be relative to /etc/kubernetes."""
    return [file(host, path if path.startswith("/") else f"{KUBERNETES}/{path}") for path in paths]


def written(host: str, path: str, since: float, what: str = "") -> Sign:
    """The sign that a file was written after this time. The path can be a pattern. Of links, their own time counts."""

    def exists() -> bool:
        with contextlib.suppress(FileNotFoundError):  # it was replaced meanwhile
            return any(os.lstat(found).st_mtime > since for found in glob.glob(str(path_on_disk(host, path))))
        return False

    return Sign(host, what or path.removeprefix(f"{KUBERNETES}/"), exists)


def started(host: str, container: str, since: float) -> Sign:
    """The sign that the kubelet has started a container of the system after this time."""
    # The kubelet creates this link with each container.
    return written(host, f"/var/log/containers/*_kube-system_{container}-*.log", since, f"{container} started")


def cordoned(name: str, by: str) -> Sign:
    """A cordoned node. A drain takes seconds, so the sign asks only once a second."""

    @functools.lru_cache(maxsize=1)
    def exists(_second: int) -> bool:
        return bool(((found(by, f"{NODES}/{name}") or {}).get("spec") or {}).get("unschedulable"))

    return Sign(name, f"node {name} cordoned", lambda: exists(int(time.monotonic())))


def api_of(host: str, timeout: float = 2.0) -> KubeApi:
    """A client for a host's own API server.

    Raises:
        OSError, ValueError: the host has no complete admin.conf.
    """
    config = kubeconfig.parse(path_on_disk(host, f"{KUBERNETES}/admin.conf").read_text())
    server = f"https://{HOSTS[host].address}:6443"
    return KubeApi(kubeconfig.Kubeconfig(server, config.ca, config.certificate, config.key), timeout)


def found(host: str, path: str) -> dict[str, Any] | None:
    """Get an object from the API server of a host. None: it does not exist, or the API server does not answer."""
    try:
        return api_of(host).find(path)
    except (RequestFailed, OSError, ValueError):
        return None


def identity(path: str, by: str) -> str | None:
    """The UID of an object. None: it does not exist, or the API server does not answer."""
    return ((found(by, path) or {}).get("metadata") or {}).get("uid")


def api_object(worked_on: str, what: str, path: str, by: str, previous: str | None = None) -> Sign:
    """An API object with another UID than the one before."""
    return Sign(worked_on, what, lambda: identity(path, by) not in (None, previous))


def labelled(name: str, by: str) -> Sign:
    """The control plane label of a node."""
    return Sign(
        name,
        f"label of node {name}",
        lambda: (
            RELEASE.control_plane_key in ((found(by, f"{NODES}/{name}") or {}).get("metadata") or {}).get("labels", {})
        ),
    )


def etcd(host: str, call: str, body: dict[str, Any] | None = None) -> dict[str, Any]:
    """Call the JSON gateway of a host's etcd, and return the answer.

    Raises:
        RequestFailed, OSError, ValueError: etcd does not answer, or the host has no client certificate.
    """
    ca, certificate, key = (
        path_on_disk(host, f"{ETCD_PKI}/{name}").read_text()
        for name in ("ca.crt", "healthcheck-client.crt", "healthcheck-client.key")
    )
    context = verified_context(ca)
    present_certificate(context, certificate, key)
    return JsonClient(f"https://{HOSTS[host].address}:2379", context, 2.0).request("POST", f"/v3/{call}", body or {})


def member(name: str, by: str) -> dict[str, Any] | None:
    """The etcd member on a host, as another host lists it. None: there is none, or the other host does not answer."""
    try:
        members = etcd(by, "cluster/member/list")["members"]
    except (RequestFailed, OSError, ValueError, KeyError):
        return None
    return next((one for one in members if any(HOSTS[name].address in url for url in one["peerURLs"])), None)


def learner(name: str, by: str, *, started: bool) -> Sign:
    """A learner: added, or already started. A started member has a name."""

    def exists() -> bool:
        own = member(name, by)
        return own is not None and bool(own.get("isLearner")) and bool(own.get("name")) == started

    return Sign(name, f"{'started' if started else 'added'} learner {name}", exists)


def voter(name: str, by: str, previous: str | None = None) -> Sign:
    """A voter with another ID than the one before."""

    def exists() -> bool:
        own = member(name, by)
        return own is not None and bool(own.get("name")) and not own.get("isLearner") and own["ID"] != previous

    return Sign(name, f"voter {name}", exists)


def member_gone(name: str, by: str, was: str | None) -> Sign:
    """The member with this ID was removed."""

    def exists() -> bool:
        try:
            return was not in {one["ID"] for one in etcd(by, "cluster/member/list")["members"]}
        except (RequestFailed, OSError, ValueError, KeyError):
            return False

    return Sign(name, f"old member {name} gone", exists)


def node_gone(name: str, by: str, was: str | None) -> Sign:
    """The Node object with this UID was removed."""

    def exists() -> bool:
        try:
            node = api_of(by).find(f"{NODES}/{name}")
        except (RequestFailed, OSError, ValueError):
            return False
        return node is None or node["metadata"]["uid"] != was

    return Sign(name, f"old node {name} gone", exists)
