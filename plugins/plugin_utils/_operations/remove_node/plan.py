# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of remove_node.yml. Pure."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, report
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


def hosts_to_observe(request: Request, observations: Observations) -> tuple[list[str], list[Problem]]:
    """Return whom to ask next, or refusals. The control planes come first, because they show which hosts are alive."""
    if not observations:
        hosts = remove_node.api_hosts(request)
        return hosts, [] if hosts else [remove_node.last_control_plane(request.name)]
    located = _locate(request, observations)
    if isinstance(located, Problem):
        return [], [located]
    return remove_node.look_at(request, observations, *located), []


def plan(request: Request, observations: Observations, read_hooks: ReadHooks, *, check_mode: bool = False) -> Plan:
    """Plan the removal, with the state of all ``hosts_to_observe``."""
    located = _locate(request, observations)
    if isinstance(located, Problem):
        return Plan(refusals=[located])
    api_host, target = located
    removal = remove_node.decide(request, observations, api_host, target)

    hook_files, invalid_hooks = read_hooks([target.host] if removal.resets and target.registered else [])
    node_names = {target.host: target.node} if removal.resets else {}
    steps = _steps(request, removal, runs_hooks=target.host in hook_files and not check_mode)
    return Plan(
        steps=steps,
        text=_text(removal),
        refusals=[
            *removal.refusals,
            *invalid_hooks,
            *drain_order.without_file(observations[api_host], node_names, hook_files),
            *last_timer.problems(request.backup_kind, target.host, observations),
        ],
        values={
            **_values(request, removal),
            "steps": _descriptions(steps),
            "hooks": hook_files.get(target.host, {}),
            "summary": _summary(removal, check_mode=check_mode),
        },
    )


def _locate(request: Request, observations: Observations) -> tuple[str, Target] | Problem:
    """Return the control plane whose API server the run uses, and what the run removes."""
    api_host = remove_node.choose_api_host(observations, request)
    if not api_host:
        return conflicts.no_api_server(remove_node.api_hosts(request))
    target = remove_node.locate(request, observations, api_host)
    return target if isinstance(target, Problem) else (api_host, target)


def _steps(request: Request, removal: Removal, *, runs_hooks: bool) -> list[Step]:
    """Return the steps in the order of the playbook. The approval for the node covers all of them."""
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
    copy_backup = f"copy the newest local backup from {host}, unless this host has a newer one"
    return [
        *(
            step(f"copy {path} from {host}", [host], "remove_node_hand_over", of=heir)
            for path in removal.rollback_snapshots
        ),
        step(copy_backup, [host], "remove_node_hand_over", of=heir, when=removal.has_local_backup),
        step("", [host], "remove_node_before_drain", when=runs_hooks and removal.begins),
        step(f"remove the server {target.title}", removal.balancers, "remove_node_load_balancers"),
        step(drain, [api_host], "remove_node_drain", of=node, when=removal.drains),
        # If the member has already gone, the run only makes sure that no API server still has it.
        step(use_staying if target.there else "", removal.followers, "remove_node_etcd_endpoints"),
        step(f"remove it: {quorum}", [api_host], "remove_node_member", of=member, when=target.member),
        step(reset, [host], "remove_node_reset", when=removal.resets),
        step(delete_data, [host], when=removal.resets and target.role != remove_node.WORKER),
        step(_no_reset(target), [target.title], when=target.there and not removal.resets),
        step("", [host], DEAD, when=host and not removal.resets),  # so that no play contacts it
        step("", [host], "remove_node_after_node", when=runs_hooks),
        step("delete it", [api_host], "remove_node_delete", of=node, when=target.registered),
        step("", [api_host], "remove_node_api_host"),  # it verifies the cluster
    ]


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
        "there": target.there,
        "contacted": removal.resets,
        "endpoint": request.endpoint,
        "backends": removal.backends,
        "backends_before": removal.backends_before,
        "balances": removal.balances,
        "heir": removal.heir,
        "rollback_snapshots": removal.rollback_snapshots,
        "etcd_member": {"id": target.member.id, **removal.etcd} if target.member else {},
        "etcd_endpoints": removal.endpoints,
        "external_etcd": removal.external,
        "nodes": removal.nodes,
        "members": removal.members,
        "afterwards": removal.afterwards,
        "warnings_found": [str(problem) for problem in removal.warnings],
    }
