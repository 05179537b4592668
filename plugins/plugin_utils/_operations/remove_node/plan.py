# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of remove_node.yml. Pure."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, listed, report
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._frame import drain_order
from ..._frame.plan import Plan, Step
from ..._frame.records import DEAD
from ..._state import conflicts
from ..._state.observation import Observation
from ..._subjects.snapshots import last_timer
from . import remove_node
from .remove_node import Removal, Request, Target

Observations = Mapping[str, Observation | None]
"""By host that was asked, its state, or None if it has not answered."""
ReadHooks = Callable[[Collection[str]], tuple[dict[str, dict[str, str]], list[Problem]]]
"""``hooks.read`` for the inventory. Only the plan knows whether the hooks of the host run, and so have to be valid."""


def hosts_to_observe(requests: Sequence[Request], observations: Observations) -> tuple[list[str], list[Problem]]:
    """Return whom to ask next, or refusals. The control planes come first, because they show which hosts are alive."""
    if not observations:
        hosts = remove_node.api_hosts(requests[0])
        return hosts, [] if hosts else [remove_node.last_control_plane(_title(requests))]
    api_host, targets, refusals = _locate(requests, observations)
    needed = {host for target in targets for host in remove_node.look_at(requests[0], observations, api_host, target)}
    return sorted(needed), refusals


def plan(
    requests: Sequence[Request], observations: Observations, read_hooks: ReadHooks, *, check_mode: bool = False
) -> Plan:
    """Plan the removals, one for each request, with the state of all ``hosts_to_observe``."""
    api_host, targets, refusals = _locate(requests, observations)
    if refusals:
        return Plan(refusals=refusals)
    request = requests[0]
    removals, refusals = _one_after_the_other(request, observations, api_host, targets)

    node_names = {removal.target.host: removal.target.node for removal in removals if removal.resets}
    with_hooks = [removal.target.host for removal in removals if removal.resets and removal.target.registered]
    hook_files, invalid_hooks = read_hooks(with_hooks)
    refusals += invalid_hooks + drain_order.without_file(observations[api_host], node_names, hook_files)

    steps = [step for removal in removals for step in _steps(request, removal)]
    drained = {removal.target.title: removal.target.node for removal in removals if removal.drains}
    by_title = {
        removal.target.title: {
            **_values(request, removal),
            "node_names": drained,
            "hooks": {} if check_mode else hook_files.get(removal.target.host, {}),
            "summary": _summary(removal, check_mode=check_mode),
        }
        for removal in removals
    }
    return Plan(
        steps=[*steps, Step("", [api_host], "remove_node_api_host")],
        text="\n".join(map(_text, removals)),
        refusals=refusals,
        values={
            "cluster_id": pki.cluster_id(removals[0].ca),
            "api_host": api_host,
            "order": list(by_title),
            "removals": by_title,
            "registered": [removal.target.node for removal in removals if removal.target.registered],
        },
    )


def _title(requests: Sequence[Request]) -> str:
    return listed([request.name for request in requests])


def _locate(requests: Sequence[Request], observations: Observations) -> tuple[str, list[Target], list[Problem]]:
    """Return the control plane whose API server the run uses, what the run removes in this order, and refusals."""
    api_host = remove_node.choose_api_host(observations, requests[0])
    if not api_host:
        return "", [], [conflicts.no_api_server(remove_node.api_hosts(requests[0]))]
    found = [remove_node.locate(request, observations, api_host) for request in requests]
    if problems := [problem for problem in found if isinstance(problem, Problem)]:
        return api_host, [], problems
    by_node = {target.node: target for target in found if isinstance(target, Target)}
    # A dead member counts towards the quorum until it is removed, and a drain would wait for a dead node.
    return api_host, sorted(by_node.values(), key=lambda target: target.lives), []


def _one_after_the_other(
    request: Request, observations: Observations, api_host: str, targets: Sequence[Target]
) -> tuple[list[Removal], list[Problem]]:
    """Decide each removal for the cluster that the earlier ones leave. Also return all refusals."""
    names = {name.lower() for target in targets for name in (target.host, target.node)}
    request = replace(request, leaving=request.leaving | names)
    removals, refusals = [], []
    for target in targets:
        removal = remove_node.decide(request, observations, api_host, target)
        removals.append(removal)
        refusals += removal.refusals + last_timer.problems(request.backup_kind, target.host, observations)
        request, observations = remove_node.afterwards(request, observations, removal)
    return removals, refusals


