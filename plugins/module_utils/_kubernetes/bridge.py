# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The objects of the pod network ``bridge``.

From 1.32 on, kubelets need them to read the other nodes. Source: the feature gate AuthorizeNodeWithSelectors.
"""

from __future__ import annotations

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
_CONTENT = {one["kind"]: {key: value for key, value in one.items() if key != "metadata"} for one in OBJECTS}


def is_applied(api: KubeApi) -> bool:
    """Whether the cluster has these objects, unchanged.

    Raises:
        RequestFailed: the API server does not answer.
    """
    return all(
        content.items() <= (api.find(f"/apis/{_GROUP}/v1/{kind.lower()}s/{_NAME}") or {}).items()
        for kind, content in _CONTENT.items()
    )
