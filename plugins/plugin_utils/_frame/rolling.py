# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The common part of plans that take down the hosts of a running cluster, one after the other. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, listed, report
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import verdicts
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from .._health import checks as health
from .._health import connectivity
from .._health.finding import State
from .._input.machine_needs import Needs
from .._input.wanted import Wanted
from .._state import conflicts, etcd_views, split_brain
from .._state.findings import FAIL, Finding, each
from .._state.observation import Observation
from .._state.unfinished import cordoned, left_cordoned
from .._subjects.hosts.machine_checks import sort_out
from . import drain_order
from .plan import Step

_DEAD_WORKER = " If it stays down, put it into the group cluster_dead."
_DEAD_SERVER = "Start the host, or replace it with recover.yml. Until then, only workers can be taken down."


@dataclass
class Rolling:
    """The cluster, and what must be as healthy after each host as it was before.

    Attributes:
        api_host: the control plane whose API server the run uses.
        ca: public key hash of the cluster's CA.
        names: node names of all hosts that take part.
        control_planes: names of the control plane nodes, without the dead ones.
        dead: names of the nodes without a host in the inventory's groups, for which the run does not wait.
        cordoned: names of the nodes that an earlier run left cordoned. After ``take_turns``, only those that this run
            tests and uncordons.
        nodes: names of the nodes that are Ready, and must be so afterwards.
        members: likewise the healthy voters of etcd, unless it is outside of the inventory.
        order: of the hosts that the run takes down.
        refusals: reasons to change nothing.
        warnings: problems that do not stop the run.
    """

    api_host: str = ""
    ca: str | None = None
    names: dict[str, str] = field(default_factory=dict)
    control_planes: list[str] = field(default_factory=list)
    dead: set[str] = field(default_factory=set)
    cordoned: list[str] = field(default_factory=list)
    nodes: list[str] = field(default_factory=list)
    members: list[str] = field(default_factory=list)
    order: drain_order.DrainOrder = field(default_factory=drain_order.DrainOrder)
    refusals: list[Problem] = field(default_factory=list)
    warnings: list[Problem] = field(default_factory=list)

    def add(self, findings: Iterable[Finding], needs: Needs) -> None:
        """Refuse the fatal ones that the user does not ignore, and warn of the others."""
        findings = [*findings]
        errors, warnings = sort_out(findings, {one.problem.host for one in findings}, needs)
        self.refusals += errors
        self.warnings += warnings


def begin(made: Rolling, state: State, *, dead_worker: str = _DEAD_WORKER) -> Observation | None:
    """Fill in what all these plans need. ``dead_worker`` is the advice for a worker that does not answer.

    Returns:
        The control plane that shows the cluster, or None, with a refusal, if no API server can show it.
    """
    wanted, hosts = state.wanted, state.wanted.control_plane | state.wanted.workers
    made.refusals += [
        conflicts.silent(host, dead_worker, allows_limit=wanted.allows_limit)
        if host in wanted.workers - wanted.control_plane - wanted.etcd
        else replace(conflicts.silent(host), action=_DEAD_SERVER)
        for host in sorted(wanted.scope & (hosts | wanted.etcd) - state.answered.keys())
    ]
    able = [host for host, look in state.control_planes.items() if look.node_name in look.nodes]
    emptied = (
        split_brain.problems(state.answered)
        or etcd_views.differing_data(state.answered)
        or conflicts.empty_etcd(state.answered)
    )
    if emptied or not able:
        made.refusals += emptied or [conflicts.no_api_server(wanted.control_plane)]
        return None
    made.api_host = min(able)
    cluster = state.answered[made.api_host]
    made.refusals += _dead_endpoint(state, made.api_host)
    made.ca = cluster.ca
    made.names = {host: look.node_name for host, look in state.answered.items() if host in hosts}
    down = {one.host for one in verdicts.of_nodes(cluster.nodes, cluster.nodes)}
    unlisted = cluster.nodes.keys() - {made.names.get(host) or wanted.node_name(host) for host in hosts}
    # A node stays Ready for a while after its host has died.
    made.dead = unlisted & (down | wanted.details.dead)
    made.control_planes = sorted(
        name for name in cluster.nodes.keys() - made.dead if cluster.nodes[name]["control_plane"]
    )
    made.cordoned = cordoned(cluster)
    # An autoscaler can remove these at any time, so no step waits for them.
    of_pools = {name for name, node in cluster.nodes.items() if "pool" in node}
    made.nodes = sorted(cluster.nodes.keys() - down - made.dead - of_pools)
    made.members = verdicts.healthy_voters(state.members)
    made.warnings += [_not_back(name) for name in made.cordoned if name in down and name in made.names.values()]
    return cluster


def _dead_endpoint(state: State, api_host: str) -> list[Problem]:
    """An endpoint without an API server, for which each step of the run would wait in vain."""
    in_use = {server for host in state.control_planes.values() for server in host.servers.values()}
    if in_use and f"https://{state.wanted.endpoint}" not in in_use:
        return []  # the frame refuses an endpoint that waits for site.yml, with better advice
    problems = health.problems(state, [connectivity.endpoint], [api_host])
    return [replace(problem, action=f"{problem.action} recover.yml shows the cause.") for problem in problems]


def _not_back(name: str) -> Problem:
    """A node that an interrupted run has drained, and that is not Ready."""
    action = "The run waits for it. If it stays down, repair it, or leave its host out with --limit."
    return replace(not_ready(name), found="a node that is not Ready since an interrupted run", action=action)


