# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the control plane runs as DaemonSets. Names are those of ``kubeadm alpha selfhosting pivot`` in 1.20."""

from __future__ import annotations

import glob
import os
from urllib.parse import quote

from .._common import constants
from .._common.files import read_text
from .._common.https_json import RequestFailed
from .._common.problems import CLUSTER, Problem
from .._kubernetes import client as kube_api
from .._kubernetes import components
from . import static_pods, stopped_pods

MINOR = 20
PREFIX = "self-hosted-"
# The manifests of the pods that self_hosting.yml has replaced. A move to this folder is atomic.
FOLDER = f"{constants.KUBERNETES}/kubeadm.ha-self-hosted"
DAEMON_SETS = "/apis/apps/v1/namespaces/kube-system/daemonsets"
PODS = "/api/v1/namespaces/kube-system/pods"
SELECTOR = "?labelSelector=" + quote(f"k8s-app in ({','.join(PREFIX + pod for pod in constants.CONTROL_PLANE_PODS)})")
WAY_BACK = "self_hosting.yml -e self_hosting_state=static_pods"


def kept(pod: str) -> str:
    return f"{FOLDER}/{pod}.yaml"


def uids(name: str) -> list[str]:
    """Return the UIDs of the kubelet's pods in kube-system whose names begin so. Their folders outlast a reboot."""
    logged = (path.rpartition("_")[2] for path in glob.glob(f"{constants.POD_LOGS}/kube-system_{name}-*"))
    return [uid for uid in logged if os.path.isdir(f"{constants.KUBELET}/pods/{uid}")]  # logs outlast a reset


def replaced() -> list[str]:
    """Return the static pods of this host that have given way to the pod of a DaemonSet. This needs no API server."""
    missing = (pod for pod in constants.CONTROL_PLANE_PODS if not os.path.exists(stopped_pods.manifest(pod)))
    return [pod for pod in missing if os.path.exists(kept(pod)) or uids(PREFIX + pod)]


def minor() -> int | None:
    """Return the minor version of this host's API server, from its manifest."""
    pod = constants.CONTROL_PLANE_PODS[0]
    manifest = read_text(stopped_pods.manifest(pod)) or read_text(kept(pod)) or ""
    version = components.image_version(static_pods.image_of(manifest))
    return version.minor if version else None


def found(timeout: float = 5.0) -> bool:
    """Return whether this host shows that a part of the control plane is self-hosted.

    Not so with all manifests and without an API server: then the other operations have to repair etcd or certificates
    before the way back can end.
    """
    if replaced():
        return True
    if minor() != MINOR:
        return False
    try:
        api = kube_api.local_admin(timeout)
        if api.request("GET", DAEMON_SETS + SELECTOR)["items"]:
            return True
        pods = api.request("GET", PODS + SELECTOR)["items"]
    except RequestFailed:
        return False
    # The pods of a dead host stay until its node is removed.
    return any(kube_api.is_ready(pod) or uids(pod["metadata"]["name"].rpartition("-")[0]) for pod in pods)


def problem() -> Problem:
    action = f"kubeadm cannot manage it, and a reboot can stop it. Change it back with {WAY_BACK}."
    return Problem(CLUSTER, "control plane", "a self-hosted one", "static pods", action, "SelfHosted")
