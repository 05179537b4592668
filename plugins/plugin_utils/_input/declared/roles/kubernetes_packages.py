# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role kubernetes_packages."""

from __future__ import annotations

from ..kinds import EntryPoint, Option, Role

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "Install kubeadm, kubelet, kubectl, crictl and CNI plugins",
            [
                "Downloads the programs, installs packages, or uses the installed programs. Enables the kubelet.",
            ],
            version_added="0.1.0",
        ),
    },
    options={
        "kubernetes_packages_method": Option(
            "str",
            "V(binaries) downloads the programs, and creates the kubelet's systemd unit. V(packages) installs the "
            "packages of Kubernetes. V(existing) installs nothing.",
            default_text="C(cluster_install_method), or else V(binaries)",
            choices=("binaries", "packages", "existing"),
        ),
        "kubernetes_packages_version": Option(
            "str",
            "The Kubernetes version with a C(v), such as V(v1.36.2).",
            default_text="C(cluster_kubernetes_version) with a C(v)",
        ),
        "kubernetes_packages_only_kubeadm": Option(
            "bool", "Whether to install only kubeadm, as an upgrade does first.", default=False, version_added="1.0.0"
        ),
        "kubernetes_packages_architecture": Option(
            "str",
            "The processor architecture in the URLs of the downloads, such as V(amd64) or V(arm64).",
            default_text="C(cluster_architecture), or else an empty text, which means that of the host",
        ),
        "kubernetes_packages_bin_dir": Option(
            "path",
            "The folder for the programs. The modules find kubeadm in the PATH, in C(/usr/local/bin) and in "
            "C(/opt/bin).",
            default_text="C(cluster_bin_dir), or else V(/usr/local/bin)",
            stands_for="cluster_bin_dir",
        ),
        "kubernetes_packages_cni_bin_dir": Option(
            "path",
            "The folder for the CNI plugins.",
            default_text="C(cluster_cni_bin_dir), or else V(/opt/cni/bin)",
            stands_for="cluster_cni_bin_dir",
        ),
        "kubernetes_packages_checksums": Option(
            "dict",
            "SHA-256 checksums of the downloads. The role reads missing ones from the download's URL with C(.sha256).",
            default_text="C(cluster_checksums) for the version in C(cluster_kubernetes_version), or else none",
            stands_for="cluster_checksums",
            fields={
                "kubeadm": Option("str", "Of the program."),
                "kubelet": Option("str", "Of the program."),
                "kubectl": Option("str", "Of the program."),
                "crictl": Option("str", "Of the archive."),
                "cni_plugins": Option("str", "Of the archive."),
            },
        ),
        "kubernetes_packages_package_manager": Option(
            "str",
            "Name of the Ansible module that installs packages, V(apt) or V(dnf). Only for V(packages).",
            default="apt",
        ),
        "kubernetes_packages_repository": Option(
            "str",
            "URL of the package repository, with a slash at its end. V(apt) needs a flat repository.",
            default_text="C(cluster_package_repository), or else the repository of this minor version at pkgs.k8s.io, "
            "which has 1.24 and later",
            stands_for="cluster_package_repository",
        ),
        "kubernetes_packages_key": Option(
            "str",
            "URL of the repository's key. With V(apt), this can also be the ASCII-armored key itself.",
            default_text="C(cluster_package_key), or else C(Release.key) (V(apt)) or C(repodata/repomd.xml.key) "
            "(V(dnf)) in the repository",
            stands_for="cluster_package_key",
        ),
        "kubernetes_packages_downgrade": Option(
            "bool",
            "Whether the role can replace installed packages with older ones.",
            default_text="C(cluster_package_downgrade), or else V(false)",
        ),
        "kubernetes_packages_release_url": Option(
            "str",
            "The server or mirror of Kubernetes' releases. The URL of a program is "
            "C(<this>/<version>/bin/linux/<architecture>/<program>).",
            default_text="C(cluster_release_url), or else V(https://dl.k8s.io/release)",
            stands_for="cluster_release_url",
        ),
        "kubernetes_packages_crictl_version": Option(
            "str",
            "The version of crictl with a C(v).",
            default_text="C(cluster_crictl_version), or else V(v1.34.0)",
            stands_for="cluster_crictl_version",
        ),
        "kubernetes_packages_crictl_url": Option(
            "str",
            "The server or mirror of crictl. Its URL is C(<this>/<crictl version>/crictl-<crictl "
            "version>-linux-<architecture>.tar.gz).",
            default_text="C(cluster_crictl_url), or else "
            "V(https://github.com/kubernetes-sigs/cri-tools/releases/download)",
            stands_for="cluster_crictl_url",
        ),
        "kubernetes_packages_cni_plugins_version": Option(
            "str",
            "The version of the CNI plugins with a C(v). The role does not replace plugins that print no version, "
            "such as those of Debian.",
            default_text="C(cluster_cni_plugins_version), or else V(v1.7.1)",
            stands_for="cluster_cni_plugins_version",
        ),
        "kubernetes_packages_cni_plugins_url": Option(
            "str",
            "The server or mirror of the CNI plugins. Their URL is C(<this>/<plugins "
            "version>/cni-plugins-linux-<architecture>-<plugins version>.tgz).",
            default_text="C(cluster_cni_plugins_url), or else "
            "V(https://github.com/containernetworking/plugins/releases/download)",
            stands_for="cluster_cni_plugins_url",
        ),
    },
    in_readme=[
        "cluster_kubernetes_version",
        "cluster_install_method",
        "cluster_release_url",
        "cluster_crictl_url",
        "cluster_cni_plugins_url",
        "cluster_crictl_version",
        "cluster_cni_plugins_version",
        "cluster_checksums",
        "cluster_architecture",
        "cluster_bin_dir",
        "cluster_cni_bin_dir",
        "cluster_package_repository",
        "cluster_package_key",
        "cluster_package_downgrade",
    ],
)
