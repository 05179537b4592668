# SPDX-License-Identifier: GPL-3.0-or-later
"""The mode of Calico, and dual stack. tests/networks/test_calico_modes.py runs them."""

import json

import pytest

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import calico, subnets
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.hosts import firewalls

IPV4, DUAL = subnets.parse("10.200.0.0/16"), subnets.parse("10.200.0.0/16,fd00:1::/56")


def manifest(**ipam):
    container = {
        "name": "calico-node",
        "env": [{"name": "CALICO_IPV4POOL_IPIP", "value": "Always"}, {"name": "OWN", "value": "kept"}],
        "readinessProbe": {"exec": {"command": ["calico-node", "-felix-ready", "-bird-ready"]}},
    }
    data = {"calico_backend": "bird", "cni_network_config": json.dumps({"type": "calico-ipam", **ipam})}
    return [{"data": data}, {"spec": {"template": {"spec": {"containers": [container]}}}}]


def configured(mode, pods, **ipam):
    config_map, daemon_set = objects = manifest(**ipam)
    assert calico.configure(objects, mode, pods) == []
    (container,) = daemon_set["spec"]["template"]["spec"]["containers"]
    environment = {entry["name"]: entry["value"] for entry in container["env"]}
    return config_map["data"], environment, container["readinessProbe"]["exec"]["command"]


def test_without_a_mode_the_manifest_stays_so_that_no_pod_restarts():
    objects = manifest()
    assert (calico.configure(objects, "", IPV4), objects) == ([], manifest())


@pytest.mark.parametrize(
    ("mode", "backend", "ipip", "vxlan"),
    [("vxlan", "vxlan", "Never", "Always"), ("ipip", "bird", "Always", "Never"), ("bgp", "bird", "Never", "Never")],
)
def test_pool_backend_and_probe_agree(mode, backend, ipip, vxlan):
    data, environment, probe = configured(mode, IPV4)
    assert (environment["CALICO_IPV4POOL_IPIP"], environment["CALICO_IPV4POOL_VXLAN"]) == (ipip, vxlan)
    assert (data["calico_backend"], probe.count("-bird-ready")) == (backend, backend == "bird")
    assert environment["OWN"] == "kept"


@pytest.mark.parametrize("ipam", [{}, {"assign_ipv6": "false"}])
def test_dual_stack_gives_pods_a_second_address(ipam):
    data, environment, _probe = configured("", DUAL, **ipam)
    assert json.loads(data["cni_network_config"])["assign_ipv6"] == "true"
    assert environment["CALICO_IPV6POOL_CIDR"] == "fd00:1::/56"


@pytest.mark.parametrize(("mode", "pods"), [("vxlan", IPV4), ("", DUAL)])
def test_manifest_without_the_settings_is_refused(mode, pods):
    assert [problem.code for problem in calico.configure(manifest()[1:], mode, pods)] == ["InvalidManifest"]


@pytest.mark.parametrize(
    "variables", [{"cluster_network": "cilium"}, {"cluster_network": "calico", "cluster_charts": [{"name": "calico"}]}]
)
def test_mode_that_would_have_no_effect_is_refused(variables):
    assert calico.check_choice(variables) == []
    assert calico.check_choice({**variables, "cluster_calico_mode": "bgp"})[0].code == "ConflictingVariables"


@pytest.mark.parametrize(
    ("mode", "recorded", "pools", "advice"),
    [
        ("", "", ["ipip", "vxlan"], None),
        ("ipip", "", ["ipip"], None),
        ("vxlan", "ipip", ["vxlan"], None),
        ("vxlan", "vxlan", [], None),
        ("bgp", "", ["ipip"], "Set it to ipip"),
        ("vxlan", "", ["ipip"], "Run change_network.yml, which moves the cluster to vxlan"),
        ("", "vxlan", ["vxlan"], "Set it to vxlan"),
        ("vxlan", "", ["ipip", "vxlan"], "Run site.yml without it"),
        ("vxlan", "", [], "Run site.yml without it"),
    ],
)
def test_running_cluster_keeps_its_mode(mode, recorded, pools, advice):
    problems = calico.check_running(mode, {"calico_mode": recorded, "pool_modes": pools}, has_run=True)
    assert [problem.action.split(". ")[0] for problem in problems] == ([advice] if advice else [])


def test_mode_can_change_until_calico_has_started():
    assert calico.check_running("bgp", {"calico_mode": "vxlan", "pool_modes": []}, has_run=False) == []


@pytest.mark.parametrize(
    ("mode", "ports"),
    [("vxlan", {"4789/udp"}), ("bgp", {"179/tcp"}), ("ipip", {"179/tcp", "IP-in-IP"}), ("", {"179/tcp", "IP-in-IP"})],
)
def test_firewall_gets_the_ports_of_the_mode(mode, ports):
    needed = firewalls.needed(firewalls.Duties(network="calico", calico_mode=mode))
    assert needed.keys() - firewalls.needed(firewalls.Duties(network="none")).keys() == ports
