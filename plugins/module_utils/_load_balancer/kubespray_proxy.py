# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kubespray's proxy to the API servers, a static pod on the loopback address, and what still uses it."""

from __future__ import annotations

import contextlib
import glob
import os
import re
from collections.abc import Iterable, Iterator
from typing import Any

from .._common import constants, yaml_text
from .._common.files import read_text
from .._common.https_json import Document, RequestFailed
from .._kubernetes import client as kube_api

_FILES = {
    f"{constants.MANIFESTS}/nginx-proxy.yml": "/etc/nginx/nginx.conf",
    f"{constants.MANIFESTS}/haproxy.yml": "/etc/haproxy/haproxy.cfg",
}
_LABELS = ("kube-nginx", "kube-haproxy")
_LOOPBACK = r"(?:localhost|127\.0\.0\.1|\[?::1]?)"
_URL = re.compile(rf"https://{_LOOPBACK}:(\d+)")
# 127.0.0.1, ::1 and ::ffff:127.0.0.1 in /proc/net/tcp and tcp6 of little-endian hosts, and the state "established".
_PEER, _ESTABLISHED = re.compile(r"(?:(?:0{16}FFFF0000)?0100007F|0{24}01000000):(\w{4})"), "01"


def observe(timeout: float) -> dict[str, Any]:
    """Return ``kubespray_proxy`` (see ``own``), and on a control plane that answers ``loopback_clients`` (see
    ``clients``).

    What the host does not have is left out.
    """
    observed: dict[str, Any] = {"kubespray_proxy": proxy} if (proxy := own()) else {}
    if os.path.isdir(constants.KUBESPRAY_CERTIFICATES) and os.path.exists(constants.ADMIN_CONF):
        with contextlib.suppress(RequestFailed):
            observed["loopback_clients"] = clients(kube_api.local_admin(timeout))
    return observed


def own() -> dict[str, Any]:
    """Return the ``manifest``, the ``port`` and the ``users`` (programs and files) of this host's proxy, if any."""
    for manifest, configuration in _FILES.items():
        if yaml_text.value_at(yaml_text.read(manifest), "metadata", "labels", "k8s-app") in _LABELS:
            bound = re.search(r"(?m)^\s*(?:listen|bind)\s+127\.0\.0\.1:(\d+)", read_text(configuration) or "")
            port = int(bound[1]) if bound else constants.API_PORT
            return {
                "manifest": manifest,
                "port": port,
                "users": sorted({*_connected_programs(port), *_files_that_name(port)}),
            }
    return {}


def _connected_programs(port: int) -> Iterator[str]:
    rows = (line.split() for path in glob.glob("/proc/net/tcp*") for line in (read_text(path) or "").splitlines()[1:])
    peers = ((_PEER.fullmatch(row[2]), row[9]) for row in rows if row[3] == _ESTABLISHED)
    sockets = {f"socket:[{inode}]" for peer, inode in peers if peer and int(peer[1], 16) == port}
    for path in glob.iglob("/proc/[0-9]*/fd/*") if sockets else ():
        with contextlib.suppress(OSError):  # the process ended, or closed the file
            if os.readlink(path) in sockets:
                yield (read_text(f"/proc/{path.split('/')[2]}/comm") or "a process").strip()


def _files_that_name(port: int) -> Iterator[str]:
    """Yield the files that name this port. A plugin of the pod network connects only while a pod starts or ends."""
    for path in (*glob.glob(f"{constants.CNI_CONFIGURATIONS}/**", recursive=True), constants.KUBELET_CONF):
        text = (read_text(path) or "") if os.path.isfile(path) else ""
        if str(port) in _URL.findall(text.replace("[localhost]", "localhost").replace("[127.0.0.1]", "127.0.0.1")):
            yield path


def clients(api: kube_api.KubeApi) -> dict[str, list[int]]:
    """Return for each workload in its host's network the ports on the loopback address that its settings name.

    Raises:
        RequestFailed: the API server does not answer.
    """
    ports_by_workload = {}
    for kind, path in (("DaemonSet", "daemonsets"), ("Deployment", "namespaces/kube-system/deployments")):
        for workload in api.get(f"/apis/apps/v1/{path}")["items"]:
            pod = workload["spec"]["template"]["spec"]
            namespace, name = workload["metadata"].get("namespace"), workload["metadata"].get("name")
            if pod.get("hostNetwork") and (namespace, name) != ("kube-system", "kube-proxy"):
                config_maps = (
                    api.find(f"/api/v1/namespaces/{namespace}/configmaps/{config_map}")
                    for config_map in _config_maps(pod)
                )
                ports_by_workload[f"{kind} {namespace}/{name}"] = named_ports(pod, filter(None, config_maps))
    return {name: ports for name, ports in ports_by_workload.items() if ports}


def _containers(pod: Document) -> list[Document]:
    return [*pod.get("initContainers", ()), *pod["containers"]]


def _config_maps(pod: Document) -> set[str]:
    references = [volume.get("configMap") for volume in pod.get("volumes", ())]
    for container in _containers(pod):
        references += [source.get("configMapRef") for source in container.get("envFrom", ())]
        references += [variable.get("valueFrom", {}).get("configMapKeyRef") for variable in container.get("env", ())]
    return {reference["name"] for reference in references if reference}


def named_ports(pod: Document, config_maps: Iterable[Document]) -> list[int]:
    """Return the ports on the loopback address in URLs, and in the variables with which pods find the API. Pure."""
    settings = [config_map.get("data") or {} for config_map in config_maps]
    settings += [
        {variable["name"]: variable.get("value", "") for variable in container.get("env", ())}
        for container in _containers(pod)
    ]
    texts = [
        text for container in _containers(pod) for text in (*container.get("command", ()), *container.get("args", ()))
    ]
    ports = _URL.findall(" ".join([*texts, *(text for values in settings for text in values.values())]))
    for values in settings:
        if re.fullmatch(_LOOPBACK, values.get("KUBERNETES_SERVICE_HOST", "")):
            ports += re.findall(r"\d+", values.get("KUBERNETES_SERVICE_PORT", ""))
    return sorted({*map(int, ports)})
