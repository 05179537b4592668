# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts of a running cluster to reboot, or why that is refused. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, grouped, some
from ansible_collections.kubeadm.ha.plugins.module_utils._node.reboot import POSTPONED_REASON
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._frame import drain_order, rolling
from ..._health import capacity, drift, liveness, restarts, standby
from ..._health import checks as health
from ..._health.finding import State
from ..._health.restart_advice import without_harm
from ..._input.wanted import Wanted
from ..._state import conflicts, etcd_views
from ..._state.findings import FAIL, WARN, Finding, each
from ..._state.observation import Observation


@dataclass(frozen=True)
class Ask:
    """What the hosts need, and what the user wants.

    Attributes:
        reasons: by host, why it needs a reboot.
        updates: by host, the packages to update.
        force: reboot all hosts.
        batch: how many workers are rebooted at once, a number or a percentage.
        max_nodes: after how many hosts the run ends; empty for all.
        balancers: also reboot the hosts that are only load balancers.
        losses: what the hosts have now, and their boot does not bring back.
        updates_with_reboot: by host, those of its updates that need a reboot.
        installs_updates: the user has asked for updates, so the run also completes an interrupted installation.
    """

    reasons: Mapping[str, Sequence[str]] = field(default_factory=dict)
    updates: Mapping[str, Sequence[str]] = field(default_factory=dict)
    force: bool = False
    batch: str = "1"
    max_nodes: str = ""
    balancers: bool = True
    losses: Sequence[Finding] = ()
    updates_with_reboot: Mapping[str, Sequence[str]] = field(default_factory=dict)
    installs_updates: bool = False


@dataclass
class Reboot(rolling.Rolling):
    """The plan of the reboots.

    Attributes:
        hosts: the hosts to reboot, and why.
        hands_over: those of the hosts that give the virtual IP of keepalived to another one first.
        postpones: the run marks all its hosts first, so that the next run finds those that are left.
        in_place: the batches of the hosts that only get updates, in their order.
        installs_updates: see ``Ask``.
    """

    hosts: dict[str, str] = field(default_factory=dict)
    hands_over: list[str] = field(default_factory=list)
    postpones: bool = False
    in_place: list[list[str]] = field(default_factory=list)
    installs_updates: bool = False

    @property
    def only_updated(self) -> list[str]:
        return [host for batch in self.in_place for host in batch]


def decide(wanted: Wanted, seen: Mapping[str, Observation | None], ask: Ask) -> Reboot:
    """Choose the hosts in scope that need a reboot, and check whether the cluster can spare them one by one.

    Args:
        wanted: the cluster that the inventory describes.
        seen: the state of each checked host; None if it did not answer.
        ask: the needs of the hosts, and the user's options.
    """
    made, nodes = Reboot(), wanted.control_plane | wanted.workers
    scope = wanted.scope & (nodes | wanted.etcd | (wanted.load_balancers if ask.balancers else frozenset()))
    made.refusals += drain_order.check("reboot", ask.batch, ask.max_nodes)
    state = State(wanted, seen)
    looks, members, cluster = state.answered, state.members, rolling.begin(made, state)
    if cluster is None:
        return made
    # Otherwise, each run with max_nodes would reboot the same hosts.
    force = ask.force and not any(POSTPONED_REASON in reasons for reasons in ask.reasons.values())
    for host in sorted(scope & looks.keys()):
        updates = ask.updates_with_reboot.get(host, ())
        why = [*ask.reasons.get(host, ()), *([f"updates of {some(updates)}"] if updates else [])]
        if why or force:
            made.hosts[host] = "; ".join(why) or "forced"
    made.installs_updates = ask.installs_updates
    made.postpones = force and bool(ask.max_nodes)
    without_reboot = scope & looks.keys() - made.hosts.keys()
    rolling.take_turns(made, state, made.hosts, ask.batch, ask.max_nodes)
    made.hosts = {host: made.hosts[host] for host in made.order.hosts() or made.hosts}
    if not made.refusals:
        _update_in_place(made, state, ask, without_reboot)
    if ask.balancers:
        _check_balancers(made, state)
    # An interrupted run has rebooted these hosts. This run waits for them before it takes down the next one.
    rebooted = (host for host in made.names if not ask.reasons.get(host) and not state.is_empty(host))
    starting = {made.names[host] for host in rebooted} & {*made.cordoned}
    made.nodes = sorted({*made.nodes, *starting})
    made.members = sorted({*made.members, *(member.name for member in members if member.name in starting)})
    if made.hosts:
        made.refusals += _stopped_api_servers(made, state)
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
    found = [*each(FAIL, health.problems(state, [drift.stray_manifests, *restarts.HOST_CHECKS], made.hosts))]
    found += _losses(made, wanted, ask.losses, found)
    surprises = [one for one in restarts.next_start.function(state) if one.problem.host in made.hosts]
    surprises += each(WARN, health.problems(state, [drift.cgroup_drivers], made.hosts))
    rolling.look_first(made, state, without_harm([*found, *surprises]), drained & cluster.nodes.keys())
    made.add(standby.before_reboots(state, made.hosts), wanted.needs)
    if wanted.virtual_ip and not wanted.virtual_ip.in_pods and len(wanted.virtual_ip_hosts) > 1:
        made.hands_over = sorted(made.hosts.keys() & wanted.virtual_ip_hosts)
    if made.hosts.keys() & (wanted.control_plane | wanted.etcd) - wanted.workers:
        made.refusals += rolling.unhealthy_members(state, starting) + etcd_views.broken_links(looks, made.hosts)
        made.refusals += rolling.missing_control_planes(made, state)
    return made


