# SPDX-License-Identifier: GPL-3.0-or-later
"""site.yml changes the endpoint of a running cluster, with node_endpoint and cluster_endpoint.

The tests build on each other.
"""

from __future__ import annotations

import functools
import re
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from endpoint_changes import (
    FIRST,
    NODES,
    ONE_CONTROL_PLANE,
    SECOND,
    SINGLE,
    THIRD,
    WORKER,
    address_of,
    run_with_endpoint,
)
from kubelab.settings import HOSTS
from support import (
    INVENTORY,
    ROOT,
    ansible_environment,
    api,
    eventually,
    findings,
    host,
    lab,
    node_is_ready,
    succeed,
)
from traffic import Writer, expect_service_across_nodes

pytestmark = pytest.mark.state(ONE_CONTROL_PLANE)

VIRTUAL, OTHER_VIRTUAL, LOCAL = "10.210.0.98:8443", "10.210.0.99:9443", "127.0.0.1:7445"
THREE = {**SINGLE, "control_plane": [FIRST, SECOND, THIRD]}
BALANCED = {**THREE, "load_balancers": [FIRST, SECOND]}
KUBECTL = "kubectl --kubeconfig /etc/kubernetes/admin.conf --namespace kube-system"


@pytest.fixture(scope="module")
def play(boot, tmp_path_factory):
    boot(SECOND, THIRD)
    # As after `kubeadm init` without --control-plane-endpoint.
    edit = r"sed 's/controlPlaneEndpoint: [0-9.:]*\\n//'"
    host(FIRST).check_output(f"{KUBECTL} get configmap kubeadm-config -o json | {edit} | {KUBECTL} replace -f -")
    assert "controlPlaneEndpoint" not in recorded()
    return functools.partial(run_with_endpoint, tmp_path_factory.mktemp("inventory"))


def recorded():
    return api().get("/api/v1/namespaces/kube-system/configmaps/kubeadm-config")["data"]["ClusterConfiguration"]


def workloads(name):
    """The processes of CoreDNS, which stands for the workloads."""
    return host(name).run("pgrep -x coredns").stdout


def accepts(endpoint):
    with socket.socket() as connection:
        connection.settimeout(2)
        return connection.connect_ex((endpoint.partition(":")[0], int(endpoint.partition(":")[2]))) == 0


def expect_endpoint(endpoint, *nodes):
    """The running programs use it, and not only their files."""
    assert re.findall(r"controlPlaneEndpoint: \"?([^\s\"]+)", recorded()) == [endpoint]
    assert (
        f"https://{endpoint}"
        in api().get("/api/v1/namespaces/kube-public/configmaps/cluster-info")["data"]["kubeconfig"]
    )
    assert f"https://{endpoint}" in host(nodes[0]).check_output("grep server: /etc/kubernetes/admin.conf")
    for name in nodes:
        for program in ("kube-proxy", "kubelet") if name == WORKER else ("kube-proxy",):
            peers = (
                f"""ss -Htnp state established | grep '"{program}"' | awk '$4 ~ /443$|:744.$/ {{print $4}}' | sort -u"""
            )
            eventually(lambda: host(name).check_output(peers) == endpoint, f"{program} on {name} uses it")  # noqa: B023, it runs at once


def test_refusals_change_nothing(play):
    for run, words in [
        (play(BALANCED, VIRTUAL), f"-e cluster_endpoint_confirm={VIRTUAL}"),
        (play(BALANCED, VIRTUAL, "-e", "cluster_endpoint_confirm=true"), "[Confirmation]"),
        (play(THREE, address_of(FIRST)), "cannot join a cluster without an endpoint"),
        (play(BALANCED, VIRTUAL, "--limit", "control_plane", confirm=True), f"{WORKER} left out"),
        (play(SINGLE, f"{HOSTS[THIRD].address}:8443", confirm=True), "[EndpointUnreachable]"),
    ]:
        assert (run.code != 0, run.changes, words in run.output) == (True, set(), True), run.output
    assert succeed(play(SINGLE, address_of(FIRST))).changes == set()


def test_module_changes_nothing_while_no_scheduler_runs(play):
    manifest = "/etc/kubernetes/manifests/kube-scheduler.yaml"
    options = f"endpoint={address_of(FIRST)} timeout_seconds=1"
    command = ["ansible", FIRST, "-i", INVENTORY, "-m", "kubeadm.ha.cluster_endpoint", "-a", options]
    host(FIRST).check_output(f"mv {manifest} /root")
    try:
        eventually(lambda: host(FIRST).run("pgrep kube-scheduler").rc != 0, "the scheduler has ended")
        time.sleep(16)  # its lease lasts 15 s
        done = subprocess.run(command, cwd=ROOT, env=ansible_environment(), capture_output=True, text=True, check=False)
    finally:
        host(FIRST).check_output(f"mv /root/kube-scheduler.yaml {manifest}")
    assert "kube-scheduler: found no leader" in done.stdout
    assert "controlPlaneEndpoint" not in recorded()


