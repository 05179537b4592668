# SPDX-License-Identifier: GPL-3.0-or-later
"""No plan takes down the only host that can serve the endpoint."""

from dataclasses import replace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._inspection.host import Program
from ansible_collections.kubeadm.ha.plugins.plugin_utils._health import checks, standby
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import VirtualIp
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.reboot import reboot

from .test_checks import HOST, NODES, PLANES, PROXY, WANTED, state

HOLDER = {"virtual_ip": {"has_address": True}}
KEEPALIVED = VirtualIp("192.0.2.10", 32, 10)


def with_kube_vip(reasons, nodes=NODES):
    pods = [replace(PROXY, name=f"kube-system/kube-vip-{node}", node=node, reason=why) for node, why in reasons.items()]
    wanted = replace(WANTED, virtual_ip=replace(KEEPALIVED, in_pods=True))
    return replace(state({"pods": pods}, {"nodes": nodes}, cp1=HOLDER), wanted=wanted)


def refusals(cluster, host):
    plan = reboot.decide(replace(cluster.wanted, scope=frozenset({host})), cluster.seen, reboot.Ask(force=True))
    return [problem.found for problem in plan.refusals if problem.code == "NoStandby"]


def test_reboot_of_the_holder_needs_another_kube_vip():
    broken = with_kube_vip({"cp1": "", "cp2": "CrashLoopBackOff"})
    (found,) = refusals(broken, "cp1")
    assert "on cp2, kube-vip: CrashLoopBackOff; on cp3, kube-vip does not run" in found
    assert refusals(broken, "cp2") == refusals(broken, "w1") == []
    assert refusals(with_kube_vip({"cp1": "", "cp3": ""}), "cp1") == []


def test_cordoned_worker_does_not_excuse_a_missing_standby():
    assert refusals(with_kube_vip({"cp1": ""}, NODES | {"w1": NODES["w1"] | {"drained": True}}), "cp1")


def test_only_the_last_working_kube_vip_cannot_be_removed():
    assert [node for node in NODES if standby.before_removal(with_kube_vip({"cp1": ""}), node)] == ["cp1"]
    assert standby.before_removal(with_kube_vip({"cp1": "", "cp3": ""}), "cp1") == []


def test_only_control_plane_may_reboot():
    assert refusals(with_kube_vip({"cp1": ""}, {"cp1": NODES["cp1"]}), "cp1") == []


def test_interrupted_run_and_renewal_only_warn():
    interrupted = with_kube_vip({"cp1": ""}, NODES | {"cp2": NODES["cp2"] | {"drained": True}})
    findings = standby.before_reboots(interrupted, PLANES)
    findings += checks.before_restarts(with_kube_vip({"cp1": ""}), PLANES, system_pods=False)
    assert [finding.status for finding in findings if finding.problem.code == "NoStandby"] == ["warn", "warn"]


@pytest.mark.parametrize("stopped", ["keepalived", "haproxy", ""])
def test_reboot_of_a_control_plane_with_keepalived_needs_another_load_balancer(stopped):
    programs = {name: Program("no process" if name == stopped else "", "", []) for name in ("keepalived", "haproxy")}
    wanted = replace(WANTED, virtual_ip=KEEPALIVED, load_balancers=frozenset({"cp1", "cp2"}))
    cluster = replace(state(cp1=HOLDER, cp2={"health": replace(HOST, programs=programs)}), wanted=wanted)
    assert bool(refusals(cluster, "cp1")) == bool(stopped)
    assert standby.before_api_server_restarts(cluster, PLANES) == []


@pytest.mark.parametrize(("servers", "refused"), [(["cp1"], True), (["cp1", "removed"], True), (["cp1", "cp3"], False)])
@pytest.mark.parametrize(
    ("field", "choice"),
    [("back_ends", {"load_balancers": frozenset({"w1"})}), ("proxy_servers", {"local_proxy": True})],
)
def test_each_proxy_needs_another_api_server(field, choice, servers, refused):
    nodes = {name: node | {"address": name} for name, node in NODES.items()}
    cluster = replace(state(planes={"nodes": nodes}, w1={field: servers}), wanted=replace(WANTED, **choice))
    assert bool(refusals(cluster, "cp1")) == refused
    assert refusals(cluster, "cp2") == []


def test_reboot_of_a_worker_is_refused_at_once_if_a_ready_control_plane_has_no_api_server():
    stopped = replace(HOST, programs={"kube-apiserver": Program("no process", "", [])})
    cluster = state(cp2={"health": stopped})
    plan = reboot.decide(replace(cluster.wanted, scope=frozenset(NODES)), cluster.seen, reboot.Ask({"w1": ["kernel"]}))
    assert [(problem.host, problem.code) for problem in plan.refusals] == [("cp2", "ComponentDown")]
