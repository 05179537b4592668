# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Holds the lease of this control plane, so that the timer and a run wait for each other."""

from __future__ import annotations

import contextlib
import os
import subprocess
import threading
import time
import uuid
from collections.abc import Iterator, Mapping
from typing import Any

from .._common import lease_file
from .._common.problems import Refusal
from .._system import commands


@contextlib.contextmanager
def held(host: str, timeout_seconds: float) -> Iterator[None]:
    """Wait for the lease, renew it in a thread while the block runs, and release it."""
    holder = {
        "operation": "certificates",
        "owner": f"the timer of {host}",
        "start": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()),
        "id": uuid.uuid4().hex,
        "machine": "",
        "process": os.getpid(),
    }
    _acquire(holder, timeout_seconds)
    released = threading.Event()

    def renew() -> None:
        while not released.wait(lease_file.RENEWAL_SECONDS):
            lease_file.swap(_shell, holder)

    renewer = threading.Thread(target=renew, daemon=True)
    renewer.start()
    try:
        yield
    finally:
        released.set()
        renewer.join()
        lease_file.swap(_shell, holder, ends=True)


def _acquire(holder: Mapping[str, Any], timeout_seconds: float) -> None:
    """Wait until the lease is ours. A lease that still has the same text after its lifetime has expired."""
    deadline, last_text = time.monotonic() + timeout_seconds, ""
    while True:
        state, last_text = lease_file.swap(_shell, holder, expired=last_text)
        if state in (lease_file.HELD, lease_file.NEW):
            return
        if time.monotonic() > deadline:
            action = f"Wait until it has ended. If there is none, check the space in {lease_file.FOLDER}."
            raise Refusal([lease_file.problem(lease_file.parsed(last_text, holder), action)])
        time.sleep(lease_file.LIFETIME_SECONDS)


def _shell(command: str) -> str | None:
    try:
        return commands.output("sh", "-c", command)
    except subprocess.SubprocessError:
        return None
