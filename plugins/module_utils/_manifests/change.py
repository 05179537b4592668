# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply and remove the entries of ``cluster_manifests``."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field

from .._common import wait
from .._common.https_json import Document, RequestFailed
from .._common.problems import CLUSTER, Problem, Refusal
from .._helm import redaction
from .._kubernetes import apply
from .._kubernetes.client import KubeApi
from .._kubernetes.discovery import Discovery
from .record import Applied, Record, with_version

CODE = "ManifestFailed"

_NAMESPACES = "/api/v1/namespaces"
# With these, Kubernetes would delete other objects or the data of volumes.
_NEVER_DELETED = ("Namespace", "CustomResourceDefinition", "PersistentVolume", "PersistentVolumeClaim")


@dataclass(frozen=True)
class Manifest:
    """An entry with its objects. docs/manifests.md explains the fields."""

    name: str
    namespace: str
    once: bool
    timeout_seconds: int
    digest: str
    objects: Sequence[Document] = field(repr=False)


class Change:
    """The changes of one run. Its methods stop at the first object that fails, and raise ``Refusal``.

    Attributes:
        objects: kind and name of the changed objects.
        by_entry: those of them that ``apply`` has changed, by the name of their entry.
        untouched: the same for those of entries with ``once`` that exist already.
    """

    def __init__(self, api: KubeApi, *, check_mode: bool) -> None:
        self._api = api
        self._check_mode = check_mode
        self._discovery = Discovery(api)
        self._record = Record(api, check_mode=check_mode)
        self._changed_groups: set[str] = set()
        self._last_read: Document | None = None
        self.objects: list[str] = []
        self.by_entry: dict[str, list[str]] = {}
        self.diffs: list[dict[str, str]] = []
        self.untouched: list[str] = []
        self.changes_record = False

    def hand_over(self, charts: Collection[str]) -> None:
        if sorted(charts) != self._record.charts:
            self.changes_record = True
            self._record.hand_over(charts)

    def apply(self, manifests: Sequence[Manifest]) -> None:
        """Apply the entries. The namespaces and the CustomResourceDefinitions of all entries come first."""
        queue = [(manifest, wanted) for manifest in manifests for wanted in manifest.objects]
        remaining = Counter(manifest.name for manifest, _wanted in queue)
        for manifest, wanted in sorted(queue, key=lambda pair: apply.rank(pair[1])):
            if self._digest(manifest) != manifest.digest:
                self._set_digest(manifest, "")
            earlier = len(self.objects)
            self._apply_when_possible(manifest, wanted)
            self.by_entry.setdefault(manifest.name, []).extend(self.objects[earlier:])
            remaining[manifest.name] -= 1
            if not remaining[manifest.name]:
                self._set_digest(manifest, manifest.digest)

    def remove(self, manifest: Manifest) -> None:
        """Delete in reverse order, so that a controller still runs when its objects need their finalizers."""
        if manifest.name not in self._record.entries:
            return
        self._set_digest(manifest, "")
        for created, uid in reversed(self._record.entries[manifest.name].created.items()):
            for path in self._served_paths(created):
                present = self._api.find(path)
                if present and uid in ("", present["metadata"]["uid"]) and present["kind"] not in _NEVER_DELETED:
                    self._delete(manifest, path, present)
                    break
        self._record.forget(manifest.name)
        self.changes_record = True

    def _apply_when_possible(self, manifest: Manifest, wanted: Document) -> None:
        group = wanted["apiVersion"].rpartition("/")[0]
        if "." not in group and not self._discovery.resource(wanted):  # no add-on can extend such a group
            found = f"no such kind in {wanted['apiVersion']}"
            raise _refusal(manifest, wanted, found, "one of this Kubernetes", "Correct its kind or its apiVersion.")
        seconds = 0 if self._check_mode else manifest.timeout_seconds
        try:
            wait.result(
                lambda: self._apply(manifest, wanted), seconds, 1, done=lambda _none: True, repeats=_is_transient
            )
        except RequestFailed as error:
            # Check mode has not made the earlier changes that the object may need.
            if self._check_mode and (error.status == 404 or group in self._changed_groups):
                self._note(None, wanted)
                return
            found = f'the error "{redaction.without_values(error.reason, wanted, self._last_read)}"'
            action = "Correct the object, and run again. The later objects are not applied."
            if _is_transient(error):
                action = "Check the object's kind and namespace, and the chart or operator that it needs. Run again."
            raise _refusal(manifest, wanted, found, "that the API server accepts it", action) from None

    def _apply(self, manifest: Manifest, wanted: Document) -> None:
        path = self._discovery.path(wanted, manifest.namespace)
        before = self._last_read = self._api.find(path)
        self._record.move_to(manifest.name, path)
        if before is None:
            self._create(manifest, wanted, path)
        elif before["metadata"].get("deletionTimestamp"):
            raise RequestFailed("its deletion still waits for a finalizer", 503)
        elif manifest.once and not _has_applied(manifest, before):
            self.untouched.append(apply.title(wanted))
        else:
            self._update(manifest, wanted, path, before)

    def _create(self, manifest: Manifest, wanted: Document, path: str) -> None:
        if f"/namespaces/{manifest.namespace}/" in path:
            self._create_namespace(manifest.namespace)
        self._send(manifest, wanted, path, dry_run=True)  # the record must not list an object that is refused
        if not self._check_mode:
            self._record.add(manifest.name, path)
            created = self._send(manifest, wanted, path, dry_run=False)
            self._record.add(manifest.name, path, created["metadata"]["uid"])
        self._note(None, wanted)

    def _update(self, manifest: Manifest, wanted: Document, path: str, before: Document) -> None:
        after = self._send(manifest, wanted, path, dry_run=True)
        if apply.normalized(before) == apply.normalized(after):
            return
        # A controller may have written to the object between the read and the dry run.
        if apply.normalized(self._api.find(path)) == apply.normalized(after):
            return
        if not self._check_mode:
            self._send(manifest, wanted, path, dry_run=False)
        if wanted["kind"] == "CustomResourceDefinition":
            self._changed_groups.add(after["spec"]["group"])
        self._note(before, after)

    def _send(self, manifest: Manifest, wanted: Document, path: str, *, dry_run: bool) -> Document:
        # With a shared field manager, a partial object would drop the fields that another entry has set.
        query = f"fieldManager={_field_manager(manifest)}&force=true"
        return apply.send(self._api, path, wanted, query, dry_run=dry_run)

    def _create_namespace(self, name: str) -> None:
        if not self._check_mode and not self._api.find(f"{_NAMESPACES}/{name}"):
            self._note(None, self._api.create(_NAMESPACES, {"metadata": {"name": name}}))

    def _digest(self, manifest: Manifest) -> str:
        return self._record.entries.get(manifest.name, Applied()).digest

    def _set_digest(self, manifest: Manifest, digest: str) -> None:
        if self._digest(manifest) != digest:
            self.changes_record = True
            self._record.set_digest(manifest.name, digest)

    def _served_paths(self, path: str) -> list[str]:
        """Return the object's path in each served version. An upgrade may have removed the one of its creation."""
        if not path.startswith("/apis/"):
            return [path]
        group = self._api.find(f"/apis/{path.split('/')[2]}") or {}
        return [with_version(path, served["version"]) for served in group.get("versions", ())]

    def _delete(self, manifest: Manifest, path: str, present: Document) -> None:
        def is_gone() -> bool:
            current = self._api.find(path)
            return current is None or current["metadata"]["uid"] != present["metadata"]["uid"]

        self._note(present, None)
        if self._check_mode:
            return
        self._api.delete(f"{path}?propagationPolicy=Background")
        if not wait.until(is_gone, manifest.timeout_seconds):
            finalizers = ", ".join(present["metadata"].get("finalizers") or ["none"])
            action = f"Check the controllers of its finalizers ({finalizers}), and run again."
            raise _refusal(
                manifest, present, f"the object still there after {manifest.timeout_seconds} s", "its deletion", action
            )

    def _note(self, before: Document | None, after: Document | None) -> None:
        title = apply.title(after or before or {})
        self.objects.append(title)
        self.diffs.append(redaction.difference(title, before, after))


def _field_manager(manifest: Manifest) -> str:
    return f"{apply.MANAGER}-{manifest.name}"


def _has_applied(manifest: Manifest, present: Document) -> bool:
    """Return whether the object is from an earlier, unfinished run of this entry."""
    managers = [fields.get("manager") for fields in present["metadata"].get("managedFields", ())]
    return _field_manager(manifest) in managers


def _is_transient(error: RequestFailed) -> bool:
    """Return whether the error may end by itself.

    An operator that has just started can still define a kind, create a namespace, or open its webhook.
    """
    if error.status in (0, 404, 405, 429, 503, 504):
        return True
    return any(sign in error.reason for sign in ("failed calling webhook", "error looking up service account"))


def _refusal(manifest: Manifest, described: Document, found: str, expected: str, action: str) -> Refusal:
    subject = f"manifest {manifest.name}, {apply.title(described)}"
    return Refusal([Problem(CLUSTER, subject, found, expected, action, CODE)])
