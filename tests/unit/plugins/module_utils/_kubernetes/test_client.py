# SPDX-License-Identifier: GPL-3.0-or-later
"""Requests to the Kubernetes API, with a simulated API server."""

from __future__ import annotations

import contextlib
import itertools
import socket
import threading
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import NoAnswer, RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import cluster
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import https_server
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.certificates import Identity

CLUSTER_INFO = "/api/v1/namespaces/kube-public/configmaps/cluster-info"
Serve = Callable[[Any], https_server.Server]


def status(code: int, reason: str) -> https_server.Answer:
    """The answer of an API server to a failed request."""
    return code, {"kind": "Status", "apiVersion": "v1", "status": "Failure", "message": reason, "code": code}


def published(ca: Identity, server: str = "https://192.0.2.10:6443") -> dict[str, Any]:
    """The ConfigMap cluster-info of kubeadm."""
    text = kubeconfig.render(cluster="", user="", config=kubeconfig.Kubeconfig(server, ca.pem))
    return {"kind": "ConfigMap", "data": {"kubeconfig": text, "jws-kubeconfig-abcdef": "eyJ..x"}}


@pytest.fixture
def serve(ca: Identity, tmp_path: Path) -> Iterator[Serve]:
    """Start a server that always returns this answer."""
    with contextlib.ExitStack() as stack:
        yield lambda answer: stack.enter_context(https_server.serve(lambda _request: answer, ca, tmp_path))


def test_cluster_info_has_the_server_and_the_ca(serve: Serve, ca: Identity) -> None:
    server = serve((200, published(ca)))
    found = kube_api.cluster_info(server.url, 5)
    assert found
    assert (found.server, found.ca) == ("https://192.0.2.10:6443", ca.pem)
    assert server.paths == [CLUSTER_INFO]


@pytest.mark.parametrize("code", [401, 403, 404])
def test_missing_cluster_info_is_no_error(serve: Serve, code: int) -> None:
    assert kube_api.cluster_info(serve(status(code, "no")).url, 5) is None


@pytest.mark.parametrize(
    "answer",
    [
        {"data": {}},
        {},
        {"data": None},
        {"data": []},
        {"data": {"kubeconfig": 1}},
        {"data": {"kubeconfig": "server: x\nclient-key-data: %"}},
    ],
)
def test_unreadable_cluster_info_is_no_error(serve: Serve, answer: dict[str, Any]) -> None:
    assert kube_api.cluster_info(serve((200, answer)).url, 5) is None


@pytest.mark.parametrize(
    ("code", "reason"),
    [(500, "etcdserver: request timed out"), (503, "apiserver not ready"), (504, "request did not complete in time")],
)
def test_error_of_the_api_server_is_no_error_for_cluster_info(serve: Serve, code: int, reason: str) -> None:
    """An API server whose etcd has no quorum belongs to a cluster, too. No new cluster may replace it."""
    assert kube_api.cluster_info(serve(status(code, reason)).url, 5) is None


def test_server_that_does_not_answer_is_an_error() -> None:
    with pytest.raises(RequestFailed):
        kube_api.cluster_info(https_server.unused_url(), 1)


@pytest.fixture
def api(ca: Identity, tmp_path: Path) -> Iterator[tuple[kube_api.KubeApi, https_server.Server]]:
    """An API server that has only the object /known, and requires client certificates."""

    def answer(request: https_server.Request) -> https_server.Answer:
        return (200, {"method": request.method}) if request.path == "/known" else status(404, "not found")

    with https_server.serve(answer, ca, tmp_path, client_certificate=True) as running:
        admin = ca.issue("kubernetes-admin")
        config = kubeconfig.Kubeconfig(running.url, ca.pem, admin.pem, admin.key_pem)
        yield kube_api.KubeApi(config, 5), running


ApiAndServer = tuple[kube_api.KubeApi, https_server.Server]


def test_requests_use_the_client_certificate_of_the_kubeconfig(api: ApiAndServer) -> None:
    assert api[0].get("/known") == {"method": "GET"}
    assert api[0].create("/known", {"a": 1}) == {"method": "POST"}
    assert api[0].replace("/known", {"b": 2}) == {"method": "PUT"}
    assert [request.body for request in api[1].requests] == [None, {"a": 1}, {"b": 2}]


def test_find_returns_none_for_a_missing_object(api: ApiAndServer) -> None:
    assert api[0].find("/known")
    assert api[0].find("/unknown") is None
    with pytest.raises(RequestFailed, match="not found"):
        api[0].get("/unknown")


def test_delete_returns_whether_the_object_existed(api: ApiAndServer) -> None:
    assert api[0].delete("/known")
    assert not api[0].delete("/unknown")


