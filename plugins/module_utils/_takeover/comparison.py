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


def _settings(api: kube_api.KubeApi, name: str, seconds: float) -> dict[str, str]:
    """A digest of each field of /configz, as soon as the kubelet answers and its node is Ready."""
    found: dict[str, Any] = {}

    def answers() -> bool:
        found.update(api.get(f"/api/v1/nodes/{name}/proxy/configz")["kubeletconfig"])
        return bool(kube_api.describe_node(api.get(f"/api/v1/nodes/{name}"))["ready"])

    if not wait.until(answers, seconds):
        state = f"{'a node that is not Ready' if found else 'no answer to /configz'} after {seconds:.0f} s"
        raise Refusal([Problem(name, "kubelet", state, "a working one", "See its journal.", "NodeNotReady")])
    texts = {field: json.dumps(value, sort_keys=True) for field, value in found.items()}
    return {field: hashlib.sha256(text.encode()).hexdigest()[:16] for field, text in texts.items()}


def _containers(pods: Iterable[Document]) -> dict[str, tuple[Document, Document]]:
    """Each with its pod. A pod with the same name and another UID is another one."""
    return {
        f"{pod['metadata']['namespace']}/{pod['metadata']['name']}/{one['name']} {pod['metadata']['uid']}": (one, pod)
        for pod in pods
        if "deletionTimestamp" not in pod["metadata"]
        for one in pod.get("status", {}).get("containerStatuses", ())
    }


def running(pods: Iterable[Document]) -> dict[str, str]:
    """The IDs of the ready containers. Others may be in a loop of crashes."""
    return {key: one["containerID"] for key, (one, _pod) in _containers(pods).items() if one.get("ready")}


def restarted(before: Mapping[str, str], pods: Iterable[Document]) -> list[str]:
    """Those of them that have stopped. The end of a job, and the deletion of a pod, do not count."""
    return sorted(
        key.partition(" ")[0]
        for key, (one, pod) in _containers(pods).items()
        if key in before
        and (
            one.get("containerID") != before[key]
            or ("running" not in one.get("state", {}) and pod["spec"].get("restartPolicy") == "Always")
        )
    )


def record(name: str, seconds: float) -> dict[str, dict[str, str]]:
    """Raises Refusal if the kubelet does not work."""
    api = kube_api.local_admin()
    return {"settings": _settings(api, name, seconds), "containers": running(_pods(api, name))}


def compare(name: str, before: Mapping[str, Mapping[str, str]], seconds: float) -> None:
    """Raises Refusal if the kubelet does not work, or if something differs from the result of ``record``."""
    api = kube_api.local_admin()
    after = _settings(api, name, seconds)
    if other := sorted({field for field, _digest in after.items() ^ before["settings"].items()}):
        action = "Look for flags in /etc/default/kubelet. If only kubespray's file had changed, run again."
        found = f"other values of {some(other)}"
        raise Refusal([Problem(name, "kubelet's /configz", found, "the same ones", action, "SettingsRejected")])
    time.sleep(_WATCH_SECONDS)
    _settings(api, name, seconds)
    if stopped := restarted(before["containers"], _pods(api, name)):
        action = "See the kubelet's journal. If they have stopped for another reason, run again."
        found = f"{some(stopped)} stopped or restarted"
        raise Refusal([Problem(name, "containers", found, "the same ones", action, "SettingsRejected")])
