# SPDX-License-Identifier: GPL-3.0-or-later
"""Calico with IP-in-IP. The virtual machine has the kernel's tunnel, and the control plane one in a Python program."""

import re
import subprocess
from pathlib import Path

import pytest
from kubelab import stack
from kubelab.virtual import LAB_ADDRESS
from support import KUBECONFIG, findings, host, playbook, succeed, two_nodes
from traffic import expect_service_across_nodes
from virtual_worker import MACHINE, SSH, as_worker

CONTROL_PLANE = "cp1"
TUNNEL = Path(__file__).with_name("ipip_tunnel.py")

pytestmark = [
    pytest.mark.state("empty"),
    pytest.mark.skipif(stack.chosen() != ["calico"], reason="needs STACK=calico"),
]


@pytest.fixture(scope="module")
def machine(boot):
    boot(CONTROL_PLANE)
    start = "systemd-run --unit=ipip-tunnel --description=ipip-tunnel python3 -c %s %s"
    host(CONTROL_PLANE).check_output(start, TUNNEL.read_text(), LAB_ADDRESS)
    yield from as_worker(CONTROL_PLANE)


@pytest.fixture(scope="module")
def inventory(machine, tmp_path_factory):
    for archive in stack.archives(["calico"]):
        with archive.open("rb") as image:
            subprocess.run(
                ["ssh", "-F", SSH, MACHINE, "ctr --namespace k8s.io images import -"], stdin=image, check=True
            )
    written = two_nodes(
        tmp_path_factory.mktemp("inventory"),
        CONTROL_PLANE,
        MACHINE,
        own={MACHINE: {"ansible_ssh_common_args": f"-F {SSH}"}},
        cluster_calico_mode="ipip",
        cluster_kubeconfig_path=str(KUBECONFIG),
    )
    succeed(playbook(inventory=written, seconds=2400))
    return written


def test_pods_reach_each_other_through_the_tunnel(machine, inventory):
    address = expect_service_across_nodes(CONTROL_PLANE, MACHINE)
    assert "dev tunl0 proto bird" in machine.check_output(f"ip route get fibmatch {address}")
    assert "ipip" in machine.check_output("ip -details link show tunl0")
    assert succeed(playbook(inventory=inventory)).changes == set()


def test_health_names_the_blocked_protocol(machine, inventory):
    assert "NetworkTunnel" not in findings(succeed(playbook(book="playbooks/health.yml", inventory=inventory)))
    rule = "PREROUTING --table raw --protocol 4 --jump DROP"
    machine.check_output(f"iptables --wait --insert {rule}")
    try:
        report = playbook(book="playbooks/health.yml", inventory=inventory)
    finally:
        machine.check_output(f"iptables --wait --delete {rule}")
    assert re.search(r"Error: .*tunnel of Calico: .*IP-in-IP.*\[NetworkTunnel]", report.output), report.output
