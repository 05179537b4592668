# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster gets another endpoint only with a confirmation, and the former one works until the end."""

from __future__ import annotations

from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import published_endpoint
from ansible_collections.kubeadm.ha.plugins.module_utils._load_balancer import endpoint_use
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Details, VirtualIp
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster

OLD, NEW = "10.0.1.5:6443", "api.example.com:8443"
NODES, MAPS = ("cp1", "cp2", "cp3", "w1"), ("kube-public/cluster-info", "kube-system/kube-proxy", "kubeadm-config")


def planned(stale=(*NODES, *MAPS), *, confirm=NEW, names=(), served=None, down=(), details=None, proxy=(), **wanted):
    cluster = SimulatedCluster(3, 1).converge()
    balancers = frozenset(["lb1"] if served else [])
    scope = wanted.pop("scope", {*NODES, *balancers})
    server = {place: OLD if place in stale else NEW for place in (*NODES, *MAPS)}
    configuration = f"apiVersion: kubeadm.k8s.io/v1beta4\ncontrolPlaneEndpoint: {server['kubeadm-config']}\n"
    plane = {"names": [*names], "server": "https://own:6443", "arguments": {}, "mounts": {}, "patched": {}}
    seen = {
        host: replace(
            look,
            endpoint_use={"servers": {constants.KUBELET_CONF: f"https://{server[host]}"}, "proxy": proxy},
            control_plane={**plane, "missing": {}} if host != "w1" else {},
            servers={name: f"https://{server[name]}" for name in MAPS[:2]},
            settings={"cluster": configuration, "kubelet": "", "kube_proxy": "", "restarts": False},
            nodes={name: {**node, "ready": name not in down} for name, node in look.nodes.items()},
        )
        for host, look in cluster.looks(scope - balancers).items()
    }
    seen |= {host: Observation(host, "10.0.1.1", endpoint_use=served) for host in balancers}
    more = Details(confirmed_endpoint=confirm, **details or {})
    asked = replace(cluster.wanted(scope, load_balancers=balancers), endpoint=NEW, details=more, **wanted)
    return site.make(asked, seen)


def members(plan, group):
    return {host for host, groups in plan.groups.items() if group in groups}


def codes(problems):
    return {one.code for one in problems} & {"Confirmation", "StaleEndpoint", "HostLeftOut", "FixedSetting"}


@given(st.sets(st.sampled_from([*NODES, *MAPS])))
def test_run_changes_exactly_what_an_interrupted_one_has_left(stale):
    plan = planned(stale, names=["api.example.com"])
    assert (plan.refusals, codes(plan.warnings)) == ([], set())
    assert members(plan, "plan_node_endpoint") == stale & {*NODES}
    assert bool(members(plan, "plan_cluster_endpoint")) == bool(stale & {*MAPS})
    assert not members(plan, "plan_control_plane_settings")


def test_certificates_get_the_new_name():
    plan = planned()
    assert members(plan, "plan_control_plane_settings") == {"cp1", "cp2", "cp3"}
    assert plan.settings.cluster["apiServer"]["certSANs"] == ["api.example.com"]


@pytest.mark.parametrize("names", [["api.example.com"], ["*.example.com"]])
def test_without_a_confirmation_two_working_endpoints_are_only_a_warning(names):
    plan = planned(confirm="", names=names)
    assert (plan.refusals, codes(plan.warnings)) == ([], {"StaleEndpoint"})
    assert not members(plan, "plan_node_endpoint") | members(plan, "plan_cluster_endpoint")


@pytest.mark.parametrize(
    "case",
    [
        {"confirm": ""},
        {"confirm": OLD, "names": ["api.example.com"]},
        {"confirm": "", "names": ["api.example.com"], "served": {"ports": [6443]}},
    ],
)
def test_without_the_right_confirmation_a_run_that_would_break_clients_is_refused(case):
    assert codes(planned(**case).refusals) == {"Confirmation"}


def test_load_balancers_keep_the_former_port_and_address_also_after_the_last_config_map():
    served = {"ports": [8443, 6443], "addresses": ["10.0.1.6/24", "10.0.1.5/24"]}
    plan = planned((), served=served, virtual_ip=VirtualIp("10.0.1.6", 24, 6))
    assert plan.move.kept("lb1") == {"ports": [6443], "addresses": ["10.0.1.5/24"]}


def test_firewall_would_close_the_former_port():
    plan = planned(served={"ports": [6443]}, details={"open_firewalls": frozenset(["lb1"])})
    assert codes(plan.refusals) == {"FixedSetting"}


@pytest.mark.parametrize("stale", [(*NODES, *MAPS), ()])
def test_only_a_confirmed_run_removes_the_proxies(stale):
    given = {"names": ["api.example.com"], "proxy": [OLD]}
    assert members(planned(stale, **given), "plan_former_proxy") == {*NODES}
    assert not members(planned(stale, **given, confirm=""), "plan_former_proxy")


@pytest.mark.parametrize("confirm", ["", NEW])
def test_proxies_would_close_the_port_that_nodes_use(confirm):
    given = {"names": ["api.example.com"], "local_proxy": True, "confirm": confirm}
    assert codes(planned(**given, proxy=[OLD]).refusals) == {"FixedSetting"}
    assert not planned(**given, proxy=[NEW]).refusals


@pytest.mark.parametrize("confirm", ["", NEW])
def test_proxies_that_are_the_endpoint_are_not_removed(confirm):
    plan = planned(names=["api.example.com"], proxy=[NEW], confirm=confirm)
    assert [one.code for one in plan.refusals] == ["ConflictingVariables"]


def test_only_a_node_that_is_down_can_be_left_out():
    assert codes(planned(scope={*NODES[:3]}).refusals) == {"HostLeftOut"}
    plan = planned(scope={*NODES[:3]}, down=["w1"])
    assert (plan.refusals, codes(plan.warnings)) == ([], {"HostLeftOut"})


@pytest.mark.parametrize("local", [False, True])
def test_plan_warns_that_a_node_returns_without_its_proxy(local):
    plan = planned(scope={*NODES[:3]}, down=["w1"], local_proxy=local)
    assert ["Cordon them" in one.action for one in plan.warnings if one.code == "HostLeftOut"] == [local]


def test_programs_of_a_control_plane_keep_their_own_api_server():
    own, files = "https://10.0.0.1:6443", (constants.ADMIN_CONF, constants.KUBELET_CONF, constants.SCHEDULER_CONF)
    for server in (own, "https://127.0.0.1:6443"):
        assert endpoint_use.targets(dict.fromkeys(files, server), NEW, own) == {files[0]: f"https://{NEW}"}
    assert endpoint_use.targets(dict.fromkeys(files, f"https://{OLD}"), NEW, own)[files[2]] == own
    assert endpoint_use.targets({files[1]: "https://localhost:6443"}, NEW, "") == {files[1]: f"https://{NEW}"}


@pytest.mark.parametrize(
    ("line", "endpoint"),
    [("", ""), ('""', ""), ("api", "api:6443"), ("'[fd00::1]:8443'", "[fd00::1]:8443"), ("a:1 # b", "a:1")],
)
def test_recorded_endpoint(line, endpoint):
    assert published_endpoint.recorded(f"kind: x\ncontrolPlaneEndpoint: {line}\netcd: {{}}\n") == endpoint
