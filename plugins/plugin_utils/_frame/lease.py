# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lease, which keeps two runs from changing a cluster at the same time.

The lease is a file on each control plane, and no Lease object of Kubernetes. So it also works before the cluster
exists, and without a quorum of etcd. ``module_utils/_common/lease_file.py`` has the file's format and ``swap``, the
shell script that compares and replaces the file under ``flock``. The timer for certificates uses the same file.

The life of a lease on one control plane:

1. ``take`` writes the file, unless it belongs to another run. In that case it waits, or gives up.
2. ``start_renewer`` forks a process on the controller, which writes the file again every ``RENEWAL_SECONDS``.
3. The renewer deletes the file when the run calls ``release``, or when ``ansible-playbook`` has ended in any other way.
   A task could not do this, because Ansible has no task that runs after each failure.
4. If the renewer is killed too, or cannot reach the host, the file stays. The next run replaces it after it has watched
   the file for ``LIFETIME_SECONDS`` without a change. So the clocks of two machines are never compared.

A run whose file was replaced in this way has lost the lease. ``is_lost`` tells it so, but nothing here stops the run:
the step ``gate`` of the action ``operation`` does that.

The same script keeps a second file, with the approval of a plan (see ``approval.py``). That file outlives the lease, so
that the next run can continue an interrupted plan.

