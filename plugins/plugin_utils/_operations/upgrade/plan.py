# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of upgrade.yml: its steps, its text, its refusals, and the values that its plays read.

``upgrade.py`` decides about versions and hosts. This file adds the other parts, one after the other.
"""

from __future__ import annotations

import datetime
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER

from ..._frame import rolling, rules
from ..._frame.plan import Plan, Step
from ..._health.finding import State
from ..._input import variables
from ..._state import in_force
from ..._state.unfinished import unfinished
from ..._subjects.control_plane import audit_policy
from ..._subjects.hosts import runtime_support, selinux
from ..site.content_plan import ContentPlan
from ..site.effective import entry
from . import batches, network_upgrade, new_version, rehearsals, rollback
from . import upgrade as version_steps
from .network_upgrade import NetworkStep
from .protections import encryption, etcd_protection, kubelets, network_policies
from .protections import plan as protections
from .request import Request
from .upgrade import Upgrade

# A version of Kubernetes can have another sandbox image, which the runtime's configuration names.
_CONFIGURE_RUNTIME = "update the container runtime's configuration, with a restart if it changes"


@dataclass(frozen=True)
class _Decisions:
    """All that the run has decided. ``upgrade`` has the refusals and warnings of all parts."""

    upgrade: Upgrade
    network: NetworkStep | None
    content: ContentPlan
    snapshot_keys: str
    rollback: rollback.Rollback


def plan(request: Request, *, check_mode: bool) -> Plan:
    """Return the plan. In check mode, it has the same steps, and no play gets a host."""
    decisions = _decide(request)
    text = "\n".join(_lines(request, decisions, check_mode=check_mode))
    if decisions.upgrade.refusals:
        return Plan(text=text, refusals=decisions.upgrade.refusals)
    steps = list(_steps(request, decisions))
    return Plan(
        steps=rolling.without_groups(steps) if check_mode else steps,
        text=text,
        values=_values(request, decisions),
        digests=[decisions.network.chart.get("digest")] if decisions.network else None,
    )


def _decide(request: Request) -> _Decisions:
    state, sources = request.state, request.sources
    upgrade = version_steps.decide(state.wanted, state.seen, request.options)
    upgrade.refusals += rolling.missing_hook_files(upgrade, state, request.hooks)

    network, snapshot_keys = None, ""
    if upgrade.api_host:  # otherwise no API server shows the cluster, and the run is refused
        network = sources.network_step(upgrade, state, is_requested=request.with_network)
        upgrade.protections = _protections(request, upgrade)
        upgrade.refusals += upgrade.protections.refusals
        snapshot_keys, unusable_keys = sources.snapshot_keys(upgrade.api_host)
        upgrade.refusals += unusable_keys  # otherwise, the snapshot could stay unencrypted

    with_new_charts = network_policies.wanted_after(state.wanted, upgrade.protections)
    content = sources.content(upgrade, State(with_new_charts, state.seen), network)
    upgrade.refusals += content.errors
    upgrade.warnings += content.warnings

    upgrade.warnings += runtime_support.warnings(state.wanted, state.seen, request.now.date())
    upgrade.warnings += selinux.before_upgrade(upgrade.kubelets, state.wanted.version, state.answered)
    _check_waiting_changes(upgrade, state)

    stamp = request.now.astimezone(datetime.UTC).strftime("%Y%m%dT%H%M%SZ")
    way_back = rollback.of(
        state.wanted, state.answered, upgrade, stamp, request.inventories, encrypted=bool(snapshot_keys)
    )
    if way_back.advice and request.with_network:
        way_back = replace(way_back, advice=f"{network_upgrade.BEFORE_ROLLBACK}\n{way_back.advice}")
    return _Decisions(upgrade, network, content, snapshot_keys, way_back)


def _protections(request: Request, upgrade: Upgrade) -> protections.Protections:
    """Decide which of the protections of a new cluster this run brings."""
    wanted = replace(request.state.wanted, details=request.sources.details())
    state = State(in_force.settled(wanted, request.state.seen), request.state.seen)
    enforcer = request.sources.enforcer(upgrade, state)
    offers = [
        etcd_protection.offer(state),
        encryption.offer(state, upgrade),
        enforcer,
        *kubelets.offers(state, upgrade, upgrade.kubelets, new_requests=network_policies.memory_request(enforcer)),
    ]
    return protections.decide(offers, continues=bool(unfinished(state.answered)))


def _check_waiting_changes(upgrade: Upgrade, state: State) -> None:
    """Refuse changes of the inventory that site.yml has to apply first. If it cannot, only warn of them."""
    changing_hosts = {*upgrade.kubelets, *upgrade.etcd}
    waiting = variables.merge(rules.before_upgrade(state.seen, changing_hosts, str(upgrade.current)), state.seen)
    may_be_for_new_runtime = bool(upgrade.runtimes)
    site_would_refuse = bool(unfinished(state.answered))
    if may_be_for_new_runtime or site_would_refuse or state.wanted.needs.ignores(rules.WAITING):
        upgrade.warnings += waiting
    else:
        upgrade.refusals += waiting


def _steps(request: Request, decisions: _Decisions) -> Iterator[Step]:
    wanted, upgrade = request.state.wanted, decisions.upgrade
    any_host = [min(wanted.scope)]  # for plays that delegate all their tasks

    yield from rolling.repeated_hooks(upgrade)
    yield Step("import images", _hosts_with(decisions.content, "images"), "upgrade_images", covered_by=CLUSTER)
    yield Step("pull the new images", sorted(_pulls(request, decisions)), covered_by=CLUSTER)
    if upgrade.affects_etcd(wanted):
        yield Step("take a snapshot of etcd, unless this upgrade has one", decisions.rollback.hosts, covered_by=CLUSTER)
        yield Step("", any_host, "upgrade_snapshot")
    for host, paths in decisions.rollback.obsolete.items():
        for path in paths:
            yield Step(f"delete the snapshot {path}", [host], covered_by=CLUSTER)

    for host, change in upgrade.kube_vip.items():
        lease = " and the default Lease" if change["default_times"] else ""
        yield Step(f"restart kube-vip with {change['image']}{lease}", [host], "upgrade_kube_vip")
    if decisions.network:
        for host in upgrade.network_hosts:
            group = "upgrade_network_last" if host in wanted.control_plane else "upgrade_network_first"
            yield Step(decisions.network.action, [host], group, subject="pod network")

    for host, image in upgrade.etcd_images.items():
        yield Step(f"restart etcd with {image}", [host], _leader_last("upgrade_old_etcd", host, upgrade.etcd_images))
    for host in upgrade.etcd:
        group = _leader_last("upgrade_etcd", host, upgrade.etcd)
        yield Step(f"{_CONFIGURE_RUNTIME}, and upgrade etcd and the kubelet", [host], group)
    for number, (version, hosts) in enumerate(zip(upgrade.path, upgrade.rounds), start=1):
        if number > 1:  # the plan itself rehearses the first version
            yield Step("", [*upgrade.kubelets, *hosts], f"upgrade_rehearsal_{number}")
        yield Step(f"upgrade the control plane to {version}", hosts, f"upgrade_round_{number}", covered_by=CLUSTER)
        add_ons = new_version.add_ons(request.state.answered[upgrade.api_host], version)
        yield Step(f"install the release for Kubernetes {version}", add_ons, covered_by=CLUSTER)

    for host in upgrade.runtimes:
        yield Step(f"upgrade the container runtime to {wanted.runtime_of(host).version}", [host], "upgrade_runtime")
    if len(upgrade.order.workers()) > 1:
        yield Step("taint each worker with PreferNoSchedule until its drain", [CLUSTER], covered_by=CLUSTER)
        yield Step("", any_host, "upgrade_waiting_nodes")
    for host in upgrade.order.hosts() or upgrade.kubelets:
        group = "upgrade_control_plane" if host in wanted.control_plane else "upgrade_workers"
        action = f"drain the node, {_CONFIGURE_RUNTIME}, and upgrade the kubelet from {upgrade.kubelets[host]}"
        yield Step(action, [host], group)
    # Also without other steps, because a run may have been interrupted just before this one.
    ready = [host for host in sorted(wanted.control_plane & wanted.scope) if upgrade.names.get(host) in upgrade.nodes]
    yield Step("", ready, "upgrade_static_pods")
    renewed = [host for host in ready if any(host in hosts for hosts in upgrade.rounds)]
    yield Step("restart the pods that still use former certificates", renewed, covered_by=CLUSTER)
    finished = [host for host in _hosts_with(decisions.content, "old_images") if host not in upgrade.order.later]
    yield Step("delete images that are no longer needed", finished, "upgrade_old_images", covered_by=CLUSTER)

    for protection in upgrade.protections.brought:
        yield Step(protection.action, sorted(protection.hosts), f"upgrade_{protection.name}")
    yield from rolling.uncordons(upgrade)
    yield Step("", any_host, "upgrade_end")


def _hosts_with(content: ContentPlan, work: str) -> list[str]:
    return [host for host, names in content.groups.items() if work in names]


def _leader_last(group: str, host: str, ordered_hosts: Mapping[str, str]) -> str:
    """Give the last host a group of its own. A play keeps the order of its groups, but no order within a group."""
    return f"{group}_last" if host == list(ordered_hosts)[-1] else group


def _lines(request: Request, decisions: _Decisions, *, check_mode: bool) -> Iterator[str]:
    wanted, upgrade = request.state.wanted, decisions.upgrade
    yield version_steps.text(wanted, upgrade)
    if not upgrade.refusals:
        yield from decisions.content.lines
        if request.with_network:
            yield from network_upgrade.unchanged_lines(upgrade, request.state, decisions.network)
        if upgrade.affects_etcd(wanted):
            yield from rollback.lines(decisions.rollback)
    if decisions.rollback.advice and not decisions.rollback.needs_this_snapshot and not check_mode:
        yield decisions.rollback.advice


def _values(request: Request, decisions: _Decisions) -> dict[str, Any]:
    """Return what the plays read from ``upgrade_made``."""
    wanted, observations, upgrade = request.state.wanted, request.state.answered, decisions.upgrade
    return {
        **rolling.answer(wanted, request.state.seen, upgrade),
        "began_at": request.now.timestamp(),
        "merge": {} if request.options.batch else batches.merging(request.state, upgrade, request.hooks),
        "hooks": rolling.hooks_of_nodes(upgrade, request.hooks),
        # Before the first change
        "rehearsals": [vars(one) for one in rehearsals.of(request.state, upgrade, decisions.rollback)],
        "images": decisions.content.images,
        "pulls": _pulls(request, decisions),
        "questions": new_version.questions(observations, upgrade.api_host, upgrade.path, upgrade.rounds),
        "snapshot": decisions.rollback.snapshot,
        "snapshot_hosts": decisions.rollback.hosts,
        "snapshot_public_key": decisions.snapshot_keys,
        "obsolete_snapshots": decisions.rollback.obsolete,
        "rollback": decisions.rollback.advice,
        "rollback_needs_snapshot": decisions.rollback.needs_this_snapshot,
        # The network and etcd
        "kube_vip": upgrade.kube_vip,
        "network": vars(decisions.network) if decisions.network else {},
        "etcd_images": upgrade.etcd_images,
        "etcd_hosts": {
            host: {"node_name": observations[host].node_name, "address": observations[host].address, "before": before}
            for host, before in upgrade.etcd.items()
        },
        # The control planes
        "current": str(upgrade.current or ""),
        "path": [str(version) for version in upgrade.path],
        "files": {
            host: [entry(audit_policy.FILE)]
            for host, observation in observations.items()
            if audit_policy.is_former(observation)
        },
        # The nodes
        "kubelets": upgrade.kubelets,
        "runtimes": {host: wanted.runtime_of(host).version for host in upgrade.runtimes},
        "reservations": kubelets.reservations(request.state, upgrade.protections),
        "lasting_images": decisions.content.lasting,
        "protections": upgrade.protections.result(),
    }


def _pulls(request: Request, decisions: _Decisions) -> dict[str, list[str]]:
    """Return the images that each host pulls before the first restart."""
    if request.has_bundle:
        return {}
    state, upgrade = request.state, decisions.upgrade
    pulls = new_version.pulls(state.answered[upgrade.api_host], upgrade.path, upgrade.rounds, upgrade.kubelets)
    if decisions.network:
        for host in upgrade.network_hosts:
            pulls[host] = [*decisions.network.images, *pulls.get(host, ())]
    return pulls
