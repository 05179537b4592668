# SPDX-License-Identifier: GPL-3.0-or-later
"""An API server waits for the others before it restarts, unless that is of no use."""

from __future__ import annotations

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._node import api_servers


@pytest.mark.parametrize(
    ("own", "ready_nodes", "answering", "waits"),
    [
        pytest.param(True, {"cp2", "cp3"}, {"cp3"}, True, id="another one restarts"),
        pytest.param(False, {"cp2", "cp3"}, {"cp3"}, False, id="its own is not ready"),
        pytest.param(True, {"cp3"}, {"cp3"}, False, id="another host is dead"),
        pytest.param(True, set(), set(), True, id="all other hosts have just booted"),
    ],
)
def test_only_a_ready_api_server_waits_for_others(monkeypatch, own, ready_nodes, answering, waits):
    slept = []
    nodes = {name: {"address": name, "ready": name in ready_nodes} for name in ("cp2", "cp3")}
    monkeypatch.setattr(api_servers.kube_api, "local_is_ready", lambda: own)
    monkeypatch.setattr(api_servers, "_other_control_planes", lambda _api: nodes)
    monkeypatch.setattr(api_servers, "ready", lambda address: address in answering or bool(slept))
    monkeypatch.setattr("time.sleep", slept.append)
    assert api_servers.restart_problems(None, 60.0) == []
    assert bool(slept) is waits
