# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lease of a run: a file on the control planes, so that it also works without a cluster and without a quorum.

Ansible has no task that runs after each failure. So a process on the controller renews the file of each host, and
deletes it when the run has ended. No clocks are compared: a lease has expired if another run sees no renewal.
"""

from __future__ import annotations

import contextlib
import os
import signal
import time
import uuid
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.lease_file import (
    FOLDER,
    HELD,
    LIFETIME_SECONDS,
    NEW,
    OTHER,
    RENEWAL_SECONDS,
    Shell,
    parsed,
    swap,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem

from .. import run_notes

REBOOT_SECONDS = 120


def of_this_run(operation: str, owner: str) -> dict[str, Any]:
    """Call it in a task, whose parent is the run."""
    facts = {"operation": operation, "owner": owner, "start": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())}
    return facts | {"id": uuid.uuid4().hex, "machine": _machine(), "process": os.getppid()}


def _machine() -> str:
    """The same text wherever a process ID has the same meaning; empty if that is unknown."""
    try:
        return Path("/proc/sys/kernel/random/boot_id").read_text().strip() + os.readlink("/proc/self/ns/pid")
    except OSError:
        return ""


def _runs(process: int) -> bool:
    try:
        os.kill(process, 0)
    except OSError as error:
        return not isinstance(error, ProcessLookupError)
    return True


def take(
    shell: Shell, own: Mapping[str, Any], waits: Callable[[Mapping[str, Any], bool], bool]
) -> tuple[str, dict[str, Any]]:
    """Like ``swap``. ``waits`` gets the lease of another run, and whether that run has proven to be alive."""
    seen, expired, is_alive, changed, answered = "", "", False, 0.0, 0.0
    while True:
        (state, text), now = swap(shell, own, expired), time.monotonic()
        if state in (HELD, NEW) or (not state and (not seen or now > answered + REBOOT_SECONDS)):
            return state and HELD, parsed(text, ["digest"])
        if text != seen:  # also without an answer, because the other run may be rebooting this host
            is_alive, changed = is_alive or bool(seen and text), now
        seen, answered = (text, now) if state else (seen, answered)
        other = parsed(seen, [*own, "renewal"])
        has_ended = own["machine"] and other.get("machine") == own["machine"] and not _runs(other["process"])
        # The run has already waited for this lease on another host, and it was not renewed here meanwhile.
        last = run_notes.read("expired")
        has_ended = has_ended or (
            last and last["id"] == other.get("id") and other["renewal"] < last["renewal"] + 2 * RENEWAL_SECONDS
        )
        if expired != seen and (has_ended or now > changed + LIFETIME_SECONDS):
            expired = seen
            run_notes.write("expired", **other)
        elif waits(other, is_alive):
            time.sleep(2)
        else:
            return OTHER, other


def keep(shell: Shell, own: Mapping[str, Any], *, had: bool = True) -> None:
    """Renew the lease of one host in a process that outlives this task, or take it as soon as that is possible."""
    name = f"lease-{own['id']}-{uuid.uuid4().hex}"
    renewed = time.time() if had else None  # the monotonic clock stops while a laptop sleeps
    run_notes.write(name, order={}, holds=had, lost=False, renewed=renewed)
    if os.fork():
        return
    try:
        os.setsid()
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, signal.SIG_DFL)
        # Whoever reads the output of the run would wait for this process.
        null = os.open(os.devnull, os.O_RDWR)
        for descriptor in map(int, os.listdir("/dev/fd")):
            os.dup2(null, descriptor)
        lost, done, due = False, dict[str, Any](), time.monotonic() + RENEWAL_SECONDS
        while not done.get("ends"):
            time.sleep(0.1)
            asked = (
                run_notes.read(f"order-{own['id']}")
                if _runs(own["process"]) and run_notes.read(name)
                else {"ends": True}
            )
            if not had and asked.get("ends"):
                break
            if asked != done or time.monotonic() > due:
                state, done, due = swap(shell, own, **asked)[0], asked, time.monotonic() + RENEWAL_SECONDS
                # Without the file, another run has taken the lease, and has ended.
                lost, had = lost or (had and state in (NEW, OTHER)), had or state in (HELD, NEW)
                if state in (HELD, NEW):
                    renewed = time.time()
                with contextlib.suppress(OSError):  # Ansible has deleted the folder
                    run_notes.write(name, order=done, holds=state in (HELD, NEW), lost=lost, renewed=renewed)
    finally:
        os._exit(0)


def _keepers(own: Mapping[str, Any]) -> list[dict[str, Any]]:
    return [run_notes.read(path.name) for path in run_notes.folder().glob(f"lease-{own['id']}-*")]


def order(own: Mapping[str, Any], **asked: Any) -> None:
    """Let these processes store an ``approval``, or tell them that the run ``ends``."""
    run_notes.write(f"order-{own['id']}", **asked)
    wait.until(lambda: all(one["order"] == asked for one in _keepers(own) if one["holds"]), RENEWAL_SECONDS, 0.02)


def is_held(own: Mapping[str, Any]) -> bool:
    return any(one["holds"] for one in _keepers(own))


def is_lost(own: Mapping[str, Any]) -> bool:
    """Whether another run has taken the lease, for example while the controller had no network."""
    return any(one["lost"] for one in _keepers(own))


def _seconds_since_renewal(own: Mapping[str, Any]) -> float:
    """On any host. 0 for a run that has never had the lease."""
    times = [keeper["renewed"] for keeper in _keepers(own) if keeper["renewed"]]
    return time.time() - max(times) if times else 0.0


def check_renewal(own: Mapping[str, Any]) -> Problem | None:
    """A warning if the lease has expired. A control plane that has just rebooted gets the time for a renewal."""
    if wait.until(lambda: _seconds_since_renewal(own) < LIFETIME_SECONDS, 2 * RENEWAL_SECONDS):
        return None
    found, expected = f"no renewal for {_seconds_since_renewal(own):.0f} s", f"one every {RENEWAL_SECONDS} s"
    action = f"Another run would not wait for this one. Check SSH to the control planes, and their space in {FOLDER}."
    return Problem(CLUSTER, "lease", found, expected, action, "LeaseExpired")
