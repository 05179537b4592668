# SPDX-License-Identifier: GPL-3.0-or-later
"""kube-proxy changes to the mode ipvs and away from it. The tests depend on their order."""

import json

import pytest
from proxy_modes import CONTROL_PLANE, Cluster, add_node_port, answers, in_image, kubectl, mode, rules
from support import eventually, host, succeed
from virtual_worker import MACHINE, SSH, as_worker

pytestmark = pytest.mark.state("empty")


@pytest.fixture(scope="module")
def machine(boot):
    boot(CONTROL_PLANE)
    yield from as_worker(CONTROL_PLANE)


@pytest.fixture(scope="module")
def change(machine, tmp_path_factory):
    cluster = Cluster(tmp_path_factory.mktemp("ipvs"), MACHINE, {MACHINE: {"ansible_ssh_common_args": f"-F {SSH}"}})
    machine.check_output("apt-get install --yes --no-install-recommends ipvsadm")
    succeed(cluster.play("iptables"))
    add_node_port()
    # The control plane's kernel may lack IPVS. It keeps its rules without a pod.
    patch = {"spec": {"template": {"spec": {"nodeSelector": {"kubernetes.io/hostname": MACHINE}}}}}
    kubectl(f"patch daemonset kube-proxy --patch '{json.dumps(patch)}'")
    kubectl("rollout status daemonset kube-proxy --timeout 5m")
    address = kubectl(f"get node {MACHINE} -o jsonpath={{.status.addresses[0].address}}")
    eventually(lambda: answers(host(CONTROL_PLANE), address), "the node port answers", 300)

    def to(wanted):
        succeed(cluster.play(wanted))
        assert mode(machine) == wanted
        assert answers(host(CONTROL_PLANE), address)
        assert machine.file("/sys/class/net/kube-ipvs0").exists == (wanted == "ipvs")
        assert bool(in_image(machine, "ipset list -name")) == (wanted == "ipvs")
        assert ("kube-proxy" in in_image(machine, "nft list tables")) == (wanted == "nftables")

    return to


def test_to_ipvs_and_back_leaves_the_rules_of_iptables_and_foreign_entries(machine, change):
    before = rules(machine)
    change("ipvs")
    assert not [line for line in rules(machine) if "KUBE-SVC" in line or "KUBE-EXTERNAL-SERVICES" in line]
    machine.check_output("ipvsadm --add-service --tcp-service 192.0.2.1:80 --scheduler rr")
    change("iptables")
    assert rules(machine) == before
    assert machine.check_output("ipvsadm --save --numeric") == "-A -t 192.0.2.1:80 -s rr"


def test_from_ipvs_to_nftables_leaves_nothing(machine, change):
    change("ipvs")
    change("nftables")
    assert not rules(machine)
    assert not machine.check_output("ipvsadm --save --numeric")
