# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables for the container runtime and for images."""

from __future__ import annotations

import re

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import TYPES, Type, like
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import container_runtimes

from ... import value_formats
from ..kinds import Variable

_RUNTIME_RELEASE = Type(
    "a release such as 2.3.7, or distribution",
    like(re.compile(r"[1-9][0-9]*(\.(0|[1-9][0-9]*)){2}|distribution")),
    action="Write three numbers, without a v.",
)

RUNTIME = {
    "cluster_container_runtime": Variable(
        str,
        "`containerd`, `crio`, or `docker` before Kubernetes 1.24. Can differ by host or group. You cannot change it "
        "for an existing node.",
        default="containerd",
        choices=tuple(container_runtimes.RUNTIMES),
    ),
    "cluster_container_runtime_version": Variable(
        str,
        "The [release](operations/upgrade_runtime.md#the-default-version) of containerd or CRI-O, without a `v`, "
        "or `distribution` for the package. Can differ by host or group.",
        form=_RUNTIME_RELEASE,
    ),
    "cluster_cri_socket": Variable(
        str, "The socket of the container runtime.", default_text="the runtime's default", form=value_formats.SOCKET
    ),
    "cluster_cgroup_driver": Variable(
        str,
        "`systemd` or `cgroupfs`, for the container runtime and the kubelets (*fixed*).",
        default="systemd",
        choices=("systemd", "cgroupfs"),
        shared=True,
    ),
    "cluster_image_repository": Variable(
        str,
        "The registry for the images of Kubernetes (*fixed*), and for the pause image.",
        default_text="the default of the Kubernetes version",
        form=TYPES["images"],
        shared=True,
    ),
    "cluster_registry_mirrors": Variable(dict, "Mirrors by registry, in the order in which they are tried."),
    "cluster_proxy": Variable(dict, "The site's HTTP proxy, for downloads and images. Can differ by host."),
    "cluster_registry_credentials": Variable(
        dict, "User names and passwords by registry or mirror. Not with `docker`.", secret=True
    ),
    "cluster_containerd_cri_settings": Variable(
        dict,
        "Settings of containerd's CRI plugin, with their names in containerd 1 "
        '(`plugins."io.containerd.grpc.v1.cri"`). They also work with containerd 2.',
    ),
    "cluster_containerd_settings": Variable(
        dict, "More tables of containerd's `config.toml`. They override all other settings."
    ),
    "cluster_containerd_repository": Variable(
        str,
        "The package repository of containerd, with a slash at its end. For apt, it must be a flat repository with a "
        "package `containerd`, which Docker's is not.",
        default_text="Docker's on dnf, otherwise those of the host",
        form=value_formats.SERVER_URL,
    ),
    "cluster_containerd_key": Variable(
        str,
        "The URL of the repository's key.",
        default_text="`repodata/repomd.xml.key` in the repository on dnf",
        form=value_formats.REPOSITORY_KEY,
    ),
    "cluster_containerd_url": Variable(
        str,
        "The server for releases of containerd.",
        default="https://github.com/containerd/containerd/releases/download",
        form=value_formats.SERVER_URL,
    ),
    "cluster_crio_repository": Variable(
        str,
        "The package repository of CRI-O, with a slash at its end. Empty: the repositories of the host. Upstream has "
        "none before 1.28.",
        default_text="`https://download.opensuse.org/repositories/isv:/cri-o:/stable:/v1.36/deb/` for 1.36 on apt, "
        "`…/rpm/` on dnf",
        can_be_empty=True,
        form=value_formats.SERVER_URL,
    ),
    "cluster_crio_key": Variable(
        str,
        "The URL of the key of CRI-O's repository. With apt, you can also set the key itself.",
        default_text="`Release.key` in the repository on apt, `repodata/repomd.xml.key` on dnf",
        form=value_formats.REPOSITORY_KEY,
    ),
    "cluster_crio_settings": Variable(dict, "More tables of CRI-O's `crio.conf`."),
    "cluster_docker_settings": Variable(dict, "More keys of Docker's `daemon.json`."),
}
