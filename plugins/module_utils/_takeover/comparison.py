# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The effective settings and the containers of a node, as a control plane sees them."""

from __future__ import annotations

import hashlib
import json
import time
from collections.abc import Iterable, Mapping
from typing import Any

from .._common import wait
from .._common.https_json import Document
from .._common.problems import Problem, Refusal, some
from .._kubernetes import client as kube_api

# A new kubelet answers before it has looked at all pods.
_WATCH_SECONDS = 10.0


def _pods(api: kube_api.KubeApi, name: str) -> list[Document]:
    return list(api.get(f"/api/v1/pods?fieldSelector=spec.nodeName%3D{name}")["items"])


def _settings_digests(api: kube_api.KubeApi, name: str, seconds: float) -> dict[str, str]:
    """Return a digest of each field of /configz, as soon as the kubelet answers and its node is Ready."""
    configuration: dict[str, Any] = {}

    def answers() -> bool:
        configuration.update(api.get(f"/api/v1/nodes/{name}/proxy/configz")["kubeletconfig"])
        return bool(kube_api.describe_node(api.get(f"/api/v1/nodes/{name}"))["ready"])

    if not wait.until(answers, seconds):
        state = f"{'a node that is not Ready' if configuration else 'no answer to /configz'} after {seconds:.0f} s"
        raise Refusal([Problem(name, "kubelet", state, "a working kubelet", "See its journal.", "NodeNotReady")])
    texts = {field: json.dumps(value, sort_keys=True) for field, value in configuration.items()}
    return {field: hashlib.sha256(text.encode()).hexdigest()[:16] for field, text in texts.items()}


def _containers(pods: Iterable[Document]) -> dict[str, tuple[Document, Document]]:
    """Return the status of each container with its pod. A pod with the same name and another UID is another pod."""
    containers = {}
    for pod in pods:
        metadata = pod["metadata"]
        if "deletionTimestamp" in metadata:
            continue
        for status in pod.get("status", {}).get("containerStatuses", ()):
            containers[f"{metadata['namespace']}/{metadata['name']}/{status['name']} {metadata['uid']}"] = (status, pod)
    return containers


def running(pods: Iterable[Document]) -> dict[str, str]:
    """Return the IDs of the ready containers. Others may be in a loop of crashes."""
    return {key: status["containerID"] for key, (status, _pod) in _containers(pods).items() if status.get("ready")}


def restarted(before: Mapping[str, str], pods: Iterable[Document]) -> list[str]:
    """Return the containers of ``before`` that have stopped. The end of a job and a pod's deletion do not count."""
    return sorted(
        key.partition(" ")[0]
        for key, (status, pod) in _containers(pods).items()
        if key in before and _has_stopped(status, pod, before[key])
    )


def _has_stopped(status: Document, pod: Document, former_id: str) -> bool:
    if status.get("containerID") != former_id:
        return True
    return "running" not in status.get("state", {}) and pod["spec"].get("restartPolicy") == "Always"


def record(name: str, seconds: float) -> dict[str, dict[str, str]]:
    """Return the kubelet's settings and the running containers. Raise ``Refusal`` if the kubelet does not work."""
    api = kube_api.local_admin()
    return {"settings": _settings_digests(api, name, seconds), "containers": running(_pods(api, name))}


def compare(name: str, before: Mapping[str, Mapping[str, str]], seconds: float) -> None:
    """Raise ``Refusal`` if the kubelet does not work, or if something differs from the result of ``record``."""
    api = kube_api.local_admin()
    after = _settings_digests(api, name, seconds)
    if changed_fields := sorted({field for field, _digest in after.items() ^ before["settings"].items()}):
        action = "Look for flags in /etc/default/kubelet. If only kubespray's file had changed, run again."
        found = f"other values of {some(changed_fields)}"
        raise Refusal(
            [Problem(name, "kubelet's /configz", found, "the same values as before", action, "SettingsRejected")]
        )
    time.sleep(_WATCH_SECONDS)
    _settings_digests(api, name, seconds)
    if stopped := restarted(before["containers"], _pods(api, name)):
        action = "See the kubelet's journal. If they have stopped for another reason, run again."
        found = f"that {some(stopped)} stopped or restarted"
        raise Refusal([Problem(name, "containers", found, "that they keep running", action, "SettingsRejected")])
