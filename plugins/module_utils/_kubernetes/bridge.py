# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The objects of the pod network ``bridge``.

From 1.32 on, kubelets need them to read the other nodes. Source: the feature gate AuthorizeNodeWithSelectors.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from .client import KubeApi

_GROUP = "rbac.authorization.k8s.io"
_NAME = "kubeadm-ha:bridge-network"


def node_readers(name: str) -> list[dict[str, Any]]:
    """A role with this name and its binding, with which kubelets read all nodes."""
    content: dict[str, dict[str, Any]] = {
        "ClusterRole": {"rules": [{"apiGroups": [""], "resources": ["nodes"], "verbs": ["get", "list", "watch"]}]},
        "ClusterRoleBinding": {
            "roleRef": {"apiGroup": _GROUP, "kind": "ClusterRole", "name": name},
            "subjects": [{"apiGroup": _GROUP, "kind": "Group", "name": "system:nodes"}],
        },
    }
    return [
        {"apiVersion": f"{_GROUP}/v1", "kind": kind, "metadata": {"name": name}, **own} for kind, own in content.items()
    ]


OBJECTS = node_readers(_NAME)
OF_PROXIES = node_readers("kubeadm-ha:local-proxy")
"""With these, the proxy of each node finds the control planes."""


def path(one: dict[str, Any]) -> str:
    return f"/apis/{_GROUP}/v1/{one['kind'].lower()}s/{one['metadata']['name']}"


def is_applied(api: KubeApi, objects: Iterable[dict[str, Any]] = OBJECTS) -> bool:
    """Whether the cluster has these objects, unchanged.

    Raises:
        RequestFailed: the API server does not answer.
    """
    return all(one.items() <= {**(api.find(path(one)) or {}), "metadata": one["metadata"]}.items() for one in objects)
