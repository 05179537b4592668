# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply objects to a cluster with server-side apply."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable

from .._common import changes, wait
from .._common.https_json import Document, RequestFailed
from . import client as kube_api
from .discovery import Discovery

MANAGER = "kubeadm.ha"
APPLY = f"fieldManager={MANAGER}&force=true"
# The server sets these fields, so they are not compared.
BOOKKEEPING = ("managedFields", "resourceVersion", "generation", "uid", "creationTimestamp", "selfLink")
# kubectl apply stores the whole object in this annotation.
_LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
# Statuses that concern one object only. Up to 1.25, the status for an unknown field is 500.
_REFUSALS = (400, 403, 404, 405, 409, 413, 415, 422, 500)
# Other objects need these kinds first, in this order.
_FIRST = ("Namespace", "CustomResourceDefinition")
# An API server serves a new kind after some seconds.
ESTABLISHED_SECONDS = 60.0


class Objects:
    """Objects of one cluster, which are applied in the order of ``in_order``.

    ``query`` returns the field manager and ``force`` for an object, from what the cluster has of it.

    Attributes:
        changed: kind and name of the changed objects. In check mode, of those that would change.
        diffs: their changes for Ansible's diff mode.
        refused: the errors of objects that the server did not accept.
        foreign: kind and name of the objects that stay, because another manager owns fields that would change.
    """

    def __init__(
        self,
        api: kube_api.KubeApi,
        wanted: Iterable[Document],
        *,
        check_mode: bool,
        query: Callable[[Document | None], str] = lambda _found: APPLY,
    ) -> None:
        self._query = query
        self._api, self._check_mode = api, check_mode
        self._discovery = Discovery(api)
        self._wanted = in_order(wanted)
        self._kinds = {kind for document in self._wanted for kind in _kinds_of(document)}
        self._namespaces = {d["metadata"]["name"] for d in self._wanted if d["kind"] == "Namespace"}
        self._unestablished: list[Document] = []
        self.changed: list[str] = []
        self.diffs: list[dict[str, str]] = []
        self.refused: list[str] = []
        self.foreign: list[str] = []

    def keep(self) -> None:
        """Apply all objects. Objects that the server does not accept are added to ``refused``.

        Raises:
            RequestFailed: the server does not answer.
        """
        first = [wanted for wanted in self._wanted if wanted["kind"] in _FIRST]
        for wanted in first:
            self._try(self._keep, wanted)
        # Wait after the last one, because each may take seconds.
        for definition in self._unestablished:
            self._try(self._wait_until_established, definition)
        for wanted in self._wanted[len(first) :]:
            self._try(self._keep, wanted)

    def _try(self, step: Callable[[Document], None], wanted: Document) -> None:
        try:
            step(wanted)
        except RequestFailed as error:
            if error.status not in _REFUSALS:
                raise
            self.refused.append(f"{title(wanted)}: {error}")

    def _keep(self, wanted: Document) -> None:
        # In check mode, the namespace or the definition of the object may not exist yet.
        unasked = self._check_mode and self._waits_for_others(wanted)
        before = None if unasked else self._api.find(self._discovery.path(wanted))
        query = self._query(before)
        try:
            after = wanted if unasked else self._apply(wanted, query, dry_run=True)
        except RequestFailed as error:
            if error.status != 409 or "force=true" in query:
                raise
            self.foreign.append(title(wanted))
            return
        differs = normalized(before) != normalized(after)
        if differs:
            self.changed.append(title(wanted))
            self.diffs.append(difference(before, after))
            if not self._check_mode:
                self._apply(wanted, query, dry_run=False)
        if _kinds_of(wanted) and not self._check_mode and (differs or not _is_established(before or {})):
            self._unestablished.append(wanted)

    def _apply(self, wanted: Document, query: str, *, dry_run: bool) -> Document:
        return send(self._api, self._discovery.path(wanted), wanted, query, dry_run=dry_run)

    def _waits_for_others(self, wanted: Document) -> bool:
        """Whether its kind or its namespace is one of the objects, and does not exist yet."""
        namespace = wanted["metadata"].get("namespace")
        if namespace in self._namespaces and not self._api.find(f"/api/v1/namespaces/{namespace}"):
            return True
        return (wanted["apiVersion"], wanted["kind"]) in self._kinds and self._discovery.resource(wanted) is None

    def _wait_until_established(self, definition: Document) -> None:
        path = self._discovery.path(definition)
        kinds = [{"apiVersion": version, "kind": kind} for version, kind in _kinds_of(definition)]

        def is_served() -> bool:
            return _is_established(self._api.get(path)) and None not in map(self._discovery.resource, kinds)

        if not wait.result(is_served, ESTABLISHED_SECONDS, 0.2):
            raise RequestFailed(f"not Established after {ESTABLISHED_SECONDS:.0f} s", 404)


