# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the API has of pools: their record, and their tokens. playbooks/files/pool_approver.py reads both.

The record has ``pools``, with the ``addresses`` and ``taints`` of each, and ``reserved``: by host of the inventory,
the addresses that no machine of a pool may have.
"""

from __future__ import annotations

import datetime
from typing import Any

from .._common import constants
from .._common.https_json import Document
from . import join_tokens
from .client import KubeApi

RECORD = "kubeadm-ha-pools"
# Not kubeadm's group, whose tokens get a certificate for any node.
ALL_TOKENS = "system:bootstrappers:kubeadm-ha:pools"
_OF_ONE_POOL = "system:bootstrappers:kubeadm-ha:pool:"
_NEVER = 2**32  # for a token without an end, a time that can still be printed


def groups_of(pool: str) -> list[str]:
    return [ALL_TOKENS, f"{_OF_ONE_POOL}{pool}"]


def token_secret(pool: str, token: join_tokens.Token, expires: datetime.datetime) -> Document:
    secret = join_tokens.token_secret(token, expires, f"Made by kubeadm.ha for the pool {pool}.", groups_of(pool))
    secret["metadata"]["labels"] = {constants.POOL: pool}
    return secret


def tokens(api: KubeApi) -> list[dict[str, Any]]:
    """Return the ``id`` and the ``pool`` of each token, and when it ``expires``, in seconds since the epoch."""
    return [
        {
            "id": secret["metadata"]["name"].removeprefix("bootstrap-token-"),
            "pool": secret["metadata"]["labels"][constants.POOL],
            "expires": min(max(join_tokens.expiration(secret).timestamp(), 0), _NEVER),
        }
        for secret in api.each(f"{join_tokens.SECRETS}?labelSelector={constants.POOL}")
        if secret.get("type") == join_tokens.SECRET_TYPE
    ]


def is_approved_by_kubernetes(api: KubeApi, pool: str) -> bool:
    """Whether the controller manager would give a token of this pool the certificate of any node.

    Other tools bind this permission to all bootstrap tokens. Source: pkg/controller/certificates/approver.
    """
    attributes = {
        "group": "certificates.k8s.io",
        "resource": "certificatesigningrequests",
        "subresource": "nodeclient",
        "verb": "create",
    }
    groups = ["system:authenticated", "system:bootstrappers", *groups_of(pool)]
    review = {"spec": {"groups": groups, "resourceAttributes": attributes}}
    return bool(api.create("/apis/authorization.k8s.io/v1/subjectaccessreviews", review)["status"]["allowed"])
