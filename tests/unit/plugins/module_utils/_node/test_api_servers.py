# SPDX-License-Identifier: GPL-3.0-or-later
"""An API server that is not ready restarts without waiting for others."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._node import api_servers


@pytest.mark.parametrize(("own", "waits"), [(True, True), (False, False)])
def test_only_a_ready_api_server_waits_for_others(monkeypatch: pytest.MonkeyPatch, own: bool, waits: bool) -> None:
    slept: list[float] = []
    api: Any = None
    monkeypatch.setattr(api_servers.kube_api, "local_is_ready", lambda: own)
    monkeypatch.setattr(api_servers, "other_api_servers", lambda _api: {"cp2": "192.0.2.12", "cp3": "192.0.2.13"})
    monkeypatch.setattr(api_servers, "ready", lambda address: address == "192.0.2.13" or bool(slept))
    monkeypatch.setattr("time.sleep", slept.append)
    assert api_servers.restart_problems(api, 60.0) == []
    assert bool(slept) is waits
