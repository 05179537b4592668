# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The order in which an upgrade or a reboot takes hosts down. Pure.

Servers (control planes, etcd hosts, and nodes that are also load balancers) go first, then the workers, and then the
other load balancers. Only workers go down in batches, and a batch never spans two zones. ``*_max_nodes`` leaves the end
of this order for the next run.

An interrupted run can leave a node drained, or with an open hook: a task file of the user that has not succeeded, as
an annotation of the node says. The next run deals with such a node before it takes another one down.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import groupby
from typing import Any, NamedTuple

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, some

from .._health.finding import State
from .._input.hooks import AFTER, BEFORE
from .._input.value_formats import BATCH, HOST_COUNT
from .._state import unfinished
from .._state.observation import Observation

_SERVERS, _WORKERS, _BALANCERS = "servers", "workers", "load_balancers"
KINDS = (_SERVERS, _WORKERS, _BALANCERS)
"""The kinds of hosts, in the order in which they go down."""
WORKERS_FIRST = (_WORKERS, _SERVERS, _BALANCERS)


@dataclass
class DrainOrder:
    """The order of one run. All hosts are inventory names.

    Attributes:
        batches: by kind of host, the lists of hosts that go down together. Kinds and lists are in their order.
        size: how many workers may be in one batch.
        later: the hosts that wait for the next run.
        resumed: the hosts that an earlier run has left unfinished, and that this run finishes before its first batch.
            Each has the ``operation`` of that run, and the ``hooks`` to repeat.
        begun: the hosts that continue in their batch, and whose hook before the drain has already succeeded. That hook
            does not run again.
    """

    batches: dict[str, list[list[str]]] = field(default_factory=lambda: {kind: [] for kind in KINDS})
    size: int = 1
    later: list[str] = field(default_factory=list)
    resumed: dict[str, dict[str, Any]] = field(default_factory=dict)
    begun: list[str] = field(default_factory=list)
    refusals: list[Problem] = field(default_factory=list)
    warnings: list[Problem] = field(default_factory=list)

    def in_order(self) -> list[list[str]]:
        """Return the batches of all kinds, in the order in which they go down."""
        return [batch for batches in self.batches.values() for batch in batches]

    def hosts(self) -> list[str]:
        """Return the hosts of this run, in the order in which they go down."""
        return [host for batch in self.in_order() for host in batch]

    def workers(self) -> list[str]:
        return [host for batch in self.batches[_WORKERS] for host in batch]

    def lines(self) -> list[str]:
        """Return the lines that describe this order in the printed plan."""
        lines = []
        for host, resumption in self.resumed.items():
            if resumption["hooks"]:
                lines.append(f"  First, {host} repeats {', '.join(resumption['hooks'])}.")
        if self.size > 1 and self.batches[_WORKERS]:
            lines.append(line_of_batches(self.batches[_WORKERS]))
        if self.later:
            lines.append(f"  Left for the next run: {some(self.later)}")
        return lines

    def answer(self, node_names: Mapping[str, str]) -> dict[str, Any]:
        """Return the order as the next plays read it. ``node_names`` has the name of each host that is a node."""
        hosts_by_kind = {kind: [host for batch in self.batches[kind] for host in batch] for kind in KINDS}
        return {
            **hosts_by_kind,
            "sizes": [len(batch) for batch in self.batches[_WORKERS]] or [1],
            "drains": [[node_names[host] for host in batch] for batch in self.in_order() if batch[0] in node_names],
            "workers_by_node": {node_names[host]: host for host in self.workers() if host in node_names},
            "later": self.later,
            "resumed": self.resumed,
            "begun": self.begun,
        }


def line_of_batches(batches: Sequence[Sequence[str]]) -> str:
    return f"  Batches, each in one zone: {some([f'[{some(batch)}]' for batch in batches])}"


def batches_of_workers(answer: Mapping[str, Any], drains: Sequence[Sequence[str]]) -> list[list[str]]:
    """Return the hosts for those of these batches of nodes that are workers in ``DrainOrder.answer``."""
    hosts = answer["workers_by_node"]
    return [[hosts[name] for name in batch] for batch in drains if batch[0] in hosts]


