# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster with the mode nftables, and the module kube_proxy_mode. The tests depend on their order."""

import json
import os
import re
import signal
import subprocess

import pytest
from kubelab.settings import HOSTS
from proxy_modes import CONTROL_PLANE, Cluster, add_node_port, answers, in_image, kubectl, mode, rules
from support import ROOT, ansible_environment, eventually, findings, host, lab, succeed

pytestmark = pytest.mark.state("empty")
WORKER = "w6"
NODES = (CONTROL_PLANE, WORKER)


@pytest.fixture(scope="module")
def cluster(boot, tmp_path_factory):
    boot(*NODES)
    return Cluster(tmp_path_factory.mktemp("proxy"), WORKER)


def serves_only_with(wanted, *names):
    for name in names:
        node = host(name)
        assert mode(node) == wanted
        assert ("kube-proxy" in in_image(node, "nft list tables")) == (wanted == "nftables")
        assert bool(rules(node)) == (wanted == "iptables")
        eventually(lambda name=name: answers(host(name), HOSTS[name].address), "the node port answers", 60)


def waiting():
    return kubectl("get configmap kubeadm-ha-proxy-mode --ignore-not-found -o jsonpath={.data.nodes}").split()


def pod_on(name):
    return kubectl(f"get pods -l k8s-app=kube-proxy --field-selector spec.nodeName={name} -o name")


def test_new_cluster_works_with_nftables(cluster):
    succeed(cluster.play("nftables"))
    add_node_port()
    serves_only_with("nftables", *NODES)
    assert not answers(host(WORKER), "127.0.0.1")
    found = findings(succeed(cluster.play("nftables", book="health")))
    assert not found & {"ServiceUnreachable", "ClusterDNS", "PodNetwork", "ProbeNotPossible", "Firewalld", "ProxyMode"}


def test_check_mode_shows_the_change_and_makes_none(cluster):
    assert "+mode: iptables" in succeed(cluster.play("iptables", "--check", "--diff")).output
    assert "mode: nftables" in kubectl("get configmap kube-proxy -o yaml")
    assert not waiting()


def test_node_that_fails_gets_its_former_mode_and_stops_the_run(cluster):
    if host(CONTROL_PLANE).file("/proc/net/ip_vs").exists:
        pytest.skip("this kernel has IPVS")
    untouched = pod_on(WORKER)
    run = cluster.play("ipvs")
    assert run.code
    assert re.search(r"(?s)\[SettingsRejected].*\[ProxyMode]", "\n".join(run.failures))
    assert pod_on(WORKER) == untouched
    assert "mode: nftables" in kubectl("get configmap kube-proxy -o yaml")
    serves_only_with("nftables", *NODES)


def test_killed_run_continues_with_the_next_node(cluster):
    argv, old = ["ansible-playbook", "site.yml", "-i", cluster.inventory("iptables")], pod_on(WORKER)
    with subprocess.Popen(argv, cwd=ROOT, env=ansible_environment(), start_new_session=True) as run:
        try:
            eventually(lambda: run.poll() is not None or pod_on(WORKER) != old, "the worker's pod is replaced", 900)
        finally:
            os.killpg(run.pid, signal.SIGKILL)
    assert waiting() == [WORKER]
    passed = pod_on(CONTROL_PLANE)
    succeed(cluster.play("iptables"))
    assert (pod_on(CONTROL_PLANE), waiting()) == (passed, [])
    serves_only_with("iptables", *NODES)
    assert answers(host(WORKER), "127.0.0.1")


def test_dead_node_follows_in_a_later_run(cluster, tmp_path):
    (tmp_path / "dead.json").write_text(json.dumps({"cluster_dead": {"hosts": {WORKER: None}}}))
    lab("power-off", WORKER)
    try:
        eventually(lambda: "NotReady" in kubectl(f"get node {WORKER}"), "the node is dead")
        assert "[ProxyMode]" in succeed(cluster.play("nftables", "-i", str(tmp_path / "dead.json"))).output
    finally:
        lab("power-on", WORKER)
    assert waiting() == [WORKER]
    serves_only_with("nftables", CONTROL_PLANE)
    kubectl(f"wait node {WORKER} --for condition=Ready --timeout 3m")
    assert "ProxyMode" in findings(cluster.play("nftables", book="health"))
    succeed(cluster.play("nftables"))
    assert not waiting()
    serves_only_with("nftables", *NODES)


def test_second_run_changes_nothing(cluster):
    assert not succeed(cluster.play("nftables")).changes


def test_reset_removes_only_the_tables_and_sets_of_kube_proxy(cluster):
    node = host(WORKER)
    for command in ("nft add table ip mine", "ipset create mine hash:ip", "ipset create KUBE-CLUSTER-IP hash:ip"):
        in_image(node, command)
    node.check_output("mkdir /srv/image && cp -ax /proc/$(pgrep -xo kube-proxy)/root/. /srv/image")
    confirmation = re.search(r"reset_confirm=\w+", cluster.play("nftables", book="reset").output)[0]
    succeed(cluster.play("nftables", "-e", confirmation, book="reset"))
    tables = node.check_output("chroot /srv/image nft list tables")
    assert "mine" in tables
    assert "kube-proxy" not in tables
    assert node.check_output("chroot /srv/image ipset list -name") == "mine"
