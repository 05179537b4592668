# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the objects of a cluster with those of its snapshot, which another API server serves.

An object's resource version is the revision of etcd that wrote it. So an object that is older than the snapshot must be
in it, without any difference. The numbers of objects may differ, because the cluster has changed since.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from urllib.parse import quote

from .._common.https_json import Document, RequestFailed
from .._kubernetes.client import KubeApi

_API_SERVICES = "/apis/apiregistration.k8s.io/v1/apiservices"
_SAMPLES = 3


@dataclass(frozen=True)
class Resource:
    """A type of objects in a cluster.

    Attributes:
        name: such as ``deployments.apps``.
        path: of its list.
        count: how many there are.
        samples: some of them, by path.
    """

    name: str
    path: str
    count: int
    samples: Mapping[str, Document]


@dataclass
class Comparison:
    """What a snapshot has, compared with the cluster.

    Attributes:
        counts: of objects, by resource: in the cluster, and in the snapshot.
        compared: how many samples are older than the snapshot.
        wrong: the paths of those that are missing or different.
        secrets: how many Secrets the API server of the snapshot has returned, which it can only if it decrypts them.
        unread: resources that need a conversion webhook, which a rehearsal does not reach.
    """

    counts: dict[str, tuple[int, int]] = field(default_factory=dict)
    compared: int = 0
    wrong: list[str] = field(default_factory=list)
    unread: list[str] = field(default_factory=list)
    secrets: int = 0


def look(api: KubeApi) -> list[Resource]:
    """The resources that the API servers store in etcd, each once, although several versions may serve it.

    Raises:
        RequestFailed: the API server does not answer.
    """
    found: dict[str, tuple[str, str]] = {}
    for stored, place in _stored(api):
        found.setdefault(stored, place)
    return [Resource(name, path, *_listed(api, path, _SAMPLES)) for name, path in found.values()]


def _stored(api: KubeApi) -> Iterator[tuple[str, tuple[str, str]]]:
    """Hash of the stored version, and name and path, of each resource."""
    for service in api.get(_API_SERVICES)["items"]:
        group, version = service["spec"].get("group", ""), service["spec"]["version"]
        if service["spec"].get("service"):
            continue  # another program serves it
        path = f"/apis/{group}/{version}" if group else f"/api/{version}"
        for resource in (api.find(path) or {}).get("resources", ()):
            stored = resource.get("storageVersionHash")
            if stored and "list" in resource["verbs"]:
                name = resource["name"]
                yield stored, (f"{name}.{group}" if group else name, f"{path}/{name}")


def _listed(api: KubeApi, path: str, limit: int) -> tuple[int, dict[str, Document]]:
    """The number of objects, and the first ones by path."""
    answer = api.find(f"{path}?limit={limit}") or {"items": [], "metadata": {}}
    count = len(answer["items"]) + int(answer["metadata"].get("remainingItemCount", 0))
    return count, {_path(path, one["metadata"]): one for one in answer["items"]}


def _path(listed: str, metadata: Document) -> str:
    name = quote(metadata["name"], safe="")
    if "namespace" not in metadata:
        return f"{listed}/{name}"
    base, _slash, resource = listed.rpartition("/")
    return f"{base}/namespaces/{metadata['namespace']}/{resource}/{name}"


def compare(resources: Iterable[Resource], snapshot: KubeApi, revision: int) -> Comparison:
    """Compare the resources of a cluster with those of its snapshot.

    Args:
        resources: of the cluster.
        snapshot: an API server with the snapshot's data.
        revision: of the snapshot.

    Raises:
        RequestFailed: it does not return them.
    """
    found = Comparison()
    for resource in resources:
        older = {path: one for path, one in resource.samples.items() if _version(one) <= revision}
        try:
            found.counts[resource.name] = resource.count, _listed(snapshot, resource.path, 1)[0]
            found.wrong += [path for path, one in older.items() if not same(one, snapshot.find(path), revision)]
            found.compared += len(older)
            found.secrets += _read_all(snapshot, resource.path) if resource.name == "secrets" else 0
        except RequestFailed as error:
            if "conversion webhook" not in str(error):
                raise
            found.unread.append(resource.name)
    return found


def _read_all(api: KubeApi, path: str) -> int:
    count, token = 0, ""
    while True:
        # Each Secret can have 1 MiB, and a page is in memory several times.
        page = api.get(f"{path}?limit=15&continue={quote(token, safe='')}")
        count += len(page["items"])
        if not (token := page["metadata"].get("continue")):
            return count


def same(live: Document, restored: Document | None, revision: int) -> bool:
    """Whether an object is the same in the snapshot. Items of a list may lack their kind.

    The API server of the snapshot updates some objects when it starts. Their resource version shows that.
    """
    if restored is None:
        return False
    kind = {key: restored[key] for key in ("apiVersion", "kind") if key in restored}
    return _version(restored) > revision or {**live, **kind} == restored


def _version(one: Document) -> int:
    return int(one["metadata"]["resourceVersion"])
