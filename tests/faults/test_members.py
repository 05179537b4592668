# SPDX-License-Identifier: GPL-3.0-or-later
"""Faults of a running cluster's nodes. At the same time, another host freezes for a minute during its join."""

from __future__ import annotations

import contextlib
import re
import threading
import time
from collections.abc import Callable, Iterator

import pytest
from faults import (
    CONTROL_PLANES,
    FIRST,
    TWO_CONTROL_PLANES,
    Cluster,
    credentials,
    cut,
    etcd,
    flat,
    install_faketime,
    is_ready,
    shift_clock,
    voters,
    wait_until_healthy,
)
from support import STATE, Run, answers, api, eventually, host, lab, node_is_ready, playbook, succeed, wait_until_ready

from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import RequestFailed

pytestmark = pytest.mark.state(TWO_CONTROL_PLANES)

MEMBERS = ("lb1", *CONTROL_PLANES, "w1", "w2")
FROZEN_SECONDS = 60.0
CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"


@pytest.fixture(scope="module", autouse=True)
def members(cluster: Cluster, boot: Callable[..., None]) -> None:
    """Join cp3 and w2, and boot two spare workers. A saved state would lose the data of cp3, which are in memory."""
    boot("w3", "w4")
    # Just enough free space for a member. One of the tests fills it.
    mounted = "findmnt --types tmpfs /var/lib/etcd"
    host("cp3").check_output(f"{mounted} || mount -t tmpfs -o size=2300m etcd /var/lib/etcd")
    succeed(playbook(inventory=cluster.inventory(*MEMBERS)))
    wait_until_ready()


class FrozenJoin:
    """A worker that freezes while kubeadm runs on it, and the run that joins it."""

    def __init__(self, cluster: Cluster) -> None:
        self.inventory = cluster.inventory(*MEMBERS, "w3")
        self._ended: list[Run] = []
        self._run = threading.Thread(target=self._join)
        self._run.start()
        try:
            joins = "pgrep -af '^[^ ]*kubeadm join' | grep -v -e --skip-phases"  # its rehearsal skips phases
            eventually(lambda: host("w3").run(joins).rc == 0, "kubeadm joins w3")
        finally:
            lab("freeze", "w3")
        self._since = time.monotonic()

    def _join(self) -> None:
        log = STATE / "logs" / "frozen.log"
        self._ended.append(playbook(inventory=self.inventory, log=log))

    def run(self) -> Run:
        """Wait for the run's end, and return the run."""
        self._run.join()
        return self._ended[0]

    def thaw(self) -> None:
        """Let the host continue a minute after it froze."""
        time.sleep(max(0.0, self._since + FROZEN_SECONDS - time.monotonic()))
        lab("thaw", "w3")


@pytest.fixture(scope="module")
def frozen(cluster: Cluster) -> Iterator[FrozenJoin]:
    frozen = FrozenJoin(cluster)
    yield frozen
    lab("thaw", "w3")


def test_run_ends_although_a_host_freezes_during_its_join(frozen: FrozenJoin) -> None:
    run = frozen.run()
    assert run.code != 0
    assert "w3: connection: found no answer while the host joined, expected one [Unreachable]." in flat(run), run.output
    assert credentials() == set()


def test_removal_from_the_inventory_changes_no_node(cluster: Cluster) -> None:
    run = succeed(playbook(inventory=cluster.inventory("lb1", "cp3", "cp1", "w2")))
    # The load balancer's configuration now has the node's name.
    assert {name for name, changed in run.changed.items() if changed} <= {"lb1"}
    output = flat(run)
    assert "Warning: cluster: nodes: found node10, node11 in the cluster, but not in the inventory" in output, (
        run.output
    )
    assert "Warning: cluster: load balancers: found control planes that are not in the inventory: node10" in output
    assert voters("cp1") == {"node1", "node10", "node100"}
    assert node_is_ready("node10")
    assert node_is_ready("node11")
    assert "10.210.0.22:6443" in host("lb1").file("/etc/haproxy/haproxy.cfg").content_string


def test_plan_reports_a_control_plane_without_connection_to_its_peers(cluster: Cluster) -> None:
    """Its clock is wrong, too."""
    install_faketime("cp3")
    inventory = cluster.inventory(*MEMBERS, host_variables={"cp3": shift_clock("cp3", 600)})
    with cut("cp3", "cp1", "cp2"):
        eventually(lambda: not is_ready("cp3"), "cp3 is not ready without its peers")
        planned = succeed(playbook(inventory=inventory, book="playbooks/plan.yml"))
        assert answers()
    assert "Warning: cluster: etcd member node100: found an unhealthy member (" in flat(planned), planned.output
    assert re.search(r"Warning: cp3: clock: found (59|60)\d s ahead of the other hosts", flat(planned)), planned.output
    assert "initialise" not in planned.output
    wait_until_healthy()


