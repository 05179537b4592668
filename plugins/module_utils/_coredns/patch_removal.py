# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take patches of kubeadm out of the Deployment of CoreDNS, and keep all that has changed since they were applied."""

from __future__ import annotations

from collections.abc import Collection

from .._common.https_json import Document
from .._inspection import rewrites
from .._kubeadm import patches
from .._kubernetes import object_diff
from .._kubernetes.client import KubeApi
from . import change, installed, settings

# kubeadm applies patches in the order of their names, so these come last.
_LATER_CHANGES = f"{patches.COREDNS}zz-kubeadm-ha-1+strategic.json"
_OWN_RESOURCES = f"{patches.COREDNS}zz-kubeadm-ha-2+strategic.json"


def take_back(api: KubeApi, names: Collection[str], timeout_seconds: float) -> None:
    """Give the Deployment what kubeadm would write without these files, and wait for its pods."""
    coredns = installed.read(api)
    if not coredns:
        return
    present = object_diff.essence(coredns.deployment)
    patched = object_diff.essence(rewrites.coredns_deployment(api))
    kept = {_OWN_RESOURCES: _resources_of_inventory(coredns)}
    if present != patched:
        kept[_LATER_CHANGES] = object_diff.patch(present, patched)
    wanted = object_diff.essence(rewrites.coredns_deployment(api, added=kept, removed=names))
    if wanted != present:
        patch = object_diff.patch(wanted, present)
        api.request("PATCH", installed.DEPLOYMENT, patch, "application/strategic-merge-patch+json")
    change.wait_for_pods(api, timeout_seconds)


def _resources_of_inventory(coredns: installed.Installed) -> Document:
    """Return a patch with the resources of ``cluster_coredns``, which stay even if a removed patch has the same."""
    values = {name: value for name, value in coredns.present.items() if name in coredns.original}
    container = {"name": "coredns", "resources": settings.resources(values)}
    return {"spec": {"template": {"spec": {"containers": [container]}}}}
