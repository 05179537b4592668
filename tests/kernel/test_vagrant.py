# SPDX-License-Identifier: GPL-3.0-or-later
"""The Vagrantfile and the Molecule scenario `vagrant`, with libvirt and a box that the lab builds."""

from __future__ import annotations

import os
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
import yaml
from support import ROOT, ansible_environment, eventually, lab

pytestmark = pytest.mark.state("empty")


def libvirt_answers() -> bool:
    done = subprocess.run(["virsh", "--connect", "qemu:///system", "version"], capture_output=True, check=False)
    return done.returncode == 0


@pytest.fixture
def libvirt() -> Iterator[None]:
    """libvirt, also on a machine where systemd does not start it."""
    with ExitStack() as stack:
        if not libvirt_answers():
            for daemon in ("virtlogd", "libvirtd"):
                process = stack.enter_context(subprocess.Popen([daemon], stdin=subprocess.DEVNULL))
                stack.callback(process.terminate)
            eventually(libvirt_answers, "libvirt to answer", 60)
        yield


@pytest.fixture
def vagrant() -> Iterator[dict[str, str]]:
    """The environment for Vagrant, with the lab's box in place of the one from the internet."""
    box = lab("vagrant-box").strip()
    with TemporaryDirectory(dir="/var/tmp") as home:
        Path(home).chmod(0o755)  # qemu reads the kernel there
        environment = ansible_environment() | {"VAGRANT_HOME": home, "VAGRANT_DEFAULT_PROVIDER": "libvirt"}
        subprocess.run(["vagrant", "box", "add", "--name", "debian/bookworm64", box], env=environment, check=True)
        yield environment


def test_groups_can_be_empty_and_share_machines(vagrant: dict[str, str], libvirt: None, tmp_path: Path) -> None:
    shutil.copytree(ROOT / "inventories/vagrant", tmp_path, dirs_exist_ok=True)
    inventory = yaml.safe_load((tmp_path / "hosts.yml").read_text())
    inventory["all"]["children"] |= {
        "load_balancers": {"hosts": {"cp1": None}},
        "workers": {"hosts": None},
        "etcd": None,
    }
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump(inventory))
    status = subprocess.check_output(["vagrant", "status", "--machine-readable"], cwd=tmp_path, env=vagrant, text=True)
    assert [line.split(",")[1] for line in status.splitlines() if ",state," in line] == ["cp1", "cp2", "cp3"]


def test_preflight_prepares_a_machine_of_vagrant(vagrant: dict[str, str], libvirt: None) -> None:
    scenario = ["molecule", "test", "--scenario-name", "vagrant"]
    subprocess.run(scenario, cwd=ROOT, env=os.environ | vagrant, check=True)