Tasks and renewers are separate processes, which talk through files of ``run_notes``: tasks write one ``_Order`` for all
renewers, and each renewer writes its ``_Status``.
"""

from __future__ import annotations

import contextlib
import os
import signal
import time
import uuid
from collections.abc import Callable, Mapping
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any, TypedDict, cast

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

from . import run_notes
from .run_notes import Lease

NO_ANSWER = ""
"""The state for a host that is unreachable, or on which the script has failed."""
REBOOT_SECONDS = 120
"""How long ``take`` waits for a host that stops answering while another run holds its lease."""

_RETRY_SECONDS = 2
_ORDER_POLL_SECONDS = 0.1
_LAST_EXPIRED = "expired"
"""The file of ``run_notes`` with the lease that this run has last declared expired."""


def new(operation: str, owner: str) -> Lease:
    """Return the lease for this run. Call it in a task, whose parent process is ``ansible-playbook``."""
    return {
        "operation": operation,
        "owner": owner,
        "start": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()),
        "id": uuid.uuid4().hex,
        "machine": _machine_id(),
        "process": os.getppid(),
    }


def _machine_id() -> str:
    """Return a text that is the same wherever a process ID has the same meaning, or an empty one if that is unknown."""
    try:
        return Path("/proc/sys/kernel/random/boot_id").read_text().strip() + os.readlink("/proc/self/ns/pid")
    except OSError:
        return ""


def _process_exists(process_id: int) -> bool:
    try:
        os.kill(process_id, 0)
    except OSError as error:
        return not isinstance(error, ProcessLookupError)
    return True


# Taking the lease


@dataclass
class _WatchedFile:
    """What a waiting run has seen of the lease file of another run. Times are those of ``time.monotonic``.

    Attributes:
        text: the content of the file at the host's last answer. Each renewal changes it.
        answered_at: the time of that answer.
        unchanged_since: since when the host has answered with this text without a break.
        has_changed: whether the text has changed while this run was watching, which proves that a holder is alive.
    """

    text: str = ""
    answered_at: float = 0.0
    unchanged_since: float = 0.0
    has_changed: bool = False

    def note_answer(self, text: str, now: float) -> None:
        if text != self.text:
            self.unchanged_since = now
            if self.text and text:
                self.has_changed = True
        self.text, self.answered_at = text, now

    def note_silence(self, now: float) -> None:
        """Restart the time to expiry, because the holder cannot renew its lease on a host that it is rebooting."""
        self.unchanged_since = now

    def host_may_be_rebooting(self, now: float) -> bool:
        return bool(self.text) and now <= self.answered_at + REBOOT_SECONDS

    def has_expired(self, now: float) -> bool:
        return now > self.unchanged_since + LIFETIME_SECONDS


def take(
    shell: Shell, lease: Lease, should_wait: Callable[[Mapping[str, Any], bool], bool]
) -> tuple[str, dict[str, Any]]:
    """Take the lease on one host. Replace that of another run only if it has expired, or if that run has ended.

    Args:
        shell: runs a command on the host.
        lease: the lease of this run.
        should_wait: is asked before each further attempt. It gets the lease of the other run, and whether that run has
            proven to be alive.

    Returns:
        ``HELD`` and the approval that the host has stored, ``OTHER`` and the lease of the other run, or ``NO_ANSWER``.
        The dictionary is empty if its file is missing or damaged.
    """
    watched = _WatchedFile()
    replaceable_text = ""
    while True:
        # The script replaces another lease only if it still has exactly this text. So a late renewal wins.
        state, text = swap(shell, lease, replaceable_text)
        now = time.monotonic()
        if state in (HELD, NEW):
            return HELD, parsed(text, ["digest"])
        if state == OTHER:
            watched.note_answer(text, now)
        elif watched.host_may_be_rebooting(now):
            watched.note_silence(now)
        else:
            return NO_ANSWER, {}

        holder = parsed(watched.text, [*lease, "renewal"])
        is_abandoned = _has_ended_here(holder, lease) or _has_expired_elsewhere(holder) or watched.has_expired(now)
        if is_abandoned and replaceable_text != watched.text:
            replaceable_text = watched.text
            run_notes.write(_LAST_EXPIRED, **holder)
        elif should_wait(holder, watched.has_changed):
            time.sleep(_RETRY_SECONDS)
        else:
            return OTHER, holder


def _has_ended_here(holder: Mapping[str, Any], lease: Lease) -> bool:
    """Return whether the holder ran on the same controller as this run, and its process is gone."""
    if not lease["machine"] or holder.get("machine") != lease["machine"]:
        return False
    return not _process_exists(holder["process"])


def _has_expired_elsewhere(holder: Mapping[str, Any]) -> bool:
    """Return whether this run has already seen the same lease expire on another host, so that it waits only once."""
    expired = run_notes.read(_LAST_EXPIRED)
    if not expired or expired["id"] != holder.get("id"):
        return False
    # Both times are from the holder's clock. A clearly later renewal on this host means that the holder may be alive.
    return bool(holder["renewal"] < expired["renewal"] + 2 * RENEWAL_SECONDS)


# Renewing the lease


class _Order(TypedDict, total=False):
    """What the run tells its renewers. The keys are arguments of ``swap``. An empty order means only to renew.

    Attributes:
        approval: the text to store in the approval file. An empty one deletes the file, and ``keep`` leaves it alone.
        ends: whether to delete the lease file and exit.
    """

    approval: str
    ends: bool


@dataclass
class _Status:
    """What the renewer of one host tells the run.

    Attributes:
        order: the last order that it has tried to carry out.
        holds: whether its last attempt to write the lease file has succeeded.
        lost: whether another run has had the lease since this run first held it. This is never reset.
        renewed: when it last held the lease, or None if it never has. The time is that of ``time.time``, because the
            monotonic clock stops while a laptop sleeps.
    """

    order: _Order = field(default_factory=_Order)
    holds: bool = False
    lost: bool = False
    renewed: float | None = None


def _order_file(lease: Lease) -> str:
    return f"order-{lease['id']}"


def _status_prefix(lease: Lease) -> str:
    return f"lease-{lease['id']}-"


class _Renewer:
    """Keeps the lease of this run on one host, until the run ends."""

    def __init__(self, shell: Shell, lease: Lease, *, holds: bool, host: str) -> None:
        self._host = host
        self._shell = shell
        self._lease = lease
        self._status_file = _status_prefix(lease) + uuid.uuid4().hex
        self._status = _Status(holds=holds, renewed=time.time() if holds else None)

    def write_status(self) -> None:
        run_notes.write(self._status_file, **asdict(self._status))

    def run(self) -> None:
        """Write the lease file when a renewal is due, and at once after each new order."""
        due = time.monotonic() + RENEWAL_SECONDS
        while not self._status.order.get("ends"):
            time.sleep(_ORDER_POLL_SECONDS)
            order = self._read_order()
            if order.get("ends") and not self._has_ever_held:
                return  # the host has no file of this run
            if order == self._status.order and time.monotonic() <= due:
                continue
            state, _text = swap(self._shell, self._lease, **order)
            due = time.monotonic() + RENEWAL_SECONDS
            self._update_status(order, state)

    @property
    def _has_ever_held(self) -> bool:
        return self._status.renewed is not None

    def _read_order(self) -> _Order:
        # The run has ended without ``release`` if its process is gone, or if Ansible has deleted its temporary folder.
        if not _process_exists(self._lease["process"]) or not run_notes.read(self._status_file):
            return {"ends": True}
        return cast(_Order, run_notes.read(_order_file(self._lease)))

    def _update_status(self, order: _Order, state: str) -> None:
        # NEW means that the file was missing: another run has taken the lease in between, and has ended since.
        was_deleted = state == NEW and self._host not in run_notes.current().get("reinstalled", ())
        if self._has_ever_held and (was_deleted or state == OTHER):
            self._status.lost = True
        self._status.order = order
        self._status.holds = state in (HELD, NEW)
        if self._status.holds:
            self._status.renewed = time.time()
        with contextlib.suppress(OSError):  # Ansible has deleted the folder
            self.write_status()


def start_renewer(shell: Shell, lease: Lease, *, holds: bool = True, host: str = "") -> None:
    """Fork the process that renews the lease on one host. It outlives this task.

    If the run does not hold the lease there yet, the process takes it as soon as the host answers and has no lease of
    another run. Unlike ``take``, it never replaces an expired one.
    """
    renewer = _Renewer(shell, lease, holds=holds, host=host)
    renewer.write_status()
    is_parent = os.fork() != 0
    if is_parent:
        return
    try:
        _detach_from_ansible()
        renewer.run()
    finally:
        os._exit(0)  # the child must never return into Ansible's worker


def _detach_from_ansible() -> None:
    """Make this process a daemon, so that it survives Ctrl+C and can still delete the lease."""
    os.setsid()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.SIG_DFL)
    # Whoever reads the output of the run would wait for this process, as long as it keeps the pipes open.
    null = os.open(os.devnull, os.O_RDWR)
    for descriptor in os.listdir("/dev/fd"):
        os.dup2(null, int(descriptor))


# What tasks tell the renewers, and ask them


def store_approval(lease: Lease, approval: str) -> None:
    """Store this text in the approval file of each host on which the run holds the lease."""
    _send_order(lease, {"approval": approval})


def release(lease: Lease, *, deletes_approval: bool = False) -> None:
    """Delete the lease on all hosts, and end the renewers."""
    _send_order(lease, {"ends": True, "approval": "" if deletes_approval else "keep"})


def _send_order(lease: Lease, order: _Order) -> None:
    """Wait at most ``RENEWAL_SECONDS`` until all renewers that hold the lease have tried to carry the order out."""

    def is_done() -> bool:
        return all(status.order == order for status in _statuses(lease) if status.holds)

    run_notes.write(_order_file(lease), **order)
    wait.until(is_done, RENEWAL_SECONDS, 0.02)


def _statuses(lease: Lease) -> list[_Status]:
    paths = run_notes.folder().glob(f"{_status_prefix(lease)}*")
    return [_Status(**run_notes.read(path.name)) for path in paths]


def is_held(lease: Lease) -> bool:
    """Return whether the run holds the lease on at least one host."""
    return any(status.holds for status in _statuses(lease))


def is_lost(lease: Lease) -> bool:
    """Return whether another run has taken the lease on any host, for example while the controller had no network."""
    return any(status.lost for status in _statuses(lease))


def _seconds_since_renewal(lease: Lease) -> float:
    """Return the age of the latest renewal on any host, or 0 for a run that has never held the lease."""
    renewals = [status.renewed for status in _statuses(lease) if status.renewed]
    return time.time() - max(renewals) if renewals else 0.0


def check_renewal(lease: Lease) -> Problem | None:
    """Return a warning if the lease has expired on all hosts. A host that has just rebooted gets time for a renewal."""
    if wait.until(lambda: _seconds_since_renewal(lease) < LIFETIME_SECONDS, 2 * RENEWAL_SECONDS):
        return None
    found = f"no renewal for {_seconds_since_renewal(lease):.0f} s"
    expected = f"one every {RENEWAL_SECONDS} s"
    action = f"Another run would not wait for this one. Check SSH to the control planes, and their space in {FOLDER}."
    return Problem(CLUSTER, "lease", found, expected, action, "LeaseExpired")
