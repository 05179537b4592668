# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take patches of kubeadm out of the Deployment of CoreDNS, or add them. Keep all other changes of it."""

from __future__ import annotations

import copy
from collections.abc import Collection, Mapping
from typing import Any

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
    patch = object_diff.patch(wanted, present)
    _roll_out(api, _with_replicas(coredns.deployment), patch, f"without {listed(sorted(names))}", timeout_seconds)


def give(api: KubeApi, added: Mapping[str, Any], timeout_seconds: float) -> None:
    """Change those fields of the Deployment that kubeadm writes differently with the added patches.

    Raises:
        Refusal: as ``take_back``.
    """
    coredns = installed.read(api)
    if not coredns:
        return
    before, after = (_with_replicas(rewrites.coredns_deployment(api, added=files)) for files in ({}, added))
    for deployment in (before, after):
        _keep_resources_of_inventory(deployment, coredns)
    if before != after:
        present, patch = _with_replicas(coredns.deployment), object_diff.patch(after, before)
        _roll_out(api, present, patch, f"with {listed(sorted(added))}", timeout_seconds)


def _with_replicas(deployment: Document) -> Document:
    essence = object_diff.essence(deployment)
    return {**essence, "spec": {**essence["spec"], "replicas": deployment["spec"]["replicas"]}}


def _roll_out(api: KubeApi, present: Document, patch: Document, what: str, timeout_seconds: float) -> None:
    changed = _patch(api, patch)
    try:
        change.wait_for_pods(api, timeout_seconds)
    except Refusal as refusal:
        _patch(api, object_diff.patch(present, _with_replicas(changed)))
        action = "CoreDNS has its former settings again. Take the change of cluster_patches back, or correct the cause."
        subject, found = f"CoreDNS {what}", refusal.problems[0].found
        raise Refusal([Problem(CLUSTER, subject, found, "Ready pods", action, "SettingsRejected")]) from None


def _patch(api: KubeApi, patch: Document) -> Document:
    return api.request("PATCH", installed.DEPLOYMENT, patch, "application/strategic-merge-patch+json")


def _keep_resources_of_inventory(deployment: Document, coredns: installed.Installed) -> None:
    """Keep the resources of ``cluster_coredns``, even if a removed patch has the same values."""
    values = {name: value for name, value in coredns.present.items() if name in coredns.original}
    container = settings.container(deployment["spec"]["template"]["spec"])
    for kind, amounts in settings.resources(values).items():
        container.setdefault("resources", {}).setdefault(kind, {}).update(amounts)
