# SPDX-License-Identifier: GPL-3.0-or-later
"""A node counts as Ready only if its kubelet has reported since the last boot."""

from __future__ import annotations

import pytest

from ansible_collections.kubeadm.ha.plugins.modules import node_ready


@pytest.mark.parametrize(
    ("boot", "status", "ready"), [("new", "True", True), ("old", "True", False), ("new", "Unknown", False)]
)
def test_node_is_ready_only_after_its_last_boot(boot: str, status: str, ready: bool) -> None:
    conditions = [{"type": "Ready", "status": status}]
    node = {"metadata": {"name": "w1"}, "status": {"nodeInfo": {"bootID": boot}, "conditions": conditions}}
    assert node_ready.is_ready(node, "new") is ready


def test_node_is_not_ready_until_it_reports_the_new_container_runtime() -> None:
    info = {"bootID": "b", "containerRuntimeVersion": "cri-o://1.35.2"}
    found = {"metadata": {}, "status": {"nodeInfo": info, "conditions": [{"type": "Ready", "status": "True"}]}}
    assert [node_ready.is_ready(found, "b", wanted) for wanted in ("1.36", "1.35", "1.35.2")] == [False, True, True]
