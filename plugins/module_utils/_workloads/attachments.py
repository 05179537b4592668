# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Volumes that are still attached to a drained node. Their pods cannot start elsewhere until they are detached."""

from __future__ import annotations

from .._kubernetes import pods as pod_state
from .._kubernetes.client import KubeApi


def left(api: KubeApi, node: str) -> list[str]:
    """Their names, without those of the pods that stay, such as the pods of DaemonSets."""
    status = (api.find(f"/api/v1/nodes/{node}") or {}).get("status", {})
    found = {one["name"] for one in status.get("volumesAttached") or ()}
    for one in api.each("/apis/storage.k8s.io/v1/volumeattachments"):
        if one["spec"]["nodeName"] == node and one["status"]["attached"]:
            found.add(one["spec"]["source"].get("persistentVolumeName") or one["metadata"]["name"])
    for pod in filter(pod_state.is_active, pod_state.on_node(api, node)) if found else ():
        for volume in pod["spec"].get("volumes", ()):
            own = f"{pod['metadata']['name']}-{volume['name']}" if "ephemeral" in volume else ""
            claim = volume.get("persistentVolumeClaim", {}).get("claimName", own)
            path = f"/api/v1/namespaces/{pod['metadata']['namespace']}/persistentvolumeclaims/{claim}"
            if claim and (name := (api.find(path) or {}).get("spec", {}).get("volumeName")):
                csi = (api.find(f"/api/v1/persistentvolumes/{name}") or {}).get("spec", {}).get("csi", {})
                found -= {name, f"kubernetes.io/csi/{csi.get('driver')}^{csi.get('volumeHandle')}"}
    return sorted(found)
