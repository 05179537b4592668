# SPDX-License-Identifier: GPL-3.0-or-later
"""Credentials for joins are created completely or not at all, renewed while they are needed, and deleted."""

from __future__ import annotations

import base64
import datetime
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import command
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import join_tokens
from ansible_collections.kubeadm.ha.plugins.modules import join_credentials
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.certificates import Identity

UTC = datetime.timezone.utc
SECRETS = join_tokens.SECRETS


class Api:
    """An API server that stores Secrets. It includes the upload of certificates by kubeadm."""

    def __init__(self) -> None:
        self.objects: dict[str, Any] = {constants.KUBEADM_CONFIG: {"data": {"ClusterConfiguration": "kind: x"}}}
        self.uploads: list[str] = []
        self.refuses: set[str] = set()

    def find(self, path: str) -> Any:
        return self.objects.get(path)

    def get(self, path: str) -> Any:
        return self.objects[path]

    def create(self, path: str, document: dict[str, Any]) -> None:
        if "create" in self.refuses:
            raise RequestFailed("etcdserver: request timed out", 500)
        self.objects[f"{path}/{document['metadata']['name']}"] = document

    def replace(self, path: str, document: dict[str, Any]) -> None:
        assert path in self.objects
        self.objects[path] = document

    def delete(self, path: str) -> bool:
        return self.objects.pop(path, None) is not None

    def upload(self, _kubeadm: object, configuration: str, key: str) -> None:
        assert configuration == "kind: x"
        self.uploads.append(key)
        name = f"bootstrap-token-owner{len(self.uploads)}"
        self.objects[f"{SECRETS}/{name}"] = expiring(minutes=120)
        metadata = {"name": "kubeadm-certs", "ownerReferences": [{"name": name}]}
        self.objects[join_tokens.UPLOADED] = {"metadata": metadata}

    @property
    def secrets(self) -> set[str]:
        return {path.rpartition("/")[2] for path in self.objects if path.startswith(SECRETS)}


def expiring(minutes: float) -> dict[str, Any]:
    end = (datetime.datetime.now(UTC) + datetime.timedelta(minutes=minutes)).strftime(join_tokens.TIME)
    return {"metadata": {"name": "x"}, "data": {"expiration": base64.b64encode(end.encode()).decode()}}


@pytest.fixture
def api(monkeypatch: pytest.MonkeyPatch, ca: Identity, tmp_path: Path) -> Api:
    api = Api()
    monkeypatch.setattr(command, "LOCK", str(tmp_path / "lock"))
    monkeypatch.setattr(kube_api, "local_admin", lambda: api)
    monkeypatch.setattr(join_credentials, "Kubeadm", lambda _module, _lock=None: None)
    monkeypatch.setattr(join_credentials, "upload_certificates", api.upload)
    monkeypatch.setattr(join_credentials, "read_text", lambda _path: ca.pem)
    monkeypatch.setattr(join_credentials.etcd, "has_client_certificate", lambda: False)
    return api


def module(check_mode: bool = False, **changes: Any) -> Any:
    params = {
        "control_plane": True,
        "upload_certificates": True,
        "token": None,
        "certificate_key": None,
        "lifetime_minutes": 30,
        **changes,
    }
    return SimpleNamespace(check_mode=check_mode, params=params)


def test_workers_need_no_uploaded_certificates(api: Api) -> None:
    created = join_credentials.make(module(control_plane=False))
    assert api.secrets == {f"bootstrap-token-{created['token_id']}"}
    assert "certificate_key" not in created


def test_copied_certificates_need_no_upload(api: Api) -> None:
    created = join_credentials.make(module(upload_certificates=False))
    assert api.uploads == []
    assert "certificate_key" not in created
    assert {"etcd_endpoints", "cluster_configuration"} <= set(created)


def test_certificates_are_uploaded_with_the_returned_key(api: Api) -> None:
    assert join_credentials.make(module())["certificate_key"] == api.uploads[0]


def test_upload_gives_api_servers_access_to_kubelets(api: Api) -> None:
    path = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/kubeadm:apiserver-kubelet-client"
    assert join_credentials.preview()
    assert path not in api.objects
    assert join_credentials.make(module())["diff"]
    assert path in api.objects
    api.objects[path] = kept = {"subjects": "somebody's own"}
    assert join_credentials.make(module())["diff"] == join_credentials.preview() == []
    assert api.objects[path] is kept


def test_failed_run_leaves_no_credentials(api: Api) -> None:
    api.refuses.add("create")
    with pytest.raises(RequestFailed, match="timed out"):
        join_credentials.make(module())
    assert api.secrets == set()


