# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The common part of plans that take down the hosts of a running cluster, one after the other. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, listed, report
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from .._health import checks as health
from .._health.finding import State
from .._input.machine_needs import Needs
from .._input.wanted import Wanted
from .._state import conflicts, sides
from .._state.observation import Observation
from .._subjects.hosts.machine_checks import Finding, sort_out

_REPLACE = " Replace a dead one with recover.yml."


@dataclass
class Rolling:
    """The cluster, and what must be as healthy after each host as it was before.

    Attributes:
        api_host: the control plane whose API server the run uses.
        ca: public key hash of the cluster's CA.
        names: node names of all hosts that take part.
        control_planes: names of all control plane nodes.
        cordoned: names of the nodes that an interrupted run left cordoned.
        nodes: names of the nodes that are Ready, and must be so afterwards.
        members: likewise the healthy voters of etcd, unless it is outside of the inventory.
        refusals: reasons to change nothing.
        warnings: problems that do not stop the run.
    """

    api_host: str = ""
    ca: str | None = None
    names: dict[str, str] = field(default_factory=dict)
    control_planes: list[str] = field(default_factory=list)
    cordoned: list[str] = field(default_factory=list)
    nodes: list[str] = field(default_factory=list)
    members: list[str] = field(default_factory=list)
    refusals: list[Problem] = field(default_factory=list)
    warnings: list[Problem] = field(default_factory=list)


def begin(made: Rolling, wanted: Wanted, looks: Mapping[str, Observation]) -> Observation | None:
    """Fill in what all these plans need.

    Args:
        made: the plan.
        wanted: the cluster that the inventory describes.
        looks: the state of the control planes and workers that answer.

    Returns:
        The control plane that shows the cluster, or None, with a refusal, if no API server can show it.
    """
    able = [
        host
        for host, look in looks.items()
        if host in wanted.control_plane and look.api_answers and look.node_name in look.nodes
    ]
    emptied = sides.problems(looks) or conflicts.empty_etcd(looks)
    if emptied or not able:
        made.refusals += emptied or [conflicts.no_api_server(wanted.control_plane)]
        return None
    made.api_host = min(able)
    cluster = looks[made.api_host]
    made.ca = cluster.ca
    made.names = {host: look.node_name for host, look in looks.items()}
    made.control_planes = sorted(name for name, node in cluster.nodes.items() if node["control_plane"])
    made.cordoned = cordoned(cluster)
    made.nodes = sorted(name for name, node in cluster.nodes.items() if node["ready"])
    made.warnings += [_not_back(name) for name in made.cordoned if name not in made.nodes]
    return cluster


def _not_back(name: str) -> Problem:
    """A node that an interrupted run has drained, and that is not Ready."""
    action = "The run waits for it. If it stays down, repair it, or leave its host out with --limit."
    return replace(not_ready(name, "NodeNotReady"), found="not True since an interrupted run", action=action)


def closing_lines(made: Rolling) -> list[str]:
    """The end of the printed plan: nodes that the run uncordons, also outside of --limit, and the warnings."""
    return [*([] if made.refusals else uncordon_lines(made.cordoned)), *report(made.warnings)]


def uncordon_lines(names: Collection[str]) -> list[str]:
    """The line of a printed plan with the nodes that the run uncordons; none without such nodes."""
    return [f"This run uncordons nodes that an interrupted run left cordoned: {listed(names)}"] if names else []


def cordoned(cluster: Observation) -> list[str]:
    """Names of the nodes that an interrupted run left cordoned."""
    return sorted(name for name, node in cluster.nodes.items() if node.get("drained"))


def find_members(made: Rolling, looks: Mapping[str, Observation]) -> tuple[Member, ...]:
    """Fill in the healthy voters.

    Args:
        made: the plan.
        looks: the state of all hosts that answer.

    Returns:
        All members of etcd; none if it is outside of the inventory.
    """
    members = next((look.members for _host, look in sorted(looks.items()) if look.members), ())
    made.members = sorted(member.name for member in members if member.healthy and not member.learner)
    return members


