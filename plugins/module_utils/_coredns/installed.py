# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""CoreDNS as the cluster has it, with the record of what runs have changed."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from .._common import constants
from .._common.https_json import Document, RequestFailed
from .._kubernetes import kept_changes, records
from .._kubernetes.client import KubeApi
from . import settings

RECORD = "kubeadm-ha-coredns"
CONFIG_MAP, DEPLOYMENT = f"{constants.CONFIG_MAPS}/coredns", kept_changes.ADDONS["coredns"]


@dataclass(frozen=True)
class Installed:
    """The objects of CoreDNS. ``original`` has the former value of each setting that an inventory has named."""

    config_map: Document
    deployment: Document
    original: settings.Settings
    is_unfinished: bool

    @property
    def corefile(self) -> str:
        return str(self.config_map["data"]["Corefile"])

    @property
    def present(self) -> dict[str, str]:
        return settings.of_cluster(self.corefile, self.deployment)


def read(api: KubeApi) -> Installed | None:
    config_map, deployment = api.find(CONFIG_MAP), api.find(DEPLOYMENT)
    if not deployment or not config_map or "Corefile" not in (config_map.get("data") or {}):
        return None
    record = records.read(api, RECORD)
    return Installed(config_map, deployment, record.get("original", {}), bool(record.get("unfinished")))


def observe(api: KubeApi) -> dict[str, Any]:
    """Return ``present``, ``original`` and ``unfinished``, or an ``error``. Zones of others are without their text."""
    try:
        coredns = read(api)
    except RequestFailed as error:
        return {"error": error.reason}
    if coredns is None:
        return {}
    present = coredns.present
    for name in present.keys() - coredns.original.keys():
        present[name] = settings.shown(name, present[name])
    original = {name: settings.shown(name, value) for name, value in coredns.original.items()}
    return {"present": present, "original": original, "unfinished": coredns.is_unfinished}