@pytest.fixture
def hanging_api(ca: Identity, tmp_path: Path) -> Iterator[ApiAndServer]:
    """An API server that does not answer the first request."""
    over, taken = threading.Event(), itertools.count()

    def answer(_request: https_server.Request) -> https_server.Answer:
        if next(taken) == 0:
            over.wait(60)
        return 200, {"answered": True}

    with https_server.serve(answer, ca, tmp_path) as running:
        admin = ca.issue("kubernetes-admin")
        yield kube_api.KubeApi(kubeconfig.Kubeconfig(running.url, ca.pem, admin.pem, admin.key_pem), 3), running
        over.set()


def test_read_without_an_answer_is_repeated(hanging_api: ApiAndServer) -> None:
    api, server = hanging_api
    assert api.find("/known") == {"answered": True}
    assert server.paths.count("/known") > 1


def test_kubelet_with_one_late_answer_is_reachable(hanging_api):
    assert cluster._ask_kubelet(hanging_api[0], "w1") == ""


def test_read_with_a_slow_handshake_is_repeated(ca: Identity) -> None:
    admin = ca.issue("kubernetes-admin")
    with socket.create_server(("127.0.0.1", 0)) as silent:
        server = f"https://127.0.0.1:{silent.getsockname()[1]}"
        with pytest.raises(NoAnswer):
            kube_api.KubeApi(kubeconfig.Kubeconfig(server, ca.pem, admin.pem, admin.key_pem), 0.5).get("/known")
        silent.setblocking(False)
        for _attempt in range(2):
            silent.accept()[0].close()


def test_read_with_an_internal_error_is_repeated(ca: Identity, tmp_path: Path) -> None:
    answers = [status(500, "error reading from server: connection reset by peer"), (200, {"answered": True})]
    admin = ca.issue("kubernetes-admin")
    with https_server.serve(lambda _request: answers.pop(0), ca, tmp_path) as server:
        api = kube_api.KubeApi(kubeconfig.Kubeconfig(server.url, ca.pem, admin.pem, admin.key_pem), 5)
        assert api.get("/known") == {"answered": True}


def test_read_is_repeated_if_the_load_balancer_ends_the_connection_and_a_write_is_not(ca, tmp_path):
    taken = itertools.count()

    def answer(_request):
        if next(taken) % 2 == 0:
            raise ConnectionAbortedError
        return 200, {"answered": True}

    admin = ca.issue("kubernetes-admin")
    with https_server.serve(answer, ca, tmp_path) as server:
        api = kube_api.KubeApi(kubeconfig.Kubeconfig(server.url, ca.pem, admin.pem, admin.key_pem), 5)
        assert api.get("/known") == {"answered": True}
        with pytest.raises(RequestFailed):
            api.create("/known", {})
    assert [one.method for one in server.requests] == ["GET", "GET", "POST"]


def test_read_is_repeated_if_the_load_balancer_ends_the_handshake(ca, tmp_path):
    admin, taken = ca.issue("kubernetes-admin"), itertools.count()
    with https_server.serve(lambda _request: (200, {"up": True}), ca, tmp_path, cuts=lambda: next(taken) < 2) as server:
        api = kube_api.KubeApi(kubeconfig.Kubeconfig(server.url, ca.pem, admin.pem, admin.key_pem), 5)
        assert api.get("/known") == {"up": True}


def test_write_without_an_answer_is_not_repeated(hanging_api: ApiAndServer) -> None:
    api, server = hanging_api
    with pytest.raises(NoAnswer):
        api.create("/known", {})
    assert server.paths == ["/known"]


