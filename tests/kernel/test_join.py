# SPDX-License-Identifier: GPL-3.0-or-later
"""A machine with control groups version 2 joins a cluster as a worker. The lab's other hosts can have version 1."""

from __future__ import annotations

import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
import testinfra
from release import variables
from support import INVENTORY, STATE, Run, api, eventually, host, lab, node_is_ready, playbook, rewritten, succeed

CONTROL_PLANE, MACHINE = "cp1", "vm1"
ENDPOINT = "10.210.0.21:6443"
SSH = STATE / "vm" / "ssh_config"
IMAGES = ("kube-proxy", "coredns", "pause")
LIMIT = 64 * 1024 * 1024


def copy_images() -> None:
    """Copy a worker's images from the control plane. The machine reaches no registry."""
    present = host(CONTROL_PLANE).check_output("ctr --namespace k8s.io images list --quiet").split()
    names = [image for image in present if image.rpartition("/")[2].startswith(IMAGES)]
    sent = ["ssh", "-F", STATE / "ssh_config", CONTROL_PLANE, "ctr --namespace k8s.io images export -", *names]
    received = ["ssh", "-F", SSH, MACHINE, "ctr --namespace k8s.io images import -"]
    with subprocess.Popen(sent, stdout=subprocess.PIPE) as source:
        subprocess.run(received, stdin=source.stdout, stdout=subprocess.DEVNULL, check=True)
    assert source.returncode == 0


@pytest.fixture(scope="module")
def machine(boot: Callable[..., None]) -> Iterator[testinfra.host.Host]:
    """The machine on the lab's network, with containerd and its images."""
    boot(CONTROL_PLANE)
    lab("vm", "up", "--in-lab")
    found = testinfra.get_host(f"ssh://{MACHINE}", ssh_config=str(SSH))
    resolvers = host(CONTROL_PLANE).file("/etc/resolv.conf").content_string
    found.check_output(f"resize2fs /dev/nvme0n1 && echo '{resolvers}' > /etc/resolv.conf")
    found.check_output("apt-get update && apt-get install --yes --no-install-recommends containerd")
    copy_images()
    yield found
    lab("vm", "down")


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
