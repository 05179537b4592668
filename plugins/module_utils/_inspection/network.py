# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observe the settings of this node's pod network whose effect only a pod would notice."""

from __future__ import annotations

import contextlib
import glob
import json
from typing import Any

from .._common.files import read_text
from .._common.https_json import RequestFailed
from .._kubernetes import pods as pod_state
from .._kubernetes.client import KubeApi
from .._node import own_node
from . import probes

# Others, such as Cilium, can implement host ports themselves.
_WITHOUT_HOST_PORTS = {"bridge", "ptp", "flannel", "calico", "weave-net", "bandwidth", "firewall", "tuning", "portmap"}
_PROMISCUOUS = 0x100  # IFF_PROMISC, which has the same effect as hairpin mode


def plugins(folder: str = "/etc/cni/net.d") -> list[dict[str, Any]]:
    """Return the plugins of the pod network; none if they are not known. Runtimes use the first configuration."""
    paths = sorted(path for path in glob.glob(f"{folder}/*") if path.endswith((".conf", ".conflist", ".json")))
    with contextlib.suppress(ValueError, LookupError, AttributeError, TypeError):
        configuration = json.loads(read_text(paths[0]) or "")
        return [plugin for plugin in configuration.get("plugins", [configuration]) if plugin["type"]]
    return []


def maps_ports(folder: str = "/etc/cni/net.d") -> bool:
    """Return whether the pod network may implement ``hostPort``."""
    configured = plugins(folder)
    with contextlib.suppress(AttributeError, TypeError):
        if configured and {plugin["type"] for plugin in configured} <= _WITHOUT_HOST_PORTS:
            return any(plugin.get("capabilities", {}).get("portMappings") for plugin in configured)
    return True


def unmapped_pods(timeout: float) -> list[str]:
    """Return this node's pods whose ``hostPort`` has no effect. ``probes.send`` reports an API that does not answer."""
    only_cilium = [plugin["type"] for plugin in plugins()] == ["cilium-cni"]
    if maps_ports() and not only_cilium:
        return []
    try:
        api = probes.as_kubelet(timeout)
        pod_list = api.get(f"/api/v1/pods?fieldSelector=spec.nodeName={own_node.identity()}")
        if only_cilium and _cilium_maps_ports(api, pod_list["items"]):
            return []
    except (RequestFailed, ValueError):
        return []
    return sorted(
        f"{pod['metadata']['namespace']}/{pod['metadata']['name']}"
        for pod in pod_list["items"]
        if pod_state.is_active(pod)
        and not pod["spec"].get("hostNetwork")
        and any(port.get("hostPort") for container in pod["spec"]["containers"] for port in container.get("ports", ()))
    )


def _cilium_maps_ports(api: KubeApi, pods: list[dict[str, Any]]) -> bool:
    """Return whether Cilium implements ``hostPort``. A kubelet may read its ConfigMap, since the agent refers to it."""
    for metadata in (pod["metadata"] for pod in pods):
        if metadata.get("labels", {}).get("k8s-app") == "cilium":
            data = api.get(f"/api/v1/namespaces/{metadata['namespace']}/configmaps/cilium-config").get("data", {})
            return (
                data.get("kube-proxy-replacement") not in ("false", "disabled")
                or data.get("enable-host-port") == "true"
            )
    return True


def without_hairpin() -> list[str]:
    """Return the bridges of pods that do not send a packet back to the pod from which it came."""
    bridges = []
    for bridge in ("cni0", "cbr0"):
        folder = f"/sys/class/net/{bridge}"
        with contextlib.suppress(OSError, ValueError):  # a pod has just ended
            modes = [int(read_text(path) or "") for path in glob.glob(f"{folder}/brif/veth*/hairpin_mode")]
            if not all(modes) and not int(read_text(f"{folder}/flags") or "", 16) & _PROMISCUOUS:
                bridges.append(bridge)
    return bridges
