# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts of a running cluster to reboot, or why that is refused. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, grouped, some
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from .._health import checks as health
from .._health import drift, restarts
from .._health.finding import State
from .._input.wanted import Wanted
from .._state import conflicts
from .._state.findings import FAIL, each
from .._state.observation import Observation
from . import rolling


@dataclass(frozen=True)
class Ask:
    """What the hosts need, and what the user wants.

    Attributes:
        reasons: by host, why it needs a reboot.
        updates: by host, the packages to update before its reboot.
        force: reboot all hosts.
        batch: how many workers are rebooted at once, a number or a percentage.
    """

    reasons: Mapping[str, Sequence[str]] = field(default_factory=dict)
    updates: Mapping[str, Sequence[str]] = field(default_factory=dict)
    force: bool = False
    batch: str = "1"


@dataclass
class Reboot(rolling.Rolling):
    """The plan of the reboots.

    Attributes:
        hosts: the hosts to reboot, and why.
    """

    hosts: dict[str, str] = field(default_factory=dict)


def decide(wanted: Wanted, seen: Mapping[str, Observation | None], ask: Ask) -> Reboot:
    """Choose the hosts in scope that need a reboot, and check whether the cluster can spare them one by one.

    Args:
        wanted: the cluster that the inventory describes.
        seen: the state of each checked host; None if it did not answer.
        ask: the needs of the hosts, and the user's options.
    """
    made, nodes = Reboot(), wanted.control_plane | wanted.workers
    scope = wanted.scope & (nodes | wanted.etcd)
    made.refusals += rolling.check_batch(ask.batch, "reboot_batch")
    state = State(wanted, seen)
    looks, members, cluster = state.looks, state.members, rolling.begin(made, state)
    if cluster is None:
        return made
    for host in sorted(scope & looks.keys()):
        updates = ask.updates.get(host, ())
        why = [*ask.reasons.get(host, ()), *([f"updates of {some(updates)}"] if updates else [])]
        if why or ask.force:
            made.hosts[host] = "; ".join(why) or "forced"
    # An interrupted run has rebooted these hosts. This run waits for them before it takes down the next one.
    rebooted = (host for host in made.names if not ask.reasons.get(host) and not state.is_empty(host))
    starting = {made.names[host] for host in rebooted} & {*made.cordoned}
    made.nodes = sorted({*made.nodes, *starting})
    made.members = sorted({*made.members, *(member.name for member in members if member.name in starting)})
    for host in made.hosts:
        name = looks[host].node_name
        if host in nodes and (problems := rolling.without_node(state, host)):
            made.refusals += problems
        elif host in wanted.workers and name not in made.nodes:
            made.warnings.append(rolling.not_ready(name))
    if made.hosts.keys() & (wanted.etcd if wanted.external_etcd else wanted.control_plane):
        made.warnings += _lost_quorum(made)
    drained = {looks[host].node_name for host in made.hosts}
    rolling.check_budgets(made, cluster, drained, wanted.needs)
    made.refusals += conflicts.etcd_alarms(members) if made.hosts else []
    found = each(FAIL, health.problems(state, [drift.stray_manifests, *restarts.OF_HOSTS], made.hosts))
    rolling.look_first(made, state, found, drained & cluster.nodes.keys())
    if made.hosts.keys() - wanted.workers:
        made.refusals += rolling.unhealthy_members(state, starting)
        made.refusals += rolling.missing_control_planes(made, state)
    return made


def _lost_quorum(made: Reboot) -> list[Problem]:
    """Too few members of etcd to keep the quorum while one of them reboots."""
    if len(made.members) not in (1, 2):
        return []
    action = "The API does not answer while a host with a member reboots."
    return [Problem(CLUSTER, "healthy etcd voters", str(len(made.members)), "at least 3", action, "EtcdVoters")]


def text(made: Reboot) -> str:
    """The printed plan."""
    cluster = f", cluster {pki.cluster_id(made.ca)}" if made.ca else ""
    rows = grouped(made.hosts)
    width = max((len(host) for host, _why in rows), default=0)
    lines = [f"Hosts to reboot: {len(made.hosts)}{cluster}"]
    lines += [f"  {host:<{width}}  {why}" for host, why in rows]
    if not made.hosts and not made.refusals:
        lines.append("  Nothing to do: no host of this run needs a reboot. To reboot anyway, set reboot_force=true.")
    return "\n".join([*lines, *rolling.closing_lines(made)])
