# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The order in which a run takes hosts down: batches, zones, an early end, and hooks that are still open. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace
from itertools import groupby
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some

from .._health.finding import State
from .._input.hooks import AFTER, BEFORE
from .._state import unfinished
from .._state.observation import Observation

_SERVERS, _WORKERS, _BALANCERS = KINDS = ("servers", "workers", "load_balancers")


@dataclass
class Turns:
    """All hosts are inventory names.

    Attributes:
        batches: by kind of host, those that go down together, in their order.
        size: how many workers may be in one batch.
        later: the hosts that wait for the next run.
        resumed: hosts that an earlier run has left unfinished, with its operation and the hooks that they get first.
        begun: hosts that are down already, so that the hook before the drain does not run again.
    """

    batches: dict[str, list[list[str]]] = field(default_factory=lambda: {kind: [] for kind in KINDS})
    size: int = 1
    later: list[str] = field(default_factory=list)
    resumed: dict[str, dict[str, Any]] = field(default_factory=dict)
    begun: list[str] = field(default_factory=list)
    refusals: list[Problem] = field(default_factory=list)
    warnings: list[Problem] = field(default_factory=list)

    def lines(self) -> list[str]:
        """Of the printed plan."""
        found = [
            f"  First, {host} repeats {', '.join(one['hooks'])}." for host, one in self.resumed.items() if one["hooks"]
        ]
        if self.size > 1 and self.batches[_WORKERS]:
            found.append(
                f"  Batches, each in one zone: {some([f'[{some(batch)}]' for batch in self.batches[_WORKERS]])}"
            )
        return found + [f"  Left for the next run: {some(self.later)}"] * bool(self.later)

    def answer(self, names: Mapping[str, str]) -> dict[str, Any]:
        """For the next plays. ``names`` are those of the nodes."""
        every = [batch for kind in KINDS for batch in self.batches[kind]]
        return {
            **{kind: [host for batch in self.batches[kind] for host in batch] for kind in KINDS},
            "sizes": [*map(len, self.batches[_WORKERS])] or [1],
            "drains": [[names[host] for host in batch] for batch in every if batch[0] in names],
            "later": self.later,
            "resumed": self.resumed,
            "begun": self.begun,
        }


def check(operation: str, batch: str, most: str) -> list[Problem]:
    """What is wrong with the number of workers in a batch, and with the number of hosts in a run."""
    forms = (
        ("batch", batch, r"[1-9][0-9]*|([1-9][0-9]?|100)%", "a number from 1 on, or a percentage such as 20%"),
        ("max_nodes", most, r"([1-9][0-9]*)?", "a number from 1 on"),
    )
    return [
        Problem(CLUSTER, f"{operation}_{name}", repr(value), expected, "Correct it.", "InvalidVariable")
        for name, value, form, expected in forms
        if not re.fullmatch(form, value)
    ]


def without_file(
    cluster: Observation | None, names: Mapping[str, str], files: Mapping[str, Collection[str]]
) -> list[Problem]:
    """Open hooks that this run lacks, for example because they were extra variables. ``names`` are by host."""
    hosts, problems = {name: host for host, name in names.items()}, []
    for name, (operation, hook) in unfinished.open_hooks(cluster).items() if cluster else ():
        given = files.get(hosts.get(name, ""), ())
        if name in hosts and ((hook == BEFORE and not given) or (hook == AFTER and AFTER not in given)):
            problem = unfinished.open_hook(name, operation, hook)
            problems.append(replace(problem, action=f"Set cluster_hook_{hook} as in that run. {problem.action}"))
    return problems


def decide(state: State, hosts: Collection[str], batch: str, most: str, *, begins_here: bool = True) -> Turns:
    """Order these hosts. Without ``begins_here``, the run has other steps before them."""
    wanted, hooks = state.wanted, {state.host_of(name): one for name, one in unfinished.open_hooks(state.api).items()}
    nodes = {state.host_of(name): {**node, "name": name} for name, node in state.api.nodes.items()}
    down = {host for host, node in nodes.items() if node.get("drained") or (host in hooks and not node["ready"])}
    begun = down | {host for host, (_operation, hook) in hooks.items() if hook == BEFORE}

    def rank(host: str) -> tuple[int, bool, bool, tuple[str, ...]]:
        """Hosts with different ranks are never in one batch."""
        is_worker = host in wanted.workers and host not in wanted.load_balancers
        kind = _WORKERS if is_worker else _SERVERS if host in nodes or host in wanted.etcd else _BALANCERS
        has_address = bool(state.looks[host].virtual_ip.get("has_address"))
        return KINDS.index(kind), host not in begun, has_address, state.zones_of(host) * is_worker

    order, count = sorted(sorted(hosts), key=rank), int(most or len(hosts))
    size = max(int(batch[:-1]) * len(wanted.workers & {*hosts}) // 100, 1) if batch.endswith("%") else int(batch)
    made = Turns(size=size, later=order[count:])
    for (kind, *_rest), alike in ((key, [*group]) for key, group in groupby(order[:count], rank)):
        step = size if KINDS[kind] == _WORKERS else 1
        made.batches[KINDS[kind]] += (alike[start : start + step] for start in range(0, len(alike), step))
    continued = {host for host in order[:count] if begins_here and host in begun and rank(host)[0] == rank(order[0])[0]}
    made.begun = sorted(host for host in continued & hooks.keys() if hooks[host][1] != BEFORE)
    for host in sorted({*hooks, *down - {*order}}):
        operation, hook = hooks.get(host, ("", ""))
        # The hooks of a removal can destroy what a node that stays still needs.
        if host in wanted.scope and host in state.looks and operation != "remove_node":
            if host not in continued:
                made.resumed[host] = {
                    "operation": operation,
                    "hooks": [BEFORE] * (hook == BEFORE) + [AFTER] * bool(hook),
                }
        elif operation:
            waits = order and (host in wanted.workers or host in wanted.control_plane)
            (made.refusals if waits else made.warnings).append(
                unfinished.open_hook(nodes[host]["name"], operation, hook)
            )
    return made
