# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Open firewalld and ufw for a cluster, and close what runs have opened.

A record has the last request, and the rules that runs have added to firewalld, whose rules have no comments.
"""

from __future__ import annotations

import functools
import json
import os
from collections.abc import Collection, Sequence
from dataclasses import asdict, replace
from typing import Any

from .._common.changes import Change, ChangeFailed
from .._common.files import read_text, write_atomic
from .._common.problems import Failure
from . import ufw
from .request import Edit, Request, Runner, output

RECORD = "/var/lib/kubeadm.ha/firewall.json"


def applied(run: Runner) -> dict[str, Any] | None:
    """Return the last request, if the firewalls still have its rules. Without a record, this runs no program."""
    try:
        request, _owned = _record()
        return asdict(request) if request and not changes(run, request) else None
    except Failure:  # the module that opens the firewall reports it
        return None


def changes(run: Runner, request: Request, *, closes: bool = False) -> list[Change]:
    """Return the changes of both firewalls, without a difference if only the record changes.

    Args:
        run: runs a command.
        request: what to open. Other rules of this collection are removed.
        closes: also remove rules from a firewall that is off.

    Raises:
        ChangeFailed: a firewall does not answer, or the record is damaged.
    """
    from . import firewalld  # node_info needs it only on a host with a record

    recorded, owned = _record()
    firewalld_edit = firewalld.needed_edit(run, request, owned, closes=closes)
    edits = {"firewalld": firewalld_edit, "ufw": ufw.needed_edit(run, request, closes=closes)}
    rule_changes = [
        Change(f"rules of {name}", "\n".join(edit.before), "\n".join(edit.after), functools.partial(_edit, run, edit))
        for name, edit in edits.items()
        if edit.commands
    ]
    if not rule_changes and recorded == request and list(owned) == list(firewalld_edit.after):
        return []
    # The record gets each rule before the firewall does, so that an interruption leaves no rule without an owner.
    both = sorted({*firewalld_edit.before, *firewalld_edit.after})
    return [
        Change(RECORD, "", "", lambda: _write(recorded or request, both)),
        *rule_changes,
        Change(RECORD, "", "", lambda: _write(request, firewalld_edit.after)),
    ]


def closing(run: Runner, *, keeps_load_balancer: bool) -> list[Change]:
    """Return the changes that close what runs have opened, optionally except what a load balancer needs."""
    request, _owned = _record()
    if request is None:
        return []
    if keeps_load_balancer and request.load_balancer_port:
        return changes(run, replace(request, ports=[], protocols=[], subnets=[], pod_interface=""), closes=True)
    rules = [change for change in changes(run, Request(), closes=True) if change.subject != RECORD]
    return [*rules, Change(RECORD, "there", "removed", lambda: os.unlink(RECORD))]


def _edit(run: Runner, edit: Edit) -> None:
    for command in edit.commands:
        output(run, command)


def _record() -> tuple[Request | None, Collection[str]]:
    text = read_text(RECORD)
    if text is None:
        return None, []
    try:
        record = json.loads(text)
        return Request(**record["request"]), record["firewalld"]
    except (ValueError, KeyError, TypeError) as error:
        raise ChangeFailed(
            f"{RECORD}: found a damaged file ({error}), expected the rules that runs have added [UnreadableFile]. "
            "Delete it. Then the present rules of firewalld count as your own."
        ) from error


def _write(request: Request, owned: Sequence[str]) -> None:
    os.makedirs(os.path.dirname(RECORD), mode=0o700, exist_ok=True)
    write_atomic(RECORD, json.dumps({"request": asdict(request), "firewalld": owned}, indent=1).encode(), 0o600)