def with_workers(answer: Mapping[str, Any], batches: Sequence[Sequence[str]]) -> dict[str, Any]:
    """Return ``DrainOrder.answer`` with other batches of the same workers."""
    return {**answer, _WORKERS: [host for batch in batches for host in batch], "sizes": [*map(len, batches)]}


def check(operation: str, batch: str, max_nodes: str) -> list[Problem]:
    """Check the number of workers in a batch, and the number of hosts in a run."""

    def invalid(name: str, value: str, expected: str) -> Problem:
        return Problem(CLUSTER, f"{operation}_{name}", repr(value), expected, "Correct it.", "InvalidVariable")

    problems = []
    if not BATCH.accepts(batch):
        problems.append(invalid("batch", batch, BATCH.expected))
    if max_nodes and not HOST_COUNT.accepts(max_nodes):
        problems.append(invalid("max_nodes", max_nodes, HOST_COUNT.expected))
    return problems


def without_file(
    cluster: Observation | None, node_names: Mapping[str, str], configured_hooks: Mapping[str, Collection[str]]
) -> list[Problem]:
    """Find the open hooks for which this run has no task file, for example because it was an extra variable.

    Args:
        cluster: the state of a control plane whose API server shows the nodes.
        node_names: by host of this run, the name of its node.
        configured_hooks: by host, the hooks for which it has a task file.
    """
    if not cluster:
        return []
    hosts_by_node = {node: host for host, node in node_names.items()}
    problems = []
    for node, (operation, hook) in unfinished.open_hooks(cluster).items():
        if node in hosts_by_node and _lacks_file(hook, configured_hooks.get(hosts_by_node[node], ())):
            problem = unfinished.open_hook(node, operation, hook)
            problems.append(replace(problem, action=f"Set cluster_hook_{hook} as in that run. {problem.action}"))
    return problems


def _lacks_file(open_hook: str, configured_hooks: Collection[str]) -> bool:
    if open_hook == BEFORE:
        return not configured_hooks
    return open_hook == AFTER and AFTER not in configured_hooks


class _OpenHook(NamedTuple):
    """The operation that has stopped at a node, and the hook that it would have run next."""

    operation: str = ""
    hook: str = ""


class _Leftovers:
    """What interrupted runs have left on the nodes, by host.

    Attributes:
        nodes: all nodes of the cluster, each with its ``name``.
        open_hooks: the hooks that have not succeeded.
        down: the hosts that are drained, or that have an open hook and are not Ready.
        in_progress: the same hosts, and those at which a run has stopped before the drain.
    """

    def __init__(self, state: State) -> None:
        self.open_hooks = {
            state.host_of(name): _OpenHook(operation, hook)
            for name, (operation, hook) in unfinished.open_hooks(state.api).items()
        }
        self.nodes = {state.host_of(name): {**node, "name": name} for name, node in state.api.nodes.items()}
        self.down = {
            host
            for host, node in self.nodes.items()
            if node.get("drained") or (host in self.open_hooks and not node["ready"])
        }
        before_drain = {host for host, open_hook in self.open_hooks.items() if open_hook.hook == BEFORE}
        self.in_progress = self.down | before_drain


class _Position(NamedTuple):
    """The place of a host in the order. Hosts with different positions are never in one batch.

    The fields are compared from first to last, and False comes before True.

    Attributes:
        kind_index: the place of the host's ``kind`` in the order of the kinds.
        is_untouched: False for a host that an interrupted run has begun with, so that it comes first.
        has_virtual_ip: the holder of the virtual IP comes last, so that the address moves only once.
        zones: the zones of a worker. They are empty for other hosts.
    """

    kind_index: int
    is_untouched: bool
    has_virtual_ip: bool
    zones: tuple[str, ...]
    kind: str


