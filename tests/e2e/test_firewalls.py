# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts with ufw or firewalld: the plan refuses blocked ports, and prints the commands that open them."""

from __future__ import annotations

import re
import socket
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from kubelab.settings import HOSTS
from support import host, playbook, rewritten, succeed

pytestmark = pytest.mark.state("empty")

HOST = "w5"
PORTS = (6443, 2379, 2380, 10250)
# The lab's package lists contain only the packages that clusters need.
INSTALL = """
rm -r /var/lib/apt/lists/* && apt-get -qq update
apt-get -qq install --no-install-recommends ufw firewalld
# A firewalld that is stopped while it starts can leave rules that drop everything.
firewall-cmd --reload && systemctl disable --now firewalld
"""


@pytest.fixture(scope="module")
def inventory(boot: Callable[..., None], tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A cluster of one host with both firewalls, which are inactive."""
    boot(HOST)
    host(HOST).check_output(INSTALL)
    assert blocked() == []

    def reduce(everything: dict[str, Any]) -> None:
        everything["children"] = {"control_plane": {"hosts": {HOST: {}}}}
        endpoint = f"{HOSTS[HOST].address}:6443"
        everything["vars"] |= {"cluster_control_plane_endpoint": endpoint, "cluster_virtual_ip": ""}

    return rewritten(tmp_path_factory.mktemp("firewalls"), reduce)


def blocked() -> list[int]:
    """Ports that neither accept nor refuse connections from this machine."""

    def is_blocked(port: int) -> bool:
        try:
            socket.create_connection((HOSTS[HOST].address, port), timeout=1).close()
        except ConnectionRefusedError:
            return False
        except OSError:
            return True
        return False

    return [port for port in PORTS if is_blocked(port)]


@pytest.mark.parametrize(
    ("firewall", "start", "stop"),
    [
        ("ufw", "ufw --force reset && ufw allow ssh && ufw --force enable", "ufw --force disable"),
        (
            "firewalld",
            "rm -f /etc/firewalld/zones/* && systemctl start firewalld && firewall-cmd --state",
            "systemctl stop firewalld",
        ),
    ],
    ids=["ufw", "firewalld"],
)
def test_printed_command_opens_the_blocked_ports(inventory: Path, firewall: str, start: str, stop: str) -> None:
    machine = host(HOST)
    machine.check_output(start)
    try:
        assert blocked() == list(PORTS)
        plan = playbook(inventory=inventory, book="playbooks/plan.yml")
        assert plan.code != 0
        # Ansible can print an error several times, and with its line ends escaped.
        (found,) = {*re.findall(rf"Error: {HOST}: {firewall}: found (.*?) blocked, .*?`(.*?)`", plan.output)}
        assert found[0] == "6443/tcp, 2379/tcp, 2380/tcp, 10250/tcp, pod traffic"
        machine.check_output(found[1])
        assert blocked() == []
        assert "[Firewalld]" not in succeed(playbook(inventory=inventory, book="playbooks/plan.yml")).output
    finally:
        machine.check_output(stop)
