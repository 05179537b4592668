# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of whether another host takes over the control plane endpoint while one is down. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import components

from .._state import unfinished
from .finding import FAIL, WARN, Finding, NotObserved, State, each

_CODE = "NoStandby"


def before_api_server_restarts(state: State, hosts: Collection[str]) -> list[Finding]:
    """Return why clients would lose the API while the API server of one of these hosts is down."""
    return [*_holders_without_standby(state, hosts, _kube_vip_faults(state)), *each(FAIL, _server_lists(state, hosts))]


def before_reboots(state: State, hosts: Collection[str]) -> list[Finding]:
    """Return why clients would lose the API while one of these hosts is down."""
    keepalived_findings = _holders_without_standby(state, hosts, _keepalived_faults(state))
    return [*before_api_server_restarts(state, hosts), *keepalived_findings]


def before_removal(state: State, node: str) -> list[Problem]:
    """Return a problem if this node has the last kube-vip that works."""
    host, faults = state.host_of(node), _kube_vip_faults(state)
    if host not in faults or faults[host]:
        return []
    return _without_standby(state, host, faults)


def _kube_vip_faults(state: State) -> dict[str, str]:
    """Return why each control plane cannot have the virtual IP. The text is empty if it can."""
    if not state.wanted.virtual_ip or not state.wanted.virtual_ip.in_pods:
        return {}
    try:
        # The API also shows the pods of hosts outside of --limit.
        pods = {pod.name: pod for pod in state.cluster.pods}
    except NotObserved:
        return {}
    nodes = [name for name, node in state.api.nodes.items() if node["control_plane"]]
    return {state.host_of(node): _fault_of_pod(pods.get(f"kube-system/kube-vip-{node}")) for node in nodes}


def _fault_of_pod(pod: components.Pod | None) -> str:
    if pod is None:
        return "kube-vip does not run"
    if pod.reason:
        return f"kube-vip: {components.with_log(pod.reason, pod.log)}"
    return ""


def _keepalived_faults(state: State) -> dict[str, str]:
    if not state.wanted.virtual_ip or state.wanted.virtual_ip.in_pods:
        return {}
    return {host: _fault_of_load_balancer(state, host) for host in state.wanted.virtual_ip_hosts}


def _fault_of_load_balancer(state: State, host: str) -> str:
    if host not in state.hosts:  # the run has not asked it
        return ""
    for name in ("keepalived", "haproxy"):
        program = state.hosts[host].programs.get(name)
        if program is None or program.error:
            return f"{name} does not run"
    return ""


def _holders_without_standby(state: State, hosts: Collection[str], faults: dict[str, str]) -> Iterator[Finding]:
    # This run first waits for a standby that an interrupted run has taken down.
    cordoned = unfinished.cordoned(state.api) if state.control_planes else []
    is_returning = any(faults.get(state.host_of(node)) for node in cordoned)
    for host in sorted(state.answered.keys() & set(hosts)):
        if state.answered[host].virtual_ip.get("has_address"):
            yield from each(WARN if is_returning else FAIL, _without_standby(state, host, faults))


def _without_standby(state: State, host: str, faults: dict[str, str]) -> list[Problem]:
    standbys = {standby: fault for standby, fault in sorted(faults.items()) if standby != host}
    if not standbys or not all(standbys.values()):
        return []
    details = "; ".join(f"on {standby}, {fault}" for standby, fault in standbys.items())
    found = f"no other host that can take it ({details})"
    action = f"Without this host, the API is unavailable. Run site.yml{state.version_option}, or repair these programs."
    return [Problem(host, "virtual IP", found, "at least one", action, _CODE)]


def _server_lists(state: State, hosts: Collection[str]) -> Iterator[Problem]:
    """Find load balancers and node-local proxies that know only one of several API servers."""
    if not state.control_planes:
        return
    addresses = {node.get("address") for node in state.api.nodes.values() if node["control_plane"]}
    if len(addresses) < 2:
        return
    for host in sorted(state.control_planes.keys() & set(hosts)):
        only_this = {state.answered[host].address}
        proxies = [name for name in state.answered if _servers_of(state, name) & addresses == only_this]
        if proxies:
            yield Problem(
                host=host,
                subject="API server",
                found=f"no other server in the HAProxy of {some(proxies)}",
                expected="all control planes",
                action="Their clients would lose the API during this host's restart. "
                f"Run site.yml{state.version_option}.",
                code=_CODE,
            )


def _servers_of(state: State, host: str) -> set[str]:
    observation = state.answered[host]
    if host in state.wanted.load_balancers:
        return set(observation.back_ends)
    return set(observation.proxy_servers) if state.wanted.local_proxy else set()
