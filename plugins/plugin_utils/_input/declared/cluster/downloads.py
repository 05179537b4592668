# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables for the installation of Kubernetes."""

from __future__ import annotations

import re

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import TYPES, Type, like

from ... import installation, value_formats
from ..kinds import Variable

_RELEASE = Type("a version such as v1.36.0", like(re.compile(r"v[0-9]+\.[0-9]+\.[0-9]+\S*")), action="Start it with v.")
_BUNDLE = Type(
    "an absolute path of a folder on the controller",
    lambda value: value.startswith(("/", "~")),
    action="Write one, such as {{ inventory_dir }}/../bundle.",
)
_ARCHITECTURES = ("amd64", "arm", "arm64", "ppc64le", "s390x")

INSTALLATION = {
    "cluster_install_method": Variable(
        str,
        "How to install kubeadm, kubelet, kubectl, crictl and the CNI plugins. `binaries`: download the release "
        "files. `packages`: use the apt or yum repository of Kubernetes. `existing`: install nothing. Can differ by "
        "host.",
        default="binaries",
        choices=installation.METHODS,
    ),
}

BINARIES = {
    "cluster_release_url": Variable(
        str,
        "The server for kubeadm, kubelet and kubectl.",
        default="https://dl.k8s.io/release",
        form=value_formats.SERVER_URL,
    ),
    "cluster_crictl_url": Variable(
        str,
        "The server for crictl.",
        default="https://github.com/kubernetes-sigs/cri-tools/releases/download",
        form=value_formats.SERVER_URL,
    ),
    "cluster_crictl_version": Variable(str, "The version of crictl, with a `v`.", default="v1.34.0", form=_RELEASE),
    "cluster_cni_plugins_url": Variable(
        str,
        "The server for the CNI plugins.",
        default="https://github.com/containernetworking/plugins/releases/download",
        form=value_formats.SERVER_URL,
    ),
    "cluster_cni_plugins_version": Variable(
        str,
        "The version of the CNI plugins, with a `v`. Plugins from a distribution are not replaced.",
        default="v1.7.1",
        form=_RELEASE,
    ),
    "cluster_architecture": Variable(
        str,
        "The processor architecture of the downloads, such as `arm64`. The plan refuses one that the host cannot run.",
        choices=_ARCHITECTURES,
        default_text="that of each host",
    ),
    "cluster_checksums": Variable(
        dict,
        "SHA-256 checksums of the downloads: `kubeadm`, `kubelet`, `kubectl`, `crictl`, `cni_plugins`, `containerd` "
        "and `helm`.",
        default_text="those that the server publishes",
    ),
    "cluster_bin_dir": Variable(
        str,
        "The folder for the binaries. It must be in the PATH of Ansible's session.",
        default="/usr/local/bin",
        form=value_formats.PROGRAMS,
    ),
    "cluster_cni_bin_dir": Variable(str, "The folder for the CNI plugins.", default="/opt/cni/bin", form=TYPES["path"]),
}

PACKAGES = {
    "cluster_package_repository": Variable(
        str,
        "The package repository, with a slash at its end. The one of Kubernetes has versions from 1.24 on. An "
        "upgrade replaces `/v1.36/` for each minor version before its target.",
        default_text="`https://pkgs.k8s.io/core:/stable:/v1.36/deb/` for 1.36 on apt, `…/rpm/` on dnf",
        form=value_formats.SERVER_URL,
    ),
    "cluster_package_key": Variable(
        str,
        "The URL of the repository's key. With apt, you can also set the key itself.",
        default_text="`Release.key` in the repository on apt, `repodata/repomd.xml.key` on dnf",
        form=value_formats.REPOSITORY_KEY,
    ),
    "cluster_package_downgrade": Variable(bool, "Whether older packages may replace installed ones.", default=False),
}

BUNDLE = {
    "cluster_bundle": Variable(
        str,
        "The absolute path of [a bundle](operations/offline.md) on the controller. All downloads come from it.",
        form=_BUNDLE,
        shared=True,
    ),
    "cluster_bundle_images": Variable(list, "More images that the bundle and all nodes get.", shared=True),
    "cluster_bundle_skip_images": Variable(
        list,
        "Images of charts and manifests that the bundle leaves out. A name without a tag means all versions.",
        shared=True,
    ),
}
