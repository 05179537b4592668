# SPDX-License-Identifier: GPL-3.0-or-later
"""What the modules of an upgrade do on a host."""

from __future__ import annotations

import json
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, versions
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import membership
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd.client import Member
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import patches
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import components
from ansible_collections.kubeadm.ha.plugins.modules import kubeadm_upgrade, kubelet_upgrade
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.manifests import pod as pod_with

VERSION = versions.parse("1.36.2")
PODS = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")


def image(name: str, version: str) -> str:
    return f"registry.k8s.io/{name}:v{version}"


def pod(name: str, node: str, version: str) -> dict[str, Any]:
    return {
        "metadata": {"labels": {"component": name, "tier": "control-plane"}},
        "spec": {"nodeName": node, "containers": [{"image": image(name, version)}]},
    }


def described(*, recorded: str = "1.36.2", kube_proxy: str = "1.36.2", **oldest: str) -> dict[str, Any]:
    pods = [pod(name, node, version) for node, version in oldest.items() for name in PODS]
    proxy = {"spec": {"template": {"spec": {"containers": [{"image": image("kube-proxy", kube_proxy)}]}}}}
    return components.describe(f"kind: ClusterConfiguration\nkubernetesVersion: v{recorded}\n", pods, proxy)


def test_a_control_plane_has_the_version_of_its_oldest_pod() -> None:
    pods = [pod("kube-apiserver", "cp1", "1.36.2"), pod("kube-scheduler", "cp1", "1.35.6"), pod("etcd", "cp1", "1.0.0")]
    found = components.describe("", pods, None)
    assert found == {"recorded": "", "control_planes": {"cp1": "1.35.6"}, "kube_proxy": ""}


@pytest.mark.parametrize(
    ("manifests", "cluster", "subject"),
    [
        ({"kube-scheduler": "1.36.2"}, described(cp1="1.36.2"), ""),
        ({"kube-scheduler": "1.35.6"}, described(cp1="1.36.2"), "kube-scheduler"),
        ({"kube-scheduler": "1.36.2"}, described(cp1="1.36.2", recorded="1.35.6"), "kubeadm-config"),
        ({"kube-scheduler": "1.36.2"}, described(cp1="1.36.2", kube_proxy="1.35.6"), "kube-proxy"),
        ({"kube-scheduler": "1.36.2"}, described(cp1="1.36.2", cp2="1.35.6", kube_proxy="1.35.6"), ""),
    ],
)
def test_kubeadm_runs_only_if_something_has_another_version(
    manifests: dict[str, str], cluster: dict[str, Any], subject: str
) -> None:
    texts = {name: pod_with(image=image(name, version)) for name, version in manifests.items()}
    assert kubeadm_upgrade.outdated(VERSION, texts, cluster).partition(" ")[0] == subject


@pytest.mark.parametrize(
    ("healthy", "refused"),
    [("cp1 cp2 cp3", False), ("cp1 cp2", True), ("cp2 cp3", False), ("cp1", True)],
)
def test_a_member_restarts_only_if_the_others_keep_the_quorum(healthy: str, refused: bool) -> None:
    members = [Member(name, name, (), (), False, healthy=name in healthy) for name in ("cp1", "cp2", "cp3")]
    problem = membership.restart_problem("cp1", members, unavoidable=True)
    assert (problem is not None and problem.code == "EtcdQuorum") is refused


@pytest.mark.parametrize("count", [1, 2])
def test_one_or_two_members_cannot_keep_a_quorum_and_restart_all_the_same(count: int) -> None:
    members = [Member(name, name, (), (), False, healthy=True) for name in ("cp1", "cp2")[:count]]
    assert membership.restart_problem("cp1", members, unavoidable=True) is None


def test_patches_of_the_host_are_applied_and_etcd_starts_no_new_cluster(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "kube-apiserver0+merge.yaml").write_text("spec: {}\n")
    monkeypatch.setattr(patches, "FOLDER", str(tmp_path))
    with kubeadm_upgrade.stacked_etcd.patched("") as folder:
        names = {path.name: path for path in Path(folder).iterdir()}
        (added,) = json.loads(names.pop("etcd-kubeadm-ha+json.json").read_text())
        assert {*names} == {"kube-apiserver0+merge.yaml"}
    assert added["value"] == "--initial-cluster-state=existing"
    with kubeadm_upgrade.stacked_etcd.patched(
        "etcd: {local: {extraArgs: [{name: initial-cluster-state, value: new}]}}"
    ) as folder:
        assert len([*Path(folder).iterdir()]) == 1


def test_flags_that_the_new_kubelet_refuses_are_removed() -> None:
    before = (
        'KUBELET_KUBEADM_ARGS="--container-runtime-endpoint=unix:///run/containerd/containerd.sock --node-ip=10.0.0.1 '
        '--pod-infra-container-image=registry.k8s.io/pause:3.10"\n'
    )
    after = kubelet_upgrade.without_removed(before, VERSION)
    assert "pod-infra" not in after and "--node-ip=10.0.0.1" in after and after.endswith('"\n')
    assert kubelet_upgrade.without_removed(before, versions.parse("1.34.9")) == before


@pytest.mark.parametrize(
    ("running", "ignored", "steps"),
    [
        ("registry.k8s.io/etcd:3.5.24-0", [], ["pull", "restart"]),
        ("registry.k8s.io/etcd:3.5.24-0", ["ImagePull"], ["restart"]),
        ("registry.k8s.io/etcd:3.6.8-0", [], []),
        ("quay.io/coreos/etcd:v3.6.11", [], []),
    ],
)
def test_etcd_restarts_only_for_a_newer_version(
    running: str, ignored: list[str], steps: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    found: list[str] = []
    (tmp_path / "etcd.yaml").write_text(pod_with(image=running))
    monkeypatch.setattr(constants, "ETCD_MANIFEST", str(tmp_path / "etcd.yaml"))
    monkeypatch.setattr(kubeadm_upgrade.signing, "renew", lambda *_arguments: None)
    monkeypatch.setattr(kubeadm_upgrade.images, "pull", lambda *_arguments, **_options: found.append("pull"))
    monkeypatch.setattr(kubeadm_upgrade.pod_restart, "own_member", lambda *_arguments: ("cp1", None))
    monkeypatch.setattr(
        kubeadm_upgrade.pod_restart, "change_member", lambda *_arguments, **_options: found.append("restart")
    )
    kubeadm = SimpleNamespace(
        version=lambda: VERSION, run=lambda *_arguments, **_options: "registry.k8s.io/etcd:3.6.8-0\n"
    )
    module = SimpleNamespace(
        params={"ignore_preflight_errors": ignored, "lock_timeout_seconds": 1}, run_command=lambda _command: None
    )
    cluster = "apiVersion: kubeadm.k8s.io/v1beta4\nkubernetesVersion: v1.35.6\n"
    kubeadm_upgrade.upgrade_etcd(module, kubeadm, "cp1", cluster, "")
    assert found == steps
