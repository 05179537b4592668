# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The objects of the pod network ``bridge``.

From 1.32 on, kubelets need them to read the other nodes. Source: the feature gate AuthorizeNodeWithSelectors.
"""

from __future__ import annotations

from .client import KubeApi

_GROUP = "rbac.authorization.k8s.io"
_NAME = "kubeadm-ha:bridge-network"
_CONTENT = {
    "ClusterRole": {"rules": [{"apiGroups": [""], "resources": ["nodes"], "verbs": ["get", "list", "watch"]}]},
    "ClusterRoleBinding": {
        "roleRef": {"apiGroup": _GROUP, "kind": "ClusterRole", "name": _NAME},
        "subjects": [{"apiGroup": _GROUP, "kind": "Group", "name": "system:nodes"}],
    },
}

OBJECTS = [
    {"apiVersion": f"{_GROUP}/v1", "kind": kind, "metadata": {"name": _NAME}, **content}
    for kind, content in _CONTENT.items()
]


def is_applied(api: KubeApi) -> bool:
    """Whether the cluster has these objects, unchanged.

    Raises:
        RequestFailed: the API server does not answer.
    """
    return all(
        content.items() <= (api.find(f"/apis/{_GROUP}/v1/{kind.lower()}s/{_NAME}") or {}).items()
        for kind, content in _CONTENT.items()
    )