def send(api: kube_api.KubeApi, path: str, wanted: Document, query: str, *, dry_run: bool) -> Document:
    """Apply one object, and return it after the change."""
    query += "&dryRun=All" if dry_run else ""
    return api.request("PATCH", f"{path}?{query}", sent(wanted), "application/apply-patch+yaml")


def in_order(objects: Iterable[Document]) -> list[Document]:
    """Namespaces first, then definitions of kinds, then the others in their order."""
    return sorted(objects, key=rank)


def rank(wanted: Document) -> int:
    return _FIRST.index(wanted["kind"]) if wanted["kind"] in _FIRST else len(_FIRST)


def title(wanted: Document) -> str:
    """Kind and name."""
    return f"{wanted['kind']} {wanted['metadata']['name']}"


def normalized(found: Document | None) -> str:
    """An object as text without its status and the fields that the server sets; empty for None."""
    if found is None:
        return ""
    metadata = {key: value for key, value in found["metadata"].items() if key not in BOOKKEEPING}
    document = {key: value for key, value in found.items() if key != "status"}
    return json.dumps({**document, "metadata": metadata}, indent=2, sort_keys=True) + "\n"


def difference(before: Document | None, after: Document) -> dict[str, str]:
    """The change of an object for Ansible's diff mode."""
    # With real line breaks, the diff shows which lines of a configuration change.
    texts = (normalized(one).replace("\\n", "\n") for one in (shown(before), shown(after, before)))
    return changes.difference(title(after), *texts)


def shown(found: Document | None, before: Document | None = None) -> Document | None:
    """An object for diffs. Of a Secret, it shows the keys, and whether their values differ from ``before``."""
    if found is None or found["kind"] != "Secret":
        return found
    old = before or found
    hidden = {
        field: {
            key: "(not shown)" if (old.get(field) or {}).get(key) == value else "(not shown, changed)"
            for key, value in found[field].items()
        }
        for field in ("data", "stringData")
        if found.get(field)
    }
    metadata = dict(found["metadata"])
    if metadata.get("annotations"):
        metadata["annotations"] = {k: v for k, v in metadata["annotations"].items() if k != _LAST_APPLIED}
    return {**found, **hidden, "metadata": metadata}


def sent(wanted: Document) -> Document:
    """An object without fields that only the server can set. Generated manifests have them."""
    metadata = {key: value for key, value in wanted["metadata"].items() if key != "creationTimestamp"}
    return {**{key: value for key, value in wanted.items() if key != "status"}, "metadata": metadata}


def _kinds_of(document: Document) -> list[tuple[str, str]]:
    """The apiVersions and kinds that a CustomResourceDefinition defines; none for other objects."""
    if document["kind"] != "CustomResourceDefinition":
        return []
    spec = document["spec"]
    versions = [version["name"] for version in spec.get("versions", ()) if version.get("served", True)]
    return [(f"{spec['group']}/{version}", spec["names"]["kind"]) for version in versions]


def _is_established(definition: Document) -> bool:
    conditions = (definition.get("status") or {}).get("conditions")  # null in a new definition
    return any(entry["type"] == "Established" and entry["status"] == "True" for entry in conditions or ())
