# SPDX-License-Identifier: GPL-3.0-or-later
"""The reset lists IPVS virtual servers. This needs a kernel with IPVS."""

from __future__ import annotations

import json
import subprocess
from typing import Any

import pytest
from preflight_runs import INVENTORY, preflight
from support import ROOT, ansible_environment
from testinfra.host import Host

pytestmark = pytest.mark.state("empty")

# kube-proxy in mode ipvs leaves an interface with the services' addresses, and their virtual servers.
# linux/ip_vs.h: IP_VS_SO_SET_ADD and struct ip_vs_service_user.
SERVERS = """\
import socket, struct
kernel = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW)
for protocol, address, port in ((6, "10.96.0.1", 443), (17, "10.96.0.10", 53)):
    place = protocol, socket.inet_aton(address), struct.pack("!H", port)
    server = struct.pack("=H2x4s2s2xI16sIII", *place, 0, b"rr", 0, 0, 0)
    kernel.setsockopt(socket.IPPROTO_IP, 64 + 1024 + 64 + 2, server)
"""
INTERFACE = """\
modprobe ip_vs_rr
ip link add kube-ipvs0 type dummy
ip address add 10.96.0.1/32 dev kube-ipvs0
ip address add 10.96.0.10/32 dev kube-ipvs0
"""


def reset(*arguments: str) -> dict[str, Any]:
    """The result of the module kubeadm_reset."""
    done = subprocess.run(
        ["ansible", "vm1", "-i", INVENTORY, "--one-line", *arguments, "-m", "kubeadm.ha.kubeadm_reset"]
        + ["-a", "cluster_id=000000000000 cri_socket=/run/containerd/containerd.sock"],
        cwd=ROOT,
        env=ansible_environment(),
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return json.loads(done.stdout[done.stdout.index("{") :])


@pytest.fixture(scope="module")
def serving(unprepared: Host) -> Host:
    """The machine with the kernel modules and the iptables variant of a node, and with virtual servers."""
    preflight()
    unprepared.check_output(f"set -e; {INTERFACE}")
    unprepared.check_output(f"python3 -c '{SERVERS}'")
    return unprepared


def test_reset_lists_virtual_servers_and_removes_the_interface_of_kube_proxy(serving: Host) -> None:
    checked = reset("--check")
    done = reset()
    assert done["removed"] == checked["removed"] == ["link kube-ipvs0"]
    for entry in ("TCP 10.96.0.1:443", "UDP 10.96.0.10:53"):
        assert entry in str(done["left"])
    assert not serving.file("/sys/class/net/kube-ipvs0").exists
    assert not reset()["changed"]
