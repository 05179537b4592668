# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of pools.yml: the rules in the cluster, the approvers, and the token and user data of each pool. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import names, versions, yaml_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, report
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki

from ..._frame.approval import CONTROLLER
from ..._frame.plan import Plan, Step
from ..._state import conflicts
from ..._subjects import pools
from . import obstacles, tokens, user_data
from .request import Request

ENDPOINT = "(endpoint)"
"""The key of its addresses among those of hosts. No host has such a name."""


def plan(request: Request) -> Plan:
    state = request.state
    api_host = min(request.views.keys() & state.control_planes.keys(), default="")
    if not api_host:
        return Plan(refusals=request.module_errors or [conflicts.no_api_server(state.wanted.control_plane)])
    view = request.views[api_host]
    version = versions.find(state.api.versions.get("recorded")) or state.wanted.version
    if refusals := list(obstacles.find(request, view, version)):
        return Plan(refusals=refusals)

    record = _record(request, view["record"])
    changes_rules = record != view["record"] or bool(view["differing"])
    approver_step = "run the approver of pools" if record else "remove the approver of pools"
    rules_step = "apply the rules for the tokens and nodes of pools" if record else "remove the rules of pools"
    steps = [Step(approver_step, request.outdated_approvers, "plan_pool_approver")]
    if changes_rules and record:
        steps.append(Step(rules_step, [api_host], "plan_pool_rules", subject=CLUSTER))
    work, cluster = [], _cluster(request, version)
    for name, file in sorted(request.files.items()):
        pool = request.pools.get(name)
        own_tokens = [token for token in view["tokens"] if token["pool"] == name]
        hours = pool.token_hours if pool else 0
        decision = tokens.decide(own_tokens, hours, request.now, revoke=name in request.revoked)
        template = user_data.template(pool, cluster) if pool else ""
        writes = bool(pool) and (not decision.kept or (file.template, file.token_id) != (template, decision.kept))
        if pool_steps := list(_token_steps(name, decision, api_host, writes=writes)):
            steps += pool_steps
            work.append({"pool": name, **vars(decision), "path": file.path, "user_data": template})
    if changes_rules and not record:
        steps.append(Step(rules_step, [api_host], "plan_pool_removal", subject=CLUSTER))
    return Plan(
        steps=steps,
        text="\n".join([*_lines(request, view), *report(_warnings(request))]),
        values={
            "cluster_id": pki.cluster_id(state.api.ca),
            "record": record,
            "tokens": work,
            "package_managers": {host: state.answered[host].package_manager for host in request.outdated_approvers},
            "result": {name: _result(request, name) for name in request.pools},
        },
    )


def _record(request: Request, present: Mapping[str, Any]) -> dict[str, Any]:
    """A host that does not answer keeps the addresses that an earlier run has recorded."""
    if not request.pools:
        return {}
    wanted, earlier = request.state.wanted, present.get("reserved", {})
    hosts = wanted.control_plane | wanted.workers | wanted.load_balancers | wanted.etcd
    reserved = {host: set(addresses) for host, addresses in earlier.items() if host.lower() in wanted.details.dead}
    reserved[ENDPOINT] = {wanted.endpoint.rpartition(":")[0], *request.state.api.endpoint_addresses}
    if wanted.virtual_ip:
        reserved[ENDPOINT].add(wanted.virtual_ip.address)
    for host in hosts:
        observation = request.state.answered.get(host)
        known = [observation.address] if observation else earlier.get(host, ())
        reserved[host] = {*known, wanted.addresses.get(host, "")}
    return {
        "pools": {name: pool.recorded for name, pool in request.pools.items()},
        "reserved": {host: sorted(filter(names.find_address, texts)) for host, texts in sorted(reserved.items())},
    }


def _cluster(request: Request, version: versions.Version) -> user_data.Cluster:
    api, variables = request.state.api, request.variables
    return user_data.Cluster(
        version=version,
        endpoint=request.state.wanted.endpoint,
        ca_hash=api.ca or "",
        kubelet=yaml_text.load_if_valid(api.settings.get("kubelet", "")) or {},
        patches=variables["cluster_patches"],
        ignored_checks=variables["cluster_kubeadm_ignore_preflight_errors"],
        cri_socket=variables["cluster_cri_socket"] or "",
    )


def _token_steps(pool: str, decision: tokens.Decision, api_host: str, *, writes: bool) -> Iterator[Step]:
    def step(description: str, subject: str = f"pool {pool}") -> Step:
        return Step(description, [api_host], "plan_pool_tokens", subject=subject)

    for token_id in decision.revoked:
        yield step(f"revoke the token {token_id}")
    if decision.hours:
        work = f"renew the token {decision.kept}" if decision.kept else "create a token"
        yield step(f"{work} for {decision.hours} hours")
    if writes:
        yield step(f"write the user data of the pool {pool}", CONTROLLER)


def _result(request: Request, pool: str) -> dict[str, Any]:
    nodes = request.state.api.nodes
    own = pools.nodes_by_pool(nodes).get(pool, [])
    not_ready = [name for name in own if not nodes[name]["ready"]]
    return {"user_data": request.files[pool].path, "nodes": own, "not_ready": not_ready}


def _lines(request: Request, view: Mapping[str, Any]) -> Iterator[str]:
    if not request.pools:
        yield "The inventory has no pools."
    for name, pool in request.pools.items():
        result = _result(request, name)
        ready = len(result["nodes"]) - len(result["not_ready"])
        yield f"Pool {name} in {', '.join(pool.addresses)}: {ready} of {len(result['nodes'])} nodes are Ready"
        for token in view["tokens"]:
            if token["pool"] == name:
                yield f"  token {token['id']}, valid until {pools.time_text(token['expires'])}"
        yield f"  user data: {result['user_data']}"


def _warnings(request: Request) -> list[Problem]:
    warnings = []
    for name in request.pools:
        if down := _result(request, name)["not_ready"]:
            action = f"If their machines are gone, run {pools.removal(down)}."
            found = f"{len(down)} that are not Ready"
            warnings.append(Problem(CLUSTER, f"nodes of the pool {name}", found, "none", action, "NodeNotReady"))
    for host in sorted(request.state.seen.keys() - request.state.answered.keys()):
        action = "The run goes on without it. Run this playbook again when the host is back."
        warnings.append(Problem(host, "connection", "no answer", "one", action, "Unreachable"))
    return warnings
