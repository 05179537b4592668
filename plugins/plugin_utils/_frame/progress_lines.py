# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lines that tell what long tasks wait for. A module can report nothing until it ends."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from dataclasses import dataclass

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import some

SECONDS = 30

_PACKAGES = "the package manager's lock, and downloads"
_OTHER_SERVERS = "the other API servers, and then the restarted pods"
_NEW_IMAGES = "the images of the new version"
AWAITED = {
    "api_server_etcd": _OTHER_SERVERS,
    "before_shutdown": "the quorum of etcd and another API server",
    "cluster_ca_published": "the restarted pods of kube-system",
    "cluster_dns": "Ready pods of cluster DNS on other nodes",
    "cluster_endpoint": "the new pods of kube-proxy, one node at a time",
    "cluster_health": "Ready nodes, healthy etcd members, leaders, cluster DNS and evicted workloads",
    "bundle_images": "the copy and the import of images",
    "bundle_packages": _PACKAGES,
    "cluster_manifests": "the kinds and webhooks that objects need, and finalizers",
    "cluster_node": "an API server",
    "cluster_snapshot": "etcd's database, and its encryption",
    "control_plane_pods": "the kubelet, which stops or starts the control plane",
    "control_plane_settings": _OTHER_SERVERS,
    "coredns_settings": "a pod that tries the settings, and the new pods of CoreDNS",
    "encryption_keys": "API servers to load their keys, which takes up to a minute, and Secrets to be written",
    "etcd_image": "the image, the quorum, and the restarted member",
    "etcd_maintenance": "the defragmentation, and healthy members",
    "drain_plan": "lists of pods, and admission webhooks",
    "etcd_member": "the lock in etcd, and healthy members",
    "etcd_member_info": "answers of the members",
    "etcd_restore": "the restored etcd, and its API server",
    "etcd_snapshot": "etcd's database",
    "etcd_static_pod": "the image, and a healthy member",
    "etcd_protection": "the quorum, and the restarted member",
    "etcd_wipe": "the pods of the control plane to stop",
    "export_info": "answers of the kubelet and of the API server",
    "held_packages": _PACKAGES,
    "helm_release": "Helm, and the pods of the release",
    "host_packages": _PACKAGES,
    "interrupted_packages": _PACKAGES,
    "kube_proxy_mode": "the new pod of kube-proxy on this node, its rules, and a Service",
    "kube_proxy_settings": "the new pods of kube-proxy, one node at a time",
    "kubeadm_init": "images, etcd and the first API server",
    "kubeadm_join": "images, the kubelet's certificate, and on a control plane its turn to join etcd",
    "kubeadm_reset": "the containers to stop",
    "kubeadm_upgrade": "images, and the new pods of etcd and the control plane",
    "kubelet_certificate": "the kubelet's new certificate",
    "kubelet_settings": "the restarted kubelet, and a Ready node",
    "kubelet_upgrade": "a Ready node with the new version",
    "kubespray_node": "the restarted kubelet, and its settings",
    "network_agent": "the new pod of the pod network",
    "network_change": "the pods of the pod network, and those of DaemonSets",
    "node_drain": "evicted pods to end, PodDisruptionBudgets, and attached volumes",
    "node_endpoint": "the new endpoint, and a report of the restarted kubelet",
    "node_info": "answers of the host, its API server, etcd and download servers",
    "node_labels": "the nodes to register",
    "node_network": "the network's CNI configuration, or static pods that end",
    "node_ready": "a Ready node",
    "node_security": "the kubelet's certificate",
    "package": _PACKAGES,
    "pod_addresses": "restarted pods to be Ready",
    "pod_probe": "the start of the probe pods, or answers to their requests",
    "upgrade_rehearsal": "the download of kubeadm, and the API server's answers to its dry run",
    "upgrade_settings": "the API server, and the pods that it starts with the new version",
    "upgrade_settings end": "the API server",
    "upgrade_settings pull": _NEW_IMAGES,
    "upgrade_settings require": _NEW_IMAGES,
    "reboot": "the host to start again",
    "reboot_info": _PACKAGES,
    "kubespray_etcd": "the lock in etcd, and then the member",
    "self_hosting": "the kubelet, which starts the new pods of the control plane",
    "offline_bundle": "downloads",
    "rehearse_restore": "a temporary etcd and API server",
    "static_pod_restart": _OTHER_SERVERS,
    "support_bundle": "logs and objects of one host after the other",
    "user_access": "signed certificates",
    "verified_binaries": "downloads",
    "virtual_ip_info": "answers in the subnet",
}
"""By module, what it waits for. If its steps wait for different things, the step follows its name."""


@dataclass
class _RunningTask:
    host: str
    task: str
    awaited: str
    began: float


class Watch:
    """Shows a line for each task that has run for ``SECONDS``, and again after each such period."""

    def __init__(self, show: Callable[[str], None], clock: Callable[[], float] = time.monotonic) -> None:
        self._show, self._clock = show, clock
        self._running: dict[str, _RunningTask] = {}
        self._last_shown_at: dict[str, float] = {}
        self._thread: threading.Thread | None = None

    def begin(self, host: str, task: str, action: str, step: object = "") -> None:
        module = action.rpartition(".")[2]
        awaited = AWAITED.get(f"{module} {step}") or AWAITED.get(module, "its end")
        self._running[host] = _RunningTask(host, task, awaited, self._clock())
        if self._thread is None:
            self._thread = threading.Thread(target=self._watch, daemon=True)
            self._thread.start()

    def end(self, host: str) -> None:
        self._running.pop(host, None)

    def clear(self) -> None:
        """Forget all tasks, at the end of a play."""
        self._running.clear()

    def lines(self) -> list[str]:
        """Return the lines that are due now."""
        now = self._clock()
        by_task: dict[str, list[_RunningTask]] = {}
        for running in list(self._running.values()):  # a copy, because Ansible's thread changes the dictionary
            by_task.setdefault(running.task, []).append(running)
        lines = []
        for task, on_hosts in by_task.items():
            began = min(running.began for running in on_hosts)
            silent_since = max(began, self._last_shown_at.get(task, began))
            if now - silent_since >= SECONDS:
                self._last_shown_at[task] = now
                hosts = some(sorted(running.host for running in on_hosts if now - running.began >= SECONDS))
                awaited = on_hosts[0].awaited
                lines.append(f"waiting: [{hosts}]: {task}. It has waited {now - began:.0f} s for {awaited}")
        return lines

    def _watch(self) -> None:
        while True:
            time.sleep(1)
            for line in self.lines():
                self._show(line)
