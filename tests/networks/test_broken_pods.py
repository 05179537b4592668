# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs name the pods that they have waited for in vain. The tests depend on their order."""

import json
import re
import subprocess

import pytest
import yaml
from release import has_coredns
from support import KUBECONFIG, ROOT, STATE, eventually, findings, playbook, succeed, two_nodes
from traffic import IMAGE

pytestmark = pytest.mark.state("empty")
FAILED_MOUNT = r"pod pod-network/routes-\w+.*PodInitializing.*FailedMount.*/sys/fs/missing"
PASSWORD = "zaunkoenig-im-gebuesch"


@pytest.fixture(scope="module")
def manifest(tmp_path_factory):
    return tmp_path_factory.mktemp("network") / "manifest.yml"


@pytest.fixture(scope="module")
def play(boot, manifest, tmp_path_factory):
    boot("cp1", "w1")
    inventory = two_nodes(
        tmp_path_factory.mktemp("inventory"),
        "cp1",
        "w1",
        cluster_network="manifest",
        cluster_network_manifests=[str(manifest)],
        cluster_pod_subnet="10.200.0.0/16",
        cluster_kubeconfig_path=str(KUBECONFIG),
    )

    def run(name, **variables):
        book = f"playbooks/{name}.yml"
        return playbook("-e", json.dumps(variables), inventory=inventory, book=book, searched=False, seconds=500)

    return run


def write_network(manifest, needed_folder):
    """A working pod network whose init container mounts a folder of the host, as Calico's does."""
    text = (ROOT / "tests/variants/network.manifest").read_text().replace("PAUSE_IMAGE", IMAGE)
    objects = list(yaml.safe_load_all(text))
    spec = next(entry for entry in objects if entry["kind"] == "DaemonSet")["spec"]["template"]["spec"]
    spec["volumes"].append({"name": "needed", "hostPath": {"path": needed_folder, "type": "Directory"}})
    mounts = [{"name": "needed", "mountPath": "/needed"}]
    spec["initContainers"] = [{"name": "init", "image": IMAGE, "command": ["/bin/echo"], "volumeMounts": mounts}]
    manifest.write_text(yaml.safe_dump_all(objects))


def kubectl(command, document=None):
    argv = [STATE / "kubectl", "--kubeconfig", KUBECONFIG, "--namespace=kube-system", *command.split()]
    done = subprocess.run(argv, input=json.dumps(document), capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout


def deploy(name, labels, container, replicas=1, **spec):
    pod = {
        "metadata": {"labels": labels},
        "spec": {"containers": [{"name": name, "image": IMAGE, **container}], **spec},
    }
    deployment = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": pod}
    kubectl(
        "apply -f -", {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": deployment}
    )


def test_build_stops_early_and_names_the_pod_network_first(play, manifest):
    write_network(manifest, "/sys/fs/missing")
    run = play("site", cluster_verify_timeout_seconds=3600)
    assert run.code != 0
    assert re.search(rf"{FAILED_MOUNT}.*\[AwaitedPod]", run.failures[0].splitlines()[0]), run.failures


def test_failed_build_has_written_the_kubeconfig():
    assert kubectl("get nodes -o name").split() == ["node/cp1", "node/w1"]


def test_report_names_the_pod_network_of_each_node(play):
    run = play("health")
    assert run.code != 0
    for node in ("cp1", "w1"):
        assert re.search(rf"{node}: {FAILED_MOUNT}.*\[ComponentDown]", run.output), run.output


def test_continued_build_spreads_cluster_dns(play, manifest):
    write_network(manifest, "/tmp")
    assert "[ComponentDown]" not in succeed(play("site")).output
    if not has_coredns():
        pytest.skip("the lab has no CoreDNS for this version")
    assert {*kubectl("get pods -l k8s-app=kube-dns -o jsonpath={.items[*].spec.nodeName}").split()} == {"cp1", "w1"}


def test_report_does_not_warn_of_a_starting_pod(play):
    probe = {"readinessProbe": {"tcpSocket": {"port": 9}}}
    deploy("starting", {"app": "starting"}, probe, priorityClassName="system-cluster-critical")
    eventually(lambda: "Running" in kubectl("get pods -l app=starting"), "the pod runs")
    codes = findings(play("health"))
    kubectl("delete deployment starting")
    assert "ComponentDown" not in codes


def test_failed_drain_quotes_the_remaining_pod_without_its_secret(play):
    kubectl(f"create secret generic slow --from-literal=LOGIN={PASSWORD}")
    script = "trap '' TERM; echo flushing with $LOGIN; while sleep 1; do :; done"
    container = {"command": ["/bin/sh", "-c", script], "envFrom": [{"secretRef": {"name": "slow"}}]}
    deploy("slow", {"app": "slow"}, container, terminationGracePeriodSeconds=600)
    kubectl("rollout status deployment/slow --timeout=60s")
    run = play(
        "remove_node",
        remove_node_name="w1",
        remove_node_drain_timeout_seconds=3,
        cluster_kubeadm_ignore_preflight_errors=["WorkloadUnavailable"],
    )
    kubectl("delete deployment slow")
    eventually(lambda: not kubectl("get replicasets -l app=slow -o name"), "nothing replaces the pods")
    kubectl("delete pods -l app=slow --force --grace-period=0")
    assert run.code != 0
    assert re.search(r"w1: pod kube-system/slow-.*Terminating.*flushing with \*\*\*", run.output), run.output
    assert PASSWORD not in run.output
    assert kubectl("get node w1 -o jsonpath={.spec.unschedulable}") == ""


def test_removal_does_not_wait_for_a_second_operator_of_cilium(play):
    labels = {"io.cilium/app": "operator"}
    term = {"labelSelector": {"matchLabels": labels}, "topologyKey": "kubernetes.io/hostname"}
    affinity = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    tolerations = [{"key": "node-role.kubernetes.io/control-plane", "operator": "Exists"}]
    deploy("operator", labels, {}, replicas=2, affinity=affinity, tolerations=tolerations)
    kubectl("rollout status deployment/operator --timeout=60s")
    run = succeed(play("remove_node", remove_node_name="w1", remove_node_drain_timeout_seconds=60))
    assert "scale the workload down" not in run.output
    assert kubectl("get nodes -o name").split() == ["node/cp1"]
