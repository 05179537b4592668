# SPDX-License-Identifier: GPL-3.0-or-later
"""The workloads of the add-ons are found in what the real kubeadm prints."""

import json
import subprocess
from types import SimpleNamespace

import pytest

from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import rewrites


@pytest.mark.parametrize(("add_on", "kind"), [("coredns", "Deployment"), ("kube-proxy", "DaemonSet")])
def test_workload_is_found_behind_the_messages_about_patches(program, version, tmp_path, add_on, kind):
    if version.minor < 31:
        pytest.skip("this kubeadm has no patches for CoreDNS")
    patches = tmp_path / "patches"
    patches.mkdir()
    (patches / "corednsdeployment.json").write_text(json.dumps({"spec": {"minReadySeconds": 7}}))
    header = {"apiVersion": "kubeadm.k8s.io/v1beta4"}
    documents = [
        {
            **header,
            "kind": "InitConfiguration",
            "localAPIEndpoint": {"advertiseAddress": "192.0.2.11"},
            "nodeRegistration": {"criSocket": "unix:///run/none.sock"},
            "patches": {"directory": str(patches)},
        },
        {**header, "kind": "ClusterConfiguration", "kubernetesVersion": f"v{version}"},
    ]
    (tmp_path / "init.yml").write_text("\n---\n".join(map(json.dumps, documents)))
    command = [program, "init", "phase", "addon", add_on, "--print-manifest", f"--config={tmp_path}/init.yml"]
    printed = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    api = SimpleNamespace(request=lambda _method, _path, workload: workload)
    workload = rewrites._with_defaults(api, add_on, kind, printed)
    assert (workload["kind"], workload["metadata"]["name"]) == (kind, add_on)
    assert workload["spec"].get("minReadySeconds") == (7 if add_on == "coredns" else None)
