# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings of the running cluster with which the next version does not start are found."""

from __future__ import annotations

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import removed_settings

CLUSTER = """\
apiServer:
  extraArgs:
  - name: feature-gates
    value: MemoryManager=true,StableGate=true
etcd:
  local:
    extraArgs:
    - name: experimental-peer-skip-client-san-verification
      value: "true"
"""
KUBELET = "featureGates:\n  MemoryManager: true\n"


@pytest.mark.parametrize(
    ("version", "found"),
    [
        ("1.35.6", []),
        ("1.36.2", ["MemoryManager", "MemoryManager"]),
        ("1.37.1", ["MemoryManager", "MemoryManager", "experimental-peer-skip-client-san-verification"]),
    ],
)
def test_gates_and_flags_that_the_next_version_removed(version: str, found: list[str]) -> None:
    problems = removed_settings.check({"cluster": CLUSTER, "kubelet": KUBELET}, versions.parse(version))
    assert [problem.found.split()[-1] for problem in problems] == found
    assert {problem.code for problem in problems} <= {"UnsupportedSetting"}


def test_kubelet_flags_are_an_obstacle_where_the_upgrade_does_not_remove_them() -> None:
    kubelet = {"names": ["config", "pod-infra-container-image"], "flags": 'KUBELET_KUBEADM_ARGS=""\n'}
    target = versions.parse("1.36.2")
    assert [one.found for one in removed_settings.check_kubelet("w1", kubelet, target)] == [
        "the flag --pod-infra-container-image"
    ]
    kubelet["flags"] = 'KUBELET_KUBEADM_ARGS="--pod-infra-container-image=pause:3.10"\n'
    assert removed_settings.check_kubelet("w1", kubelet, target) == []
    assert removed_settings.check_kubelet("w1", kubelet, versions.parse("1.34.9")) == []
