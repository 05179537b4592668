# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role worker_join."""

from __future__ import annotations

from ..kinds import EntryPoint, Option, Role

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "Join this host as a worker",
            [
                (
                    "Runs C(kubeadm join), unless this host is already a node of the cluster. kubeadm reads its "
                    "configuration from memory. After an interrupted join, the role resets the host, and joins "
                    "again."
                ),
            ],
            version_added="0.1.0",
        ),
    },
    options={
        "worker_join_credentials": Option(
            "dict", "The registered result of M(kubeadm.ha.join_credentials).", required=True, no_log=True
        ),
        "worker_join_version": Option(
            "str",
            "The Kubernetes version of the cluster, such as V(1.36.2).",
            default_text="C(cluster_kubernetes_version)",
        ),
        "worker_join_endpoint": Option(
            "str",
            "The control plane endpoint, C(host:port).",
            default_text="C(cluster_control_plane_endpoint)",
            stands_for="cluster_control_plane_endpoint",
        ),
        "worker_join_node_name": Option(
            "str", "The name of the node.", default_text="the host's name in the inventory, in lower case"
        ),
        "worker_join_node_ip": Option(
            "str",
            "The kubelet's C(--node-ip), with which it registers the node. One address, or one of IPv4 and one of "
            "IPv6 with a comma between them. A C(node-ip) or a C(cloud-provider) in C(cluster_join_configuration) "
            "replaces it.",
            default_text="C(cluster_node_address), or the kubelet's choice",
            version_added="1.0.0",
        ),
        "worker_join_resolv_conf": Option(
            "str",
            "The kubelet's C(--resolv-conf), for a host on which the file in the cluster's configuration does not "
            "exist.",
            default="",
            version_added="1.0.0",
        ),
        "worker_join_cri_socket": Option(
            "str",
            "The container runtime's socket, for the default of O(worker_join_node).",
            default_text="C(cluster_cri_socket), or the socket of C(cluster_container_runtime)",
            stands_for="cluster_cri_socket",
        ),
        "worker_join_node": Option(
            "dict",
            "More fields of the JoinConfiguration (C(kubeadm.k8s.io/v1beta4)), without C(controlPlane). The role "
            "sets C(discovery) itself.",
            default_text="the runtime's socket and C(cluster_join_configuration)",
            stands_for="cluster_join_configuration",
        ),
        "worker_join_ignore_preflight_errors": Option(
            "list",
            "Names of kubeadm's preflight checks whose errors it ignores.",
            default_text="C(cluster_kubeadm_ignore_preflight_errors), or none",
            elements="str",
            stands_for="cluster_kubeadm_ignore_preflight_errors",
        ),
        "worker_join_patches": Option(
            "dict",
            "Patches for the files that kubeadm generates on this host, by their file names.",
            default_text="C(cluster_patches), or none",
            stands_for="cluster_patches",
        ),
    },
    in_readme=[
        "worker_join_credentials",
        "cluster_kubernetes_version",
        "cluster_control_plane_endpoint",
        "cluster_join_configuration",
        "cluster_patches",
        "worker_join_node_name",
        "worker_join_node_ip",
    ],
)
