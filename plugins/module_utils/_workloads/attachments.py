# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Volumes that are still attached to a drained node. Their pods cannot start elsewhere until they are detached."""

from __future__ import annotations

from .._kubernetes import pods as pod_state
from .._kubernetes.client import KubeApi


def left(api: KubeApi, node: str) -> list[str]:
    """Return the names of these volumes, except those of pods that stay on the node, such as the pods of DaemonSets."""
    status = (api.find(f"/api/v1/nodes/{node}") or {}).get("status", {})
    attached = {volume["name"] for volume in status.get("volumesAttached") or ()}
    for attachment in api.each("/apis/storage.k8s.io/v1/volumeattachments"):
        if attachment["spec"]["nodeName"] == node and attachment["status"]["attached"]:
            attached.add(attachment["spec"]["source"].get("persistentVolumeName") or attachment["metadata"]["name"])
    if not attached:
        return []
    for pod in filter(pod_state.is_active, pod_state.on_node(api, node)):
        for volume in pod["spec"].get("volumes", ()):
            ephemeral_claim = f"{pod['metadata']['name']}-{volume['name']}" if "ephemeral" in volume else ""
            claim = volume.get("persistentVolumeClaim", {}).get("claimName", ephemeral_claim)
            path = f"/api/v1/namespaces/{pod['metadata']['namespace']}/persistentvolumeclaims/{claim}"
            if claim and (name := (api.find(path) or {}).get("spec", {}).get("volumeName")):
                csi = (api.find(f"/api/v1/persistentvolumes/{name}") or {}).get("spec", {}).get("csi", {})
                attached -= {name, f"kubernetes.io/csi/{csi.get('driver')}^{csi.get('volumeHandle')}"}
    return sorted(attached)