def test_plan_reports_a_control_plane_without_connection_to_the_load_balancer(cluster: Cluster) -> None:
    with cut("cp3", "lb1"):
        planned = succeed(playbook(inventory=cluster.inventory(*MEMBERS), book="playbooks/plan.yml"))
        eventually(answers, "the API answers without cp3")
    warning = "Warning: cluster: control plane endpoint 10.210.0.11:6443: found no answer within 5 s, seen from cp3"
    assert warning in flat(planned), planned.output


def test_limit_excludes_an_unreachable_control_plane(cluster: Cluster) -> None:
    with cut("cp3", "controller"):
        run = succeed(playbook("--limit", "all:!cp3", inventory=cluster.inventory(*MEMBERS)))
    assert {name for name, changed in run.changed.items() if changed} <= {"lb1"}  # cp2 is in the inventory again
    assert voters("cp1") == {"node1", "node10", "node100"}


def test_plan_reports_an_etcd_space_alarm_and_refuses_joins(cluster: Cluster) -> None:
    (own,) = (entry["ID"] for entry in etcd("cp1", "cluster/member/list")["members"] if entry["name"] == "node1")
    alarm = {"memberID": own, "alarm": "NOSPACE"}
    etcd("cp1", "maintenance/alarm", {"action": "ACTIVATE", **alarm})
    try:
        planned = succeed(playbook(inventory=cluster.inventory(*MEMBERS), book="playbooks/plan.yml"))
        joining = playbook(inventory=cluster.inventory(*MEMBERS, "w4"))
    finally:
        etcd("cp1", "maintenance/alarm", {"action": "DEACTIVATE", **alarm})
    message = "cluster: etcd alarm: found NOSPACE of member node1, expected none [EtcdAlarm]"
    assert f"Warning: {message}" in flat(planned), planned.output
    assert message in flat(joining), joining.output
    assert joining.changes == set()
    wait_until_healthy()


def test_refuses_a_run_without_quorum_and_names_the_numbers(cluster: Cluster) -> None:
    for name in ("cp2", "cp3"):
        host(name).check_output("pkill -STOP -x etcd")
    try:
        eventually(lambda: not answers(), "the API does not answer without etcd's quorum")
        run = playbook(inventory=cluster.inventory(*MEMBERS))
    finally:
        for name in ("cp2", "cp3"):
            host(name).run("pkill -CONT -x etcd")
    assert run.code != 0
    output = flat(run)
    assert "cluster: API servers: found no answer, although cp1, cp2, cp3, w1, w2 belong to" in output, run.output
    assert "etcd runs on cp1: 1 of 3 voters, quorum 2" in output
    assert run.changes == set()
    wait_until_healthy()


def test_plan_reports_a_full_disk_of_one_etcd_member(cluster: Cluster) -> None:
    node = host("cp3")
    used = int(node.check_output("df --output=used --block-size=1K /var/lib/etcd | tail -1"))
    node.check_output(f"mount -o remount,size={used + 1}k /var/lib/etcd")
    try:
        for number in range(20):
            value = {"value": "x" * 100_000}
            with contextlib.suppress(RequestFailed):  # requests to the affected API server fail
                api().create(CONFIG_MAPS, {"metadata": {"name": f"big-{number}"}, "data": value})
        eventually(lambda: not is_ready("cp3"), "etcd on cp3 has no free space")
        planned = succeed(playbook(inventory=cluster.inventory(*MEMBERS), book="playbooks/plan.yml"))
        assert answers()
    finally:
        node.check_output("mount -o remount,size=2300m /var/lib/etcd")
    output = flat(planned)
    assert "Warning: cp3: disk: found 0 MB free of " in output, planned.output
    assert "Warning: cluster: etcd member node100: found an unhealthy member (" in output


def test_next_run_joins_the_host_that_froze(frozen: FrozenJoin) -> None:
    frozen.thaw()
    run = succeed(playbook(inventory=frozen.inventory))
    assert {name for name, changed in run.changed.items() if changed} <= {"w3"}
    eventually(lambda: node_is_ready("w3"), "w3 is Ready")
    again = succeed(playbook(inventory=frozen.inventory))
    assert set(again.changed.values()) == {0}
    assert credentials() == set()


def test_next_run_joins_a_host_whose_kubelet_has_a_kubeconfig_but_no_certificate(cluster):
    """A join leaves this state if its token is deleted at the wrong moment, which a freeze hits only by chance."""
    host("w1").check_output("systemctl stop kubelet && rm /var/lib/kubelet/pki/kubelet-client-*")
    assert host("w1").file("/etc/kubernetes/kubelet.conf").contains("kubelet-client-current.pem")
    assert api().delete("/api/v1/nodes/node11")
    succeed(playbook("--limit", "w1", inventory=cluster.inventory(*FIRST)))
    eventually(lambda: node_is_ready("node11"), "w1 is Ready")