def answer(wanted: Wanted, seen: Mapping[str, Observation | None], made: Rolling) -> dict[str, Any]:
    """The part of the plan that the next plays need."""
    cluster = seen[made.api_host]
    record = cluster.etcd_record if cluster and wanted.external_etcd else {}
    return {
        "cluster_id": pki.cluster_id(made.ca),
        "api_host": made.api_host,
        "names": made.names,
        "control_planes": made.control_planes,
        "cordoned": made.cordoned,
        "nodes": made.nodes,
        "members": made.members,
        "external_etcd": {"endpoints": record["endpoints"], **record["files"]} if record else {},
        "package_managers": {host: look.package_manager for host, look in seen.items() if look},
        "warnings_found": [str(problem) for problem in sorted(set(made.warnings))],
    }


def check_batch(batch: str, variable: str) -> list[Problem]:
    """What is wrong with the number of workers that are taken down at once."""
    if re.fullmatch(r"[1-9][0-9]*|([1-9][0-9]?|100)%", batch):
        return []
    expected = "a number from 1 on, or a percentage such as 20%"
    return [Problem(CLUSTER, variable, repr(batch), expected, "Correct it.", "InvalidVariable")]


def silent(hosts: Iterable[str], seen: Mapping[str, Observation | None]) -> list[Problem]:
    """Those of these hosts that did not answer."""
    return [conflicts.silent(host, _REPLACE) for host in sorted(hosts) if seen.get(host) is None]


def unhealthy_members(members: Iterable[Member]) -> list[Problem]:
    """Members of etcd that cannot vote while another one restarts. For alarms, see ``conflicts.etcd_alarms``."""
    return [
        Problem(
            host=member.name or CLUSTER,
            subject="etcd member",
            found="a learner" if member.learner else f"not healthy ({member.error or 'no answer'})",
            expected="a healthy voter, as the run restarts one member after the other",
            action="If a run was interrupted just now, wait a minute. Otherwise, recover.yml shows how to repair it.",
            code="EtcdMemberUnhealthy",
        )
        for member in members
        if member.learner or not (member.healthy or conflicts.ALARM.search(member.error))
    ]


def blocked_drains(cluster: Observation, nodes: Collection[str], needs: Needs) -> tuple[list[Problem], list[Problem]]:
    """PodDisruptionBudgets with which nodes cannot be drained, as errors and warnings.

    Args:
        cluster: a control plane that shows the cluster.
        nodes: names of the nodes that the run drains.
        needs: with the codes that the user ignores.
    """
    action = "Add a replica, or change the budget until the run has ended."
    findings = [
        Finding(
            Problem(
                host=CLUSTER,
                subject=f"PodDisruptionBudget {budget}",
                found=f"no eviction allowed, with pods on {', '.join(found)}",
                expected="at least one, so that nodes can be drained",
                action=action,
                code="PodDisruptionBudget",
            )
        )
        for budget, places in cluster.budgets.items()
        if (found := sorted({*places} & {*nodes}))
    ]
    return sort_out(findings, {CLUSTER}, needs)


def look_first(made: Rolling, state: State, found: Iterable[Finding], drained: Collection[str]) -> None:
    """Refuse these findings, and what keeps pods from leaving the drained nodes or from starting again."""
    findings = [*found, *health.before_drains(state, drained)]
    errors, warnings = sort_out(findings, {one.problem.host for one in findings}, state.wanted.needs)
    made.refusals += errors
    made.warnings += warnings


def no_node(host: str, name: str) -> Problem:
    """A host whose node is not in the cluster."""
    action = "Run site.yml with the cluster's present version first, or leave the host out with --limit."
    return Problem(host, f"node {name}", "none", "a node of the cluster", action, "NotANode")


def not_ready(name: str, code: str) -> Problem:
    """A node that is not Ready."""
    return Problem(
        f"node {name}", "condition Ready", "not True", "True", "See the kubelet's journal on its host.", code
    )
