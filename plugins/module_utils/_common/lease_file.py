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

# A module would cost ten times as much, each five seconds. Arguments: folder, run, expired lease, new lease, approval.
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


def parsed(text: str, needed: Iterable[str]) -> dict[str, Any]:
    with contextlib.suppress(ValueError, TypeError):  # a power failure can leave half a file
        found = dict(json.loads(text))
        return found if found.keys() >= {*needed} else {}
    return {}


def swap(
    shell: Shell, own: Mapping[str, Any], expired: str = "", approval: str = "keep", *, ends: bool = False
) -> tuple[str, str]:
    """``HELD`` or ``NEW`` and the stored approval, or ``OTHER`` and its lease. Both are empty without an answer."""
    new = "" if ends else json.dumps({**own, "renewal": time.time()})
    output = shell(shlex.join(["sh", "-c", _SWAP, "sh", FOLDER, own["id"], expired, new, approval])) or ""
    answers = (line.partition(" ")[::2] for line in output.splitlines())
    return next((answer for answer in answers if answer[0] in (HELD, NEW, OTHER)), ("", ""))


def problem(other: Mapping[str, Any], action: str) -> Problem:
    found = "{operation}.yml, which {owner} started at {start}".format(**other) if "start" in other else "another run"
    return Problem(CLUSTER, "lease", found, "no other run that changes the cluster", action, "OperationRunning")