def test_deleted_credentials_leave_nothing(api: Api) -> None:
    created = join_credentials.make(module())
    assert join_credentials.take_back(api, created["token_id"], check_mode=True)  # type: ignore[arg-type]
    assert join_credentials.take_back(api, created["token_id"])  # type: ignore[arg-type]
    assert api.secrets == set()
    assert not join_credentials.take_back(api, created["token_id"])  # type: ignore[arg-type]


@pytest.fixture
def created(api: Api) -> dict[str, Any]:
    return join_credentials.make(module())


def keep(created: dict[str, Any], check_mode: bool = False) -> bool:
    options = {"token": created["token"], "certificate_key": created["certificate_key"]}
    return bool(join_credentials.keep(module(check_mode, **options))["changed"])


def path_of(created: dict[str, Any]) -> str:
    return f"{SECRETS}/bootstrap-token-{created['token_id']}"


def test_valid_credentials_do_not_change(api: Api, created: dict[str, Any]) -> None:
    before = dict(api.objects)
    assert not keep(created)
    assert api.objects == before


@pytest.mark.parametrize("secret", [None, expiring(minutes=5), expiring(minutes=-1)], ids=["gone", "soon", "over"])
def test_token_that_expires_soon_is_renewed(api: Api, created: dict[str, Any], secret: Any) -> None:
    api.objects[path_of(created)] = secret
    if secret is None:
        del api.objects[path_of(created)]
    assert keep(created, check_mode=True)
    assert api.objects.get(path_of(created)) == secret
    assert keep(created)
    assert base64.b64decode(api.objects[path_of(created)]["data"]["token-secret"]).decode() in created["token"]
    assert not keep(created)


def test_missing_certificates_are_uploaded_again_with_the_same_key(api: Api, created: dict[str, Any]) -> None:
    del api.objects[join_tokens.UPLOADED]
    assert keep(created)
    assert api.uploads == [created["certificate_key"]] * 2
    assert not keep(created)


@pytest.mark.parametrize("owner", [None, expiring(minutes=5)], ids=["gone", "soon"])
def test_certificates_that_expire_soon_are_uploaded_again(api: Api, created: dict[str, Any], owner: Any) -> None:
    path = f"{SECRETS}/bootstrap-token-owner1"
    api.objects[path] = owner
    if owner is None:
        del api.objects[path]
    assert keep(created)
    assert path not in api.objects
    assert "bootstrap-token-owner2" in api.secrets


def test_renewal_begins_before_the_credentials_expire(api: Api) -> None:
    for minutes in (1, 5, 30, 600):
        created = join_credentials.make(module(control_plane=False, lifetime_minutes=minutes))
        end = datetime.datetime.fromisoformat(created["expires"])
        renew = datetime.datetime.strptime(created["renew_after"], join_tokens.TIME).replace(tzinfo=UTC)
        assert datetime.datetime.now(UTC) < renew < end


def test_earlier_run_does_not_delete_the_upload_of_a_later_one(api: Api) -> None:
    first = join_credentials.make(module())
    second = join_credentials.make(module())
    assert api.uploads == [first["certificate_key"], second["certificate_key"]]
    assert join_tokens.uploaded_for(api.objects[join_tokens.UPLOADED]) == second["token_id"]
    assert join_credentials.take_back(api, first["token_id"])  # type: ignore[arg-type]
    assert api.secrets == {f"bootstrap-token-{second['token_id']}", "bootstrap-token-owner2", "kubeadm-certs"}
    assert join_credentials.take_back(api, second["token_id"])  # type: ignore[arg-type]
    assert api.secrets == set()


def test_two_runs_that_upload_at_once_leave_nothing(api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
    def slow_upload(*arguments: Any) -> None:
        time.sleep(0.2)
        api.upload(*arguments)

    monkeypatch.setattr(join_credentials, "upload_certificates", slow_upload)
    with ThreadPoolExecutor(2) as pool:
        runs = list(pool.map(join_credentials.make, (module(), module())))
    for created in runs:
        join_credentials.take_back(api, created["token_id"])  # type: ignore[arg-type]  # a stand-in for KubeApi
    assert api.secrets == set()


def test_certificates_that_another_run_has_replaced_are_uploaded_again(api: Api, created: dict[str, Any]) -> None:
    join_credentials.make(module())
    assert keep(created)
    assert api.uploads[-1] == created["certificate_key"]
    assert not keep(created)
