# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The paths under which an API server has each kind of object."""

from __future__ import annotations

from urllib.parse import quote

from .._common.https_json import Document, RequestFailed
from .client import KubeApi


class Discovery:
    """Each API group is read once, and again if a kind is missing."""

    def __init__(self, api: KubeApi) -> None:
        self._api = api
        self._resources: dict[str, list[Document]] = {}

    def path(self, wanted: Document, default_namespace: str = "default") -> str:
        """Return the path of an object. Raise ``RequestFailed`` if the server has no such kind."""
        resource, metadata = self.resource(wanted), wanted["metadata"]
        if resource is None:
            raise RequestFailed(f"the server has no kind {wanted['apiVersion']} {wanted['kind']}", 404)
        namespace = f"/namespaces/{metadata.get('namespace') or default_namespace}" if resource["namespaced"] else ""
        return f"{_root(wanted)}{namespace}/{resource['name']}/{quote(metadata['name'], safe=':')}"

    def resource(self, wanted: Document) -> Document | None:
        group = wanted["apiVersion"]
        if not any(entry["kind"] == wanted["kind"] for entry in self._resources.get(group, ())):
            self._resources[group] = (self._api.find(_root(wanted)) or {}).get("resources", [])
        kinds = (entry for entry in self._resources[group] if "/" not in entry["name"])
        return next((entry for entry in kinds if entry["kind"] == wanted["kind"]), None)


def _root(wanted: Document) -> str:
    group = wanted["apiVersion"]
    return f"/apis/{group}" if "/" in group else f"/api/{group}"
