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
from .._host import commands


@contextlib.contextmanager
def held(host: str, patience: float) -> Iterator[None]:
    own = {
        "operation": "certificates",
        "owner": f"the timer of {host}",
        "start": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()),
        "id": uuid.uuid4().hex,
        "machine": "",
        "process": os.getpid(),
    }
    _take(own, patience)
    over = threading.Event()

    def renew() -> None:
        while not over.wait(lease_file.RENEWAL_SECONDS):
            lease_file.swap(_shell, own)

    keeper = threading.Thread(target=renew, daemon=True)
    keeper.start()
    try:
        yield
    finally:
        over.set()
        keeper.join()
        lease_file.swap(_shell, own, ends=True)


def _take(own: Mapping[str, Any], patience: float) -> None:
    """A lease that has the same text after its lifetime has expired."""
    deadline, seen = time.monotonic() + patience, ""
    while True:
        state, seen = lease_file.swap(_shell, own, expired=seen)
        if state in (lease_file.HELD, lease_file.NEW):
            return
        if time.monotonic() > deadline:
            action = f"Wait until it has ended. If there is none, check the space in {lease_file.FOLDER}."
            raise Refusal([lease_file.problem(lease_file.parsed(seen, own), action)])
        time.sleep(lease_file.LIFETIME_SECONDS)


def _shell(command: str) -> str | None:
    try:
        return commands.output("sh", "-c", command)
    except subprocess.SubprocessError:
        return None
