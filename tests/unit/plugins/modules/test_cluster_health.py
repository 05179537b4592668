# SPDX-License-Identifier: GPL-3.0-or-later
"""The health of a cluster. For an external etcd, the endpoints of the API servers count."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import url
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import external as external_etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import probe as etcd_probe
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.external import Answer
from ansible_collections.kubeadm.ha.plugins.modules import cluster_health
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.manifests import pod as pod_with

URLS = ["https://10.0.0.1:2379", "https://10.0.0.2:2379"]
EXTERNAL = {"endpoints": URLS, "caFile": "/ca", "certFile": "/cert", "keyFile": "/key"}
WHOLE = Answer(version="3.4.13", cluster="9", member="1", leader="1", keys=7)
DOWN = Answer(failure=external_etcd.NO_CONNECTION, error="Connection refused")


@pytest.mark.parametrize(
    ("one", "other", "found"),
    [
        (WHOLE, WHOLE, ""),
        (WHOLE, DOWN, ""),
        (Answer(version="3.4.13", auth=True), DOWN, ""),
        (Answer(version="3.4.13", gateway=False), DOWN, ""),
        (DOWN, DOWN, "no quorum (Connection refused)"),
        (replace(WHOLE, leader="", keys=None, error="timed out"), DOWN, "no quorum (Connection refused; timed out)"),
        (replace(WHOLE, keys=None), replace(WHOLE, leader="0"), "no quorum (no answer)"),
    ],
)
def test_external_etcd_needs_a_quorum(monkeypatch: pytest.MonkeyPatch, one: Answer, other: Answer, found: str) -> None:
    def look(endpoints: list[str], *asked: Any) -> dict[str, Any]:
        assert asked[:3] == ("/ca", "/cert", "/key")
        return {"answers": {url: answer.as_dict() for url, answer in zip(endpoints, (one, other))}}

    monkeypatch.setattr(etcd_probe, "look", look)
    problems = cluster_health.external_problems(EXTERNAL)
    assert [(problem.code, problem.found) for problem in problems] == ([("EtcdQuorum", found)] if found else [])


@pytest.mark.parametrize(("ready", "lacks"), [(True, ["cluster DNS"]), (False, [])])
def test_dns_must_work_if_nodes_must_be_ready(monkeypatch: pytest.MonkeyPatch, ready: bool, lacks: list[str]) -> None:
    dns = {"pods": 2, "ready": [], "starting": {"coredns-a": "ErrImagePull"}, "crowded": ""}
    monkeypatch.setattr(cluster_health, "api_state", lambda: {"answers": True, "nodes": {}, "dns": dns})
    monkeypatch.setattr(cluster_health.kube_api, "cluster_info", lambda _server, _timeout: None)
    options = {"endpoint": "10.0.0.1:6443", "nodes": [], "members": [], "external_etcd": {}, "ready": ready}
    found, problems = cluster_health.look(options)
    assert [problem.subject for problem in problems] == lacks
    assert found["dns"] == dns


@pytest.mark.parametrize(("ready", "silent"), [(set(), [("cp3", "500 informer-sync failed")]), ({"cp3"}, [])])
def test_api_servers_of_expected_control_planes_must_be_ready(
    monkeypatch: pytest.MonkeyPatch, ready: set[str], silent: list[tuple[str, str]]
) -> None:
    asked = []

    def why_not_ready(address: str, _timeout: float) -> str:
        asked.append(url(address, 6443))
        return "" if address == "10.0.0.1" else "500 informer-sync failed"

    monkeypatch.setattr(cluster_health.api_servers, "why_not_ready", why_not_ready)
    monkeypatch.setattr(cluster_health, "ready_api_servers", lambda: ready)
    nodes = {
        "cp1": {"control_plane": True, "address": "10.0.0.1"},
        "cp2": {"control_plane": True, "address": "10.0.0.2"},
        "cp3": {"control_plane": True, "address": "fd00::3"},
        "w1": {"control_plane": False, "address": "10.0.0.11"},
    }
    found = cluster_health.silent_api_servers(nodes, ["cp1", "cp3", "w1", "unknown"])
    assert [(problem.host, problem.found) for problem in found] == silent
    assert sorted(asked) == ["https://10.0.0.1:6443", "https://[fd00::3]:6443"]


def test_missing_pod_routes_to_expected_nodes_are_a_problem(monkeypatch: pytest.MonkeyPatch) -> None:
    routes = [
        f"{name}: 10.244.{name[1]}.0/24 via 10.0.2.15: Error: Nexthop has invalid gateway." for name in ("w1", "w2")
    ]
    monkeypatch.setattr(cluster_health.pod_routes, "missing", lambda: routes)
    monkeypatch.setattr(cluster_health, "api_state", lambda: {"answers": True, "nodes": {}})
    options = {"nodes": ["w1"], "ready": False, "members": [], "external_etcd": {}, "endpoint": "127.0.0.1:1"}
    _found, problems = cluster_health.look(options)
    assert [problem.found for problem in problems if problem.subject == "pod routes"] == [f"none to {routes[0]}"]


def test_component_without_an_election_needs_no_leader(monkeypatch: pytest.MonkeyPatch) -> None:
    def manifest(path: str) -> str:
        return pod_with(f"--leader-elect={'false' if 'scheduler' in path else 'true'}")

    monkeypatch.setattr(cluster_health.components, "read_text", manifest)
    assert cluster_health.components.electing() == ["kube-controller-manager"]
