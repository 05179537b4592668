# SPDX-License-Identifier: GPL-3.0-or-later
"""The README's commands on hosts that are not as clean as those of the lab. All of them get containerd 2.

The tests run in order, and each continues with the hosts as the last one left them.
"""

from __future__ import annotations

import functools
import threading

import pytest
from containerd2 import pack
from release import RELEASE
from support import answers, api, eventually, findings, host, lab, listing, served, succeed, wait_until_ready
from traffic import expect_service_across_nodes

pytestmark = [
    pytest.mark.state("empty"),
    pytest.mark.skipif(RELEASE.minor < 30, reason="needs cluster DNS and containerd 2"),
]

RED_HAT, CLOUD_IMAGE, BUSY = PLANES = ("cp1", "cp2", "cp3")
WITH_RPM = "w1"
NODES = (*PLANES, WITH_RPM)


@pytest.fixture(scope="module")
def play(new_lab, tmp_path_factory):
    folder = tmp_path_factory.mktemp("containerd")
    release = pack(folder)
    run = new_lab(
        {"control_plane": PLANES, "load_balancers": PLANES, "workers": [WITH_RPM]},
        own={WITH_RPM: {"cluster_install_method": "packages", "cluster_package_repository": ""}},
        cluster_control_plane_endpoint="10.210.0.10:8443",
        cluster_container_runtime_version=release,
        cluster_firewall="open",
    )
    lab("imitate", "firewalld", RED_HAT)
    lab("imitate", "red-hat", RED_HAT, WITH_RPM)
    lab("imitate", "cloud-image", CLOUD_IMAGE)
    lab("imitate", "busy-dpkg", BUSY)
    with served(folder / "server") as url:
        yield functools.partial(run, "-e", f"cluster_containerd_url={url}")


def test_plan_and_check_mode_succeed_and_change_nothing(play):
    before = {name: listing(name) for name in NODES}
    succeed(play(book="playbooks/plan.yml"))
    assert succeed(play("--check", "--diff")).changes
    assert {name: listing(name) for name in NODES} == before


def test_run_waits_for_the_lock_and_builds_the_cluster(play):
    host(BUSY).check_output("systemctl restart busy-dpkg")
    # Ansible's module apt gives up after 60 s.
    timer = threading.Timer(90, host(BUSY).check_output, ["systemctl stop busy-dpkg"])
    timer.start()
    try:
        succeed(play())
    finally:
        timer.cancel()
    systems = {node["metadata"]["name"]: node["status"]["nodeInfo"] for node in api().get("/api/v1/nodes")["items"]}
    assert {one["containerRuntimeVersion"].replace("/v", "/")[:15] for one in systems.values()} == {"containerd://2."}
    host(RED_HAT).check_output("rpm --query haproxy keepalived containerd.io")
    host(WITH_RPM).check_output(f"rpm --query kubelet-{RELEASE.version} containerd.io")
    expect_service_across_nodes(RED_HAT, WITH_RPM)


def test_second_run_changes_nothing_and_the_cluster_is_healthy(play):
    assert succeed(play()).changes == set()
    assert findings(succeed(play(book="playbooks/health.yml"))) == set()


def test_red_hat_serves_the_endpoint_after_a_reboot(play):
    lab("power-off", RED_HAT)
    lab("power-on", RED_HAT)
    for name in (CLOUD_IMAGE, BUSY):
        host(name).check_output("systemctl stop keepalived")
    eventually(lambda: "10.210.0.10/" in host(RED_HAT).check_output("ip address") and answers(), "it has the address")
    for name in (CLOUD_IMAGE, BUSY):
        host(name).check_output("systemctl start keepalived")
    wait_until_ready()
    expect_service_across_nodes(WITH_RPM, RED_HAT)
    succeed(play(book="playbooks/health.yml"))
