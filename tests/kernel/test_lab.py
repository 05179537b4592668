# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab runs on a machine with systemd and control groups version 2, as most users have it.

That machine is the emulated one, which is too slow to build anything. It gets the disk of a host from this machine.
"""

from __future__ import annotations

import json
import subprocess

import pytest
import testinfra
from kubelab.artifacts.base import base
from kubelab.cache import Cache
from kubelab.settings import cache_directory
from support import ROOT, STATE, eventually, lab

pytestmark = pytest.mark.state("empty")

CONFIG = STATE / "vm" / "ssh_config"
LAB = "/clone/tests/lab/lab"
UP = """
from pathlib import Path
from kubelab.build import Build
from kubelab.lab import Lab
Lab().up(["cp1"], Build({"bookworm": Path("/base")}, {}, Path("/srv"), {"cluster_kubernetes_version": ""}))
"""


@pytest.fixture(scope="module")
def machine():
    root = Cache(cache_directory(), STATE / "logs").get(base(STATE / "logs" / "build.log")) / "root"
    try:
        lab("vm", "up")
        found = testinfra.get_host("ssh://vm1", ssh_config=str(CONFIG))
        found.check_output("resize2fs /dev/nvme0n1 && mkdir /base /clone")
        for source, part, target in ((root, ".", "/base"), (ROOT, "tests/lab", "/clone")):
            with subprocess.Popen(
                ["tar", "--create", "--numeric-owner", "-C", source, part], stdout=subprocess.PIPE
            ) as tar:
                command = ["ssh", "-F", CONFIG, "vm1", f"tar --extract --numeric-owner -C {target}"]
                subprocess.run(command, stdin=tar.stdout, check=True)
        yield found
    finally:
        lab("vm", "down")


def test_host_boots_with_the_controllers_of_a_kubelet_and_leaves_nothing(machine):
    def state():
        return [host["state"] for host in json.loads(machine.check_output(f"{LAB} status --json"))["hosts"]]

    def boot_id():
        return machine.check_output(f"{LAB} ssh cp1 cat /proc/sys/kernel/random/boot_id || true")

    def controllers():
        return {*machine.check_output(f"{LAB} ssh cp1 cat /sys/fs/cgroup/cgroup.controllers").split()}

    assert machine.check_output("stat --file-system --format %T /sys/fs/cgroup") == "cgroup2fs"
    machine.check_output("cd /clone/tests/lab && python3 -c %s", UP)
    assert {"cpu", "cpuset", "memory", "pids"} <= controllers()
    machine.check_output(f"{LAB} freeze cp1")
    assert state() == ["frozen"]
    machine.check_output(f"{LAB} power-off cp1")
    assert state() == ["off"]
    machine.check_output(f"{LAB} power-on cp1")
    assert {"cpu", "cpuset", "memory", "pids"} <= controllers()
    before = boot_id()
    machine.check_output(f"{LAB} ssh cp1 systemctl reboot || true")
    eventually(lambda: boot_id() not in ("", before), "a reboot")
    assert {"cpu", "cpuset", "memory", "pids"} <= controllers()
    machine.check_output(f"{LAB} down")
    assert (
        machine.run("pgrep -l nspawn; ip -brief link | grep kubelab; systemctl -q list-units 'kubelab-*'").stdout == ""
    )
