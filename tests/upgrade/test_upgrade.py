# SPDX-License-Identifier: GPL-3.0-or-later
"""A running cluster is upgraded while a client writes and looks up names.

The playbook uses the modules upgrade_plan, kubeadm_upgrade and kubelet_upgrade.
"""

from __future__ import annotations

import re
import statistics
import time

import pytest
from lookups import looking_up
from release import older_release
from support import CONTROL_PLANES, NODES, Run, api, host, playbook, succeed
from traffic import Writer

pytestmark = pytest.mark.state("stacked", older=True)

CORDONED, CLIENT = "w2", "w1"


def upgrade(target: str, *argv: str) -> Run:
    return playbook("-e", f"cluster_kubernetes_version={target}", *argv, book="playbooks/upgrade.yml", seconds=5400.0)


def kubelets() -> dict[str, str]:
    nodes = api().get("/api/v1/nodes")["items"]
    return {node["metadata"]["name"]: node["status"]["nodeInfo"]["kubeletVersion"] for node in nodes}


def flags(name: str) -> str:
    """The arguments of a host's kubelet in kubeadm's file."""
    return host(name).file("/var/lib/kubelet/kubeadm-flags.env").content_string


def etcd_manifest(name: str) -> str:
    return host(name).file("/etc/kubernetes/manifests/etcd.yaml").content_string


def kept_arguments(text: str) -> set[str]:
    """The kubelet's arguments without those that a newer kubeadm removes or moves to the configuration."""
    words = set(re.findall(r"--[^\s\"]+", text))
    return {
        word for word in words if not word.startswith(("--pod-infra-container-image", "--container-runtime-endpoint"))
    }


def test_check_mode_only_prints_the_plan(target: str) -> None:
    run = succeed(upgrade(target, "--check"))
    assert f"-> {target}" in run.output
    assert set(run.changed.values()) == {0}
    assert set(kubelets().values()) == {older_release().tag}


def test_all_pods_of_a_host_return_to_their_version_if_a_new_one_does_not_start(target: str) -> None:
    """An image without the program takes the place of the new scheduler."""
    machine, tag = host("cp1"), "ctr --namespace k8s.io images tag --force"
    scheduler, proxy, kept = (f"registry.k8s.io/{name}:v{target}" for name in ("kube-scheduler", "kube-proxy", "kept"))
    manifests = machine.check_output("cat /etc/kubernetes/manifests/*")
    machine.check_output(f"{tag} {scheduler} {kept} && {tag} {proxy} {scheduler}")
    try:
        with Writer("failed-upgrade") as writer:
            run = upgrade(target)
    finally:
        machine.check_output(f"{tag} {kept} {scheduler}")
    assert "cp1: kube-scheduler: found no healthy pod" in run.output, run.output
    assert "[KubeadmUpgrade]. The previous pods are restored, and are healthy again" in run.output, run.output
    assert machine.check_output("cat /etc/kubernetes/manifests/*") == manifests
    assert older_release().tag in machine.check_output("curl -sk https://127.0.0.1:6443/version")
    assert writer.longest_gap < 2


def test_upgrades_the_cluster_while_a_client_writes(target: str, request: pytest.FixtureRequest) -> None:
    node = f"/api/v1/nodes/{CORDONED}"
    api().request("PATCH", node, {"spec": {"unschedulable": True}}, "application/merge-patch+json")
    before = {name: flags(name) for name in NODES}
    members = {name: etcd_manifest(name) for name in CONTROL_PLANES}
    started = time.monotonic()
    with Writer("upgrade") as writer, looking_up(CLIENT) as waits:
        run = upgrade(target)
        seconds = time.monotonic() - started
        writer.goes_on()
    with request.config.pluginmanager.getplugin("capturemanager").global_and_fixture_disabled():
        print(
            f"\n{older_release().version} to {target} in {seconds:.0f} s. "
            f"Longest gap of the API: {writer.longest_gap:.1f} s at {writer.gap_began}. "
            f"{len(writer.written)} writes of {writer.started} were acknowledged. {len(waits)} DNS lookups: median "
            f"{statistics.median(waits):.3f} s, longest {max(waits):.1f} s"
        )
    succeed(run)
    assert writer.lost() == writer.wrong == []
    assert writer.longest_gap < 2
    assert max(waits) < 5
    assert kubelets() == dict.fromkeys(NODES, f"v{target}")
    cordoned = {
        one["metadata"]["name"] for one in api().get("/api/v1/nodes")["items"] if one["spec"].get("unschedulable")
    }
    assert cordoned == {CORDONED}
    assert {name: kept_arguments(flags(name)) for name in NODES} == {
        name: kept_arguments(text) for name, text in before.items()
    }
    for name, former in members.items():
        if older_release().etcd:  # the inventory sets the tag of the image, so the member has no reason to restart
            assert etcd_manifest(name) == former
        else:
            assert "--initial-cluster-state=existing" in etcd_manifest(name)


def test_second_upgrade_changes_nothing(target: str) -> None:
    assert set(succeed(upgrade(target)).changed.values()) == {0}
    run = succeed(playbook("-e", f"cluster_kubernetes_version={target}"))
    assert set(run.changed.values()) == {0}
    assert "prepares it again" not in run.output, run.output
