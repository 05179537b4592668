# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of replace.yml: the order of the hosts, their steps, and the values that its plays read. Pure.

It follows the plan of site.yml, which lets the spare machines join. Then each batch of hosts has its turn.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import grouped, report, some
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.replacement import (
    BEGUN,
    DONE,
    REINSTALLED,
    WAITING,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._frame import drain_order, rolling
from ..._frame.plan import Plan, Step
from ..._frame.records import DEAD
from ..._input import virtual_ip
from . import obstacles
from .request import Request

# If the new system does not work, a worker shows it while etcd still has all its members.
_KINDS = ("workers", "load_balancers", "servers")


def plan(request: Request, *, check_mode: bool) -> Plan:
    """Return the plan. In check mode, it has the same steps, and no play gets a host."""
    made = rolling.Rolling(refusals=list(obstacles.of_record(request)))
    if not made.refusals and rolling.begin(made, request.state):
        obstacles.check(made, request)
    if made.refusals:
        return Plan(text="\n".join(report(made.warnings)), refusals=made.refusals, continues=True)
    batches = _batches(request)
    hosts = [host for batch in batches for host in batch]
    steps = [step for host in hosts for step in _steps(request, host)]
    steps.append(Step("", _removed(request), DEAD))
    if not check_mode:
        steps.append(Step("", [_api_host(request)], "replace_api_host"))
    return Plan(steps, _text(request, made, batches), values=_values(request, made, batches), continues=True)


def _batches(request: Request) -> list[list[str]]:
    """Return the hosts that an earlier run has begun with, then those with a spare, and then the others."""
    batches = [[host] for host in request.at(*BEGUN)]
    waiting = request.at(WAITING)
    with_spare = [host for host in waiting if request.spares[host]]
    reinstalled = [host for host in waiting if not request.spares[host]]
    for hosts in (with_spare, reinstalled):
        order = drain_order.decide(request.state, hosts, request.batch, "")
        batches += [batch for kind in _KINDS for batch in order.batches[kind]]
    return batches


def _removed(request: Request) -> list[str]:
    return [host for host in request.at(DONE) if request.spares[host]]


def _is_node(request: Request, host: str) -> bool:
    return host in request.groups["control_plane"] or host in request.groups["workers"]


def _is_only_balancer(request: Request, host: str) -> bool:
    return not _is_node(request, host) and host not in request.groups["etcd"]


def _steps(request: Request, host: str) -> Iterator[Step]:
    spare, seen = request.spares[host], request.observations.get(host)
    work = []
    if request.stage_of(host) != REINSTALLED:
        if spare and _is_node(request, host):
            work.append(f"give its labels and taints to {spare}")
        if seen and host in request.groups["etcd"] and str(pki.ETCD_CA.private) in seen.files:
            work.append("give the key of etcd's CA to another etcd host")
        if host in request.groups["control_plane"]:
            work.append("copy its local backups to another control plane")
        if _is_node(request, host):
            work.append("drain it")
        if not _is_only_balancer(request, host):
            work.append("remove it from the cluster")
        work.append("reset it")
        if not spare:
            work.append("reinstall it with the hook")
    if not spare:
        work.append("configure it again" if _is_only_balancer(request, host) else "join it again")
    yield Step(", ".join(work), [host], rebuilds=True)


def _api_host(request: Request, turn_of: str = "") -> str:
    """Return a control plane that works during the turn of this host, and after the run."""
    staying = [host for host in request.groups["control_plane"] if host != turn_of and not request.spares.get(host)]
    return min(staying, key=lambda host: (request.stage_of(host) in BEGUN, host))


def _text(request: Request, made: rolling.Rolling, batches: Sequence[Sequence[str]]) -> str:
    def state_of(host: str) -> str:
        way = f"by {request.spares[host]}" if request.spares[host] else "by a new system under its name"
        return {WAITING: way, DONE: "already replaced"}.get(request.stage_of(host), f"{way}; an earlier run has begun")

    hosts = [*request.at(DONE), *(host for batch in batches for host in batch)]
    rows = grouped({host: state_of(host) for host in hosts})
    width = max((len(names) for names, _state in rows), default=0)
    lines = [f"Hosts to replace: {len(hosts) - len(request.at(DONE))}, cluster {pki.cluster_id(made.ca)}"]
    lines += [f"  {names:<{width}}  {state}" for names, state in rows]
    if any(len(batch) > 1 for batch in batches):
        lines.append(f"  Batches, each in one zone: {some([f'[{some(batch)}]' for batch in batches])}")
    return "\n".join([*lines, *report(made.warnings)])


def _entry(request: Request, host: str) -> dict[str, Any]:
    """Return the entry of a host in the record."""
    of_this_run = {"extra_hooks": request.extra_hooks.get(host, {})}
    if request.stage_of(host) != WAITING:
        return {**request.record[host], **of_this_run}
    seen = request.state.answered[host]
    node = seen.node_name if _is_node(request, host) else ""
    return {"stage": WAITING, "spare": request.spares[host], "node": node, "address": seen.address, **of_this_run}


def _turn(request: Request, host: str) -> dict[str, Any]:
    """Return what the tasks for one host read."""
    wanted, spare = request.state.wanted, request.spares[host]
    of_spare = request.observations.get(spare)
    has_keepalived = wanted.virtual_ip and not wanted.virtual_ip.in_pods and host in request.groups["load_balancers"]
    answers = request.observations.get(host) is not None
    return {
        **_entry(request, host),
        "api_host": _api_host(request, host),
        "hooks": request.hooks.get(host, {}),
        "spare_node": of_spare.node_name if of_spare else "",
        "is_only_balancer": _is_only_balancer(request, host),
        "has_peers": any(host in request.groups[group] for group in ("control_plane", "etcd", "load_balancers")),
        "answers": answers,
        "hands_over": bool(has_keepalived and answers),
    }


def _given(request: Request) -> Sequence[str]:
    """Return the addresses with which site.yml has prepared the cluster, for the records of the reinstalled hosts.

    Their own plans see only a part of the hosts. That is enough for their preparation, except for /etc/hosts.
    """
    given = (request.state.api.preparation or {}).get("plan", "")
    return [] if isinstance(given, str) or request.has_hosts_entries else given


def _values(request: Request, made: rolling.Rolling, batches: Sequence[Sequence[str]]) -> dict[str, Any]:
    """Return what the plays read from ``replace_made``."""
    entries = {host: _entry(request, host) for host in request.spares}
    with_spare = [host for host, spare in request.spares.items() if spare]
    away = {entries[host]["node"] for host in (*with_spare, *request.at(*BEGUN))}
    present = request.state.api.nodes
    drains = [
        [entries[host]["node"] for host in batch]
        for batch in batches
        if entries[batch[0]]["node"] in present and request.stage_of(batch[0]) != REINSTALLED
    ]
    return {
        "cluster_id": pki.cluster_id(made.ca),
        "api_host": made.api_host,
        "entries": entries,
        "hosts": [host for batch in batches for host in batch],
        "sizes": [len(batch) for batch in batches],
        "turns": {host: _turn(request, host) for batch in batches for host in batch},
        "drains": drains,
        "nodes_with_spare": {
            entries[host]["node"]: request.state.wanted.node_name(request.spares[host])
            for host in with_spare
            if entries[host]["node"]
        },
        "nodes": [name for name in made.nodes if name not in away],
        "removed": with_spare,
        "given": _given(request),
        "virtual_ip": virtual_ip.describe(request.state.wanted),
    }