def test_single_control_plane_becomes_highly_available(play):
    checked = succeed(play(BALANCED, VIRTUAL, "--check", "--diff", confirm=True))
    assert (WORKER, "/etc/kubernetes/kubelet.conf") in checked.subjects
    assert "controlPlaneEndpoint" not in recorded()
    before = workloads(WORKER), workloads(FIRST)
    assert any(before)
    with Writer("former-endpoint", per_second=2) as writer:
        run = succeed(play(BALANCED, VIRTUAL, confirm=True))
        writer.goes_on()
    assert (writer.lost(), writer.wrong) == ([], [])
    assert f"{address_of(FIRST)} → {VIRTUAL}" in run.output
    assert (workloads(WORKER), workloads(FIRST)) == before
    expect_endpoint(VIRTUAL, *NODES)
    assert succeed(play(BALANCED, VIRTUAL)).changes == set()
    assert findings(succeed(play(BALANCED, VIRTUAL, book="health"))) == set()


def test_former_virtual_ip_and_port_work_through_kills_until_the_end(play):
    assert "[Confirmation]" in play(BALANCED, OTHER_VIRTUAL).output
    with Writer("former-address", per_second=5) as writer:
        for step in (
            "Change the settings of control planes, one at a time",
            "Change the endpoint of nodes, one at a time",
            "Change the endpoint in the cluster, after that of all nodes",
        ):
            assert play(BALANCED, OTHER_VIRTUAL, confirm=True, kill=step).code == -9
            assert "[Confirmation]" in play(BALANCED, OTHER_VIRTUAL, book="plan").output
        # The control plane loses its power between two pods of kube-proxy.
        with ThreadPoolExecutor() as pool:
            run = pool.submit(play, BALANCED, OTHER_VIRTUAL, confirm=True)
            pods = "/api/v1/namespaces/kube-system/pods?labelSelector=k8s-app%3Dkube-proxy"
            eventually(lambda: OTHER_VIRTUAL in str(api().get(pods)), "the first pod is new", 300)
            lab("power-off", FIRST)
            lab("power-on", FIRST)
            assert run.result().code != 0
        eventually(
            lambda: host(FIRST).run(f"{KUBECTL} --server https://{address_of(FIRST)} get pods").rc == 0, "its API"
        )
        assert OTHER_VIRTUAL not in recorded()
        assert play(BALANCED, OTHER_VIRTUAL, confirm=True, kill="Stop serving the former endpoint").code == -9
        writer.goes_on()
    print(f"\nthe longest gap of the former endpoint was {writer.longest_gap:.1f} s")
    assert (writer.lost(), writer.wrong) == ([], [])
    succeed(play(BALANCED, OTHER_VIRTUAL))
    assert not any(map(accepts, (VIRTUAL, "10.210.0.98:9443", "10.210.0.99:8443")))
    expect_endpoint(OTHER_VIRTUAL, *NODES)
    assert succeed(play(BALANCED, OTHER_VIRTUAL, confirm=True)).changes == set()


def test_nodes_move_to_their_own_proxies_and_back(play):
    address, port = OTHER_VIRTUAL.split(":")
    local = {"cluster_load_balancer": "local", "cluster_virtual_ip": address, "cluster_load_balancer_port": int(port)}
    before = [*map(workloads, NODES)]
    with Writer("load-balancers", per_second=2) as writer:
        succeed(play(BALANCED, LOCAL, confirm=True, **local))
        writer.goes_on()
    assert (writer.lost(), writer.wrong, [*map(workloads, NODES)]) == ([], [], before)
    expect_endpoint(LOCAL, *NODES)
    assert succeed(play(BALANCED, LOCAL, **local)).changes == set()
    run = play(BALANCED, "127.0.0.1:7446", confirm=True, **local)
    assert (run.changes, f"proxies at {LOCAL}" in run.output) == (set(), True)
    succeed(play(THREE, address_of(FIRST), confirm=True))
    expect_endpoint(address_of(FIRST), *NODES)
    assert not any(host(name).socket(f"tcp://{LOCAL}").is_listening for name in NODES)


def test_cluster_leaves_an_endpoint_whose_host_is_dead(play):
    lab("power-off", FIRST)
    kubectl = f"{KUBECTL} --server https://{address_of(SECOND)} get node {FIRST} {WORKER}"
    eventually(lambda: host(SECOND).run(kubectl).stdout.count("NotReady") == 2, "both nodes are not Ready")
    run = succeed(play({**THREE, "cluster_dead": [FIRST]}, address_of(SECOND), confirm=True))
    assert f"{FIRST} left out" in run.output
    assert node_is_ready(WORKER)
    expect_endpoint(address_of(SECOND), SECOND, THIRD, WORKER)
    expect_service_across_nodes(THIRD, WORKER)
    lab("power-on", FIRST)
    eventually(lambda: accepts(address_of(FIRST)), "its API server runs")
    succeed(play(THREE, address_of(SECOND), confirm=True))
    expect_endpoint(address_of(SECOND), *NODES)
    assert "StaleEndpoint" not in findings(play(THREE, address_of(SECOND), book="health"))
