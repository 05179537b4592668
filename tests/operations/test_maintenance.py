# SPDX-License-Identifier: GPL-3.0-or-later
"""etcd is defragmented and hosts reboot while a client writes.

The playbook reboot.yml uses the modules reboot_info, reboot_plan, before_shutdown and node_ready.
"""

from __future__ import annotations

import re

import pytest
from support import CONTROL_PLANES, NODES, api, eventually, findings, host, playbook, succeed
from traffic import PODS, Writer, pod

pytestmark = pytest.mark.state("stacked")

ETCD, REBOOT = "playbooks/etcd_maintenance.yml", "playbooks/reboot.yml"
NEEDING, CORDONED = ("cp2", "w1"), "w2"


def boots() -> dict[str, str]:
    """The boot ID of each host, which changes with each boot."""
    return {name: host(name).file("/proc/sys/kernel/random/boot_id").content_string for name in NODES}


def cordoned() -> set[str]:
    nodes = api().get("/api/v1/nodes")["items"]
    return {node["metadata"]["name"] for node in nodes if node["spec"].get("unschedulable")}


def test_defragments_etcd_while_a_client_writes() -> None:
    with Writer("defragmentation") as writer:
        run = succeed(playbook("-e", "etcd_maintenance_force=true", book=ETCD))
        writer.goes_on()
    assert writer.lost() == writer.wrong == []
    result = [line["result"] for line in run.tasks if "defragmented" in line["result"]][-1]
    assert {*result["defragmented"]} == {*CONTROL_PLANES}


def test_reboots_no_host_without_need() -> None:
    before = boots()
    assert succeed(playbook(book=REBOOT)).changes == set()
    assert boots() == before


def test_plan_of_a_reboot_warns_of_pods_without_a_controller() -> None:
    api().create(PODS, pod("alone", "w1", ["sleep", "86400"]))
    try:
        eventually(lambda: "nodeName" in api().get(f"{PODS}/alone")["spec"], "the pod has a node")
        run = succeed(playbook("--check", "--limit", "w1", "-e", "reboot_force=true", book=REBOOT))
        assert re.search(r"default/alone[^\[]*\[UnmanagedPods\]", run.output)
        assert run.changes == cordoned() == set()
        (returned,) = (one["result"] for one in run.tasks if one["task"].startswith("Return them to AWX"))
        assert [*returned["ansible_stats"]["data"]["reboot_result"]["hosts"]] == ["w1"]
        assert "deletionTimestamp" not in api().get(f"{PODS}/alone")["metadata"]
    finally:
        api().delete(f"{PODS}/alone")


def test_reboots_hosts_one_by_one_while_a_client_writes() -> None:
    node = f"/api/v1/nodes/{CORDONED}"
    api().request("PATCH", node, {"spec": {"unschedulable": True}}, "application/merge-patch+json")
    for name in NEEDING:
        host(name).check_output("touch /run/reboot-required")
    before = boots()
    with Writer("reboot") as writer:
        succeed(playbook(book=REBOOT))
        writer.goes_on()
    assert writer.lost() == writer.wrong == []
    assert writer.longest_gap < 2
    assert {name for name, boot in boots().items() if boot != before[name]} == {*NEEDING}
    assert cordoned() == {CORDONED}
    api().request("PATCH", node, {"spec": {"unschedulable": None}}, "application/merge-patch+json")
    assert succeed(playbook(book=REBOOT)).changes == set()
    health = succeed(playbook(book="playbooks/health.yml"))
    assert findings(health) == set(), health.output
