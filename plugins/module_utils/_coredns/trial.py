# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Try new settings in a pod that gets no queries. CoreDNS has no command that checks a Corefile."""

from __future__ import annotations

import copy
from dataclasses import replace

from .._common import wait
from .._common.https_json import Document, RequestFailed
from .._common.problems import CLUSTER, Problem, Refusal
from .._common.scrubber import Scrubber
from .._kubernetes import dns, pods
from .._kubernetes.client import KubeApi, is_ready
from .._workloads import temporary
from . import installed, settings

# The plugin loop ends the program shortly after its start.
_STEADY_SECONDS = 4


def expect_start(api: KubeApi, config_map: Document, spec: Document, own_node: str, seconds: int) -> None:
    """Raise Refusal unless a pod with this spec and this ConfigMap becomes Ready."""
    group = temporary.Group(api)
    spec = _for_trial(spec, group.name)

    def pod() -> Document:
        return temporary.with_retries(lambda: next(group.pods(), {"metadata": {}, "status": {"phase": "Failed"}}))

    def is_decided(trial_pod: Document) -> bool:
        return is_ready(trial_pod) or not pods.is_active(trial_pod)

    try:
        serving = dns.describe(api.get(dns.PODS)["items"], api.nodes())["ready"]
        group.begin(spec, seconds + 60)
        group.add_config_map(config_map["data"])
        node = own_node if own_node in serving or not serving else serving[0]
        group.start(0, node, spec)
        wait.result(pod, seconds, 1, done=is_decided)
        last = wait.result(pod, _STEADY_SECONDS, 1, done=lambda trial_pod: not is_ready(trial_pod))
    except RequestFailed as error:
        raise _refusal(f"no pod to try them ({error.reason})") from None
    finally:
        group.end()
    if not is_ready(last):
        raise _refusal(f"a pod on {node} that does not work with them ({_cause(last)})")


def expect_start_after_upgrade(api: KubeApi, image: str, own_node: str, seconds: int) -> None:
    """Raise Refusal unless this image of CoreDNS works with the present Corefile. Empty is the present image."""
    coredns = installed.read(api)
    if coredns is None:
        return
    spec = coredns.deployment["spec"]["template"]["spec"]
    container = settings.container(spec)
    container["image"] = image or container["image"]
    try:
        expect_start(api, coredns.config_map, spec, own_node, seconds)
    except Refusal as refusal:
        subject = f"settings in the Corefile, for {container['image']}"
        action = "Correct the Corefile or this cause. To skip this check, ignore CoreDNSUnsupportedPlugins."
        raise Refusal([replace(refusal.problems[0], subject=subject, action=action)]) from None


def _for_trial(spec: Document, config_map: str) -> Document:
    spec = copy.deepcopy(spec) | {"restartPolicy": "Never"}
    # With the priority of CoreDNS, a full node would evict other pods for it.
    for name in ("priorityClassName", "nodeSelector", "affinity"):
        spec.pop(name, None)
    settings.container(spec)["terminationMessagePolicy"] = "FallbackToLogsOnError"
    for volume in spec.get("volumes", ()):
        if volume.get("configMap", {}).get("name") == "coredns":
            volume["configMap"]["name"] = config_map
    return spec


def _cause(pod: Document) -> str:
    for container in pods.containers(pod):
        if terminated := container["state"].get("terminated"):
            lines = Scrubber().text(terminated.get("message", "")).strip().splitlines()
            return ": ".join([terminated.get("reason", "ended"), *lines[-1:]])
    return str(pod["status"].get("message") or pods.reason(pod))


def _refusal(found: str) -> Refusal:
    action = "CoreDNS keeps its settings. Correct cluster_coredns or this cause, and run again."
    return Refusal([Problem(CLUSTER, "new settings of CoreDNS", found, "a Ready pod", action, settings.CODE)])
