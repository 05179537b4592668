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

from .._common import constants
from .._common.files import read_text
from .._common.https_json import Document, RequestFailed
from .._kubernetes import client as kube_api

_FILES = {
    f"{constants.MANIFESTS}/nginx-proxy.yml": "/etc/nginx/nginx.conf",
    f"{constants.MANIFESTS}/haproxy.yml": "/etc/haproxy/haproxy.cfg",
}
_LOOPBACK = r"(?:localhost|127\.0\.0\.1|\[?::1]?)"
_URL = re.compile(rf"https://{_LOOPBACK}:(\d+)")
# 127.0.0.1, ::1 and ::ffff:127.0.0.1 in /proc/net/tcp and tcp6 of little-endian hosts, and the state "established".
_PEER, _ESTABLISHED = re.compile(r"(?:(?:0{16}FFFF0000)?0100007F|0{24}01000000):(\w{4})"), "01"


def look(timeout: float) -> dict[str, Any]:
    """``kubespray_proxy``, see ``own``. On a control plane that answers also ``loopback_clients``, see ``clients``."""
    found: dict[str, Any] = {"kubespray_proxy": proxy} if (proxy := own()) else {}
    if os.path.isdir(constants.KUBESPRAY_CERTIFICATES) and os.path.exists(constants.ADMIN_CONF):
        with contextlib.suppress(RequestFailed):
            found["loopback_clients"] = clients(kube_api.local_admin(timeout))
    return found


def own() -> dict[str, Any]:
    """Its ``manifest``, its ``port``, and its ``users`` on this host: programs and files. Empty without one."""
    for manifest, configuration in _FILES.items():
        if re.search(r"k8s-app: kube-(nginx|haproxy)\b", read_text(manifest) or ""):
            bound = re.search(r"(?m)^\s*(?:listen|bind)\s+127\.0\.0\.1:(\d+)", read_text(configuration) or "")
            port = int(bound[1]) if bound else constants.API_PORT
            return {"manifest": manifest, "port": port, "users": sorted({*_connected(port), *_naming(port)})}
    return {}


def _connected(port: int) -> Iterator[str]:
    rows = (line.split() for path in glob.glob("/proc/net/tcp*") for line in (read_text(path) or "").splitlines()[1:])
    peers = ((_PEER.fullmatch(row[2]), row[9]) for row in rows if row[3] == _ESTABLISHED)
    sockets = {f"socket:[{inode}]" for peer, inode in peers if peer and int(peer[1], 16) == port}
    for path in glob.iglob("/proc/[0-9]*/fd/*") if sockets else ():
        with contextlib.suppress(OSError):  # the process ended, or closed the file
            if os.readlink(path) in sockets:
                yield (read_text(f"/proc/{path.split('/')[2]}/comm") or "a process").strip()


def _naming(port: int) -> Iterator[str]:
    """A plugin of the pod network connects only while a pod starts or ends."""
    for path in (*glob.glob(f"{constants.CNI_CONFIGURATIONS}/**", recursive=True), constants.KUBELET_CONF):
        text = (read_text(path) or "") if os.path.isfile(path) else ""
        if str(port) in _URL.findall(text.replace("[localhost]", "localhost").replace("[127.0.0.1]", "127.0.0.1")):
            yield path


def clients(api: kube_api.KubeApi) -> dict[str, list[int]]:
    """By workload in the network of its host, the ports on the loopback address that its settings name.

    Raises:
        RequestFailed: the API server does not answer.
    """
    found = {}
    for kind, path in (("DaemonSet", "daemonsets"), ("Deployment", "namespaces/kube-system/deployments")):
        for one in api.get(f"/apis/apps/v1/{path}")["items"]:
            pod, (space, name) = one["spec"]["template"]["spec"], map(one["metadata"].get, ("namespace", "name"))
            if pod.get("hostNetwork") and (space, name) != ("kube-system", "kube-proxy"):
                maps = (api.find(f"/api/v1/namespaces/{space}/configmaps/{each}") for each in _config_maps(pod))
                found[f"{kind} {space}/{name}"] = named_ports(pod, filter(None, maps))
    return {name: ports for name, ports in found.items() if ports}


def _containers(pod: Document) -> list[Document]:
    return [*pod.get("initContainers", ()), *pod["containers"]]


def _config_maps(pod: Document) -> set[str]:
    references = [volume.get("configMap") for volume in pod.get("volumes", ())]
    for container in _containers(pod):
        references += [one.get("configMapRef") for one in container.get("envFrom", ())]
        references += [one.get("valueFrom", {}).get("configMapKeyRef") for one in container.get("env", ())]
    return {one["name"] for one in references if one}


def named_ports(pod: Document, config_maps: Iterable[Document]) -> list[int]:
    """The ports on the loopback address in URLs, and in the variables with which pods find the API. Pure."""
    settings = [one.get("data") or {} for one in config_maps]
    settings += [{one["name"]: one.get("value", "") for one in each.get("env", ())} for each in _containers(pod)]
    texts = [text for each in _containers(pod) for text in (*each.get("command", ()), *each.get("args", ()))]
    ports = _URL.findall(" ".join([*texts, *(text for values in settings for text in values.values())]))
    for values in settings:
        if re.fullmatch(_LOOPBACK, values.get("KUBERNETES_SERVICE_HOST", "")):
            ports += re.findall(r"\d+", values.get("KUBERNETES_SERVICE_PORT", ""))
    return sorted({*map(int, ports)})
