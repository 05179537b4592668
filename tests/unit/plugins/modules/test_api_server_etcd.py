# SPDX-License-Identifier: GPL-3.0-or-later
"""The API server of a host gets new endpoints of etcd. Another API server must be ready during its restart."""

from __future__ import annotations

import subprocess
import sys
import time
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import endpoints as etcd_endpoints
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import external as external_etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import probe as etcd_probe
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.external import Answer
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import kubeconfig
from ansible_collections.kubeadm.ha.plugins.module_utils._node import api_servers, own_node
from ansible_collections.kubeadm.ha.plugins.modules import api_server_etcd
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers import certificates, https_server
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.manifests import pod as pod_with

URLS = [f"https://10.0.0.{number}:2379" for number in (1, 2, 3)]
MEMBERS = tuple((str(number), f"e{number}", (url,)) for number, url in enumerate(URLS, 1))
WHOLE = Answer(version="3.4.13", cluster="9", member="1", leader="1", members=MEMBERS, keys=7)
MANIFEST = """\
spec:
  containers:
  - command:
    - kube-apiserver
    - --etcd-cafile=/ca.crt
    - --etcd-certfile=/client.crt
    - --etcd-keyfile=/client.key
    - --etcd-servers={}
    - --written-by=hand
"""
CONFIGURATION = """\
etcd:
  external:
    caFile: /ca.crt
    endpoints:
    - {}
    keyFile: /client.key
kind: ClusterConfiguration
"""


@dataclass
class Host:
    """One of several control planes.

    Attributes:
        manifest: the path of the API server's manifest.
        recorded: the ClusterConfiguration in the cluster.
        answers: the answers of unhealthy endpoints.
        own: whether the host's API server is ready.
        ready: the addresses of other ready API servers.
        starts: whether the kubelet starts the changed manifest.
        asked: the checked endpoints.
        locked: for each restart, whether the run held the lock in etcd.
    """

    manifest: Path
    recorded: str
    answers: dict[str, Answer] = field(default_factory=dict)
    own: bool = True
    ready: set[str] = field(default_factory=lambda: {"10.0.0.22", "10.0.0.23"})
    starts: bool = True
    asked: list[str] = field(default_factory=list)
    locked: list[bool] = field(default_factory=list)
    replaced: list[dict[str, Any]] = field(default_factory=list)
    holds_lock: bool = False

    def get(self, path: str) -> dict[str, Any]:
        if path == constants.KUBEADM_CONFIG:
            return {"metadata": {"resourceVersion": "5"}, "data": {"ClusterConfiguration": self.recorded, "x": "y"}}
        assert path == api_servers.NODES
        return {"items": [node(f"cp{number}", f"10.0.0.2{number}") for number in (1, 2, 3)] + [node("w1", "w", {})]}

    def replace(self, path: str, document: dict[str, Any]) -> None:
        assert path == constants.KUBEADM_CONFIG
        self.replaced.append(document)
        self.recorded = document["data"]["ClusterConfiguration"]

    def look(self, endpoints: list[str], *files: Any) -> dict[str, Any]:
        assert files == ("/ca.crt", "/client.crt", "/client.key", "/registry", 5.0)
        self.asked += endpoints
        return {"answers": {url: self.answers.get(url, WHOLE).as_dict() for url in endpoints}}

    def ask(self, method: str, body: dict[str, Any]) -> dict[str, Any]:
        """The gateway of etcd, which has the lock as its only key."""
        if method == "/lease/grant":
            return {"ID": "1", "TTL": body["TTL"]}
        self.holds_lock = method != "/kv/lease/revoke"
        return {"succeeded": True}

    def running(self) -> list[list[str]]:
        self.locked.append(self.holds_lock)
        return [etcd_endpoints.of_manifest(self.manifest.read_text()) if self.starts else ["https://old:2379"]]


def node(name: str, address: str, labels: dict[str, str] | None = None) -> dict[str, Any]:
    labels = {"node-role.kubernetes.io/control-plane": ""} if labels is None else labels
    status = {"addresses": [{"type": "InternalIP", "address": address}]}
    return {"metadata": {"name": name, "labels": labels}, "status": status}


