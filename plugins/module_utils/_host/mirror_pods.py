# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shortens the pause between a static pod and its successor.

While the old pod ends, the kubelet puts the new one back for 10 to 15 s; see ``allowPodStart`` in its pod_workers.go.
Each change of the mirror pod makes it check again. It still starts the new pod only after the old one has ended.
"""

from __future__ import annotations

import contextlib
import threading
import time
from collections.abc import Iterator

from .._common import constants
from .._common.files import read_text
from .._common.https_json import RequestFailed
from .._kubernetes.client import KubeApi
from .._kubernetes.components import image_version
from . import static_pods


@contextlib.contextmanager
def hurried(api: KubeApi, node: str) -> Iterator[None]:
    """Meanwhile, remind the kubelet of each control plane pod whose manifest has another version."""
    ended = threading.Event()

    def watch() -> None:
        while not ended.wait(1):
            # The kubelet usually hears nothing while its own API server is replaced.
            for pod, manifest in zip(constants.CONTROL_PLANE_PODS[1:], constants.POD_MANIFESTS[1:]):
                with contextlib.suppress(RequestFailed, OSError):
                    _remind(api, f"{pod}-{node}", read_text(manifest) or "")

    thread = threading.Thread(target=watch)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


def _remind(api: KubeApi, name: str, manifest: str) -> None:
    path = f"/api/v1/namespaces/kube-system/pods/{name}"
    mirror = api.get(path)
    if image_version(mirror["spec"]["containers"][0]["image"]) != image_version(static_pods.image_of(manifest)):
        # With the ID, the annotation cannot reach the next mirror pod.
        metadata = {"uid": mirror["metadata"]["uid"], "annotations": {"kubeadm.ha/outdated": str(time.time())}}
        api.request("PATCH", path, {"metadata": metadata}, "application/merge-patch+json")
