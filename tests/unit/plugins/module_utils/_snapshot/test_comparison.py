# SPDX-License-Identifier: GPL-3.0-or-later
"""Missing and different objects in a snapshot are found. Changes after the snapshot do not count."""

from __future__ import annotations

import copy
from typing import Any, cast

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import KubeApi
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import comparison

REVISION = 100
SECRETS, WIDGETS = "/api/v1/secrets", "/apis/example.com/v1/widgets"
NAMED = "/api/v1/namespaces/default/secrets/"
SERVICES = [
    {"spec": {"version": "v1"}},
    {"spec": {"group": "example.com", "version": "v1"}},
    {"spec": {"group": "example.com", "version": "v1beta1"}},
    {"spec": {"group": "metrics.k8s.io", "version": "v1", "service": {"name": "metrics-server"}}},
]


def served(name: str, stored: str) -> dict[str, Any]:
    return {"name": name, "verbs": ["get", "list"], "storageVersionHash": stored}


class Api:
    """An API server with these secrets: their revisions by name."""

    def __init__(self, **secrets: int) -> None:
        self.secrets = {
            name: {"metadata": {"name": name, "namespace": "default", "resourceVersion": str(version)}, "data": {}}
            for name, version in secrets.items()
        }
        self.failure = ""

    def find(self, path: str) -> dict[str, Any] | None:
        where, _mark, query = path.partition("?limit=")
        limit, _mark, token = query.partition("&continue=")
        widgets = {"resources": [served("widgets", "w")]}
        answers = {
            "/apis/apiregistration.k8s.io/v1/apiservices": {"items": SERVICES},
            "/api/v1": {"resources": [served("secrets", "s"), {"name": "bindings", "verbs": ["create"]}]},
            "/apis/example.com/v1": widgets,
            "/apis/example.com/v1beta1": widgets,
        }
        if where == SECRETS:
            end = int(token or 0) + int(limit)
            left = max(len(self.secrets) - end, 0)
            metadata = {"remainingItemCount": left, "continue": str(end) if left else ""}
            return {"items": list(self.secrets.values())[int(token or 0) : end], "metadata": metadata}
        if where == WIDGETS and self.failure:
            raise RequestFailed(self.failure, 500)
        if path.startswith(NAMED) and path[len(NAMED) :] in self.secrets:
            return {"apiVersion": "v1", "kind": "Secret", **self.secrets[path[len(NAMED) :]]}
        return answers.get(path)

    get = find


def compared(live: Api, snapshot: Api) -> comparison.Comparison:
    return comparison.compare(comparison.look(cast(KubeApi, live)), cast(KubeApi, snapshot), REVISION)


def test_each_stored_resource_is_counted_once() -> None:
    found = compared(Api(a=1, b=2, c=3, d=4, e=5), Api(a=1, b=2, c=3, d=4))
    assert found.counts == {"secrets": (5, 4), "widgets.example.com": (0, 0)}
    assert (found.compared, found.wrong) == (3, [])


def test_all_secrets_of_the_snapshot_are_read() -> None:
    secrets = {f"s{number}": 1 for number in range(250)}
    assert compared(Api(**secrets), Api(**secrets)).secrets == 250


def test_missing_and_different_objects_are_found() -> None:
    live = Api(a=1, b=2)
    snapshot = copy.deepcopy(live)
    del snapshot.secrets["a"]
    snapshot.secrets["b"]["data"] = {"changed": ""}
    assert compared(live, snapshot).wrong == [f"{NAMED}a", f"{NAMED}b"]


def test_changes_after_the_snapshot_do_not_count() -> None:
    # a was changed in the cluster. b is new. The snapshot's API server changed c when it started.
    found = compared(Api(a=101, b=102, c=3), Api(a=1, c=1_000_000_103))
    assert (found.compared, found.wrong) == (1, [])


def test_resources_that_need_a_webhook_can_be_unreadable() -> None:
    snapshot = Api()
    snapshot.failure = "conversion webhook for example.com/v1, Kind=Widget failed"
    assert compared(Api(), snapshot).unread == ["widgets.example.com"]
    snapshot.failure = "Internal error occurred: no matching prefix found"
    with pytest.raises(RequestFailed, match="no matching prefix"):
        compared(Api(), snapshot)
