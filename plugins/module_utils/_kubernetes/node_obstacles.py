# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find what keeps a Node object from being deleted or created. The API server answers that in a dry run."""

from __future__ import annotations

import datetime
from collections.abc import Iterator

from .._common import constants
from .._common.https_json import Document, RequestFailed
from .._common.problems import CLUSTER, Problem
from . import join_tokens
from .client import KubeApi

_NODES = "/api/v1/nodes"
_DELETION, _REGISTRATION = "NodeDeletion", "NodeRegistration"
_OF_KUBERNETES = ("foregroundDeletion", "orphan")
_LONGEST_WEBHOOK_SECONDS = 35
_DENIERS = ("webhook", "ValidatingAdmissionPolicy", "exceeded quota")
_CORRECT_ADMISSION = "Change the policy, the quota or the webhook that the answer names, or start the webhook's pods."


def of_deletion(api: KubeApi, name: str) -> Iterator[Problem]:
    """Yield what can keep this node in the cluster for ever.

    Raises:
        RequestFailed: the API server does not answer.
    """
    node = api.find(f"{_NODES}/{name}")
    if node is None:
        return
    yield from finalizers(node)
    if denial := _denial(api, "DELETE", f"{_NODES}/{name}"):
        found = f'that the API server denies its deletion ("{denial}")'
        yield Problem(CLUSTER, f"node {name}", found, "a node that can be deleted", _CORRECT_ADMISSION, _DELETION)


def of_registration(api: KubeApi, name: str) -> Iterator[Problem]:
    """Yield what keeps a kubelet from registering a node with this name.

    Raises:
        RequestFailed: the API server does not answer.
    """
    if node := api.find(f"{_NODES}/{name}"):
        if node["metadata"].get("deletionTimestamp"):  # the node would vanish with its last finalizer
            yield from finalizers(node)
        return
    labels = {"kubernetes.io/hostname": name, "kubernetes.io/os": "linux"}
    kubelet = api.acting_as(constants.NODE_USER + name, group="system:nodes")
    if denial := _denial(kubelet, "POST", _NODES, {"metadata": {"name": name, "labels": labels}}):
        found = f'that the API server denies its creation ("{denial}")'
        yield Problem(CLUSTER, f"node {name}", found, "a node that can register", _CORRECT_ADMISSION, _REGISTRATION)


def of_token(api: KubeApi) -> Iterator[Problem]:
    """Yield what keeps a run from creating the token with which hosts join.

    Raises:
        RequestFailed: the API server does not answer.
    """
    expired = join_tokens.token_secret(join_tokens.new_token(), datetime.datetime.now(datetime.timezone.utc), "")
    if denial := _denial(api, "POST", join_tokens.SECRETS, expired):
        found = f'that the API server denies its Secret in kube-system ("{denial}")'
        yield Problem(CLUSTER, "bootstrap token", found, "a token for the join", _CORRECT_ADMISSION, _REGISTRATION)


def finalizers(node: Document) -> Iterator[Problem]:
    """Yield a problem if other programs have to agree to the deletion. Nothing shows whether they still run."""
    name = node["metadata"]["name"]
    if names := [one for one in node["metadata"].get("finalizers") or () if one not in _OF_KUBERNETES]:
        patch = """--type=merge -p '{"metadata":{"finalizers":null}}'"""
        command = f"kubectl patch node {name} {patch}"
        action = f"The node stays until their controllers remove them. If these are gone, run `{command}`."
        yield Problem(CLUSTER, f"finalizers of node {name}", ", ".join(names), "none", action, _DELETION)


def _denial(api: KubeApi, method: str, path: str, body: Document | None = None) -> str:
    """Return the answer of a policy, a quota or a webhook that rejects this request, whatever its status is."""
    try:
        api.request(method, f"{path}?dryRun=All", body, timeout=_LONGEST_WEBHOOK_SECONDS)
    except RequestFailed as error:
        if any(denier in error.reason for denier in _DENIERS):
            return error.reason
        if error.status in (0, 429) or error.status >= 500:
            raise
    return ""
