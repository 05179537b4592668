# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The control plane endpoint in the cluster's ConfigMaps: for kube-proxy, for joining hosts, and for kubeadm."""

from __future__ import annotations

import functools
import json
import re
from collections.abc import Iterator

from .._common import constants, wait
from .._common.changes import Change
from .._common.https_json import Document
from .._common.problems import Problem, Refusal
from . import kubeconfig, pods
from .client import CLUSTER_INFO, KubeApi, is_ready

_KUBE_PROXY = f"{constants.CONFIG_MAPS}/kube-proxy"
_DAEMON_SET = "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy"
_PODS = "/api/v1/namespaces/kube-system/pods"
_OF_KUBE_PROXY = f"{_PODS}?labelSelector=k8s-app%3Dkube-proxy"
_FORMER = "kubeadm.ha/former-server"  # on the ConfigMap, until all pods have read the new one
_READ = "kubeadm.ha/server"  # on the pods that have
_FIELD = re.compile(r"""^controlPlaneEndpoint: *["']?([^\s"']*).*\n?""", re.MULTILINE)
_SERVER = re.compile(r"^ *server: ['\"]?([^\s'\"]+)", re.MULTILINE)


def server(config_map: Document) -> str:
    """The API server that the readers of this ConfigMap use; empty if it names none."""
    found = _SERVER.search("\n".join((config_map.get("data") or {}).values()))
    return _annotations(config_map).get(_FORMER) or (found[1] if found else "")


def recorded(configuration: str) -> str:
    """The endpoint in a ClusterConfiguration, in which the port is optional; empty if it has none."""
    found = _FIELD.search(configuration)
    endpoint = found[1] if found else ""
    return endpoint if re.fullmatch(r"([^:]+|\[.+]):\d+|", endpoint) else f"{endpoint}:{constants.API_PORT}"


def changes(api: KubeApi, endpoint: str, patience: float) -> Iterator[Change]:
    """What has another endpoint, in the order of the changes."""
    wanted = f"https://{endpoint}"
    proxy = api.find(_KUBE_PROXY) if api.find(_DAEMON_SET) else None
    if proxy and (server(proxy) not in ("", wanted) or _FORMER in _annotations(proxy)):
        move = functools.partial(_move_kube_proxy, api, proxy, wanted, patience)
        yield Change("ConfigMap kube-proxy", server(proxy), wanted, move)
    info = api.find(CLUSTER_INFO)
    if info and server(info) not in ("", wanted):
        # The controller manager signs it again for each bootstrap token.
        data = {"kubeconfig": kubeconfig.with_server(info["data"]["kubeconfig"], wanted)}
        yield Change("ConfigMap cluster-info", server(info), wanted, lambda: _patch(api, CLUSTER_INFO, data=data))
    text = api.get(constants.KUBEADM_CONFIG)["data"]["ClusterConfiguration"]
    if recorded(text) != endpoint:
        after = f"{_FIELD.sub('', text).rstrip()}\ncontrolPlaneEndpoint: {json.dumps(endpoint)}\n"
        record = functools.partial(_patch, api, constants.KUBEADM_CONFIG, data={"ClusterConfiguration": after})
        yield Change("ConfigMap kubeadm-config", recorded(text), endpoint, record)


def _move_kube_proxy(api: KubeApi, config_map: Document, wanted: str, patience: float) -> None:
    """A rolling update of the DaemonSet would stop at a node that is down, such as the former endpoint."""
    data = {name: kubeconfig.with_server(text, wanted) for name, text in config_map["data"].items()}
    _patch(api, _KUBE_PROXY, data=data, metadata={"annotations": {_FORMER: server(config_map)}})
    ready = {node["metadata"]["name"] for node in api.get("/api/v1/nodes")["items"] if is_ready(node)}
    for pod in sorted(api.get(_OF_KUBE_PROXY)["items"], key=lambda pod: pod["spec"].get("nodeName", "")):
        if _annotations(pod).get(_READ) != wanted:
            api.delete(f"{_PODS}/{pod['metadata']['name']}")
            if pod["spec"].get("nodeName") in ready:
                _patch(api, f"{_PODS}/{_successor(api, pod, patience)}", metadata={"annotations": {_READ: wanted}})
    _patch(api, _KUBE_PROXY, metadata={"annotations": {_FORMER: None}})


def _successor(api: KubeApi, pod: Document, patience: float) -> str:
    """Wait for the next pod on the same node, and return its name."""
    node = pod["spec"]["nodeName"]

    def others() -> list[Document]:
        found = api.get(f"{_OF_KUBE_PROXY}&fieldSelector=spec.nodeName%3D{node}")["items"]
        return [one for one in found if one["metadata"]["uid"] != pod["metadata"]["uid"]]

    if wait.until(lambda: any(map(is_ready, others())), patience):
        return str(others()[0]["metadata"]["name"])
    found = f"{next(map(pods.reason, others()), 'none')} after {patience:.0f} s"
    action = "See its events and its log, and run again. The pods on the next nodes still use the former endpoint."
    raise Refusal([Problem(node, "new pod of kube-proxy", found, "a Ready one", action, "PodNotHealthy")])


def _annotations(found: Document) -> dict[str, str]:
    return found.get("metadata", {}).get("annotations") or {}


def _patch(api: KubeApi, path: str, **fields: object) -> None:
    api.request("PATCH", path, fields, "application/merge-patch+json")
