# SPDX-License-Identifier: GPL-3.0-or-later
"""One operation is interrupted again and again, until a run completes it.

Each run is killed after the first task that makes a new change, or at the first new sign inside a task. After a task
without a change, the hosts are in a state that was already tested. On some hosts, the power also fails at these points.

No run may fail or refuse. Each starts after the etcd members and the control planes have restarted.
"""

from __future__ import annotations

import subprocess
import time

from interruptions import LOG, LONGEST_RUN_SECONDS, Controller, power_off, power_on
from scenarios import Operation, etcd_is_healthy
from signs import NODES, found
from support import STATE

from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.client import is_ready

# The first control plane also runs the tasks for the whole cluster, such as drains and `kubeadm upgrade apply`.
LOSING_POWER = ("cp1", "w1")
KEEPING_POWER = ("cp2", "w2")

# A new kubelet restarts static pods only some seconds after its own start.
REST_SECONDS = 10
LONGEST_RESTART_SECONDS = 120

Hosts = tuple[str, ...]
Place = tuple[str, str]
"""A host, and a task or a sign."""


def output_of(name: str, command: str) -> str | None:
    """The output of a command on a host, or None if it fails or the host reboots."""
    argv = ["ssh", "-F", str(STATE / "ssh_config"), "-o", "ConnectTimeout=5", name, command]
    done = subprocess.run(argv, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    return done.stdout.strip() if done.returncode == 0 else None


def is_idle(name: str) -> bool:
    """Whether no module holds a host's lock. That of a killed run continues, and can still restart a component."""
    locks = output_of(name, "lslocks --notruncate --output PATH")
    return locks is not None and "kubeadm-ha.lock" not in locks


def is_back(name: str) -> bool:
    """Whether a control plane's own API server shows its node as Ready since the host's last boot."""
    node = found(name, f"{NODES}/{name}")
    if not node or not is_ready(node):
        return False
    return node["status"]["nodeInfo"]["bootID"] == output_of(name, "cat /proc/sys/kernel/random/boot_id")


def is_at_rest(operation: Operation) -> bool:
    """Whether no module works on a control plane or an etcd host, and all of them are healthy."""
    return (
        all(map(is_idle, (*operation.control_planes, *operation.etcd)))
        and etcd_is_healthy(operation.etcd or operation.control_planes)
        and all(map(is_back, operation.control_planes))
    )


def wait_for_restarts(operation: Operation) -> None:
    """Wait until the cluster stays at rest.

    The time limit is no failure. Only the next run repairs some states, such as a key without its certificate.
    """
    began = last_disturbed = time.monotonic()
    while time.monotonic() - began < LONGEST_RESTART_SECONDS:
        if not is_at_rest(operation):
            last_disturbed = time.monotonic()
        elif time.monotonic() - last_disturbed >= REST_SECONDS:
            return
        time.sleep(1)
    print("the cluster has not come to rest by itself")


def interrupt_at_next_place(operation: Operation, losing: Hosts, keeping: Hosts, tested: list[Place]) -> Place | None:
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
        wait_for_restarts(operation)
    assert {host for host, _where in tested} >= {*losing, *keeping}, tested
    operation.finish()
