# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan judges containerd's mirrors in the old format, in the inventory and on hosts."""

from __future__ import annotations

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import old_mirrors, runtime_files
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import runtimes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state.observation import Observation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.hosts import host_software

KUBERNETES = versions.parse("1.36.2")
OLD = {"mirrors": {"quay.io": {"endpoint": ["https://a.example.com"]}}}
FILE = """
[plugins."io.containerd.grpc.v1.cri".registry.mirrors]
  [plugins."io.containerd.grpc.v1.cri".registry.mirrors."docker.io"]
    endpoint = ["https://registry-1.docker.io"] # the "default"
  # [plugins."io.containerd.grpc.v1.cri".registry.mirrors."gcr.io"]
  [plugins.'io.containerd.grpc.v1.cri'.registry.mirrors.'quay.io']
    endpoint = [
      "https://a.example.com",
    ]
"""


@pytest.mark.parametrize(
    ("registry", "mirrors", "codes"),
    [
        (OLD, {}, []),
        (OLD, {"docker.io": ["https://b.example.com"]}, ["ConflictingVariables"]),
        ({**OLD, "config_path": "/etc/containerd/certs.d"}, {}, ["ConflictingVariables"]),
        ({"configs": ["a"]}, {}, ["InvalidVariable"]),
    ],
)
def test_inventory_with_both_formats_is_refused(registry, mirrors, codes):
    values = {"cluster_containerd_cri_settings": {"registry": registry}, "cluster_registry_mirrors": mirrors}
    assert [problem.code for problem in runtimes.check_inventory("w1", values, KUBERNETES)] == codes


@pytest.mark.parametrize(
    ("text", "original", "mirrored", "system", "statuses"),
    [
        (FILE, "", ["docker.io"], "debian 13", ["fail"]),
        (FILE, "", ["quay.io"], "debian 13", []),
        (runtime_files.HEADER + FILE, FILE, ["docker.io"], "debian 13", ["fail"]),
        (runtime_files.HEADER + FILE, "", ["docker.io"], "debian 13", []),
        (FILE, "", [], "debian 13", []),
        (FILE, "", [], "ubuntu 24.04", ["warn"]),
    ],
)
def test_mirrors_of_a_host_that_would_be_lost_or_break(
    text, original, mirrored, system, statuses, monkeypatch, tmp_path
):
    for name, content in (("CONTAINERD_CONFIG", text), ("CONTAINERD_ORIGINAL", original)):
        (tmp_path / name).write_text(content)
        monkeypatch.setattr(old_mirrors.constants, name, str(tmp_path / name))
    machine = {"old_mirrors": old_mirrors.observe(), "os": system, "runtime_releases": {"containerd": "1.7.28"}}
    runtime = runtimes.Runtime.from_variables({"cluster_registry_mirrors": dict.fromkeys(mirrored)}, KUBERNETES)
    findings = host_software.old_mirrors("w1", runtime, Observation("w1", "w1", machine=machine))
    assert [finding.status for finding in findings] == statuses
