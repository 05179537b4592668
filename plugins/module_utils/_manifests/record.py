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
    """``digest`` is empty until all objects are applied. ``created`` has the API paths of those that were new."""

    digest: str = ""
    created: list[str] = field(default_factory=list)


class Record:
    """Each change is saved at once, so that an interrupted run loses track of no object."""

    def __init__(self, api: KubeApi) -> None:
        self._api = api
        found = api.find(f"{_CONFIGMAPS}/{NAME}")
        self._exists = found is not None
        data = dict((found or {}).get("data") or {})
        self.charts: list[str] = data.pop(_CHARTS, "").split()
        self.entries = {name: Applied(**json.loads(text)) for name, text in data.items()}

    def claim(self, name: str, path: str, *, is_new: bool) -> None:
        """Let a removal of this entry delete an object that is new, or that another entry has created."""
        own = self.entries.setdefault(name, Applied())
        if path in own.created:
            return
        former_owners = []
        for other, applied in self.entries.items():
            kept = [known for known in applied.created if with_version(known, "") != with_version(path, "")]
            if kept != applied.created:
                applied.created = kept
                former_owners.append(other)
        if is_new or former_owners:
            own.created.append(path)
            self._save(name, *former_owners)

    def complete(self, name: str, digest: str) -> None:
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
