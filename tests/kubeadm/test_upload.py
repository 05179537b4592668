# SPDX-License-Identifier: GPL-3.0-or-later
"""kubeadm uploads certificates to the API server of its own host, and needs no internet access."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import join_tokens
from ansible_collections.kubeadm.ha.plugins.modules import join_credentials

MANIFEST = """\
metadata:
  annotations:
    kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint: 192.0.2.11:6444
spec:
  containers:
  - name: kube-apiserver
"""


def test_upload_uses_the_api_server_of_the_host_without_internet_access(
    program: Path, version: versions.Version, tmp_path: Path
) -> None:
    cluster = {
        "apiVersion": f"kubeadm.k8s.io/{versions.config_api(version)}",
        "kind": "ClusterConfiguration",
        "kubernetesVersion": f"v{version}",
    }
    key = join_tokens.new_certificate_key()
    (tmp_path / "upload.yml").write_text(join_credentials.describe_upload(version, yaml.dump(cluster), key, MANIFEST))
    done = subprocess.run(
        [program, "config", "migrate", "--old-config=upload.yml", "--new-config=read.yml"],
        cwd=tmp_path,
        env={**os.environ, "HTTPS_PROXY": "http://127.0.0.1:9"},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    assert "internet" not in done.stderr
    read = next(yaml.safe_load_all((tmp_path / "read.yml").read_text()))
    assert read["localAPIEndpoint"] == {"advertiseAddress": "192.0.2.11", "bindPort": 6444}
    assert read["certificateKey"] == key
