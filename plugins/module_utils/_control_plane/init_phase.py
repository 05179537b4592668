# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let kubeadm write files of this control plane again, with the phases of ``kubeadm init``."""

from __future__ import annotations

import os

from .._common import constants, yaml_text
from .._common.files import read_text
from .._common.https_json import Document
from .._kubeadm import config as kubeadm_config
from .._kubeadm.command import Kubeadm
from .._node import own_node, static_pods


def configuration(
    kubeadm: Kubeadm, node: str, cluster: str, patches: str = "", endpoint: Document | None = None
) -> str:
    """The configuration for phases of ``kubeadm init`` on this control plane.

    Args:
        kubeadm: reads it.
        node: the name of this node.
        cluster: the text of the ClusterConfiguration.
        patches: a folder with patches. The API v1beta2 has no field for it; see ``run``.
        endpoint: its ``localAPIEndpoint``, if the API server has no manifest.
    """
    api = _api(cluster)
    init = {
        "apiVersion": api,
        "kind": "InitConfiguration",
        "localAPIEndpoint": endpoint or static_pods.local_endpoint_of(read_text(constants.POD_MANIFESTS[0]) or ""),
        "nodeRegistration": {"name": node, "criSocket": own_node.cri_socket(kubeadm.version)},
    }
    if os.path.isdir(patches) and not api.endswith("/v1beta2"):
        init["patches"] = {"directory": patches}
    return f"{kubeadm_config.dump([init])}---\n{cluster}"


def run(kubeadm: Kubeadm, phase: list[str], config: str, patches: str = "") -> None:
    """Run a phase.

    Args:
        kubeadm: runs it.
        phase: such as ``["etcd", "local"]``.
        config: see ``configuration``.
        patches: the same folder.

    Raises:
        KubeadmFailed: kubeadm refuses the configuration.
    """
    as_option = os.path.isdir(patches) and _api(config).endswith("/v1beta2")
    options = [f"--experimental-patches={patches}"] if as_option else []
    kubeadm.run(["init", "phase", *phase, *options], config=config)


def _api(cluster: str) -> str:
    return str(yaml_text.load(cluster, "ClusterConfiguration").get("apiVersion", ""))
