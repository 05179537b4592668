# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role reset."""

from __future__ import annotations

from ..kinds import EntryPoint, Option, Role

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "Remove the cluster from this host",
            [
                "Runs C(kubeadm reset), and removes what it leaves of the cluster.",
                (
                    "Does not remove the host's etcd member and Node object. In a running cluster, run "
                    "C(remove_node.yml) instead."
                ),
            ],
            version_added="0.1.0",
        ),
    },
    options={
        "reset_cluster_id": Option("str", "The ID of the cluster, as the plan prints it.", required=True),
        "reset_kubernetes_version": Option(
            "str",
            "The cluster's version. The format of the container runtime's socket depends on it.",
            default_text="C(cluster_kubernetes_version)",
        ),
        "reset_cri_socket": Option(
            "str",
            "The socket of the container runtime, if the kubelet's configuration does not have it.",
            default_text="C(cluster_cri_socket), or the default socket of O(reset_container_runtime)",
        ),
        "reset_etcd_data_dir": Option(
            "str",
            "The data directory of the host's etcd member. If it is empty, only the directory in its manifest is used.",
            default_text="C(cluster_etcd_data_dir), to C(etcd.local.dataDir) of C(cluster_configuration), or "
            "C(/var/lib/etcd). With C(cluster_etcd_endpoints), it is empty",
        ),
        "reset_load_balancer": Option(
            "bool", "Whether to stop HAProxy and keepalived, if this collection configured them.", default=False
        ),
        "reset_keep_snapshots": Option(
            "bool",
            "Whether to keep the local backups, and the snapshots that upgrades and repairs have left in "
            "C(/var/backups/kubeadm.ha).",
            default=False,
            version_added="1.2.0",
        ),
        "reset_packages": Option(
            "bool", "Whether to remove the Kubernetes programs, the container runtime and its images.", default=False
        ),
        "reset_node": Option(
            "bool",
            "Whether the host is a node or an etcd host. Other hosts keep their pods, network and packages.",
            default=True,
        ),
        "reset_install_method": Option(
            "str",
            "How the Kubernetes programs were installed. With V(existing), they always stay.",
            default_text="C(cluster_install_method) or V(binaries)",
        ),
        "reset_container_runtime": Option(
            "str", "The container runtime.", default_text="C(cluster_container_runtime) or V(containerd)"
        ),
        "reset_bin_dir": Option(
            "path", "The folder of the programs.", default_text="C(cluster_bin_dir) or C(/usr/local/bin)"
        ),
        "reset_cni_bin_dir": Option(
            "path", "The folder of the CNI plugins.", default_text="C(cluster_cni_bin_dir) or C(/opt/cni/bin)"
        ),
    },
    in_readme=[
        "reset_cluster_id",
        "cluster_container_runtime",
        "cluster_cri_socket",
        "cluster_etcd_data_dir",
        "reset_load_balancer",
        "reset_keep_snapshots",
        "reset_packages",
    ],
)
