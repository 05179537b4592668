# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What follows if a host, a program, etcd's quorum, the API or its endpoint is down. Pure.

Each rule yields pairs of an effect and its direct cause. ``causes`` follows them to the first cause. So no rule may
lead back: hosts and programs explain etcd, etcd explains the API, and the API explains the endpoint.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER

from .finding import FAIL, NOT_CHECKED, PASS, UNKNOWN, WARN, Finding, State

Links = Iterator[tuple[Finding, Finding]]

# The subjects of ComponentDown.
_ETCD = ("etcd", constants.ETCD_MANIFEST)
_API_SERVER = ("kube-apiserver", constants.POD_MANIFESTS[0])
_CLIENTS_OF_ETCD = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")

_OF_KUBELET = ("NodeNotReady", "KubeletUnreachable")
_OF_SILENT_HOST = (*_OF_KUBELET, "EtcdMemberUnhealthy", "ComponentDown", "PodsNotStarting", "PodsNotEnding")


def direct_causes(state: State, findings: Collection[Finding]) -> dict[Finding, Finding]:
    """Return the direct cause of each finding that has one. Of several causes, the first rule's counts."""
    faults = sorted((finding for finding in findings if finding.status != PASS), key=lambda finding: finding.order)
    causes: dict[Finding, Finding] = {}
    for rule in (_on_one_host, _of_stopped_kubelet, _of_quorum, _of_api, _of_endpoint, _of_other_endpoint):
        for effect, cause in rule(state, faults):
            causes.setdefault(effect, cause)
    return causes


def _with_code(faults: Sequence[Finding], code: str, *statuses: str) -> list[Finding]:
    return [fault for fault in faults if fault.problem.code == code and fault.status in statuses]


def _of_cluster(faults: Sequence[Finding], code: str) -> Finding | None:
    return next((fault for fault in _with_code(faults, code, FAIL) if fault.problem.host == CLUSTER), None)


def _down(faults: Sequence[Finding], subjects: Collection[str]) -> dict[str, Finding]:
    stopped = _with_code(faults, "ComponentDown", FAIL)
    return {fault.problem.host: fault for fault in stopped if fault.problem.subject in subjects}


def _silent(faults: Sequence[Finding]) -> dict[str, Finding]:
    return {fault.problem.host: fault for fault in _with_code(faults, "Unreachable", UNKNOWN)}


def _all_down(faults: Sequence[Finding], hosts: Collection[str], subjects: Collection[str] = ()) -> Finding | None:
    """Return the finding of the first host, if each of these hosts is silent or lacks this program."""
    down = _silent(faults) | _down(faults, subjects)
    return down[min(hosts)] if hosts and all(host in down for host in hosts) else None


def _on_one_host(_state: State, faults: Sequence[Finding]) -> Links:
    for causes, codes in (
        (_silent(faults), _OF_SILENT_HOST),
        (_down(faults, ["kubelet"]), _OF_KUBELET),
        (_down(faults, _ETCD), ["EtcdMemberUnhealthy"]),
        (_down(faults, _API_SERVER), ["NoAPIServer"]),
    ):
        for fault in faults:
            if fault.problem.code in codes and fault.problem.host in causes:
                yield fault, causes[fault.problem.host]


def _of_stopped_kubelet(_state: State, faults: Sequence[Finding]) -> Links:
    """Only the kubelet starts a static pod again."""
    kubelets = _down(faults, ["kubelet"])
    for program in ("etcd", *_CLIENTS_OF_ETCD):
        for host, fault in _down(faults, [program]).items():
            if host in kubelets and fault.problem.found.startswith("no process"):
                yield fault, kubelets[host]


def _of_quorum(state: State, faults: Sequence[Finding]) -> Links:
    unhealthy = _with_code(faults, "EtcdMemberUnhealthy", FAIL)
    if unhealthy:
        yield from ((fault, unhealthy[0]) for fault in _with_code(faults, "EtcdVoters", WARN))
    quorum, api = _of_cluster(faults, "EtcdQuorum"), _of_cluster(faults, "NoAPIServer")
    if not quorum or not api:
        return
    if silent := _all_down(faults, state.wanted.etcd or state.wanted.control_plane):
        yield quorum, silent
    yield api, quorum
    yield from ((fault, quorum) for fault in unhealthy if "no leader" in fault.problem.found)
    for program in _CLIENTS_OF_ETCD:
        yield from ((fault, quorum) for fault in _down(faults, [program]).values())


def _of_api(state: State, faults: Sequence[Finding]) -> Links:
    api = _of_cluster(faults, "NoAPIServer")
    if not api:
        return
    if stopped := _all_down(faults, state.wanted.control_plane, _API_SERVER):
        yield api, stopped
    for fault in faults:
        problem = fault.problem
        is_of_one_host = problem.code in ("NoAPIServer", "EndpointUnreachable") and problem.host != CLUSTER
        if is_of_one_host or problem.action == NOT_CHECKED:
            yield fault, api


def _of_endpoint(state: State, faults: Sequence[Finding]) -> Links:
    endpoint = state.wanted.endpoint
    unreachable = {fault.problem.host: fault for fault in _with_code(faults, "EndpointUnreachable", FAIL)}
    if balancer := _all_down(faults, state.wanted.load_balancers, ["haproxy"]):
        yield from ((fault, balancer) for fault in unreachable.values())
    for fault in _with_code(faults, "StaleEndpoint", FAIL):
        if fault.problem.host in unreachable and fault.problem.subject.endswith(endpoint):
            yield fault, unreachable[fault.problem.host]
    cut_off = {fault.problem.host: fault for fault in _with_code(faults, "NoAPIServer", UNKNOWN)}
    for host, fault in cut_off.items():
        if host in unreachable and endpoint in fault.problem.found:
            yield fault, unreachable[host]
    for fault in _with_code(faults, "NodeNotReady", FAIL):
        if fault.problem.host in cut_off.keys() & unreachable.keys():
            yield fault, unreachable[fault.problem.host]


def _of_other_endpoint(_state: State, faults: Sequence[Finding]) -> Links:
    """If the cluster has recorded another endpoint than the inventory, all its files have that one, too."""
    stale = _with_code(faults, "StaleEndpoint", WARN)
    if record := next((fault for fault in stale if fault.problem.subject.endswith("kubeadm-config")), None):
        yield from (
            (fault, record) for fault in stale if fault != record and fault.problem.found == record.problem.found
        )
