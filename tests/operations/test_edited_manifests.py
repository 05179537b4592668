# SPDX-License-Identifier: GPL-3.0-or-later
"""Manifests as people edit them, on hosts without PyYAML: runs read them right, and undo nothing in them."""

from __future__ import annotations

import json

import pytest
from release import upgrade_arguments
from support import api, beside_the_lab, eventually, host, playbook, succeed, wait_until_ready

pytestmark = pytest.mark.state("stacked", older=True)

MANIFESTS = "/etc/kubernetes/manifests"
EDITS = (
    "s/cpu: 100m/cpu: 170m  # after the outage/",
    r"s/^    image: /    env: [{name: GOGC, value: \"50\"}]\n&/",
    "s|--data-dir=/var/lib/etcd|&  # on the fast disk|",
)
PODS = ("kube-scheduler", "etcd")


def container(pod):
    return api().get(f"/api/v1/namespaces/kube-system/pods/{pod}-cp3")["spec"]["containers"][0]


def is_edited(pod):
    running = container(pod)
    return (running["resources"]["requests"]["cpu"], running.get("env")) == ("170m", [{"name": "GOGC", "value": "50"}])


def has_edits(pod):
    text = host("cp3").file(f"{MANIFESTS}/{pod}.yaml").content_string
    return "cpu: 170m  # after the outage" in text and "GOGC" in text


def words(run):
    return " ".join(run.output.split())


def stop_member():
    host("cp3").check_output("systemctl stop kubelet && kill -KILL $(pgrep -x etcd)")


@pytest.fixture(scope="module", autouse=True)
def edited():
    assert host("cp3").run("python3 -c 'import yaml'").rc != 0
    script = " ".join(f'-e "{edit}"' for edit in EDITS)
    for pod in PODS:
        path = f"{MANIFESTS}/{pod}.yaml"
        host("cp3").check_output(f"sed {script} {path} >/root/edited && mv /root/edited {path}")
    eventually(lambda: all(map(is_edited, PODS)), "the pods have the edits", 240)
    wait_until_ready()


def test_changed_settings_keep_the_edits():
    settings = {
        "scheduler": {"extraArgs": {"kube-api-burst": "120"}},
        "etcd": {"local": {"extraArgs": {"log-level": "warn"}}},
    }
    succeed(playbook("-e", json.dumps(beside_the_lab(cluster_configuration=settings))))
    assert "--kube-api-burst=120" in host("cp3").check_output("ps -ww -o args= -C kube-scheduler")
    assert "--log-level=warn" in host("cp3").check_output("ps -ww -o args= -C etcd")
    assert all(map(has_edits, PODS))


def test_upgrade_refuses_to_undo_the_edits():
    plan = playbook("--check", *upgrade_arguments(), book="playbooks/upgrade.yml")
    assert plan.code != 0
    assert "Error: cp3: kube-scheduler containers[kube-scheduler].resources.requests.cpu: found 170m" in words(plan)


def test_diagnosis_finds_the_data_of_a_stopped_member():
    stop_member()
    host("cp3").check_output("rm -r /run/kubeadm-ha-python")
    diagnosis = words(playbook("--check", book="playbooks/recover.yml"))
    assert "but the host has its data" in diagnosis
    assert "data lost" not in diagnosis


def test_malformed_manifest_stops_the_repair():
    path = f"{MANIFESTS}/etcd.yaml"
    host("cp3").check_output(f"cp {path} /root/sound && sed -i 's/^  containers:/\\tcontainers:/' {path}")
    repair = playbook("-e", "recover_apply=true", book="playbooks/recover.yml")
    host("cp3").check_output(f"cp /root/sound {path}")
    assert repair.code != 0
    assert f"cp3: {path}: found an error in line" in words(repair)
    assert host("cp3").file("/var/lib/etcd/member/wal").is_directory


def test_replaced_member_keeps_the_edits():
    host("cp3").check_output("rm -r /var/lib/etcd/member && systemctl start kubelet")
    succeed(playbook("-e", "recover_apply=true", book="playbooks/recover.yml"))
    assert all(map(has_edits, PODS))
    eventually(lambda: all(map(is_edited, PODS)), "the pods have the edits")
