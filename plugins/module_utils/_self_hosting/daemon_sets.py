# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The DaemonSet that replaces the static pods of one component on all control planes. Pure."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Any

from .._common.https_json import Document
from .._common.problems import CLUSTER, Problem, Refusal, some
from .._node.self_hosted import PREFIX

MADE_FROM = "kubeadm.ha/static-pods"
"""An annotation: by node, the kubelet's digest of the static pod from which the template was made."""

_HOST_IP = {"name": "HOST_IP", "valueFrom": {"fieldRef": {"fieldPath": "status.hostIP"}}}
_MIRROR_ONLY_FIELDS = ("nodeName", "priority", "preemptionPolicy")


def label(pod: str) -> str:
    """Return the label of the nodes that run this DaemonSet. So one node changes at a time."""
    return f"kubeadm.ha/{PREFIX}{pod}"


def digest(mirror: Document) -> str:
    return str(mirror["metadata"]["annotations"]["kubernetes.io/config.hash"])


def made_from(daemon_set: Document) -> dict[str, str]:
    """Return the value of ``MADE_FROM``; empty for a DaemonSet of kubeadm, and for one that is being deleted."""
    metadata = daemon_set["metadata"]
    text = "{}" if metadata.get("deletionTimestamp") else metadata.get("annotations", {}).get(MADE_FROM, "{}")
    return dict(json.loads(text))


def build(pod: str, mirrors: Mapping[str, Document], addresses: Mapping[str, str]) -> Document:
    """Build the DaemonSet from the mirror pod and the address of each node.

    Raises:
        Refusal: the pods differ in more than these addresses.
    """
    specs = {
        node: {key: value for key, value in mirror["spec"].items() if key not in _MIRROR_ONLY_FIELDS}
        for node, mirror in mirrors.items()
    }
    spec = _common(specs, addresses, (pod,))
    labels = {"k8s-app": PREFIX + pod}
    spec = {
        **spec,
        "containers": [{**container, "env": [_HOST_IP, *container.get("env", ())]} for container in spec["containers"]],
        "nodeSelector": {label(pod): ""},
        "tolerations": [{"operator": "Exists"}],  # no taint stops a static pod either
        "automountServiceAccountToken": False,  # the kubelet has to start the pod without an API server
    }
    digests = json.dumps({node: digest(mirror) for node, mirror in mirrors.items()}, sort_keys=True)
    return {
        "apiVersion": "apps/v1",
        "kind": "DaemonSet",
        "metadata": {"name": PREFIX + pod, "labels": labels, "annotations": {MADE_FROM: digests}},
        "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": spec}},
    }


def _common(values: Mapping[str, Any], addresses: Mapping[str, str], path: tuple[str, ...]) -> Any:
    """Return one value that means on each node what the node has now."""
    first, *others = values.values()
    if all(value == first for value in others):
        return first
    if isinstance(first, dict) and all(value.keys() == first.keys() for value in others):
        parts = {key: {node: value[key] for node, value in values.items()} for key in first}
        # Without a host, a probe uses the pod's address, which is the node's.
        if parts.get("host") == {node: addresses[node] for node in values}:
            del parts["host"]
        return {key: _common(part, addresses, (*path, key)) for key, part in parts.items()}
    if path[-1] in ("command", "args") and isinstance(first, list):
        _refuse_other_flags(values, path[0])
    if isinstance(first, list) and all(len(value) == len(first) for value in others):
        items = ({node: value[index] for node, value in values.items()} for index in range(len(first)))
        return [_common(item, addresses, path) for item in items]
    if path[-1] in ("command", "args") and isinstance(first, str):
        general = {_with_variable(value, addresses[node]) for node, value in values.items()}
        if len(general) == 1:
            return general.pop()
        raise _differs(f"{path[0]} {first.partition('=')[0]}", values)
    raise _differs(f"{path[0]} {'.'.join(path[1:]) or 'spec'}", values)


def _with_variable(text: str, address: str) -> str:
    return re.sub(rf"(?<![\w.]){re.escape(address)}(?![\w.])", "$(HOST_IP)", text)


def _refuse_other_flags(commands: Mapping[str, list[str]], pod: str) -> None:
    names = [
        {argument.partition("=")[0] for argument in command if argument.startswith("--")}
        for command in commands.values()
    ]
    if rare := set.union(*names) - set.intersection(*names):
        raise _differs(f"{pod} {some(sorted(rare))}", commands)


def _differs(subject: str, values: Mapping[str, Any]) -> Refusal:
    """Return the refusal of values that differ between nodes. It does not show them, as they can have a password."""
    found, expected = f"differences between {some(sorted(values))}", "none except for the address of each node"
    action = "A DaemonSet has one template for all nodes. Make the manifests equal."
    return Refusal([Problem(CLUSTER, subject, found, expected, action, "ManifestsDiffer")])
