# SPDX-License-Identifier: GPL-3.0-or-later
"""Calico with dual stack, in the modes that need no IP-in-IP from the kernel."""

import ipaddress

import pytest
from kubelab import stack
from support import KUBECONFIG, host, lab, playbook, succeed, two_nodes
from traffic import expect_service_across_nodes

SUBNETS = {4: "10.244.0.0/16", 6: "fd00:244::/56"}

pytestmark = [
    pytest.mark.state("empty", older=True),
    pytest.mark.skipif("calico" not in stack.chosen(), reason="needs STACK with calico"),
]


@pytest.mark.parametrize(("mode", "route"), [("bgp", "dev host0 proto bird"), ("vxlan", "dev vxlan")])
def test_pods_reach_each_other_with_both_families(boot, tmp_path, mode, route):
    lab("down")
    boot("cp1", "w2")
    lab("imitate", "ipv6", "cp1", "w2")
    inventory = two_nodes(
        tmp_path,
        "cp1",
        "w2",
        cluster_calico_mode=mode,
        cluster_pod_subnet=",".join(SUBNETS.values()),
        cluster_service_subnet="10.96.0.0/12,fd00:96::/108",
        cluster_kubeconfig_path=str(KUBECONFIG),
        cluster_virtual_ip_provider="keepalived",
    )
    succeed(playbook(inventory=inventory))
    for family, subnet in SUBNETS.items():
        address = expect_service_across_nodes("w2", "cp1", family)
        assert ipaddress.ip_address(address) in ipaddress.ip_network(subnet)
        assert route in host("cp1").check_output(f"ip route get fibmatch {address}")
    assert succeed(playbook(inventory=inventory)).changes == set()
