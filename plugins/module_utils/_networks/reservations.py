# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pods that use another address than Calico has reserved for them. Pure.

Calico keeps its reservations in the API, and a pod gets a new one with each sandbox, such as after a reboot. A restore
brings back the former one. Calico can then give the pod's address, or its whole block, to others.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from .._common.https_json import Document
from .._kubernetes import pods
from .._kubernetes.client import is_ready

CODE = "StalePodAddress"

# Calico's plugin writes it with each reservation. A kubelet may read this, but not the IPAMBlocks.
_ANNOTATION = "cni.projectcalico.org/podIPs"


def are_in_api(plugins: Iterable[Mapping[str, Any]]) -> bool:
    """Return whether Calico keeps its reservations in the API. With host-local, as in Canal, the node keeps them."""
    return any((plugin.get("ipam") or {}).get("type") == "calico-ipam" for plugin in plugins)


def reserved(pod: Document) -> list[str]:
    text = pod["metadata"].get("annotations", {}).get(_ANNOTATION, "")
    return [subnet.partition("/")[0] for subnet in text.split(",") if subnet]


def can_restart(pod: Document) -> bool:
    """Return whether a restart gives the pod another address, and does no harm."""
    if not pods.is_active(pod) or pod["spec"].get("hostNetwork"):
        return False
    # Other pods end by themselves, and would lose their work.
    return bool(pod["spec"].get("restartPolicy", "Always") == "Always")


def is_stale(pod: Document, address: str) -> bool:
    if not address or not can_restart(pod):
        return False
    return bool(reserved(pod)) and address not in reserved(pod)


def stale_pods(candidates: Iterable[Document]) -> list[str]:
    running = (pod for pod in candidates if pod["status"].get("phase") == "Running")
    return sorted(pods.title(pod) for pod in running if is_stale(pod, pod["status"].get("podIP", "")))


def has_restarted(before: Document, pod: Document) -> bool:
    """Return whether the pod is Ready with new containers, and with a reserved address if Calico reserves them."""
    if _container_ids(before) & _container_ids(pod) or not is_ready(pod):
        return False
    if not reserved(before):
        return True
    # Calico empties the annotation when the former sandbox ends, and fills it for the new one.
    return pod["status"].get("podIP") in reserved(pod)


def _container_ids(pod: Document) -> set[str]:
    return {status.get("containerID", "") for status in pod["status"].get("containerStatuses", ())}
