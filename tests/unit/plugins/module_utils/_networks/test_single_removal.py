# SPDX-License-Identifier: GPL-3.0-or-later
"""The removal of one pod network leaves the routes and rules of the other one, and those of kube-proxy."""

import json

from ansible_collections.kubeadm.ha.plugins.module_utils._networks import descriptions, iptables, single_removal

SAVED = """*nat
:PREROUTING ACCEPT [0:0]
:POSTROUTING ACCEPT [0:0]
:CNI-DN-1 - [0:0]
:CNI-DN-2 - [0:0]
:CNI-HOSTPORT-DNAT - [0:0]
:FLANNEL-POSTRTG - [0:0]
:KUBE-POSTROUTING - [0:0]
:cali-POSTROUTING - [0:0]
-A POSTROUTING -m comment --comment "cali:0i8p" -j cali-POSTROUTING
-A POSTROUTING -j KUBE-POSTROUTING
-A POSTROUTING -m comment --comment "flanneld masq" -j FLANNEL-POSTRTG
-A POSTROUTING -s 10.244.0.0/16 ! -d 10.244.0.0/16 -j MASQUERADE
-A CNI-HOSTPORT-DNAT -p tcp -m comment --comment "dnat name: \\"cbr0\\" id: \\"1\\"" -j CNI-DN-1
-A CNI-HOSTPORT-DNAT -p tcp -m comment --comment "dnat name: \\"k8s-pod-network\\" id: \\"2\\"" -j CNI-DN-2
COMMIT
"""


def targets(removal):
    return [line.split()[-1] for line in iptables.names(removal).splitlines()]


def test_only_the_rules_of_one_network_are_removed():
    assert targets(iptables.of_network(SAVED, descriptions.FLANNEL)) == ["FLANNEL-POSTRTG"] * 2
    assert targets(iptables.of_network(SAVED, descriptions.CALICO)) == ["cali-POSTROUTING"] * 2
    assert targets(iptables.of_network(SAVED, descriptions.BRIDGE, "10.244.0.0/16")) == ["MASQUERADE"]
    assert iptables.of_network(SAVED, descriptions.CILIUM) == ""


def test_only_the_host_ports_of_one_network_are_removed():
    assert targets(iptables.of_containers(SAVED, "cbr0")) == ["CNI-DN-1"] * 2


def test_routes_of_calico_stay_although_they_have_the_protocol_of_flannel():
    shown = [
        {"dst": "10.244.1.0/24", "gateway": "192.0.2.11", "dev": "eth0"},
        {"dst": "10.244.250.0/26", "gateway": "10.244.250.0", "dev": "vxlan.calico"},
        {"dst": "10.244.250.129", "dev": "cali5065f261bf8"},
    ]
    inputs = []

    def run(_argv, data=None):
        inputs.append(data)
        return 0, json.dumps(shown), ""

    for change in single_removal.routes(run, "boot", "10.244.0.0/16"):
        change.apply()
    assert inputs == [None, "route delete 10.244.1.0/24 proto boot\n"]
