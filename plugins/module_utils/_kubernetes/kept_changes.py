# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes by hand of CoreDNS and kube-proxy. An upgrade stores them as patches, and applies them after kubeadm."""

from __future__ import annotations

import json
from collections.abc import Mapping

from .._common import constants
from .._common.https_json import Document
from . import components
from .client import KubeApi

ADDONS = {"coredns": "/apis/apps/v1/namespaces/kube-system/deployments/coredns", "kube-proxy": components.KUBE_PROXY}
NAME = "kubeadm-ha-kept-changes"
PATH = f"{constants.CONFIG_MAPS}/{NAME}"


def stored(api: KubeApi) -> dict[str, Document]:
    return {name: json.loads(text) for name, text in (api.find(PATH) or {}).get("data", {}).items()}


def store(api: KubeApi, patches: Mapping[str, Document]) -> None:
    described = {"metadata": {"name": NAME}, "data": {name: json.dumps(patch) for name, patch in patches.items()}}
    if api.find(PATH):
        api.replace(PATH, described)
    else:
        api.create(constants.CONFIG_MAPS, described)


def apply(api: KubeApi) -> None:
    for name, patch in stored(api).items():
        if api.find(ADDONS[name]):
            api.request("PATCH", ADDONS[name], patch, "application/strategic-merge-patch+json")
