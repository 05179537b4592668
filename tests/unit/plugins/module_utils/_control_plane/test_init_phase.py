# SPDX-License-Identifier: GPL-3.0-or-later
"""The configuration for phases of ``kubeadm init`` uses the API of the cluster's own configuration."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import init_phase
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import config
from ansible_collections.kubeadm.ha.plugins.module_utils._node import own_node

SOCKET = "unix:///run/containerd/containerd.sock"


class Kubeadm:
    """Records what kubeadm gets."""

    def __init__(self) -> None:
        self.arguments: list[str] = []
        self.documents: list[dict[str, Any]] = []

    @property
    def version(self) -> versions.Version:
        return versions.parse("1.36.2")

    def run(self, arguments: list[str], *, config: str) -> str:
        self.arguments, self.documents = arguments, [*yaml.safe_load_all(config)]
        return ""


@pytest.mark.parametrize("version", ["v1beta2", "v1beta3", "v1beta4"])
@pytest.mark.parametrize("is_json", [True, False])
def test_patches_are_applied_with_every_api(
    version: str, is_json: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(own_node, "cri_socket", lambda _version: SOCKET)
    cluster, kubeadm = {"apiVersion": f"kubeadm.k8s.io/{version}", "kind": "ClusterConfiguration"}, Kubeadm()
    text = config.dump([cluster]) if is_json else yaml.safe_dump(cluster)
    configuration = init_phase.configuration(kubeadm, "cp1", text, str(tmp_path))
    init_phase.run(kubeadm, ["etcd", "local"], configuration, str(tmp_path))
    init, given = kubeadm.documents
    assert (init["apiVersion"], given) == (cluster["apiVersion"], cluster)
    assert init["nodeRegistration"] == {"name": "cp1", "criSocket": SOCKET}
    as_option = [f"--experimental-patches={tmp_path}"] if version == "v1beta2" else []
    assert kubeadm.arguments == ["init", "phase", "etcd", "local", *as_option]
    assert init.get("patches") == (None if as_option else {"directory": str(tmp_path)})
