# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The control plane endpoint in the cluster's ConfigMaps: for kube-proxy, for joining hosts, and for kubeadm."""

from __future__ import annotations

import contextlib
import functools
import re
from collections.abc import Iterator

from .._common import constants, wait, yaml_text
from .._common.changes import Change
from .._common.https_json import Document
from .._common.problems import Problem, Refusal
from . import kubeconfig, pods
from .client import CLUSTER_INFO, KubeApi, is_ready

_KUBE_PROXY = f"{constants.CONFIG_MAPS}/kube-proxy"
_DAEMON_SET = "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy"
_PODS = "/api/v1/namespaces/kube-system/pods"
_KUBE_PROXY_PODS = f"{_PODS}?labelSelector=k8s-app%3Dkube-proxy"
_FORMER = "kubeadm.ha/former-server"  # on the ConfigMap, until all pods have read the new one
_READ = "kubeadm.ha/server"  # on the pods that have


def server(config_map: Document) -> str:
    """Return the API server that the readers of this ConfigMap use; empty if it names none."""
    named = ""
    for text in (config_map.get("data") or {}).values():
        with contextlib.suppress(ValueError):  # the other entries are no kubeconfigs
            named = named or kubeconfig.parse(text).server
    return _annotations(config_map).get(_FORMER) or named


def recorded(configuration: str) -> str:
    """Return the endpoint in a ClusterConfiguration, in which the port is optional; empty if it has none."""
    endpoint = str(yaml_text.value_at(yaml_text.load_if_valid(configuration), "controlPlaneEndpoint") or "")
    return endpoint if re.fullmatch(r"([^:]+|\[.+]):\d+|", endpoint) else f"{endpoint}:{constants.API_PORT}"


def changes(api: KubeApi, endpoint: str, timeout_seconds: float) -> Iterator[Change]:
    """Yield a change for each ConfigMap that has another endpoint, in the order in which they are made."""
    wanted = f"https://{endpoint}"
    proxy = api.find(_KUBE_PROXY) if api.find(_DAEMON_SET) else None
    if proxy and (server(proxy) not in ("", wanted) or _FORMER in _annotations(proxy)):
        move = functools.partial(_move_kube_proxy, api, proxy, wanted, timeout_seconds)
        yield Change("ConfigMap kube-proxy", server(proxy), wanted, move)
    info = api.find(CLUSTER_INFO)
    if info and server(info) not in ("", wanted):
        # The controller manager signs it again for each bootstrap token.
        data = {"kubeconfig": kubeconfig.with_server(info["data"]["kubeconfig"], wanted)}
        yield Change("ConfigMap cluster-info", server(info), wanted, lambda: _patch(api, CLUSTER_INFO, data=data))
    text = api.get(constants.KUBEADM_CONFIG)["data"]["ClusterConfiguration"]
    if recorded(text) != endpoint:
        cluster = yaml_text.load(text, "ConfigMap kubeadm-config")
        after = yaml_text.rewrite(text, {**cluster, "controlPlaneEndpoint": endpoint})
        record = functools.partial(_patch, api, constants.KUBEADM_CONFIG, data={"ClusterConfiguration": after})
        yield Change("ConfigMap kubeadm-config", recorded(text), endpoint, record)


def _move_kube_proxy(api: KubeApi, config_map: Document, wanted: str, timeout_seconds: float) -> None:
    """Give kube-proxy the new server, and replace its pods one at a time.

    A rolling update of the DaemonSet would stop at a node that is down, such as the former endpoint.
    """
    data = {name: kubeconfig.with_server(text, wanted) for name, text in config_map["data"].items()}
    _patch(api, _KUBE_PROXY, data=data, metadata={"annotations": {_FORMER: server(config_map)}})
    ready = {node["metadata"]["name"] for node in api.get("/api/v1/nodes")["items"] if is_ready(node)}
    for pod in sorted(api.get(_KUBE_PROXY_PODS)["items"], key=lambda pod: pod["spec"].get("nodeName", "")):
        if _annotations(pod).get(_READ) != wanted:
            api.delete(f"{_PODS}/{pod['metadata']['name']}")
            if pod["spec"].get("nodeName") in ready:
                _patch(
                    api, f"{_PODS}/{_successor(api, pod, timeout_seconds)}", metadata={"annotations": {_READ: wanted}}
                )
    _patch(api, _KUBE_PROXY, metadata={"annotations": {_FORMER: None}})


def _successor(api: KubeApi, pod: Document, timeout_seconds: float) -> str:
    """Wait for the next pod on the same node, and return its name."""
    node = pod["spec"]["nodeName"]

    def new_pods() -> list[Document]:
        on_node = api.get(f"{_KUBE_PROXY_PODS}&fieldSelector=spec.nodeName%3D{node}")["items"]
        return [candidate for candidate in on_node if candidate["metadata"]["uid"] != pod["metadata"]["uid"]]

    if wait.until(lambda: any(map(is_ready, new_pods())), timeout_seconds):
        return str(new_pods()[0]["metadata"]["name"])
    found = f"{next(map(pods.reason, new_pods()), 'none')} after {timeout_seconds:.0f} s"
    action = "See its events and its log, and run again. The pods on the next nodes still use the former endpoint."
    raise Refusal([Problem(node, "new pod of kube-proxy", found, "a Ready one", action, "PodNotHealthy")])


def _annotations(document: Document) -> dict[str, str]:
    return document.get("metadata", {}).get("annotations") or {}


def _patch(api: KubeApi, path: str, **fields: object) -> None:
    api.request("PATCH", path, fields, "application/merge-patch+json")
