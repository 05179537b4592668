# SPDX-License-Identifier: GPL-3.0-or-later
"""Certificates and role bindings for users are created through the API."""

from __future__ import annotations

import base64
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document, RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.users import Binding
from ansible_collections.kubeadm.ha.plugins.modules import user_access

JANE = Binding("jane", "view", "shop")
BINDINGS = "/apis/rbac.authorization.k8s.io/v1/namespaces/shop/rolebindings"


class Api:
    """Stores objects by path. Signs approved requests if ``signs`` is true."""

    def __init__(self, *paths: str, signs: bool = True) -> None:
        self.objects: dict[str, Document] = {path: {} for path in paths}
        self.signs = signs
        self.created: list[Document] = []

    def find(self, path: str) -> Document | None:
        return self.objects.get(path)

    def get(self, path: str) -> Any:
        return self.objects[path]

    def create(self, path: str, document: Document) -> Document:
        place = f"{path}/{document['metadata']['name']}"
        assert place not in self.objects, "409"
        self.objects[place] = {"status": {}, **document}
        self.created.append(document)
        return document

    def replace(self, path: str, document: Document) -> Document:
        assert path.endswith("/approval")
        assert document["status"]["conditions"][0]["type"] == "Approved"
        if self.signs:
            document["status"]["certificate"] = base64.b64encode(b"PEM").decode()
        return document

    def delete(self, path: str) -> bool:
        return self.objects.pop(path, None) is not None


@pytest.mark.parametrize(("days", "seconds"), [(None, None), (7, 604800)])
def test_certificate_has_the_requested_lifetime_and_its_request_is_deleted(
    days: int | None, seconds: int | None
) -> None:
    api: Any = Api()
    assert user_access.sign(api, "CSR", days, 1) == "PEM"
    (request,) = api.created
    assert request["spec"].get("expirationSeconds") == seconds
    assert request["spec"]["signerName"] == "kubernetes.io/kube-apiserver-client"
    assert api.objects == {}


@pytest.mark.parametrize("stored", [False, True])
def test_request_survives_a_connection_to_a_dead_member_of_etcd(stored):
    api = Api()

    def fail_once(path, document):
        del api.create
        if stored:
            api.create(path, document)
        raise RequestFailed("keepalive ping failed", 500)

    api.create = fail_once
    assert user_access.sign(api, "CSR", None, 1) == "PEM"
    assert api.objects == {}


def test_unsigned_request_is_an_error_and_is_deleted() -> None:
    api: Any = Api(signs=False)
    with pytest.raises(RequestFailed, match="NotSigned"):
        user_access.sign(api, "CSR", None, 0)
    assert api.objects == {}


@pytest.mark.parametrize("there", [(), ("/api/v1/namespaces/shop",), (f"{BINDINGS}/{JANE.name}",)])
def test_missing_namespace_is_created_and_an_old_binding_replaced(there: tuple[str, ...]) -> None:
    api: Any = Api(*there)
    user_access.make_binding(api, JANE)
    assert user_access.is_bound(api, JANE)
    kinds = [document["kind"] for document in api.created]
    assert kinds == (["RoleBinding"] if "/api/v1/namespaces/shop" in there else ["Namespace", "RoleBinding"])
    assert api.objects[f"{BINDINGS}/{JANE.name}"]["subjects"][0]["name"] == "jane"


def test_missing_roles_are_an_error() -> None:
    api: Any = Api("/apis/rbac.authorization.k8s.io/v1/clusterroles/view")
    user_access.check_roles(api, [JANE])
    with pytest.raises(Refusal) as refused:
        user_access.check_roles(api, [JANE, Binding("joe", "veiw"), Binding("joe", "edti", "shop")])
    assert [problem.subject for problem in refused.value.problems] == ["ClusterRole edti", "ClusterRole veiw"]
    assert {problem.code for problem in refused.value.problems} == {"MissingRole"}
