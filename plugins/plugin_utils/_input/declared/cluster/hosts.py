# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables for the operating system of hosts, and for the labels and taints of nodes."""

from __future__ import annotations

from ..kinds import Variable

LABELS = {
    "cluster_node_labels": Variable(dict, "Labels of the node. For one host or group."),
    "cluster_node_taints": Variable(
        list, "Taints of the node, as in kubeadm's `nodeRegistration.taints`. For one host or group."
    ),
    "cluster_control_plane_schedulable": Variable(
        bool,
        "Whether control planes accept workloads. For one host or group.",
        default=False,
        groups=("control_plane",),
    ),
}

POOLS = {
    "cluster_pools": Variable(
        dict,
        "[Pools of workers that join by themselves](operations/pools.md), by name. Each has `addresses`, and can have "
        "`labels`, `taints`, `kubelet` and `token_hours`. `pools.yml` applies it.",
        shared=True,
    ),
}

HOSTS = {
    "cluster_iptables": Variable(
        str,
        "The variant of iptables: `legacy`, `nft`, or `keep` for the host's current one.",
        choices=("legacy", "nft", "keep"),
        default_text="`legacy` before Kubernetes 1.22, then `keep`",
    ),
    "cluster_selinux": Variable(
        str,
        "`permissive` changes SELinux from enforcing to permissive. `keep` does not change it. The default applies "
        "only to new hosts, which the plan names. Load balancers always get the boolean `haproxy_connect_any`, and "
        "keep their mode unless they are nodes.",
        default="permissive",
        choices=("permissive", "keep"),
    ),
    "cluster_firewall": Variable(
        str,
        "`open` [opens the needed ports](firewall.md) in firewalld or ufw, if one of them is active. `keep` changes "
        "no firewall. Can differ by host or group.",
        default="keep",
        choices=("keep", "open"),
    ),
    "cluster_hosts_entries": Variable(
        bool, "Whether `/etc/hosts` of each node lists the names and addresses of all nodes.", default=False
    ),
    "cluster_sysctls": Variable(
        dict,
        "[More kernel settings](reference/hosts.md#kernel-settings-and-packages) for nodes and etcd hosts. Can "
        "differ by host or group.",
        groups=("control_plane", "workers", "etcd"),
    ),
    "cluster_kernel_modules": Variable(
        list,
        "More kernel modules to load on nodes and etcd hosts. Can differ by host or group.",
        groups=("control_plane", "workers", "etcd"),
    ),
    "cluster_host_packages": Variable(
        list,
        "More packages to install on nodes and etcd hosts. Can differ by host or group.",
        groups=("control_plane", "workers", "etcd"),
    ),
    "cluster_host_services": Variable(
        list,
        "systemd units to start and enable on nodes and etcd hosts. Can differ by host or group.",
        groups=("control_plane", "workers", "etcd"),
    ),
}
