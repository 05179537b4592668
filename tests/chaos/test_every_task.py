# SPDX-License-Identifier: GPL-3.0-or-later
"""One operation is interrupted again and again, until a run completes it.

Each run is killed after the first task that makes a new change, or at the first new sign inside a task. After a task
without a change, the hosts are in a state that was already tested. On some hosts, the power also fails at these points.

No run may fail. The plan may refuse twice, within a minute, while an etcd member or a control plane restarts.
"""

from __future__ import annotations

import re
import time

import pytest
from interruptions import LOG, LONGEST_RUN_SECONDS, Controller, power_off, power_on
from operations import Reboot, Renew, Settings, Upgrade, UpgradeEtcdHosts
from scenarios import Operation

# The first control plane also runs the tasks for the whole cluster, such as drains and `kubeadm upgrade apply`.
LOSING_POWER = ("cp1", "w1")
KEEPING_POWER = ("cp2", "w2")

Hosts = tuple[str, ...]
Place = tuple[str, str]
"""A host, and a task or a sign."""


def temporary_refusal(operation: Operation) -> re.Match[str] | None:
    """The code with which the last run refused because a member or a control plane restarts."""
    codes = "EtcdMemberUnhealthy|ControlPlaneNodesReady"
    if len(operation.control_planes) == 1:
        codes += "|NoAPIServer"  # a new kubelet restarts the only one
    return re.search(rf"Nothing was changed.*\[({codes})\]", LOG.read_text(), re.DOTALL)


def interrupt_at_next_place(
    operation: Operation, losing: Hosts, keeping: Hosts, tested: list[Place], refusals: int = 2
) -> Place | None:
    """Start a run, and interrupt it at the first untested place. Return this place, or None if the run succeeded."""
    operation.since = time.time()
    signs = [sign for hosts in (losing, keeping) for job in operation.signs(*hosts) for sign in job]
    signs = [sign for sign in signs if (sign.host, sign.what) not in tested and not sign.exists()]
    run = Controller(operation.book, operation.inventory, operation.arguments, tested=tested)
    place = None

    def arrived() -> bool:
        nonlocal place
        place = run.halted or next(((sign.host, sign.what) for sign in signs if sign.exists()), None)
        return place is not None

    try:
        if not run.wait(arrived, LONGEST_RUN_SECONDS, pause=0.1):
            if refusals and (refused := temporary_refusal(operation)):
                print("refused:", refused[1])
                time.sleep(30)  # twice, this is the minute that the message asks for
                return interrupt_at_next_place(operation, losing, keeping, tested, refusals - 1)
            assert run.end() == 0, f"the run after {tested[-1:]} failed: {LOG.read_text()[-5000:]}"
            return None
        if place[0] in losing:
            power_off(place[0])
    finally:
        run.kill()
    if place[0] in losing:
        power_on(place[0])
        operation.after_power_failure(*place)
    return place


def expect_survival(operation: Operation, losing: Hosts, keeping: Hosts) -> None:
    """Interrupt the operation at each place. The hosts in ``losing`` lose their power, those in ``keeping`` do not."""
    tested: list[Place] = []
    while place := interrupt_at_next_place(operation, losing, keeping, tested):
        tested.append(place)
        print(time.strftime("%X"), len(tested), "power-off" if place[0] in losing else "kill", *place)
    assert {host for host, _where in tested} >= {*losing, *keeping}
    operation.finish()


@pytest.mark.parametrize("kind", [Settings, Renew, Reboot, Upgrade], ids=lambda kind: kind.name)
def test_operation_survives_an_interruption_at_every_task(cluster: None, kind: type[Operation]) -> None:
    operation = Reboot(*LOSING_POWER, *KEEPING_POWER) if kind is Reboot else kind()
    if kind is Renew:  # otherwise, the second worker renews its certificate during the interruption of the first one
        operation.arguments += ("--forks", "1")
    operation.use_running_cluster()
    expect_survival(operation, LOSING_POWER, KEEPING_POWER)


def test_etcd_hosts_survive_an_interruption_at_every_task_of_an_upgrade(own_lab: None) -> None:
    operation = UpgradeEtcdHosts()
    operation.begin()
    expect_survival(operation, losing=("etcd1",), keeping=("etcd2",))