def missing_control_planes(made: Rolling, state: State, awaited: Collection[str] = ()) -> list[Problem]:
    """The control planes without which no other one may restart, unless the run waits for them."""
    missing = {name for name, node in state.api.nodes.items() if node["control_plane"]} - {*made.nodes, *awaited}
    code = "ControlPlaneNodesReady"
    return [
        verdicts.not_ready(f"node {name}", name, code=code, repair=state.repair_of(name)) for name in sorted(missing)
    ]


def closing_lines(made: Rolling) -> list[str]:
    """The end of the printed plan: nodes that the run uncordons, and the warnings."""
    return [*([] if made.refusals else made.order.lines() + uncordon_lines(made.cordoned)), *report(made.warnings)]


def uncordon_lines(names: Collection[str]) -> list[str]:
    """The line of a printed plan with the nodes that the run uncordons; none without such nodes."""
    text = "After a probe pod, this run uncordons nodes that an interrupted run left cordoned"
    return [f"{text}: {listed(names)}"] if names else []


def repeated_hooks(made: Rolling) -> list[Step]:
    return [
        Step(f"repeat the hook {hook} on {host}", [CLUSTER])
        for host, resumption in made.order.resumed.items()
        for hook in resumption["hooks"]
    ]


def uncordons(made: Rolling) -> list[Step]:
    return [Step(f"uncordon the node {name}", [CLUSTER]) for name in made.cordoned]


def without_groups(steps: Iterable[Step]) -> list[Step]:
    """Return the steps for check mode, in which no play gets a host."""
    return [replace(step, group="") for step in steps]


def missing_hook_files(made: Rolling, state: State, hooks: Mapping[str, Collection[str]]) -> list[Problem]:
    """Find the hooks that this run would have to repeat, and for which it has no task file."""
    names = {host: made.names[host] for host in state.wanted.scope & made.names.keys()}
    return drain_order.without_file(state.seen.get(made.api_host), names, hooks)


def hooks_of_nodes(made: Rolling, hooks: Mapping[str, Mapping[str, str]]) -> dict[str, Mapping[str, str]]:
    return {host: files for host, files in hooks.items() if host in made.names}


def answer(wanted: Wanted, seen: Mapping[str, Observation | None], made: Rolling) -> dict[str, Any]:
    """The part of the plan that the next plays need."""
    cluster = seen[made.api_host]
    record = cluster.etcd_record if cluster and wanted.external_etcd else {}
    return {
        "cluster_id": pki.cluster_id(made.ca),
        "api_host": made.api_host,
        "names": made.names,
        "turns": made.order.answer(made.names),
        "control_planes": made.control_planes,
        "cordoned": made.cordoned,
        "nodes": made.nodes,
        "members": made.members,
        "external_etcd": {"endpoints": record["endpoints"], **record["files"]} if record else {},
        "package_managers": {host: look.package_manager for host, look in seen.items() if look},
        "warnings_found": [str(problem) for problem in sorted(set(made.warnings))],
    }


def take_turns(
    made: Rolling,
    state: State,
    hosts: dict[str, str],
    batch: str,
    most: str,
    *,
    begins_here: bool = True,
    kinds: Sequence[str] = drain_order.KINDS,
) -> None:
    """Order these hosts, and remove those from them that wait for the next run."""
    if not drain_order.check("", batch, most):
        made.order = drain_order.decide(state, hosts, batch, most, begins_here=begins_here, kinds=kinds)
    made.refusals += made.order.refusals
    made.warnings += made.order.warnings
    for host in made.order.later:
        del hosts[host]
    tested = {made.names.get(host) for host in (*hosts, *made.order.resumed)}
    made.warnings += [left_cordoned(name) for name in made.cordoned if name not in tested]
    made.cordoned = [name for name in made.cordoned if name in tested]


def unhealthy_members(state: State, awaited: Collection[str] = ()) -> list[Problem]:
    """Members of etcd that cannot vote while another one restarts. For alarms, see ``conflicts.etcd_alarms``."""
    names = {one.name for one in state.members if one.learner or not conflicts.ALARM.search(one.error)}
    return verdicts.of_members(state.members, names - {*awaited}, state.repair_of)


def check_budgets(made: Rolling, cluster: Observation, nodes: Collection[str], needs: Needs) -> None:
    """Refuse PodDisruptionBudgets with which these nodes cannot be drained."""
    made.add(each(FAIL, connectivity.strict_budgets(cluster, nodes)), needs)


def look_first(made: Rolling, state: State, found: Iterable[Finding], drained: Collection[str]) -> None:
    """Refuse these findings, and what keeps pods from leaving the drained nodes or from starting again."""
    made.add([*found, *health.before_drains(state, drained)], state.wanted.needs)


def without_node(state: State, host: str) -> list[Problem]:
    """The problem of a host whose node is not in the cluster, or is that of a former installation."""
    name = state.answered[host].node_name
    if name in state.api.nodes and (state.api.nodes[name]["ready"] or not state.is_empty(host)):
        return []
    action = f"Run {state.join_of(host)} first, or leave the host out with --limit."
    return [Problem(host, f"node {name}", "none", "a node of the cluster", action, "NotANode")]


def not_ready(name: str) -> Problem:
    """A node that is not Ready."""
    return verdicts.not_ready(f"node {name}", name)
