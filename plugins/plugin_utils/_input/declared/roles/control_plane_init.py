# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role control_plane_init."""

from __future__ import annotations

from ..kinds import EntryPoint, Option, Role

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "Create a cluster on this host, or complete an interrupted kubeadm init",
            [
                (
                    "Runs C(kubeadm init), unless this host already has a complete cluster. kubeadm reads its "
                    "configuration from memory."
                ),
                "Looks only at this host. So check first that no other host has a cluster, as C(plan.yml) does.",
            ],
            version_added="0.1.0",
        ),
    },
    options={
        "control_plane_init_version": Option(
            "str",
            "The Kubernetes version of the new cluster, such as V(1.36.2).",
            default_text="C(cluster_kubernetes_version)",
        ),
        "control_plane_init_node_name": Option(
            "str",
            "The name of the node, for the default of O(control_plane_init_node).",
            default_text="the host's name in the inventory, in lower case",
        ),
        "control_plane_init_address": Option(
            "str",
            "The address that the API server advertises, for the default of O(control_plane_init_node).",
            default_text="C(cluster_node_address), which has no default",
        ),
        "control_plane_init_node_ip": Option(
            "str",
            "The kubelet's C(--node-ip), with which it registers the node. One address, or one of IPv4 and one of "
            "IPv6 with a comma between them. A C(node-ip) or a C(cloud-provider) in C(cluster_init_configuration) "
            "replaces it.",
            default_text="O(control_plane_init_address)",
            version_added="1.0.0",
        ),
        "control_plane_init_cri_socket": Option(
            "str",
            "The container runtime's socket, for the default of O(control_plane_init_node).",
            default_text="C(cluster_cri_socket), or the socket of C(cluster_container_runtime)",
            stands_for="cluster_cri_socket",
        ),
        "control_plane_init_cluster": Option(
            "dict",
            "A ClusterConfiguration of C(kubeadm.k8s.io/v1beta4), without C(apiVersion) and C(kind). The role "
            "converts it for older versions of kubeadm, and fails if that is not possible.",
            default_text="C(cluster_name), C(cluster_control_plane_endpoint), C(cluster_pod_subnet), "
            "C(cluster_service_subnet), C(cluster_dns_domain) and C(cluster_image_repository). "
            "C(cluster_configuration) overrides them",
            stands_for="cluster_configuration",
        ),
        "control_plane_init_external_etcd": Option(
            "dict",
            "The field C(etcd.external) of the ClusterConfiguration, if etcd runs on separate hosts. It is used in "
            "the default of O(control_plane_init_cluster).",
            default={},
        ),
        "control_plane_init_node": Option(
            "dict",
            "An InitConfiguration of C(kubeadm.k8s.io/v1beta4).",
            default_text="the node's name, its address with port 6443, and the runtime's socket. "
            "C(cluster_init_configuration) overrides them",
            stands_for="cluster_init_configuration",
        ),
        "control_plane_init_kubelet": Option(
            "dict",
            "The KubeletConfiguration for all nodes of the cluster.",
            default_text="C(cluster_kubelet_configuration), with C(cluster_cgroup_driver) as C(cgroupDriver)",
            stands_for="cluster_kubelet_configuration",
        ),
        "control_plane_init_kube_proxy": Option(
            "dict",
            "The KubeProxyConfiguration of the cluster.",
            default_text="C(cluster_kube_proxy_configuration), or none",
            stands_for="cluster_kube_proxy_configuration",
        ),
        "control_plane_init_skip_phases": Option(
            "list",
            "Phases of C(kubeadm init) to skip, such as V(addon/coredns).",
            default_text="C(cluster_kubeadm_skip_phases), or none",
            elements="str",
            stands_for="cluster_kubeadm_skip_phases",
        ),
        "control_plane_init_ignore_preflight_errors": Option(
            "list",
            "Names of kubeadm's preflight checks whose errors it ignores.",
            default_text="C(cluster_kubeadm_ignore_preflight_errors), or none",
            elements="str",
            stands_for="cluster_kubeadm_ignore_preflight_errors",
        ),
        "control_plane_init_patches": Option(
            "dict",
            "Patches for the files that kubeadm generates on this host, by their file names.",
            default_text="C(cluster_patches), or none",
            stands_for="cluster_patches",
        ),
    },
    in_readme=[
        "cluster_kubernetes_version",
        "cluster_control_plane_endpoint",
        "control_plane_init_address",
        "control_plane_init_node_ip",
        "cluster_configuration",
        "cluster_kubelet_configuration",
        "cluster_kube_proxy_configuration",
        "cluster_patches",
        "cluster_kubeadm_skip_phases",
    ],
)
