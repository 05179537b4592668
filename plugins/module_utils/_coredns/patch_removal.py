# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take patches of kubeadm out of the Deployment of CoreDNS, and keep all that has changed since they were applied."""

from __future__ import annotations

import copy
from collections.abc import Collection

from .._common.https_json import Document
from .._common.problems import CLUSTER, Problem, Refusal, listed
from .._inspection import rewrites
from .._kubernetes import object_diff
from .._kubernetes.client import KubeApi
from . import change, installed, settings


def take_back(api: KubeApi, names: Collection[str], timeout_seconds: float) -> None:
    """Give the Deployment what kubeadm would write without these files.

    Raises:
        Refusal: its pods do not become Ready. It then has its former settings again.
    """
    coredns = installed.read(api)
    if not coredns:
        return
    present = object_diff.essence(coredns.deployment)
    patched = object_diff.essence(rewrites.coredns_deployment(api))
    plain = object_diff.essence(rewrites.coredns_deployment(api, removed=names))
    wanted = copy.deepcopy(object_diff.without_patch(present, patched, plain))
    _keep_resources_of_inventory(wanted, coredns)
    if wanted == present:
        return
    _patch(api, wanted, present)
    try:
        change.wait_for_pods(api, timeout_seconds)
    except Refusal as refusal:
        _patch(api, present, wanted)
        action = "CoreDNS has its former settings again. Put the patch back into cluster_patches, or correct the cause."
        subject, found = f"CoreDNS without {listed(sorted(names))}", refusal.problems[0].found
        raise Refusal([Problem(CLUSTER, subject, found, "Ready pods", action, "SettingsRejected")]) from None


def _patch(api: KubeApi, after: Document, before: Document) -> None:
    patch = object_diff.patch(after, before)
    api.request("PATCH", installed.DEPLOYMENT, patch, "application/strategic-merge-patch+json")


def _keep_resources_of_inventory(deployment: Document, coredns: installed.Installed) -> None:
    """Keep the resources of ``cluster_coredns``, even if a removed patch has the same values."""
    values = {name: value for name, value in coredns.present.items() if name in coredns.original}
    container = settings.container(deployment["spec"]["template"]["spec"])
    for kind, amounts in settings.resources(values).items():
        container.setdefault("resources", {}).setdefault(kind, {}).update(amounts)
