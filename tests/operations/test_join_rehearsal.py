# SPDX-License-Identifier: GPL-3.0-or-later
"""No host joins while the rehearsal of one of them fails."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from support import api, extended, host, node_is_ready, playbook, rewritten, succeed

pytestmark = pytest.mark.state("stacked")

CONTROL_PLANE, WORKER = "w4", "w3"
WRONG_PATCH = {"kubeletconfiguration9+json.json": [{"op": "remove", "path": "/missing"}]}


@pytest.fixture(scope="module")
def inventory(boot: Callable[..., None], tmp_path_factory: pytest.TempPathFactory) -> Path:
    boot(CONTROL_PLANE, WORKER)
    return extended(tmp_path_factory.mktemp("inventory"), control_plane=[CONTROL_PLANE], workers=[WORKER])


def test_a_failed_rehearsal_leaves_no_node_no_key_and_no_token(inventory: Path, tmp_path: Path) -> None:
    def patch_worker(everything: dict[str, Any]) -> None:
        everything["children"]["workers"]["hosts"][WORKER] = {"cluster_patches": WRONG_PATCH}

    run = playbook(inventory=rewritten(tmp_path, patch_worker, inventory))
    assert [(error["host"], error["code"]) for error in run.result["errors"]] == [(WORKER, "KubeadmRehearsal")]
    assert "/missing" in run.result["errors"][0]["found"]
    assert {CONTROL_PLANE, WORKER}.isdisjoint(node["metadata"]["name"] for node in api().nodes())
    for name in (CONTROL_PLANE, WORKER):
        assert host(name).run("find /etc/kubernetes -name '*.key' -o -name '*.conf' -o -name 'kube-*'").stdout == ""
    secrets = api().get("/api/v1/namespaces/kube-system/secrets")["items"]
    assert "bootstrap.kubernetes.io/token" not in {secret["type"] for secret in secrets}


def test_check_mode_finds_a_folder_that_is_read_only(inventory: Path) -> None:
    host(WORKER).check_output("mkdir -p /var/lib/kubelet && mount --bind -o ro /var/lib/kubelet /var/lib/kubelet")
    run = playbook("--check", inventory=inventory)
    host(WORKER).check_output("umount /var/lib/kubelet")
    assert [(error["host"], error["code"]) for error in run.result["errors"]] == [(WORKER, "NotWritable")]
    assert "[NotRehearsed]" in run.output  # the other host has passed


def test_both_hosts_join_after_the_correction(inventory: Path) -> None:
    succeed(playbook(inventory=inventory))
    assert node_is_ready(CONTROL_PLANE) and node_is_ready(WORKER)