@pytest.fixture
def cp1(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Host:
    manifest = tmp_path / "kube-apiserver.yaml"
    manifest.write_text(MANIFEST.format(URLS[0]))
    manifest.chmod(0o600)
    host = Host(manifest, CONFIGURATION.format(URLS[0]))
    monkeypatch.setattr(api_server_etcd, "MANIFEST", str(manifest))
    monkeypatch.setattr(api_servers, "answering_api", lambda: host)
    monkeypatch.setattr(api_servers.kube_api, "local_is_ready", lambda: host.own)
    monkeypatch.setattr(api_servers, "ready", host.ready.__contains__)
    monkeypatch.setattr(api_server_etcd, "running_with", host.running)
    monkeypatch.setattr(api_servers, "etcd_of", lambda _flags: host)
    monkeypatch.setattr("time.sleep", lambda _seconds: None)
    monkeypatch.setattr(etcd_probe, "look", host.look)
    monkeypatch.setattr(own_node, "identity", lambda: "cp1")
    return host


def follow(endpoints: list[str], check_mode: bool = False) -> dict[str, Any]:
    return api_server_etcd.follow(endpoints, 0.0, check_mode)


def test_manifest_and_recorded_configuration_get_the_endpoints(cp1: Host) -> None:
    result = follow(URLS)
    assert cp1.locked == [True]
    assert not cp1.holds_lock
    assert result["changed"]
    assert result["endpoints"] == URLS[:1]
    assert [change["before_header"].rpartition("/")[2] for change in result["diff"]] == [
        "kubeadm-config, ClusterConfiguration",
        "kube-apiserver.yaml",
    ]
    assert cp1.manifest.read_text() == MANIFEST.format(",".join(URLS))
    assert cp1.manifest.stat().st_mode & 0o777 == 0o600
    assert cp1.recorded == CONFIGURATION.format("\n    - ".join(URLS))
    # The API server rejects the write if others have changed the object. Other keys are kept.
    assert cp1.replaced[0]["metadata"] == {"resourceVersion": "5"}
    assert cp1.replaced[0]["data"]["x"] == "y"


def test_second_run_changes_nothing(cp1: Host) -> None:
    follow(URLS)
    cp1.asked.clear()
    assert follow(URLS[::-1]) == {"changed": False, "endpoints": URLS, "diff": []}
    assert cp1.asked == []


def test_check_mode_shows_the_changes(cp1: Host) -> None:
    cp1.answers[URLS[2]] = Answer(failure=external_etcd.NO_CONNECTION, error="not started yet")
    checked = follow(URLS, check_mode=True)
    assert cp1.manifest.read_text() == MANIFEST.format(URLS[0])
    assert cp1.replaced == []
    cp1.answers.clear()
    assert follow(URLS) == checked


def test_next_run_finishes_a_killed_one(cp1: Host) -> None:
    cp1.recorded = CONFIGURATION.format("\n    - ".join(URLS))
    assert len(follow(URLS)["diff"]) == 1
    assert cp1.replaced == []
    assert cp1.manifest.read_text() == MANIFEST.format(",".join(URLS))


def test_wrong_recorded_configuration_causes_no_restart(cp1: Host) -> None:
    cp1.manifest.write_text(MANIFEST.format(",".join(URLS)))
    cp1.ready.clear()
    cp1.starts = False
    assert len(follow(URLS)["diff"]) == 1
    assert cp1.recorded == CONFIGURATION.format("\n    - ".join(URLS))


@pytest.mark.parametrize(
    ("answers", "ready", "code"),
    [
        ({}, set(), "NoAPIServer"),
        ({URLS[2]: replace(WHOLE, cluster="8")}, {"10.0.0.22"}, "EtcdClusterMismatch"),
        ({url: replace(WHOLE, leader="", keys=None) for url in URLS}, {"10.0.0.22"}, "EtcdQuorum"),
    ],
)
def test_errors_are_found_before_any_change(
    cp1: Host, monkeypatch: pytest.MonkeyPatch, answers: dict[str, Answer], ready: set[str], code: str
) -> None:
    cp1.answers, cp1.ready = answers, ready
    monkeypatch.setattr(api_servers, "ready", ready.__contains__)
    times = iter(range(0, 10000, 61))
    monkeypatch.setattr("time.monotonic", lambda: next(times))
    with pytest.raises(Refusal, match=code):
        follow(URLS)
    assert cp1.manifest.read_text() == MANIFEST.format(URLS[0])
    assert cp1.replaced == []


def test_api_server_that_is_not_ready_can_restart(cp1: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        api_servers,
        "restart_problems",
        lambda _api, _patience: etcd_endpoints.restart_problems("cp1", own=False, others=2, ready=0),
    )
    assert follow(URLS)["changed"]


def test_api_server_that_does_not_start_again_is_an_error(cp1: Host) -> None:
    cp1.starts = False
    with pytest.raises(Refusal, match="cp1: API server: found not running with the new endpoints"):
        follow(URLS)
    assert cp1.manifest.read_text() == MANIFEST.format(URLS[0])
    assert all(cp1.locked)


def test_host_without_an_api_server_is_an_error(cp1: Host) -> None:
    cp1.manifest.unlink()
    with pytest.raises(Refusal, match="found no file, expected the manifest of kube-apiserver"):
        follow(URLS)


@pytest.mark.parametrize("place", ["manifest", "configuration"])
def test_unknown_format_is_an_error_and_is_not_changed(cp1: Host, place: str) -> None:
    if place == "manifest":
        cp1.manifest.write_text(pod_with("--secure-port=6443"))
    else:
        cp1.recorded = "etcd:\n  local:\n    dataDir: /var/lib/etcd\n"
    with pytest.raises(Refusal, match=r"ChangedByHand\]\. Change the endpoints by hand to https://10"):
        follow(URLS)
    assert cp1.replaced == []


def test_endpoint_is_used_if_the_local_api_server_does_not_answer(monkeypatch: pytest.MonkeyPatch) -> None:
    class Silent:
        def get(self, path: str) -> None:
            raise RequestFailed("no answer")

    monkeypatch.setattr(api_servers.kube_api, "local_admin", Silent)
    monkeypatch.setattr(api_servers.kube_api, "KubeApi", lambda config: ("by the endpoint", config))
    monkeypatch.setattr(api_servers.kubeconfig, "read", lambda path: path)
    assert api_servers.answering_api() == ("by the endpoint", "/etc/kubernetes/admin.conf")


@pytest.mark.parametrize(("status", "is_ready"), [(200, True), (500, False)])
def test_readiness_of_other_api_servers_is_checked(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, ca: certificates.Identity, status: int, is_ready: bool
) -> None:
    admin = ca.issue("kubernetes-admin")
    known = kubeconfig.Kubeconfig("https://lb:6443", ca.pem, admin.pem, admin.key_pem)
    monkeypatch.setattr(api_servers.kubeconfig, "read", lambda _path: known)
    answer = (status, "ok")
    with https_server.serve(lambda _request: answer, ca, tmp_path, client_certificate=True) as server:
        monkeypatch.setattr(api_servers, "PORT", int(server.url.rpartition(":")[2]))
        assert api_servers.ready("127.0.0.1") == is_ready
        # The name does not have to be in the certificate.
        assert api_servers.ready("localhost") == is_ready
        assert set(server.paths) == {"/readyz"}
    assert not api_servers.ready("127.0.0.1")


def test_current_endpoints_are_read_from_the_process() -> None:
    argv = ["kube-apiserver", "-c", "import time; time.sleep(60)", f"--etcd-servers={','.join(URLS)}", "--other=1"]
    with subprocess.Popen(argv, executable=sys.executable) as process:
        try:
            deadline = time.monotonic() + 30
            while URLS not in (found := api_server_etcd.running_with()):
                assert time.monotonic() < deadline, found
        finally:
            process.kill()
    assert URLS not in api_server_etcd.running_with()
