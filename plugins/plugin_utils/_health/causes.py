# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which findings are only effects of another one, so that the report can begin with the cause. Pure."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Collection, Mapping

from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import probes

from . import outages, pod_networks
from .finding import FAIL, PASS, Finding, NotObserved, State

_STUCK_PODS = ("PodsNotStarting", "PodsNotEnding")
_LOST_TRAFFIC = ("PodNetwork", "ClusterDNS")
_LOST_ENDPOINT = ("EndpointUnreachable", "StaleEndpoint")
# The main effect comes first.
_EFFECTS = {
    pod_networks.FILE: _STUCK_PODS,
    pod_networks.POOL: ("PodsNotStarting",),
    pod_networks.ADDRESS: _LOST_TRAFFIC,
    pod_networks.TUNNEL: _LOST_TRAFFIC,
}
_TARGET_NODE = re.compile(r"pod \S+ on ([^\s,]+)")


def find(state: State, findings: Collection[Finding]) -> dict[Finding, Finding]:
    """Return the first cause of each finding that has one among these findings."""
    direct = _effects_of_pod_network(state, findings) | _effects_of_lost_virtual_ip(state, findings)
    direct |= outages.direct_causes(state, findings)
    return {effect: _first_cause(effect, direct) for effect in direct}


def _first_cause(finding: Finding, direct: Mapping[Finding, Finding]) -> Finding:
    while finding in direct:
        finding = direct[finding]
    return finding


def _effects_of_pod_network(state: State, findings: Collection[Finding]) -> dict[Finding, Finding]:
    causes: dict[tuple[str, str], Finding] = {}
    agents = _subjects_of_agents(state)
    for finding in sorted(findings, key=lambda finding: finding.order):
        problem = finding.problem
        is_agent = problem.code == "ComponentDown" and problem.subject in agents
        effects = (*_STUCK_PODS, *_LOST_TRAFFIC) if is_agent else _EFFECTS.get(problem.code, ())
        if finding.status == FAIL:
            for code in effects:
                causes.setdefault((problem.host, code), finding)
    cause_by_effect = {}
    for finding in findings:
        for host in _involved_hosts(state, finding):
            if cause := causes.get((host, finding.problem.code)):
                cause_by_effect[finding] = cause
                break
    return cause_by_effect


def _effects_of_lost_virtual_ip(state: State, findings: Collection[Finding]) -> dict[Finding, Finding]:
    """Without a holder, no host reaches the endpoint. With another address in the finding, it has another cause."""
    failed = [finding for finding in findings if finding.status == FAIL]
    cause = next((finding for finding in failed if finding.problem.code == "VirtualIPHolders"), None)
    if not cause or any(observation.virtual_ip.get("has_address") for observation in state.answered.values()):
        return {}
    return {
        finding: cause
        for finding in failed
        if finding.problem.code in _LOST_ENDPOINT and finding.problem.subject.endswith(state.wanted.endpoint)
    }


def with_inherited(waivers: Mapping[str, str]) -> dict[str, str]:
    """Add the causes whose main effect is waived. They are only a closer description of what the user has accepted."""
    inherited = {cause: waivers[effects[0]] for cause, effects in _EFFECTS.items() if effects[0] in waivers}
    return {**inherited, **waivers}


def _subjects_of_agents(state: State) -> set[str]:
    with contextlib.suppress(NotObserved):
        return {f"pod {pod.name}" for pod in pod_networks.agents(state).values()}
    return set()


def _involved_hosts(state: State, finding: Finding) -> list[str]:
    """Return the hosts whose pod network can have caused this finding."""
    problem = finding.problem
    if finding.status == PASS:
        return []
    if problem.code in _STUCK_PODS:
        return [problem.host] if re.search(r"(?i)sandbox|network", problem.found) else []
    if target := _TARGET_NODE.match(problem.subject):
        return [problem.host, state.host_of(target[1])]
    if problem.code == "ClusterDNS" and problem.found.startswith("no answer") and problem.host in state.hosts:
        errors = state.hosts[problem.host].probes.get(probes.POD, {})
        return [problem.host, *(state.host_of(pod.split()[-1]) for pod, error in errors.items() if error)]
    return []
