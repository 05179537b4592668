# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read Helm's releases in a cluster. Helm keeps each revision in a Secret, which also has the values.

The result of ``observe`` has none of these values.
"""

from __future__ import annotations

import base64
import calendar
import gzip
import hashlib
import json
import time
import zlib
from collections.abc import Collection
from dataclasses import asdict, dataclass
from typing import Any

from .._common.https_json import Document, RequestFailed
from .._kubernetes.client import KubeApi
from . import preset_objects

DEPLOYED, FAILED, UNINSTALLED = "deployed", "failed", "uninstalled"
UNFINISHED = ("pending-install", "pending-upgrade", "pending-rollback", "uninstalling")
OURS = "kubeadm.ha "
"""The description of a revision that a run has made begins with this. The digest of its chart and values follows."""

_METADATA = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"


@dataclass(frozen=True)
class Revision:
    """The last revision of a release.

    Attributes:
        number: from 1.
        status: Helm's.
        seconds: its age.
        version: of its chart; empty if it was not asked for.
        digest: see ``OURS``; empty if another program has made the revision, or if it was not asked for.
    """

    number: int
    status: str
    seconds: int
    version: str = ""
    digest: str = ""


def digest(chart: str, values: Any) -> str:
    """Return the digest of a chart and its values for logs. It is slow, as the values can have a weak password."""
    text = json.dumps(values, sort_keys=True)
    return hashlib.pbkdf2_hmac("sha256", text.encode(), chart.encode(), 20_000).hex()[:16]


def observe(api: KubeApi, asked: Collection[str]) -> dict[str, Any]:
    """Return the last ``revisions`` by ``namespace/name``, or an ``error``. Those ``asked`` for have all fields.

    Those with the name of an add-on are also in ``add_ons``; see ``preset_objects.observe``. If they are installed,
    ``value_names`` has the top-level names of their values.
    """
    manifests = {key: "" for key in asked if key.partition("/")[2] in preset_objects.NAMES}
    revisions, value_names = {}, {}
    try:
        for key, metadata in last_secrets(api).items():
            content = stored(api, metadata) if key in asked else {}
            revisions[key] = asdict(revision(metadata, content))
            if key in manifests:
                manifests[key] = content.get("manifest", "")
                value_names[key] = sorted(content.get("config") or ())
        states = {key: preset_objects.observe(api, key, manifest) for key, manifest in manifests.items()}
        for key, names in value_names.items():
            states[key]["value_names"] = names
    except RequestFailed as error:
        return {"revisions": {}, "error": str(error)}
    return {"revisions": revisions, "error": "", **({"add_ons": states} if states else {})}


def last_secrets(api: KubeApi, namespace: str = "") -> dict[str, Document]:
    """Return the metadata of the Secret with the last revision of each release, by ``namespace/name``."""
    scope = f"/namespaces/{namespace}" if namespace else ""
    path = f"/api/v1{scope}/secrets?labelSelector=owner=helm,name,status,version"
    secrets = [secret["metadata"] for secret in api.get(path, accept=_METADATA)["items"] or ()]
    numbered = (secret for secret in secrets if secret["labels"]["version"].isdigit())
    in_order = sorted(numbered, key=lambda secret: int(secret["labels"]["version"]))
    return {f"{secret['namespace']}/{secret['labels']['name']}": secret for secret in in_order}


def revision(metadata: Document, content: Document) -> Revision:
    created = calendar.timegm(time.strptime(metadata["creationTimestamp"], "%Y-%m-%dT%H:%M:%SZ"))
    description = content.get("info", {}).get("description", "")
    return Revision(
        number=int(metadata["labels"]["version"]),
        status=metadata["labels"]["status"],
        seconds=int(time.time() - created),
        version=content.get("chart", {}).get("metadata", {}).get("version", ""),
        digest=description[len(OURS) :] if description.startswith(OURS) else "",
    )


def stored(api: KubeApi, metadata: Document) -> Document:
    """Return the content of a revision; empty if it is damaged. Source: pkg/storage/driver/util.go of Helm."""
    secret = api.find(_path(metadata)) or {}
    try:
        return dict(json.loads(gzip.decompress(base64.b64decode(base64.b64decode(secret["data"]["release"])))))
    except (KeyError, ValueError, OSError, EOFError, zlib.error):
        return {}


def mark_failed(api: KubeApi, metadata: Document) -> None:
    """Record that an unfinished revision has failed. Helm has no command for this, and refuses to upgrade before it.

    A rollback or an uninstallation would also end it, but both change or delete what runs.
    """
    content = stored(api, metadata)
    if not content:  # Helm cannot read it either
        api.delete(_path(metadata))
        return
    content["info"] = {**content.get("info", {}), "status": FAILED, "description": "Interrupted"}
    packed = base64.b64encode(base64.b64encode(gzip.compress(json.dumps(content).encode()))).decode()
    change = {"labels": {"status": FAILED}, "resourceVersion": metadata["resourceVersion"]}
    body = {"metadata": change, "data": {"release": packed}}
    api.request("PATCH", _path(metadata), body, "application/merge-patch+json")


def _path(metadata: Document) -> str:
    return f"/api/v1/namespaces/{metadata['namespace']}/secrets/{metadata['name']}"
