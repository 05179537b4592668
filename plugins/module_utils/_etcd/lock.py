# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A lock in etcd, so that only one run at a time changes the members.

The lock is a key with a lease. If a run is killed, the lease ends and etcd deletes the key. Kubernetes' own keys all
begin with /registry.
"""

from __future__ import annotations

import base64
import contextlib
import os
import socket
import threading
import time
import uuid
from collections.abc import Callable, Iterator

from .._common.https_json import Document, RequestFailed
from .._common.problems import CLUSTER, Problem, Refusal
from .client import alarm_problem, encoded

KEY = "/kubeadm.ha/membership"
LIFETIME_SECONDS = 60

# By a part of etcd's error. A run without the lock could restart the same pods as another run.
_REJECTED = {
    "database space exceeded": alarm_problem("NOSPACE"),
    "permission denied": Problem(
        host=CLUSTER,
        subject=f"etcd lock {KEY}",
        found="no permission for the user of this client certificate",
        expected="the permission to write this key, so that only one run changes the control plane at a time",
        action=f"Run `etcdctl role grant-permission ROLE readwrite {KEY}` with the role of this user.",
        code="EtcdPermission",
    ),
}

Ask = Callable[[str, Document], Document]


class LockLost(RequestFailed):
    """The lock has expired, so another run may have it."""


class Lock:
    """The lock of one run, which acquires it for each change."""

    def __init__(self, ask: Ask, key: str = KEY) -> None:
        """
        Args:
            ask: calls a method of etcd's gateway with this body.
            key: for other work than a change of the members.
        """
        self._ask, self._key = ask, key
        self._host = socket.gethostname()
        self._owner = f"{self._host} process {os.getpid()} {uuid.uuid4()}"
        self._lease = ""
        self._ends = 0.0

    @contextlib.contextmanager
    def held(self, patience: float, *, expires: bool = False) -> Iterator[None]:
        """Hold the lock.

        Args:
            patience: seconds to wait while another run holds it.
            expires: if there is no error, leave the lock until it expires. For a host that stops next.

        Raises:
            Refusal: another run still holds it, or etcd rejects it because of an alarm or a missing permission.
            RequestFailed: etcd does not answer.
        """
        began = _now()
        granted = self._write("/lease/grant", {"TTL": str(LIFETIME_SECONDS)})
        self._lease, self._ends = granted["ID"], began + int(granted["TTL"])
        revokes = True
        try:
            while (holder := self._take()) != self._owner:
                if _now() > began + patience:
                    raise Refusal([self._taken(holder, patience)])
                time.sleep(0.2)
                if self._ends - _now() < LIFETIME_SECONDS / 2:
                    self.renew()
            yield
            revokes = not expires
        finally:
            # The key is deleted with its lease. If etcd does not answer, both expire, and the first error is reported.
            with contextlib.suppress(RequestFailed):
                if revokes:
                    self._ask("/kv/lease/revoke", {"ID": self._lease})  # every version has this path

    @contextlib.contextmanager
    def kept(self, patience: float, *, expires: bool = False) -> Iterator[None]:
        """Hold the lock, and renew it until the end. For arguments and errors, see ``held``."""
        over = threading.Event()

        def renew() -> None:
            while not over.wait(LIFETIME_SECONDS / 6):
                with contextlib.suppress(RequestFailed):  # a single member may be restarting
                    self.renew()

        with self.held(patience, expires=expires):
            renewing = threading.Thread(target=renew, daemon=True)
            renewing.start()
            try:
                yield
            finally:
                over.set()
                renewing.join()

    def renew(self) -> None:
        """Extend the lock to its full lifetime.

        Raises:
            LockLost: it has expired.
            RequestFailed: etcd does not answer.
        """
        began = _now()
        left = int(self._ask("/lease/keepalive", {"ID": self._lease}).get("result", {}).get("TTL", 0))
        if left <= 0:
            raise LockLost(f"etcd lock {self._key}: found it expired, expected it held [EtcdLocked]. Run again.")
        self._ends = began + left

    def check_free(self) -> None:
        """Check that no run holds the lock, without acquiring it. etcd grants no lease if it has no space.

        Raises:
            Refusal: a run holds it.
            RequestFailed: etcd does not answer.
        """
        holder = _owner_in(self._ask("/kv/range", {"key": encoded(self._key)}))
        if holder:
            raise Refusal([self._taken(holder, 0.0)])

    def confirm(self, seconds: float) -> None:
        """Check with this host's clock that the lock lasts for these seconds. The process may have been suspended.

        Raises:
            LockLost: it does not.
        """
        if _now() + seconds > self._ends:
            raise LockLost(
                f"etcd lock {self._key}: found it about to expire, expected it held [EtcdLocked]. Run again."
            )

    def _take(self) -> str:
        """Acquire the lock if it is free, and return its current owner."""
        answer = self._write(
            "/kv/txn",
            {
                "compare": [{"key": encoded(self._key), "target": "CREATE", "result": "EQUAL", "create_revision": "0"}],
                "success": [
                    {"request_put": {"key": encoded(self._key), "value": encoded(self._owner), "lease": self._lease}}
                ],
                "failure": [{"request_range": {"key": encoded(self._key)}}],
            },
        )
        if answer.get("succeeded"):
            return self._owner
        return _owner_in(answer.get("responses", [{}])[0].get("response_range", {}))

    def _write(self, method: str, body: Document) -> Document:
        try:
            return self._ask(method, body)
        except RequestFailed as error:
            problems = [problem for reason, problem in _REJECTED.items() if reason in str(error)]
            if problems:
                raise Refusal(problems) from error
            raise

    def _taken(self, holder: str, patience: float) -> Problem:
        return Problem(
            host=self._host,
            subject=f"etcd lock {self._key}",
            found=f"held by {' '.join(holder.split()[:-1])} for {patience:.0f} s",
            expected="a free lock",
            action=f"Wait for the other run. If it was killed, its lock expires within {LIFETIME_SECONDS} s.",
            code="EtcdLocked",
        )


def _owner_in(answer: Document) -> str:
    """The owner of the lock in the answer to a read of its key, or empty."""
    found = answer.get("kvs", [])
    return base64.b64decode(found[0]["value"]).decode(errors="replace") if found else ""


def _now() -> float:
    """Seconds since boot, including those while the machine was suspended."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)
