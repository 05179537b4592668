# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster's variables set labels and taints of real nodes. Those from other sources stay."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from release import RELEASE
from support import Run, api, playbook, succeed
from variant_cluster import VARIANTS

pytestmark = [pytest.mark.state(VARIANTS), pytest.mark.usefixtures("cluster")]

MERGE = "application/merge-patch+json"
CONTROL_PLANE = {"key": RELEASE.control_plane_key, "effect": "NoSchedule"}
SPARE = {"key": "example.com/spare", "value": "yes", "effect": "PreferNoSchedule"}
THEIRS = {"key": "example.com/theirs", "effect": "PreferNoSchedule"}


def node(name: str) -> dict[str, Any]:
    return api().get(f"/api/v1/nodes/{name}")


def labels(name: str) -> dict[str, str]:
    return node(name)["metadata"]["labels"]


def taints(name: str) -> list[dict[str, str]]:
    return node(name)["spec"].get("taints", [])


def changed(run: Run) -> int:
    return sum(succeed(run).changed.values())


def test_new_nodes_have_the_configured_labels_and_taints() -> None:
    assert {"node-role.kubernetes.io/worker": "", "example.com/rack": "7"}.items() <= labels("w1").items()
    assert labels("w1")["kubernetes.io/hostname"] == "w1"
    assert taints("w1") == [SPARE]
    assert taints("cp1") == [CONTROL_PLANE]
    assert taints("cp2") == []


def test_removes_old_labels_and_taints_and_keeps_those_from_other_sources(inventory: Path) -> None:
    theirs = {"metadata": {"labels": {"example.com/theirs": "1", "example.com/rack": "8"}}}
    theirs["spec"] = {"taints": [*taints("w1"), THEIRS]}
    api().request("PATCH", "/api/v1/nodes/w1", theirs, MERGE)
    try:
        # The limit only saves time.
        settings = (
            "-e",
            '{"cluster_node_labels": {"example.com/zone": "a"}, "cluster_node_taints": []}',
            "--limit",
            "w1",
        )
        checked = succeed(playbook(*settings, "--check", "--diff", inventory=inventory))
        assert checked.changed == {"w1": 1}
        for line in ("+label example.com/zone=a", "-label node-role.kubernetes.io/worker=", "-taint example.com/spare"):
            assert line in checked.output
        assert changed(playbook(*settings, inventory=inventory)) == 1
        assert "node-role.kubernetes.io/worker" not in labels("w1")
        assert labels("w1")["example.com/zone"] == "a"
        assert (labels("w1")["example.com/theirs"], labels("w1")["example.com/rack"]) == ("1", "8")
        assert taints("w1") == [THEIRS]
        assert changed(playbook(*settings, inventory=inventory)) == 0
    finally:
        gone = {"metadata": {"labels": {"example.com/theirs": None}}, "spec": {"taints": []}}
        api().request("PATCH", "/api/v1/nodes/w1", gone, MERGE)
        assert changed(playbook("--limit", "w1", inventory=inventory)) == 1
    test_new_nodes_have_the_configured_labels_and_taints()


def test_control_plane_becomes_unschedulable_and_schedulable_again(inventory: Path) -> None:
    closed = ("-e", '{"cluster_control_plane_schedulable": false}', "--limit", "cp2")
    assert changed(playbook(*closed, inventory=inventory)) == 1
    assert taints("cp2") == [CONTROL_PLANE]
    assert changed(playbook("--limit", "cp2", inventory=inventory)) == 1
    assert taints("cp2") == []
