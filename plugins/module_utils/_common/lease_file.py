# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The file on a control plane that has the lease of a run. Runs and the timer for certificates write it."""

from __future__ import annotations

import contextlib
import json
import shlex
import time
from collections.abc import Callable, Iterable, Mapping
from typing import Any, Optional

from .problems import CLUSTER, Problem

FOLDER = "/var/lib"
RENEWAL_SECONDS, LIFETIME_SECONDS = 5, 30

# Compare and swap, in shell because a module would cost ten times as much, each five seconds.
# Under flock, it replaces the file only if that is empty, belongs to this run, or still equals the expired lease.
# Arguments: $1 folder, $2 ID of the run, $3 expired lease, $4 new lease (empty deletes it), $5 approval or "keep".
_SWAP = """umask 077; cd "$1" && exec 9<. && flock -w 10 9 || exit
found=$(LC_ALL=C tr -cd ' -~' 2>/dev/null <kubeadm.ha.lease) && state=held || state=new
case "$found" in ""|*"$2"*|"$3") ;; *) printf 'other %s\\n' "$found"; exit;; esac
put() { if [ "$2" ]; then printf %s "$2" >"$1"; else rm -f "$1"; fi; }
put kubeadm.ha.lease "$4" && { [ "$5" = keep ] || put kubeadm.ha.approval "$5"; } || exit
echo "$state $(cat kubeadm.ha.approval 2>/dev/null)"
"""
HELD, NEW, OTHER = "held", "new", "other"
Shell = Callable[[str], Optional[str]]
"""Runs a command on a control plane. Returns its output, or None without a connection."""


def parsed(text: str, required_keys: Iterable[str]) -> dict[str, Any]:
    """Return the JSON object in the text; empty if it is damaged or lacks one of these keys."""
    with contextlib.suppress(ValueError, TypeError):  # a power failure can leave half a file
        record = dict(json.loads(text))
        return record if record.keys() >= {*required_keys} else {}
    return {}


def swap(
    shell: Shell, lease: Mapping[str, Any], expired: str = "", approval: str = "keep", *, ends: bool = False
) -> tuple[str, str]:
    """Take, renew or release the lease on one control plane, in one atomic step.

    Args:
        shell: runs a command on this control plane.
        lease: the lease of this run, with its ``id``.
        expired: the exact text of another run's lease, which may be overwritten.
        approval: the text to store beside the lease; ``keep`` leaves it as it is, and an empty one deletes it.
        ends: whether to release the lease.

    Returns:
        ``HELD`` (the file existed) or ``NEW``, with the stored approval. Or ``OTHER``, with the lease of the run that
        holds it. Both parts are empty without an answer.
    """
    new_text = "" if ends else json.dumps({**lease, "renewal": time.time()})
    output = shell(shlex.join(["sh", "-c", _SWAP, "sh", FOLDER, lease["id"], expired, new_text, approval])) or ""
    answers = (line.partition(" ")[::2] for line in output.splitlines())
    return next((answer for answer in answers if answer[0] in (HELD, NEW, OTHER)), ("", ""))


def problem(other_lease: Mapping[str, Any], action: str) -> Problem:
    found = (
        "{operation}.yml, which {owner} started at {start}".format(**other_lease)
        if "start" in other_lease
        else "another run"
    )
    return Problem(CLUSTER, "lease", found, "no other run that changes the cluster", action, "OperationRunning")
