# SPDX-License-Identifier: GPL-3.0-or-later
"""The Kubernetes release under test, and the differences between releases that users see.

The minor versions come from the release notes or the source of Kubernetes, and not from the collection's code.
"""

from __future__ import annotations

import functools
import json
import os
import re
import subprocess
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from kubelab.releases import order
from kubelab.settings import CLONE, STATE

KUBEADM_APIS = {31: "v1beta4", 22: "v1beta3", 20: "v1beta2"}
"""The newest API of kubeadm's configuration, by the first minor version that reads it."""

SOCKETS = {
    "containerd": "/run/containerd/containerd.sock",
    "crio": "/var/run/crio/crio.sock",
    "docker": "/var/run/dockershim.sock",
}


@dataclass(frozen=True)
class Release:
    """One release of Kubernetes.

    Attributes:
        version: such as ``1.36.2``.
        programs: the folder with its programs.
        images: references of its images, as ``kubeadm config images list`` prints them.
        etcd: fields of ``etcd.local`` that a cluster needs for the lab's etcd.
        offered: all versions of the lab, this one first.
    """

    version: str
    programs: Path
    images: tuple[str, ...]
    etcd: dict[str, str]
    offered: tuple[str, ...]

    @property
    def tag(self) -> str:
        """The version in the form of programs and images: ``v1.36.2``."""
        return f"v{self.version}"

    @property
    def series(self) -> str:
        """The version in the form of package repositories: ``1.36``."""
        return self.version.rpartition(".")[0]

    @property
    def minor(self) -> int:
        return int(self.version.split(".")[1])

    @property
    def other_patch(self) -> str:
        """Another release of the same series."""
        patch = int(self.version.rpartition(".")[2])
        return f"{self.series}.{patch - 1 if patch else 1}"

    def image(self, name: str) -> str:
        """The reference of one image: ``registry.k8s.io/pause:3.10.2`` for ``pause``."""
        return next(image for image in self.images if image.rpartition(":")[0].endswith(f"/{name}"))

    @property
    def kubeadm_api(self) -> str:
        """The newest version of ``kubeadm.k8s.io`` that its kubeadm reads."""
        return next(api for minor, api in KUBEADM_APIS.items() if self.minor >= minor)

    @property
    def configures_patches(self) -> bool:
        """Whether that API has a field for the folder of patches. Older versions have an argument instead."""
        return self.minor >= 22

    @property
    def backdates_certificates(self) -> bool:
        """Whether certificates are valid from 5 minutes before kubeadm signs them. Before 1.28, from the CA's date."""
        return self.minor >= 28

    def arguments(self, values: Mapping[str, str]) -> dict[str, str] | list[dict[str, str]]:
        """Format a component's arguments for that API."""
        if self.kubeadm_api == "v1beta4":
            return [{"name": name, "value": value} for name, value in values.items()]
        return dict(values)

    @property
    def field_of_others(self) -> tuple[str, str | bool]:
        """A field of ClusterConfiguration that this release does not support: name and value."""
        return ("encryptionAlgorithm", "RSA-4096") if self.minor < 31 else ("useHyperKubeImage", True)

    @property
    def kubelet_config_map(self) -> str:
        """The ConfigMap in kube-system with the kubelets' configuration."""
        return "kubelet-config" if self.minor >= 24 else f"kubelet-config-{self.series}"

    @property
    def has_cluster_status(self) -> bool:
        """Whether the ConfigMap kubeadm-config lists the API servers."""
        return self.minor < 22

    @property
    def control_plane_key(self) -> str:
        """The key of the control planes' label and taint. Only 1.24 uses both keys."""
        return f"node-role.kubernetes.io/{'control-plane' if self.minor >= 24 else 'master'}"

    @property
    def budgets(self) -> str:
        """The API path of PodDisruptionBudgets in the namespace default."""
        return f"/apis/policy/{'v1' if self.minor >= 21 else 'v1beta1'}/namespaces/default/poddisruptionbudgets"

    @property
    def iptables(self) -> str:
        """The iptables variant that the collection selects on Debian, whose default is nft."""
        return "nft" if self.minor >= 22 else "legacy"

    @property
    def kubelet_skew(self) -> int:
        """How many minor versions a kubelet may be older than the API server."""
        return 3 if self.minor >= 28 else 2

    @property
    def without_insecure_port(self) -> list[str]:
        """The arguments that disable the controller manager's port without TLS."""
        return ["--port=0"] if self.minor < 24 else []

    @property
    def has_dockershim(self) -> bool:
        """Whether the kubelet supports Docker without an adapter."""
        return self.minor < 24

    @property
    def other_runtime(self) -> str:
        """A supported container runtime other than containerd."""
        return "docker" if self.has_dockershim else "crio"

    def socket(self, runtime: str) -> str:
        """The socket of a container runtime, as kubeadm writes it."""
        return f"unix://{SOCKETS[runtime]}" if self.minor >= 24 else SOCKETS[runtime]

    @property
    def annotates_socket(self) -> bool:
        """Whether kubeadm stores the container runtime's socket in an annotation of the node."""
        return self.minor < 34

    @property
    def socket_file(self) -> str:
        """The file with the kubelet's container runtime socket. NodeLocalCRISocket is on by default since 1.34."""
        return f"/var/lib/kubelet/{'instance-config.yaml' if self.minor >= 34 else 'kubeadm-flags.env'}"

    @property
    def kubelet_uses_own_api_server(self) -> bool:
        """Whether the kubelet of a control plane uses the API server on its host, and not the endpoint.

        ControlPlaneKubeletLocalMode is on by default since 1.33.
        """
        return self.minor >= 33