def decide(
    state: State,
    hosts: Collection[str],
    batch: str,
    max_nodes: str,
    *,
    begins_here: bool = True,
    kinds: Sequence[str] = KINDS,
) -> DrainOrder:
    """Put these hosts in order, and decide what happens to the leftovers of interrupted runs.

    Args:
        state: the cluster and the inventory.
        hosts: the hosts that have to go down.
        batch: the size of a batch of workers, as a number or a percentage.
        max_nodes: how many hosts one run may take down. An empty text means all.
        begins_here: False if the run has other steps before the first of these hosts.
        kinds: the order of the kinds of hosts.
    """
    leftovers = _Leftovers(state)
    positions = {host: _position(host, state, leftovers, kinds) for host in sorted(hosts)}
    ordered = sorted(positions, key=lambda host: positions[host])  # the sort is stable, so names break ties
    count = int(max_nodes) if max_nodes else len(hosts)
    this_run, later = ordered[:count], ordered[count:]
    size = _batch_size(batch, len(state.wanted.workers & set(hosts)))
    order = DrainOrder(batches=_batches(this_run, positions, size, kinds), size=size, later=later)

    # A half-done host can wait for its batch only if that is the first thing that the run does.
    continued = set()
    if begins_here and this_run:
        first_kind = positions[this_run[0]].kind
        continued = {host for host in this_run if host in leftovers.in_progress and positions[host].kind == first_kind}
    order.begun = sorted(
        host for host, open_hook in leftovers.open_hooks.items() if host in continued and open_hook.hook != BEFORE
    )
    _handle_leftovers(order, state, leftovers, set(hosts), continued)
    return order


def _handle_leftovers(
    order: DrainOrder, state: State, leftovers: _Leftovers, hosts: set[str], continued: set[str]
) -> None:
    """Resume the unfinished hosts that do not continue in their batch, and report hooks that the run cannot repeat.

    Such a hook stops a run that has ``hosts`` to take down, unless the inventory no longer has its node.
    """
    for host in sorted(leftovers.open_hooks.keys() | leftovers.down):
        open_hook = leftovers.open_hooks.get(host, _OpenHook())
        if _can_resume(host, open_hook, state):
            if host not in continued:
                order.resumed[host] = {"operation": open_hook.operation, "hooks": _hooks_to_repeat(open_hook)}
        elif open_hook.operation:
            problem = unfinished.open_hook(leftovers.nodes[host]["name"], open_hook.operation, open_hook.hook)
            is_in_inventory = host in state.wanted.workers or host in state.wanted.control_plane
            if hosts and is_in_inventory:
                order.refusals.append(problem)
            else:
                order.warnings.append(problem)


def _kind(host: str, state: State, leftovers: _Leftovers) -> str:
    if host in state.wanted.workers and host not in state.wanted.load_balancers:
        return _WORKERS
    if host in leftovers.nodes or host in state.wanted.etcd:
        return _SERVERS
    return _BALANCERS


def _position(host: str, state: State, leftovers: _Leftovers, kinds: Sequence[str]) -> _Position:
    kind = _kind(host, state, leftovers)
    return _Position(
        kind_index=kinds.index(kind),
        is_untouched=host not in leftovers.in_progress,
        has_virtual_ip=bool(state.answered[host].virtual_ip.get("has_address")),
        zones=state.zones_of(host) if kind == _WORKERS else (),
        kind=kind,
    )


def _batch_size(batch: str, worker_count: int) -> int:
    """Return the number of workers in a batch. A percentage is rounded down, but to at least one worker."""
    if batch.endswith("%"):
        return max(int(batch[:-1]) * worker_count // 100, 1)
    return int(batch)


def _batches(
    ordered: Sequence[str], positions: Mapping[str, _Position], workers_per_batch: int, kinds: Sequence[str]
) -> dict[str, list[list[str]]]:
    """Cut the ordered hosts into batches, by kind. Hosts other than workers go down alone."""
    batches: dict[str, list[list[str]]] = {kind: [] for kind in kinds}
    for position, group in groupby(ordered, key=lambda host: positions[host]):
        hosts = list(group)
        size = workers_per_batch if position.kind == _WORKERS else 1
        for start in range(0, len(hosts), size):
            batches[position.kind].append(hosts[start : start + size])
    return batches


def _can_resume(host: str, open_hook: _OpenHook, state: State) -> bool:
    """Return whether this run may finish what an earlier one has left on this host."""
    if open_hook.operation == "remove_node":
        return False  # the hooks of a removal can destroy what a node that stays still needs
    return host in state.wanted.scope and host in state.answered and not state.is_empty(host)


def _hooks_to_repeat(open_hook: _OpenHook) -> list[str]:
    if not open_hook.hook:
        return []
    if open_hook.hook == BEFORE:
        return [BEFORE, AFTER]
    return [AFTER]
