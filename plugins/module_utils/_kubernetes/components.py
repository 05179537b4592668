# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The versions of a control plane: what its pods run, and what kubeadm recorded. Pure."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from .._common import constants, versions, yaml_text
from .._common.https_json import Document

PODS = "/api/v1/namespaces/kube-system/pods?labelSelector=tier%3Dcontrol-plane"
KUBE_PROXY = "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy"

SETTINGS_DIGEST = "kubeadm.ha/settings"
"""The annotation of kube-proxy's ConfigMap and pods. While they differ, the pods have to restart."""


def recorded_version(configuration: str) -> versions.Version | None:
    """The version in a ClusterConfiguration, to which ``kubeadm upgrade node`` upgrades. None without one."""
    return versions.find(str(yaml_text.value_at(yaml_text.load_if_valid(configuration), "kubernetesVersion")))


def image_version(image: str) -> versions.Version | None:
    """The version in the name of an image, or None if its tag is not a Kubernetes release."""
    return versions.find(image.partition("@")[0].rpartition(":")[2])


def settings_digest(document: Document) -> str:
    """The annotation ``SETTINGS_DIGEST`` of an object or a pod template; empty without one."""
    return str((document.get("metadata", {}).get("annotations") or {}).get(SETTINGS_DIGEST, ""))


def describe(configuration: str, pods: Iterable[Document], kube_proxy: Document | None) -> dict[str, Any]:
    """What decisions on an upgrade need.

    Args:
        configuration: the text of the ClusterConfiguration.
        pods: the items of ``PODS``.
        kube_proxy: the DaemonSet, None without one.

    Returns:
        ``recorded``: the version in the configuration. ``control_planes``: by node the oldest version among its API
        server, controller manager and scheduler. ``kube_proxy``: its version. Versions are texts, and empty if unknown.
    """
    found: dict[str, list[versions.Version]] = {}
    for pod in pods:
        name, node = pod["metadata"].get("labels", {}).get("component"), pod["spec"].get("nodeName")
        version = image_version(pod["spec"]["containers"][0]["image"])
        if name in constants.CONTROL_PLANE_PODS and node and version:
            found.setdefault(node, []).append(version)
    proxy = image_version(kube_proxy["spec"]["template"]["spec"]["containers"][0]["image"]) if kube_proxy else None
    return {
        "recorded": str(recorded_version(configuration) or ""),
        "control_planes": {node: str(min(running)) for node, running in sorted(found.items())},
        "kube_proxy": str(proxy or ""),
    }