def variables() -> dict[str, Any]:
    """The variables that ``lab up`` sets for this release, such as the URL of its programs."""
    return dict(json.loads((STATE / "kubernetes.yml").read_text()))


def newest() -> str:
    """The newest version that the running lab offers."""
    return str(max(variables()["lab_versions"], key=order))


def upgrade_target() -> str:
    """The newest version that the running lab offers. Skip the test if clusters already start with it."""
    if newest() == variables()["cluster_kubernetes_version"]:
        pytest.skip("the lab has no newer version: set KUBERNETES_VERSION=OLDER:NEWER")
    return newest()


def upgrade_arguments() -> tuple[str, str]:
    """Arguments of a playbook with the variables that a user changes for ``upgrade_target``."""
    target = upgrade_target()
    mirror = re.sub(r"/v1\.\d+/", f"/v{target.rpartition('.')[0]}/", variables()["cluster_package_repository"])
    return "-e", f"cluster_kubernetes_version={target} cluster_package_repository={mirror}"


def _release(*options: str) -> Release:
    """The release that ``lab up`` uses. The lab builds it first, if necessary."""
    done = subprocess.run([CLONE / "tests/lab/lab", "release", *options], stdout=subprocess.PIPE, text=True, check=True)
    found = json.loads(done.stdout)
    programs, images = Path(found["programs"]), tuple(found["images"])
    return Release(found["version"], programs, images, found["etcd"], tuple(found["versions"]))


def _release_under_test() -> Release:
    """Unless the user has chosen the versions, the lab also gets the minor version before, for upgrades."""
    release = _release()
    is_chosen = os.environ.get("KUBERNETES_VERSION") or os.environ.get("KUBERNETES_PROGRAMS")
    # A running lab keeps its versions, and Debian's source package has only 1.20.
    if is_chosen or len(release.offered) > 1 or release.minor == 20:
        return release
    return _release(f"--kubernetes-version={release.version}:1.{release.minor - 1}")


RELEASE = _release_under_test()
# Hosts that this session boots use these versions, even if the lab ran another one before.
os.environ["KUBERNETES_VERSION"] = ":".join(RELEASE.offered)


def oldest_first() -> str:
    """The value of KUBERNETES_VERSION for a file whose state has ``older=True``."""
    return ":".join(sorted(RELEASE.offered, key=order))


@functools.cache
def older_release() -> Release:
    """The release with which the clusters of such a file start."""
    return _release(f"--kubernetes-version={oldest_first()}")


def only_before(minor: int, what: str) -> pytest.MarkDecorator:
    """Skip a test of a feature that Kubernetes 1.``minor`` removed."""
    reason = f"Kubernetes {RELEASE.version} has no {what}: 1.{minor} removed it"
    return pytest.mark.skipif(RELEASE.minor >= minor, reason=reason)


def has_coredns() -> bool:
    """Whether the lab has CoreDNS for this version."""
    return "addon/coredns" not in variables()["cluster_kubeadm_skip_phases"]
