# SPDX-License-Identifier: GPL-3.0-or-later
"""A machine with control groups version 2 joins a cluster as a worker. The lab's other hosts can have version 1."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
import testinfra
from release import variables
from support import INVENTORY, Run, api, eventually, node_is_ready, playbook, rewritten, succeed
from virtual_worker import MACHINE, SSH, as_worker

pytestmark = pytest.mark.state("empty")

CONTROL_PLANE = "cp1"
ENDPOINT = "10.210.0.21:6443"
LIMIT = 64 * 1024 * 1024


@pytest.fixture(scope="module")
def machine(boot: Callable[..., None]) -> Iterator[testinfra.host.Host]:
    boot(CONTROL_PLANE)
    yield from as_worker(CONTROL_PLANE)


@pytest.fixture(scope="module")
def build(machine: testinfra.host.Host, tmp_path_factory: pytest.TempPathFactory) -> Callable[[], Run]:
    """Runs site.yml for a control plane and the machine."""

    def reduce(everything: dict[str, Any]) -> None:
        everything["vars"] |= {"cluster_control_plane_endpoint": ENDPOINT, "cluster_virtual_ip": ""}
        everything["children"] = {
            "control_plane": {"hosts": {CONTROL_PLANE: None}},
            "workers": {"hosts": {MACHINE: {"ansible_ssh_common_args": f"-F {SSH}"}}},
        }

    inventory: Path = rewritten(tmp_path_factory.mktemp("inventory"), reduce, INVENTORY)
    return lambda: playbook(inventory=inventory, seconds=2400.0)


def test_node_with_control_groups_version_2_runs_pods_with_limits(
    machine: testinfra.host.Host, build: Callable[[], Run]
) -> None:
    assert machine.check_output("stat --file-system --format %T /sys/fs/cgroup") == "cgroup2fs"
    succeed(build())
    assert node_is_ready(MACHINE)
    image = next(name for name in variables()["lab_images"] if "/pause:" in name)
    container = {"name": "limited", "image": image, "resources": {"limits": {"memory": str(LIMIT)}}}
    pod = {"metadata": {"name": "limited"}, "spec": {"nodeName": MACHINE, "containers": [container]}}
    pods = "/api/v1/namespaces/default/pods"
    api(30).request("POST", pods, pod)
    eventually(lambda: api().get(f"{pods}/limited")["status"]["phase"] == "Running", "the pod runs", 300)
    search = f"grep --recursive --line-regexp --include=memory.max {LIMIT}"
    machine.check_output(f"{search} /sys/fs/cgroup/kubepods.slice")


def test_second_run_changes_nothing(build: Callable[[], Run]) -> None:
    assert set(succeed(build()).changed.values()) == {0}
