# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role container_runtime."""

from __future__ import annotations

from ... import value_formats
from ..kinds import EntryPoint, Option, Role

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "Install and configure a container runtime",
            [
                (
                    "Installs containerd, CRI-O or Docker from packages, writes its configuration and "
                    "C(/etc/crictl.yaml), and enables and starts the service. After a change, it restarts the "
                    "service."
                ),
            ],
            version_added="0.1.0",
        ),
        "check": EntryPoint(
            "Check that a host can get another version of its container runtime",
            [
                (
                    "Downloads containerd into a folder of its own, and lets it read its new configuration. For "
                    "CRI-O, asks the apt repository for the package. The running service and its files do not "
                    "change."
                ),
            ],
            version_added="1.1.0",
        ),
    },
    options={
        "container_runtime_name": Option(
            "str",
            "The runtime. V(docker) needs Kubernetes before 1.24.",
            default_text="C(cluster_container_runtime), or V(containerd)",
            choices=("containerd", "crio", "docker"),
        ),
        "container_runtime_version": Option(
            "str",
            "The release of containerd or CRI-O, such as V(2.3.7). For CRI-O, it can be a minor version. If it is "
            "empty, the host keeps the one that it has. The role downloads containerd from "
            "C(cluster_containerd_url), with the checksum in C(cluster_checksums) or on that server. It does not "
            "drain a node before it changes the release.",
            default_text="C(cluster_container_runtime_version). C(site.yml) and C(upgrade.yml) set it from their plans",
            version_added="1.1.0",
        ),
        "container_runtime_kubernetes_version": Option(
            "str", "The Kubernetes version of the cluster.", default_text="C(cluster_kubernetes_version)"
        ),
        "container_runtime_package_manager": Option(
            "str",
            "Name of the Ansible module that installs packages, such as V(apt). With V(auto), "
            "M(kubeadm.ha.host_packages) finds it out, which takes more time.",
            default="auto",
        ),
        "container_runtime_packages": Option(
            "list",
            "The packages of the runtime. If the list is empty, the role installs none.",
            default_text="C(containerd), C(docker.io) or C(cri-o). For containerd on dnf, the default is "
            "C(containerd.io)",
            elements="str",
        ),
        "container_runtime_install_packages": Option(
            "bool",
            "Whether this role installs the packages. Set it to V(false) if an earlier role does so.",
            default=True,
            form=value_formats.BOOLEAN,
        ),
        "container_runtime_upstream": Option(
            "bool",
            "Whether dnf installs containerd from Docker's repository, if no other repository is set. The Red Hat "
            "family has no package of containerd.",
            default=False,
            version_added="1.1.0",
        ),
        "container_runtime_repository": Option(
            "str",
            "URL of the signed package repository, with a slash at its end. For apt, it must be a flat repository. "
            "If it is empty, the role uses the host's repositories.",
            default_text="C(cluster_containerd_repository) with containerd, and to C(cluster_crio_repository) with "
            "CRI-O. If the latter is not set, the default is upstream's repository for the Kubernetes "
            "version",
            stands_for="cluster_crio_repository",
        ),
        "container_runtime_repository_key": Option(
            "str",
            "URL of the repository's public key. For apt, it can also be the key itself in ASCII armor.",
            default_text="C(cluster_containerd_key) or C(cluster_crio_key), or C(Release.key) below the repository on "
            "apt, C(repodata/repomd.xml.key) on dnf",
            stands_for="cluster_crio_key",
        ),
        "container_runtime_cri_socket": Option(
            "str",
            "The runtime's socket. The role also writes it to the configuration of C(crictl).",
            default_text="C(cluster_cri_socket), or the runtime's default",
            stands_for="cluster_cri_socket",
        ),
        "container_runtime_cgroup_driver": Option(
            "str",
            "The cgroup driver of containers. The kubelet needs the same one. P(kubeadm.ha.control_plane_init#role) "
            "uses the same variable.",
            default_text="C(cluster_cgroup_driver), or V(systemd)",
            choices=("systemd", "cgroupfs"),
        ),
        "container_runtime_sandbox_image": Option(
            "str",
            "The pause image.",
            default_text="the image of kubeadm for C(cluster_kubernetes_version), from C(cluster_image_repository) "
            "if that is set",
            form=value_formats.IMAGE,
        ),
        "container_runtime_registry_mirrors": Option(
            "dict",
            "Mirrors by registry. See M(kubeadm.ha.container_runtime).",
            default_text="C(cluster_registry_mirrors), or none",
            stands_for="cluster_registry_mirrors",
        ),
        "container_runtime_registry_credentials": Option(
            "dict",
            "By registry or mirror, a mapping of C(username) and C(password).",
            default_text="C(cluster_registry_credentials), or none",
            no_log=True,
            stands_for="cluster_registry_credentials",
            version_added="1.0.0",
        ),
        "container_runtime_environment": Option(
            "dict",
            "Environment variables of the runtime's service.",
            default_text="those for C(cluster_proxy). C(cluster_control_plane_endpoint), C(cluster_pod_subnet) and "
            "C(cluster_service_subnet) are exceptions",
            form=value_formats.ENVIRONMENT,
            version_added="1.0.0",
        ),
        "container_runtime_cri_settings": Option(
            "dict",
            "More settings of containerd's CRI plugin, with their names in containerd 1 below "
            'C(plugins."io.containerd.grpc.v1.cri"). The role converts them for containerd 2.',
            default_text="C(cluster_containerd_cri_settings), or none",
            stands_for="cluster_containerd_cri_settings",
        ),
        "container_runtime_settings": Option(
            "dict",
            "More settings in the runtime's own format. They override all others.",
            default_text="C(cluster_containerd_settings), C(cluster_crio_settings) or C(cluster_docker_settings), or "
            "none",
            stands_for="cluster_containerd_settings",
        ),
        "container_runtime_cni_bin_dir": Option(
            "path",
            "The folder of CNI plugins.",
            default_text="C(cluster_cni_bin_dir), or V(/opt/cni/bin)",
            stands_for="cluster_cni_bin_dir",
        ),
    },
    in_readme=[
        "cluster_container_runtime",
        "cluster_container_runtime_version",
        "cluster_containerd_url",
        "cluster_cri_socket",
        "cluster_cgroup_driver",
        "cluster_image_repository",
        "cluster_registry_mirrors",
        "cluster_registry_credentials",
        "cluster_containerd_cri_settings",
        "cluster_containerd_settings",
        "cluster_crio_settings",
        "cluster_docker_settings",
        "cluster_crio_repository",
        "cluster_crio_key",
        "container_runtime_packages",
        "container_runtime_install_packages",
    ],
)
