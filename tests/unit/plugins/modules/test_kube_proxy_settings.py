# SPDX-License-Identifier: GPL-3.0-or-later
"""The change of kube-proxy is complete when all nodes run it with the new settings."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.components import SETTINGS_DIGEST
from ansible_collections.kubeadm.ha.plugins.modules import kube_proxy_settings


def node(name: str, *, ready: bool = True, system: str = "linux") -> dict[str, Any]:
    conditions = [{"type": "Ready", "status": str(ready)}]
    return {"metadata": {"name": name, "labels": {"kubernetes.io/os": system}}, "status": {"conditions": conditions}}


def pod(digest: str, *, ready: bool = True, **metadata: str) -> dict[str, Any]:
    return {
        "metadata": {"annotations": {SETTINGS_DIGEST: digest}, **metadata},
        "spec": {"nodeName": "w1"},
        "status": {"conditions": [{"type": "Ready", "status": str(ready)}]},
    }


@pytest.mark.parametrize(
    ("pods", "waits"),
    [
        ([pod("new")], False),
        ([pod("old")], True),
        ([pod("new", ready=False)], True),
        ([pod("new", deletionTimestamp="2030-01-01T00:00:00Z")], True),
        ([], True),
    ],
)
def test_each_node_needs_its_new_pod(pods: list[dict[str, Any]], waits: bool) -> None:
    nodes = [node("w1"), node("dead", ready=False), node("win", system="windows")]
    assert kube_proxy_settings.waiting(nodes, pods, "new") == (["w1"] if waits else [])


def test_pods_restart_once_for_the_configuration_from_before_a_change_of_the_mode() -> None:
    def digest(present: str, annotation: str) -> str:
        found = {"metadata": {"annotations": {SETTINGS_DIGEST: annotation}}, "data": {"config.conf": present}}
        return kube_proxy_settings.digest_of("wanted", found)

    first = digest("other", "")
    second = digest("other", first)
    assert first != second == digest("wanted", second)
