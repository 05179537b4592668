# SPDX-License-Identifier: GPL-3.0-or-later
"""Flags and annotations are read from the manifest of a static pod."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._node import static_pods
from ansible_collections.kubeadm.ha.tests.unit.plugins.helpers.manifests import pod as pod_with

MANIFEST = """\
apiVersion: v1
kind: Pod
metadata:
  annotations:
    kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint: {endpoint}
  name: kube-apiserver
spec:
  containers:
  - command:
    - kube-apiserver
    - --advertise-address=203.0.113.7
    - --secure-port=6443
"""


@pytest.mark.parametrize(
    ("written", "endpoint"), [("192.0.2.11:6443", "192.0.2.11:6443"), ("'[fd00::11]:6443'", "[fd00::11]:6443")]
)
def test_endpoint_of_the_api_server_comes_from_kubeadms_annotation(written: str, endpoint: str) -> None:
    assert static_pods.api_endpoint_of(MANIFEST.format(endpoint=written)) == endpoint


def test_manifest_without_the_annotation_has_no_endpoint() -> None:
    assert static_pods.api_endpoint_of("") is None


@pytest.mark.parametrize(
    ("written", "read"),
    [
        ("--service-cluster-ip-range=10.96.0.0/12", "service-cluster-ip-range=10.96.0.0/12"),
        ("'--a=it''s: b'", "a=it's: b"),
        ('"--a=\\"b\\""', 'a="b"'),
        ("--a=b,\n      c,\n      d", "a=b, c, d"),
    ],
)
def test_flags_are_read_in_each_format_of_kubeadm(written: str, read: str) -> None:
    manifest = pod_with("--b=1", "--b=2", written)
    assert static_pods.arguments_of(manifest) == ["b=1", "b=2", read]


def test_mounted_folders_are_read() -> None:
    manifest = "    volumeMounts:\n    - mountPath: /etc/ssl/certs\n      name: ca-certs\n    - mountPath: /srv/audit\n"
    assert static_pods.mounts_of(pod_with() + manifest) == ["/etc/ssl/certs", "/srv/audit"]


@pytest.mark.parametrize(
    ("group", "trusted"),
    [("kubepods/burstable/pod78ae/c1", True), ("kubepods/besteffort/pod11aa/c2", False), ("system.slice/ssh", True)],
)
def test_root_runs_no_program_of_another_pod(group: str, trusted: bool, tmp_path: Path) -> None:
    (tmp_path / "7").mkdir()
    (tmp_path / "7/cgroup").write_text(f"0::/{group}\n")
    (tmp_path / "kube-system_kube-apiserver-cp1_78ae").mkdir()
    assert static_pods.is_trusted(7, "kube-apiserver", str(tmp_path), str(tmp_path)) == trusted
