# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The ConfigMap in which a cluster records what runs have done for ``cluster_manifests``."""

from __future__ import annotations

import json
import re
from collections.abc import Collection
from dataclasses import asdict, dataclass, field
from typing import Any

from .._common.https_json import RequestFailed
from .._kubernetes.client import KubeApi

NAME = "kubeadm-ha-manifests"

_CONFIGMAPS = "/api/v1/namespaces/kube-system/configmaps"
# No entry can have this name.
_CHARTS = "handed-over.charts"
_VERSION = re.compile(r"^(/apis/[^/]+)/[^/]+")


@dataclass
class Applied:
    """What runs have applied of one entry.

    ``digest`` is empty until all objects are applied. ``created`` has the UIDs of the new ones, by API path.
    """

    digest: str = ""
    created: dict[str, str] = field(default_factory=dict)


class Record:
    """The content of the ConfigMap. Each change is saved at once, so that an interrupted run loses no object."""

    def __init__(self, api: KubeApi, *, check_mode: bool = False) -> None:
        self._api = api
        self._check_mode = check_mode
        config_map = api.find(f"{_CONFIGMAPS}/{NAME}")
        self._exists = config_map is not None
        data = dict((config_map or {}).get("data") or {})
        self.charts: list[str] = data.pop(_CHARTS, "").split()
        self.entries = {name: Applied(**json.loads(text)) for name, text in data.items()}

    def add(self, name: str, path: str, uid: str = "") -> None:
        """Record an object. Call it before the object's creation, and again with its UID."""
        self.entries.setdefault(name, Applied()).created[path] = uid
        self._save(name)

    def move_to(self, name: str, path: str) -> None:
        """Take over an object that another entry has created, or that had another API version."""
        entry, identity = self.entries.setdefault(name, Applied()), with_version(path, "")
        if path in entry.created:
            return
        for owner, applied in self.entries.items():
            for former in [known for known in applied.created if with_version(known, "") == identity]:
                entry.created[path] = applied.created.pop(former)
                self._save(name, owner)

    def set_digest(self, name: str, digest: str) -> None:
        self.entries.setdefault(name, Applied()).digest = digest
        self._save(name)

    def forget(self, name: str) -> None:
        del self.entries[name]
        self._write({name: None})

    def hand_over(self, charts: Collection[str]) -> None:
        self.charts = sorted(charts)
        self._write({_CHARTS: "\n".join(self.charts)})

    def _save(self, *names: str) -> None:
        self._write({name: json.dumps(asdict(self.entries[name])) for name in names})

    def _write(self, data: dict[str, str | None]) -> None:
        if self._check_mode:
            return
        if self._exists:
            self._api.request("PATCH", f"{_CONFIGMAPS}/{NAME}", {"data": data}, "application/merge-patch+json")
        else:
            self._api.create(_CONFIGMAPS, {"metadata": {"name": NAME}, "data": data})
            self._exists = True


def with_version(path: str, version: str) -> str:
    """Return the path of the same object in another version of its API group."""
    return _VERSION.sub(rf"\1/{version}", path)


def observe(api: KubeApi) -> dict[str, Any]:
    """Return the ``digests`` by entry and the ``charts`` that are handed over, or an ``error``."""
    try:
        record = Record(api)
    except RequestFailed as error:
        return {"error": error.reason}
    except (ValueError, TypeError):
        return {"error": "a value is damaged"}
    return {"digests": {name: applied.digest for name, applied in record.entries.items()}, "charts": record.charts}