@pytest.mark.parametrize("call", ["find", "delete"])
def test_missing_permission_does_not_count_as_a_missing_object(serve: Serve, ca: Identity, call: str) -> None:
    admin = ca.issue("kubernetes-admin")
    config = kubeconfig.Kubeconfig(serve(status(403, "no")).url, ca.pem, admin.pem, admin.key_pem)
    with pytest.raises(RequestFailed) as failed:
        getattr(kube_api.KubeApi(config, 5), call)("/known")
    assert failed.value.status == 403


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A host whose files of kubeadm are in a folder of the test."""
    for name in ("ADMIN_CONF", "CONTROLLER_MANAGER_CONF", "CLUSTER_CA", "KUBELET_CERTIFICATE"):
        monkeypatch.setattr(constants, name, str(tmp_path / Path(getattr(constants, name)).name))
    return tmp_path


def write_kubeconfig(path: Path, server: str, ca: Identity) -> None:
    admin = ca.issue("kubernetes-admin")
    config = kubeconfig.Kubeconfig(server, ca.pem, admin.pem, admin.key_pem)
    path.write_text(kubeconfig.render(cluster="kubernetes", user="admin", config=config), encoding="ascii")


def test_administrator_uses_the_api_server_of_the_host(host: Path, ca: Identity) -> None:
    write_kubeconfig(host / "admin.conf", "https://lb.example.com:6443", ca)
    write_kubeconfig(host / "controller-manager.conf", "https://192.0.2.11:6443", ca)
    assert kube_api.local_admin().server == "https://192.0.2.11:6443"


def test_administrator_uses_the_endpoint_without_a_local_api_server(host: Path, ca: Identity) -> None:
    write_kubeconfig(host / "admin.conf", "https://lb.example.com:6443", ca)
    assert kube_api.local_admin().server == "https://lb.example.com:6443"


@pytest.mark.parametrize("content", [None, "", "server: https://x\n", "server: https://x:y\n"])
def test_unusable_kubeconfig_is_an_error_with_its_name(host: Path, content: str | None) -> None:
    if content is not None:
        (host / "admin.conf").write_text(content, encoding="ascii")
    with pytest.raises(RequestFailed, match=r"admin\.conf"):
        kube_api.local_admin()


def test_requests_can_use_the_certificate_of_the_kubelet(host: Path, ca: Identity) -> None:
    kubelet = ca.issue("system:node:w1")
    (host / "ca.crt").write_text(ca.pem, encoding="ascii")
    (host / "kubelet-client-current.pem").write_text(kubelet.pem + kubelet.key_pem, encoding="ascii")
    with https_server.serve(lambda _request: (200, {"a": 1}), ca, host, client_certificate=True) as running:
        assert kube_api.kubelet_api(running.url.removeprefix("https://")).find("/api/v1/nodes/w1") == {"a": 1}


@pytest.mark.parametrize("name", ["ca.crt", "kubelet-client-current.pem"])
def test_missing_certificate_of_the_kubelet_is_an_error_with_its_name(host: Path, ca: Identity, name: str) -> None:
    kubelet = ca.issue("system:node:w1")
    (host / "ca.crt").write_text(ca.pem, encoding="ascii")
    (host / "kubelet-client-current.pem").write_text(kubelet.pem + kubelet.key_pem, encoding="ascii")
    (host / name).unlink()
    with pytest.raises(RequestFailed, match=name.replace(".", r"\.")):
        kube_api.kubelet_api("192.0.2.10:6443")


def test_lists_are_read_in_pages():
    pages = {
        "/pods?a=b&limit=250": {"items": [1], "metadata": {"continue": "x="}},
        "/pods?a=b&limit=250&continue=x%3D": {"items": [2], "metadata": {}},
    }
    api = object.__new__(kube_api.KubeApi)
    api.get = pages.get
    assert ([*api.each("/pods?a=b")], [*api.each("/unknown")]) == ([1, 2], [])


LOST_ETCD = (
    'pods "coredns-674b8bbfcf-" is forbidden: rpc error: code = Unavailable desc = error reading from server: '
    "read tcp 192.0.2.11:33402->192.0.2.41:2379: read: connection reset by peer"
)


@pytest.mark.parametrize(
    ("query", "errors", "requests", "result"),
    [
        ("?dryRun=All", [(403, LOST_ETCD), (500, LOST_ETCD)], 3, 201),
        ("?force=true&dryRun=All", [(403, LOST_ETCD)] * 9, 5, 403),
        ("?dryRun=All", [(403, "exceeded quota")], 1, 403),
        ("", [(500, LOST_ETCD)], 1, 500),
    ],
)
def test_dry_run_is_repeated_after_a_reset_by_etcd_but_no_write(ca, tmp_path, query, errors, requests, result):
    answers = iter([*itertools.starmap(status, errors), (201, {"code": 201})])
    with https_server.serve(lambda _request: next(answers), ca, tmp_path) as server:
        admin = ca.issue("kubernetes-admin")
        client = kube_api.KubeApi(kubeconfig.Kubeconfig(server.url, ca.pem, admin.pem, admin.key_pem), 5)
        try:
            found = client.request("POST", f"/pods{query}", {"kind": "Pod"})["code"]
        except RequestFailed as error:
            found = error.status
    assert (found, [one.body for one in server.requests]) == (result, [{"kind": "Pod"}] * requests)


@pytest.mark.parametrize(
    ("path", "refusals", "requests"),
    [("/api/v1/pods", 2, 3), ("/api/v1/pods", 9, 5), ("/api/v1/namespaces/a/pods/b/eviction?dryRun=All", 2, 1)],
)
def test_busy_server_is_asked_again_but_a_budget_is_not(
    ca: Identity, tmp_path: Path, path: str, refusals: int, requests: int
) -> None:
    answers = iter([status(429, "storage is (re)initializing")] * refusals + [(200, {})])
    admin = ca.issue("kubernetes-admin")
    with https_server.serve(lambda _request: next(answers), ca, tmp_path) as server:
        client = kube_api.KubeApi(kubeconfig.Kubeconfig(server.url, ca.pem, admin.pem, admin.key_pem), 2)
        with contextlib.nullcontext() if requests > refusals else pytest.raises(RequestFailed, match="429"):
            client.create(path, {})
    assert len(server.requests) == requests