def _update_in_place(made: Reboot, state: State, ask: Ask, hosts: Collection[str]) -> None:
    """Order the updates of these hosts like reboots, because the script of any package can break its host."""
    interrupted = {host for host in hosts if ask.installs_updates and state.answered[host].packages_interrupted}
    due = interrupted | {host for host in hosts if ask.updates.get(host)}
    room = str(int(ask.max_nodes) - len(made.hosts)) if ask.max_nodes else ""
    order = drain_order.decide(state, due, ask.batch, room)
    made.in_place = [batch for kind in drain_order.KINDS for batch in order.batches[kind]]
    made.order.later += order.later


def _losses(made: Reboot, wanted: Wanted, losses: Sequence[Finding], known: Sequence[Finding]) -> list[Finding]:
    """The losses of the hosts that reboot, without those that the checks of the health report have found."""
    reported = {(finding.problem.host, finding.problem.subject) for finding in known}
    if wanted.virtual_ip:  # it moves to another host
        reported |= {(host, wanted.virtual_ip.address) for host in made.hosts}
    return [
        loss
        for loss in losses
        if loss.problem.host in made.hosts and (loss.problem.host, loss.problem.subject) not in reported
    ]


def _stopped_api_servers(made: Reboot, state: State) -> list[Problem]:
    """The API servers for which the run would wait in vain before its first host. A cordoned one may still start."""
    awaited = [host for host in state.wanted.control_plane if made.names.get(host) in {*made.nodes} - {*made.cordoned}]
    problems = health.problems(state, [liveness.programs], awaited)
    return [problem for problem in problems if problem.subject == "kube-apiserver"]


def _check_balancers(made: Reboot, state: State) -> None:
    """Each load balancer has to say whether it needs a reboot, and another one has to take over meanwhile."""
    wanted, balancers = state.wanted, state.wanted.load_balancers
    only_balancers = balancers - wanted.control_plane - wanted.workers - wanted.etcd
    for host in sorted(only_balancers & wanted.scope - state.answered.keys()):
        made.refusals.append(conflicts.silent(host, " If it stays down, put it into the group cluster_dead."))
    for host in sorted(made.hosts.keys() & balancers):
        others = balancers - {host}
        if host in only_balancers:  # ``standby.before_reboots`` is enough for the others
            problems = health.problems(state, [liveness.programs, capacity.load_balancers], others)
            made.add(each(FAIL, problems), wanted.needs)
        if not others or not wanted.virtual_ip:
            action = "Its clients do not reach the API during its reboot. To skip it, use --limit."
            problem = Problem(host, "load balancer", "none that takes over", "one", action, "NoRedundancy")
            # Nothing could keep the API available while the only control plane reboots.
            made.add(each(WARN if wanted.control_plane == {host} else FAIL, [problem]), wanted.needs)
        elif not others & state.answered.keys() and state.answered[host].virtual_ip.get("has_address"):
            expected, action = "one that takes over the virtual IP", "Start it, and include it in --limit."
            made.refusals.append(
                Problem(host, "other load balancers", "none in this run", expected, action, "LoadBalancerLeftOut")
            )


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
    if made.in_place:
        lines.append(f"Hosts to update without a reboot: {len(made.only_updated)}")
    elif not made.hosts and not made.refusals and not made.order.resumed:
        needs = "an update or a reboot" if made.installs_updates else "a reboot"
        lines.append(f"  Nothing to do: no host of this run needs {needs}. To reboot anyway, set reboot_force=true.")
    return "\n".join([*lines, *rolling.closing_lines(made)])
