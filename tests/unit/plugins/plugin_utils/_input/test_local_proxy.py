# SPDX-License-Identifier: GPL-3.0-or-later
"""A proxy on each node: the inventory, and which nodes a run configures."""

from __future__ import annotations

from dataclasses import replace

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import cluster_input, local_proxy
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.local_proxy import ENDPOINT, EXTERNAL, MODE
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.variables import DEFAULTS
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Details, VirtualIp
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site import site
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site.effective import Effective
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.network import node_proxies
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.simulated_cluster import SimulatedCluster

LOCAL = {**DEFAULTS, "cluster_kubernetes_version": "1.34.3", MODE: "local"}
VIRTUAL_IP, PORT = "cluster_virtual_ip", "cluster_load_balancer_port"


def problems(balancers=(), **variables):
    cluster = {**LOCAL, **variables}
    groups = {"control_plane": ["cp1"], "workers": ["w1"], "etcd": [], "load_balancers": balancers}
    found = cluster_input.check(
        {**cluster, ENDPOINT: local_proxy.endpoint(cluster)}, {name: frozenset(hosts) for name, hosts in groups.items()}
    )
    return [(one.subject, one.code) for one in found]


@pytest.mark.parametrize(
    ("balancers", "variables", "external"),
    [
        ([], {}, ""),
        ([], {ENDPOINT: "[::1]:7000"}, ""),
        ([], {EXTERNAL: "k8s.example.com:443"}, "k8s.example.com:443"),
        (["lb1"], {VIRTUAL_IP: "192.0.2.10/24"}, "192.0.2.10:6443"),
        (["cp1"], {VIRTUAL_IP: "2001:db8::10", PORT: 8443}, "[2001:db8::10]:8443"),
        (["lb1"], {VIRTUAL_IP: "192.0.2.10", EXTERNAL: "198.51.100.1:443"}, "198.51.100.1:443"),
        ([], {VIRTUAL_IP: "192.0.2.10", "cluster_virtual_ip_provider": "kube-vip"}, "192.0.2.10:6443"),
    ],
)
def test_accepted_inventories_and_their_external_endpoints(balancers, variables, external):
    assert problems(balancers, **variables) == []
    assert local_proxy.external({**LOCAL, **variables}) == external


@pytest.mark.parametrize(
    ("balancers", "variables", "subject", "code"),
    [
        ([], {MODE: None}, ENDPOINT, "MissingVariable"),
        ([], {MODE: None, ENDPOINT: "a:1", EXTERNAL: "b:1"}, EXTERNAL, "UnusedVariable"),
        ([], {ENDPOINT: "192.0.2.10:6443"}, ENDPOINT, "ConflictingVariables"),
        ([], {ENDPOINT: "localhost:7445"}, ENDPOINT, "ConflictingVariables"),
        ([], {ENDPOINT: "127.0.0.1:6443"}, ENDPOINT, "ConflictingVariables"),
        ([], {ENDPOINT: "127.0.0.1:30001"}, ENDPOINT, "ConflictingVariables"),
        ([], {EXTERNAL: "k8s.example.com"}, EXTERNAL, "InvalidVariable"),
        ([], {EXTERNAL: "127.0.0.1:6443"}, EXTERNAL, "InvalidVariable"),
        (["lb1"], {}, EXTERNAL, "MissingVariable"),
        (["cp1"], {VIRTUAL_IP: "192.0.2.10"}, "load balancer's port", "ConflictingVariables"),
        (["cp1"], {EXTERNAL: "k8s.example.com:7445"}, ENDPOINT, "ConflictingVariables"),
    ],
)
def test_refused_inventories(balancers, variables, subject, code):
    assert problems(balancers, **variables) == [(subject, code)]


def test_nodes_look_towards_the_cluster_network_before_that_of_ansible():
    planes = {"cp1": {"ansible_host": "192.0.2.11"}, "cp2": {"cluster_node_address": "198.51.100.12"}}
    asked = local_proxy.question({**LOCAL, "cluster_service_subnet": "fd00:96::/108"}, planes)
    assert (asked["towards"], asked["ipv6"]) == (["198.51.100.12", "192.0.2.11", "cp2"], True)
    assert local_proxy.question({**LOCAL, MODE: None}, planes) == {}


def test_run_leaves_a_proxy_alone_that_knows_all_control_planes():
    lists = {"same": ("a", "b"), "more": ("a", "b", "c"), "fewer": ("a",), "changed": ("a", "b")}
    nodes = {host: Observation(host, "", proxy_servers=servers) for host, servers in lists.items()}
    assert node_proxies.decide(nodes, {"changed"}, ["a", "b"]).hosts == {"fewer", "changed"}


def test_new_nodes_get_a_proxy_for_the_control_planes_of_this_run():
    cluster = SimulatedCluster(3, 1)
    wanted, seen = replace(cluster.wanted(), local_proxy=True, endpoint="127.0.0.1:7445"), cluster.looks()
    plan = site.make(replace(wanted, scope=frozenset({"cp1", "cp2", "w1"})), seen)
    assert plan.refusals == []
    assert {host for host, groups in plan.groups.items() if "plan_local_proxy" in groups} == {"cp1", "cp2", "w1"}
    assert {*plan.proxies.servers} == {seen["cp1"].address, seen["cp2"].address}


@pytest.mark.parametrize(("is_permitted", "hosts"), [(False, ["cp1"]), (True, [])])
def test_run_gives_the_proxies_their_permissions_only_if_they_lack_them(is_permitted, hosts):
    cluster = SimulatedCluster(1, 1).converge()
    seen = {host: replace(look, permits_proxies=is_permitted) for host, look in cluster.looks().items()}
    plan = site.make(replace(cluster.wanted(), local_proxy=True), seen)
    assert [host for host, groups in plan.groups.items() if "plan_local_proxy_permissions" in groups] == hosts


def test_certificate_has_the_names_for_other_clients_and_those_of_the_user():
    given = {**Details().applied, "cluster_configuration": {"apiServer": {"certSANs": ["own", "k8s.example.com"]}}}
    wanted = replace(
        SimulatedCluster(1, 0).wanted(),
        external_endpoint="k8s.example.com:443",
        virtual_ip=VirtualIp("192.0.2.10", 32, 10),
        details=Details(applied=given),
    )
    names = Effective(wanted, {}).applied["cluster_configuration"]["apiServer"]["certSANs"]
    assert names == ["own", "k8s.example.com", "192.0.2.10"]
