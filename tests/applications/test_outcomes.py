# SPDX-License-Identifier: GPL-3.0-or-later
"""The report says whether applications can run, and blames the cluster only for its own faults."""

import subprocess

import pytest
from objects import (
    create,
    described,
    kubectl,
    pod_spec,
    report,
    run_on,
    temporary_objects,
    use_up_addresses,
    wait_for_event,
)
from support import INVENTORY, ROOT, ansible_environment, eventually, host, node_is_ready

pytestmark = pytest.mark.state("stacked")


def test_policies_taints_and_broken_applications_are_no_faults_of_the_cluster(undo):
    broken = {
        "crashes": pod_spec("w1", {"command": ["sh", "-c", "echo no space left >/dev/termination-log; exit 1"]}),
        "no-command": pod_spec("w1", {"command": ["/missing"]}),
        "no-image": pod_spec("w1", {"image": "example.invalid/shop:1", "imagePullPolicy": "Never"}),
        "no-secret": pod_spec(
            "w1",
            {"volumeMounts": [{"name": "a", "mountPath": "/a"}]},
            volumes=[{"name": "a", "secret": {"secretName": "a"}}],
        ),
    }
    create(undo, *(described("v1/Pod", name, **spec) for name, spec in broken.items()))
    for namespace in ("default", "kube-system"):
        create(
            undo,
            described(
                "networking.k8s.io/v1/NetworkPolicy",
                "deny",
                namespace,
                podSelector={},
                policyTypes=["Ingress", "Egress"],
            ),
        )
        kubectl(f"label namespace {namespace} pod-security.kubernetes.io/enforce=restricted")
        undo(kubectl, f"label namespace {namespace} pod-security.kubernetes.io/enforce-")
    kubectl("taint node w2 dedicated=gpu:NoSchedule")
    undo(kubectl, "taint node w2 dedicated-")
    wait_for_event("no-command", "/missing")
    assert [*report(health_probe_pods=True)] == ["warn cluster NetworkPolicyIgnored"]  # true of the network bridge
    assert temporary_objects() == []


def test_probe_that_a_quota_forbids_is_unknown(undo):
    create(undo, described("v1/ResourceQuota", "none", "kube-system", hard={"pods": 0}))
    found = report(health_probe_pods=True)
    assert {*found} == {f"unknown {node} ProbeNotPossible" for node in ("cp1", "cp2", "cp3", "w1", "w2")}
    assert temporary_objects() == []


def test_kubernetes_deletes_the_probe_of_a_run_that_never_ends_it():
    command = [
        "ansible",
        "cp1",
        "-i",
        INVENTORY,
        "-m",
        "kubeadm.ha.internal.pod_probe",
        "-a",
        "step=start nodes=w1 timeout_seconds=1",
    ]
    subprocess.run(command, cwd=ROOT, env=ansible_environment(), stdin=subprocess.DEVNULL, check=True)
    assert len(temporary_objects()) == 3
    eventually(lambda: not temporary_objects(), "the deadline of the Job")


def restart_api_server(name):
    host(name).check_output("crictl ps -q --name kube-apiserver | xargs crictl stop")
    eventually(lambda: host(name).run("curl -skf https://127.0.0.1:6443/readyz").rc == 0, "a ready API server")
    eventually(lambda: node_is_ready(name), "its kubelet")


def test_ready_nodes_on_which_pods_do_not_work_fail(undo):
    use_up_addresses(undo, "w2")
    create(undo, described("v1/Pod", "waits", **pod_spec("w2")))
    # Without an ICMP message, as in a switch. Connections of SSH and of the kubelet keep working.
    drop = "FORWARD -m length --length 1401:65535 -j DROP"
    run_on(undo, "w1", f"iptables -I {drop}", f"iptables -D {drop}")
    run_on(undo, "cp1", "ip link set host0 mtu 1600", "ip link set host0 mtu 1500")
    undo(restart_api_server, "cp3")
    new_keys = "openssl genrsa -traditional -out sa.key 2048 && openssl pkey -in sa.key -pubout -out sa.pub"
    run_on(
        undo, "cp3", f"cd /etc/kubernetes/pki && cp -p sa.* /root && {new_keys}", "mv /root/sa.* /etc/kubernetes/pki"
    )
    wait_for_event("waits", "no IP addresses")
    restart_api_server("cp3")
    found = report(health_probe_pods=True)
    assert "pods default/waits: FailedCreatePodSandBox" in found["fail w2 PodsNotStarting"]
    assert "probe pod: no start" in found["fail w2 PodsNotStarting"]
    assert "253 of 253" in found["fail w2 UsedUp"]
    assert "none to those of 1500 bytes" in found["fail w1 MTU"]
    assert "1600, expected 1500" in found["warn cp1 MTU"]
    assert "sa.key" in found["fail cluster DifferentKeys"]
    assert "running API server" in found["fail cp3 TokenRejected"]
    assert "token rejected" in found["fail cp1 TokenRejected"]