def _steps(request: Request, removal: Removal) -> list[Step]:
    """Return the steps in the order of playbooks/_remove_node/tasks/remove.yml. The node's approval covers them."""
    target = removal.target
    host, api_host, heir, node = target.host, removal.api_host, removal.heir, f"node {target.node}"

    def step(description: str, hosts: Sequence[str], group: str = "", *, of: str = "", when: object = True) -> Step:
        return Step(description, hosts if when else (), group, subject=of, covered_by=target.node)

    member = f"etcd member {membership.title(target.member)}" if target.member else ""
    staying = ", ".join(map(membership.title, removal.staying))
    voters = membership.voters(removal.staying)
    quorum = f"{membership.healthy(voters)} healthy of {len(voters)} voters stay"
    use_staying = f"use only the etcd members {staying}, one after the other"
    drain = f"drain it within {request.drain_seconds} s, or keep it"
    reset = "reset it and its load balancer" if removal.balances else "reset it"
    delete_data = "delete its local backups, and its snapshots and copies of etcd"
    return [
        *(step(f"copy {path} from {host}", [heir]) for path in _files_for_heir(removal)),
        step(f"copy the local backups that it lacks from {host}", [heir], when=removal.has_local_backup),
        step(f"remove the server {target.title}", removal.balancers),
        step(drain, [api_host], of=node, when=removal.drains),
        # If the member has already gone, the run only makes sure that no API server still has it.
        step(use_staying, removal.followers, when=target.there),
        step(f"remove it: {quorum}", [api_host], of=member, when=target.member),
        step(reset, [host], when=removal.resets),
        step(delete_data, [host], when=removal.resets and target.role != remove_node.WORKER),
        step(_no_reset(target), [target.title], when=target.there and not removal.resets),
        step("", [host], DEAD, when=host and not removal.resets),  # so that no play contacts it
        step("delete it", [api_host], of=node, when=target.registered),
    ]


def _files_for_heir(removal: Removal) -> list[str]:
    return [*removal.rollback_snapshots, *([str(pki.ETCD_CA.private)] if removal.has_etcd_ca_key else [])]


def _no_reset(target: Target) -> str:
    if not target.host:
        return "do not reset it: it is not in the inventory"
    if target.lives:
        return "do not reset it: it does not answer, although its node is Ready"
    if target.registered:
        return "do not reset it: its node is not Ready"
    return "do not reset it: its etcd member is not healthy"


def _descriptions(steps: Sequence[Step]) -> list[str]:
    return [f"{change.subject}: {change.action}" for step in steps for change in step.changes]


def _text(removal: Removal) -> str:
    """Return the printed plan: what the run removes, and the warnings."""
    target = removal.target
    cluster = f"cluster {pki.cluster_id(removal.ca)}" if removal.ca else "the cluster"
    name = target.title if target.title == target.node else f"{target.title} ({target.node})"
    lines = [f"Plan to remove {name} from {cluster}: {target.role}, {_state(target)} (seen from {removal.api_host})"]
    if not target.there:
        lines.append(f"  Nothing to remove: there is no node {target.node}, and no etcd member.")
    return "\n".join([*lines, *report(removal.warnings)])


def _state(target: Target) -> str:
    if not target.registered:
        return "no node"
    return "Ready" if target.lives else "not Ready"


def _summary(removal: Removal, *, check_mode: bool) -> list[str]:
    """Return the last lines of the run: what it has removed, and what the user has to do."""
    target = removal.target
    parts = [
        f"server on {' and '.join(removal.balancers)}" if removal.balancers else "",
        "etcd member" if target.member else "",
        f"node {target.node}" if target.registered else "",
    ]
    removed, reset = ("Would remove", "; would reset the host") if check_mode else ("Removed", "; reset the host")
    if target.there:
        lines = [f"{removed} {target.title}: {', '.join(filter(None, parts))}{reset if removal.resets else ''}."]
    else:
        lines = [f"{target.title}: nothing to remove."]
    if removal.members:
        lines.append(f"etcd voters: {', '.join(removal.members)}")
    return [*lines, *removal.afterwards]


def _values(request: Request, removal: Removal) -> dict[str, Any]:
    """Return what the plays read. ``Removal`` and ``Target`` describe the values."""
    target = removal.target
    return {
        "cluster_id": pki.cluster_id(removal.ca),
        "host": target.host,
        "node": target.node,
        "role": target.role,
        "api_host": removal.api_host,
        "registered": target.registered,
        "begins": removal.begins,
        "drains": removal.drains,
        "resets": removal.resets,
        "endpoint": request.endpoint,
        "balancers": removal.balancers,
        "servers": sorted({*removal.backends_before.values()} - {*removal.backends.values()}),
        "balances": removal.balances,
        "heir": removal.heir,
        "files_for_heir": _files_for_heir(removal),
        "followers": removal.followers,
        "etcd_member": {"id": target.member.id, **removal.etcd} if target.member else {},
        "least_voters": request.least_voters,
        "etcd_endpoints": removal.endpoints,
        "external_etcd": removal.external,
        "nodes": removal.nodes,
        "members": removal.members,
        "afterwards": removal.afterwards,
        "steps": _descriptions(_steps(request, removal)),
    }
