# SPDX-License-Identifier: GPL-3.0-or-later
"""One cluster with Calico or Cilium goes through all operations. The tests run in order."""

import re

import aging
import pytest
from kubelab import stack
from release import upgrade_arguments, upgrade_target
from restores import DEFAULT, Cluster
from support import CONTROL_PLANES, INVENTORY, KUBECONFIG, cluster_id, eventually, host, lab, succeed, variables
from traffic import PODS, pod

POLICIES = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies"

pytestmark = [
    pytest.mark.state("stacked", older=True),
    pytest.mark.skipif(not {*stack.chosen()} & {"calico", "cilium"}, reason="needs STACK with calico or cilium"),
]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    groups = dict(DEFAULT)
    if stack.KUBE_VIP in stack.chosen():
        del groups["load_balancers"]
    endpoint = {name: variables(INVENTORY)[name] for name in ("cluster_control_plane_endpoint", "cluster_virtual_ip")}
    return Cluster(tmp_path_factory.mktemp("life"), groups, cluster_kubeconfig_path=str(KUBECONFIG), **endpoint)


def expect_no_trace(name):
    shown = host(name).check_output(
        "ls /sys/class/net; ip route; iptables-save; cat /proc/mounts;"
        "find /etc/cni/net.d /etc/sysctl.d /sys/fs/bpf /run/calico /run/cilium /var/lib/calico ! -type d; true"
    )
    assert not re.findall(r"(?i).*(?:cali|cilium|lxc|10\.244\.).*", shown), name


def test_second_run_changes_nothing(cluster):
    assert succeed(cluster.run("site")).changes == set()


def test_policy_blocks_and_its_removal_opens(cluster):
    def status(name):
        return cluster.api.get(f"{PODS}/{name}")["status"]

    def reads():
        fetch = f"wget -q -T 2 -O /dev/null http://{status('shop')['podIP']}:8080/etc/hosts"
        return host("cp1").run(f"kubectl --kubeconfig /etc/kubernetes/admin.conf exec buyer -- {fetch}").rc == 0

    cluster.api.create(PODS, pod("shop", "w1", ["httpd", "-f", "-p", "8080", "-h", "/"]))
    cluster.api.create(PODS, pod("buyer", "w2", ["sleep", "86400"]))
    eventually(lambda: status("shop")["phase"] == "Running" and reads(), "the shop answers")
    spec = {"podSelector": {"matchLabels": {"app": "shop"}}, "policyTypes": ["Ingress"]}
    cluster.api.create(POLICIES, {"metadata": {"name": "closed"}, "spec": spec})
    eventually(lambda: not reads(), "the policy blocks")
    cluster.api.delete(f"{POLICIES}/closed")
    eventually(reads, "the shop answers again")
    for name in ("shop", "buyer"):
        cluster.api.delete(f"{PODS}/{name}")


def test_removed_workers_keep_nothing_and_one_joins_again(cluster):
    for name in ("w1", "w2"):
        succeed(cluster.run("remove_node", remove_node_name=name))
        expect_no_trace(name)
    cluster.groups["workers"] = ["w2"]
    succeed(cluster.run("site"))
    cluster.expect_new_pods()


def test_reboot(cluster):
    assert succeed(cluster.run("reboot", "--limit", "cp1,w2", reboot_force=True)).changes
    cluster.expect_new_pods()


def test_renewal(cluster):
    aging.age(10, workers=cluster.groups["workers"])
    former = host("cp1").file("/etc/kubernetes/pki/apiserver.crt").content
    succeed(cluster.run("certificates", certificates_renew=True))
    assert host("cp1").file("/etc/kubernetes/pki/apiserver.crt").content != former
    cluster.expect_new_pods()


def test_rotation_of_the_ca(cluster):
    former = cluster_id()
    for _stage in range(3):
        succeed(cluster.run("certificates", certificates_rotate_ca=former))
        cluster.expect_new_pods()
    assert cluster_id() != former


def test_upgrade(cluster):
    cluster.variables |= dict(pair.split("=") for pair in upgrade_arguments()[1].split())
    succeed(cluster.run("upgrade"))
    assert {node["status"]["nodeInfo"]["kubeletVersion"] for node in cluster.api.nodes()} == {f"v{upgrade_target()}"}
    cluster.expect_new_pods()


def test_restore_after_the_loss_of_all_control_planes(cluster):
    given = cluster.snapshot()
    lab("reinstall", *CONTROL_PLANES)
    succeed(cluster.run("recover", recover_apply=True, recover_confirm=cluster_id(), **given))
    cluster.expect_working()


def test_after_a_reset_the_hosts_serve_another_network(cluster, tmp_path):
    succeed(cluster.run("reset", reset_confirm=cluster_id()))
    for name in cluster.nodes:
        expect_no_trace(name)
    second = Cluster(
        tmp_path,
        {"control_plane": ["cp1"], "workers": ["w2"]},
        cluster_network="bridge",
        cluster_network_manifests=[],
        cluster_calico_mode=None,
        cluster_charts=[],
        cluster_kubeadm_skip_phases=[],
        cluster_virtual_ip_provider="keepalived",
    )
    assert "[FormerNetwork]" not in succeed(second.run("site")).output
    second.expect_new_pods()
