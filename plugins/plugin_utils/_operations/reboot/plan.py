# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of reboot.yml: its steps, its text, its refusals, and the values that its plays read. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import some

from ..._frame import rolling
from ..._frame.plan import Plan, Step
from ..._input import virtual_ip
from . import reboot
from .request import Request


def plan(request: Request, *, check_mode: bool) -> Plan:
    """Return the plan. In check mode, it has the same steps, and no play gets a host."""
    reboots = reboot.decide(request.state.wanted, request.state.seen, request.options)
    reboots.refusals += rolling.missing_hook_files(reboots, request.state, request.hooks)
    text = reboot.text(reboots)
    if reboots.refusals:
        return Plan(text=text, refusals=reboots.refusals)
    steps = list(_steps(request, reboots))
    return Plan(
        steps=rolling.without_groups(steps) if check_mode else steps, text=text, values=_values(request, reboots)
    )


def _steps(request: Request, reboots: reboot.Reboot) -> Iterator[Step]:
    wanted = request.state.wanted
    yield from rolling.repeated_hooks(reboots)
    yield from rolling.uncordons(reboots)
    if reboots.postpones:
        yield Step("", [*reboots.hosts, *reboots.order.later], "reboot_postponed")
    # A group has no order, so these plays take their hosts from ``turns``.
    for host in reboots.hosts:
        updates = sorted(request.options.updates.get(host, ()))
        yield Step(f"update {', '.join(updates)}, and reboot" if updates else "reboot", [host])
    for host in reboots.only_updated:
        updates = sorted(request.options.updates.get(host, ()))
        yield Step(f"update {', '.join(updates)}" if updates else "complete the installation of packages", [host])
    yield Step("", [min(wanted.scope - wanted.load_balancers or wanted.scope)], "reboot_end")


def _values(request: Request, reboots: reboot.Reboot) -> dict[str, Any]:
    """Return what the plays read from ``reboot_made``."""
    answer = rolling.answer(request.state.wanted, request.state.seen, reboots)
    in_place = {"in_place": reboots.only_updated, "in_place_sizes": [len(batch) for batch in reboots.in_place]}
    return {
        **answer,
        "turns": answer["turns"] | in_place,
        "in_place": some(reboots.only_updated),
        "began_at": request.now,
        "batch": request.options.batch,
        "hooks": rolling.hooks_of_nodes(reboots, request.hooks),
        "hosts": reboots.hosts,
        "updates": {host: request.options.updates.get(host, []) for host in (*reboots.hosts, *reboots.only_updated)},
        "hands_over": reboots.hands_over,
        "virtual_ip": virtual_ip.describe(request.state.wanted),
    }
