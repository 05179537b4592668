# SPDX-License-Identifier: GPL-3.0-or-later
"""Cilium maps host ports only in place of kube-proxy, or with portmap."""

from __future__ import annotations

from unittest.mock import Mock

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import network

PORTMAP = {"type": "portmap", "capabilities": {"portMappings": True}}


@pytest.mark.parametrize(
    ("replaces", "more", "unmapped"), [("false", [], ["shop/web"]), ("true", [], []), ("false", [PORTMAP], [])]
)
def test_host_port_with_cilium(monkeypatch, replaces, more, unmapped):
    def pod(name, port):
        metadata = {"namespace": "shop", "name": name, "labels": {"k8s-app": name}}
        return {"metadata": metadata, "spec": {"containers": [{"ports": [port]}]}, "status": {"phase": "Running"}}

    answer = {"items": [pod("web", {"hostPort": 80}), pod("cilium", {})], "data": {"kube-proxy-replacement": replaces}}
    monkeypatch.setattr(network, "plugins", lambda *_: [{"type": "cilium-cni"}, *more])
    monkeypatch.setattr(network.own_node, "identity", lambda: "w1")
    monkeypatch.setattr(network.probes, "as_kubelet", lambda _timeout: Mock(get=lambda _path: answer))
    assert network.unmapped_pods(1) == unmapped
