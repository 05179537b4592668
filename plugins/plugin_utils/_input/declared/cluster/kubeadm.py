# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables for kubeadm's configuration."""

from __future__ import annotations

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import Type

from ..kinds import Variable

_NAMES = Type("a list of names", lambda value: all(isinstance(one, str) for one in value))

KUBEADM = {
    "cluster_configuration": Variable(
        dict,
        "More fields of kubeadm's ClusterConfiguration. A run [applies changes](operations/settings.md) of "
        "`apiServer`, `controllerManager` and `scheduler`, and of the flags and the folder in `etcd.local`. The "
        "others are *fixed*.",
        groups=("control_plane",),
    ),
    "cluster_init_configuration": Variable(
        dict,
        "More fields of InitConfiguration, for the first control plane. A run [applies "
        "changes](operations/settings.md#flags-of-the-kubelet-and-patches) of `kubeletExtraArgs`. The others are "
        "*fixed*.",
        groups=("control_plane",),
    ),
    "cluster_join_configuration": Variable(
        dict,
        "More fields of JoinConfiguration, for all hosts that join. Can differ by host or group. A run [applies "
        "changes](operations/settings.md#flags-of-the-kubelet-and-patches) of `kubeletExtraArgs`. The others apply "
        "when a host joins.",
    ),
    "cluster_kubelet_configuration": Variable(
        dict,
        "KubeletConfiguration of all nodes. A run [applies changes](operations/settings.md). Only etcd hosts can "
        "have their own.",
        default_text="`cgroupDriver`, [reservations and times for a shutdown](kubelet.md)",
        groups=("control_plane", "etcd"),
    ),
    "cluster_node_kubelet_configuration": Variable(
        dict,
        "Fields of KubeletConfiguration for [one host or group](operations/settings.md#one-host-or-group). Needs "
        "Kubernetes 1.25.",
        groups=("control_plane", "workers"),
    ),
    "cluster_kube_proxy_configuration": Variable(
        dict, "KubeProxyConfiguration. A run [applies changes](operations/settings.md).", groups=("control_plane",)
    ),
    "cluster_removed_settings": Variable(
        list,
        "[Settings to remove](operations/settings.md#remove-a-setting), although no run has recorded them.",
        shared=True,
    ),
    "cluster_patches": Variable(
        dict,
        "kubeadm's patches, by file name. Can differ by host or group. A run [applies "
        "changes](operations/settings.md#flags-of-the-kubelet-and-patches). An upgrade takes only those that [keep a "
        "change by hand](operations/upgrade.md#changes-by-hand).",
    ),
    "cluster_certificate_distribution": Variable(
        str,
        "How joining control planes get the shared keys. `uploaded`: by kubeadm, in an encrypted Secret. `sealed`: "
        "by Ansible, encrypted for the joining host.",
        default="uploaded",
        choices=("uploaded", "sealed"),
    ),
    "cluster_kubeadm_skip_phases": Variable(
        list, "Phases to skip, as `kubeadm init --help` lists them.", form=_NAMES, groups=("control_plane",)
    ),
    "cluster_kubeadm_ignore_preflight_errors": Variable(
        list, "Preflight errors to ignore, of kubeadm and of [this collection](messages.md).", form=_NAMES
    ),
}
