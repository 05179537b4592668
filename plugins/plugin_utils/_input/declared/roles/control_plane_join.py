# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role control_plane_join."""

from __future__ import annotations

from ..kinds import EntryPoint, Option, Role

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "Join this host as a control plane",
            [
                (
                    "Runs C(kubeadm join), unless this host is already a control plane of the cluster. kubeadm "
                    "reads its configuration from memory. After an interrupted join, the role resets the host, "
                    "removes its etcd member, and joins again."
                ),
            ],
            version_added="0.1.0",
        ),
        "certificates": EntryPoint(
            "Copy the shared certificates of control planes to this host, encrypted",
            [
                (
                    "Copies the three CAs and the key pair of service accounts from another control plane. They are "
                    "encrypted for this host, so the machine that runs Ansible cannot read them."
                ),
                (
                    "Installs the distribution's package C(python3-cryptography) on both hosts. Use this entry "
                    "point before the main one if the credentials have no certificate key."
                ),
            ],
            version_added="0.1.0",
            options=[
                "control_plane_join_exporter",
                "control_plane_join_ca_hash",
                "control_plane_join_next_ca",
                "control_plane_join_package_manager",
                "control_plane_join_etcd_client",
                "control_plane_join_external_etcd",
            ],
        ),
        "files": EntryPoint(
            "Copy the files that the pods of another control plane read to this host, encrypted",
            [
                (
                    "Copies the files that flags and volumes name, besides those of kubeadm. Use this entry point "
                    "before the main one."
                ),
                (
                    "If this host lacks some, it installs the distribution's package C(python3-cryptography) on "
                    "both hosts."
                ),
            ],
            version_added="1.1.0",
            options=["control_plane_join_exporter", "control_plane_join_package_manager"],
        ),
    },
    options={
        "control_plane_join_credentials": Option(
            "dict",
            "The registered result of M(kubeadm.ha.join_credentials) with C(control_plane=true).",
            required=True,
            no_log=True,
        ),
        "control_plane_join_version": Option(
            "str",
            "The Kubernetes version of the cluster, such as V(1.36.2).",
            default_text="C(cluster_kubernetes_version)",
        ),
        "control_plane_join_endpoint": Option(
            "str",
            "The control plane endpoint, C(host:port).",
            default_text="C(cluster_control_plane_endpoint)",
            stands_for="cluster_control_plane_endpoint",
        ),
        "control_plane_join_node_name": Option(
            "str",
            "The name of the node. You cannot rename an existing node.",
            default_text="the host's name in the inventory, in lower case",
        ),
        "control_plane_join_address": Option(
            "str",
            "The address that the API server advertises. The role also uses it to find the etcd member of an "
            "interrupted join.",
            default_text="C(cluster_node_address), which has no default",
        ),
        "control_plane_join_node_ip": Option(
            "str",
            "The kubelet's C(--node-ip), with which it registers the node. One address, or one of IPv4 and one of "
            "IPv6 with a comma between them. A C(node-ip) or a C(cloud-provider) in C(cluster_join_configuration) "
            "replaces it.",
            default_text="O(control_plane_join_address)",
            version_added="1.0.0",
        ),
        "control_plane_join_resolv_conf": Option(
            "str",
            "The kubelet's C(--resolv-conf), for a host on which the file in the cluster's configuration does not "
            "exist.",
            default="",
            version_added="1.0.0",
        ),
        "control_plane_join_cri_socket": Option(
            "str",
            "The container runtime's socket, for the default of O(control_plane_join_node).",
            default_text="C(cluster_cri_socket), or the socket of C(cluster_container_runtime)",
            stands_for="cluster_cri_socket",
        ),
        "control_plane_join_node": Option(
            "dict",
            "More fields of the JoinConfiguration (C(kubeadm.k8s.io/v1beta4)). The role sets C(discovery) and "
            "C(controlPlane) itself.",
            default_text="the runtime's socket and C(cluster_join_configuration)",
            stands_for="cluster_join_configuration",
        ),
        "control_plane_join_exporter": Option(
            "str",
            "The inventory name of the control plane to copy from. The entry points C(certificates) and C(files) "
            "need it.",
            default="",
        ),
        "control_plane_join_ca_hash": Option(
            "str",
            "The public key hash of the cluster's CA. The role rejects certificates of another CA. If it is empty, "
            "the role uses the hash from O(control_plane_join_exporter).",
            default="",
            default_text="that of the exporter's CA",
        ),
        "control_plane_join_next_ca": Option(
            "bool",
            "For the entry point C(certificates). Copy only the next CA of M(kubeadm.ha.cluster_ca).",
            default=False,
            version_added="1.0.0",
        ),
        "control_plane_join_package_manager": Option(
            "str", "The name of the Ansible module that installs packages on this host.", default="auto"
        ),
        "control_plane_join_etcd_client": Option(
            "list",
            "With external etcd, the paths of its CA, the API server's client certificate and its key.",
            default_text="the paths in O(control_plane_join_external_etcd)",
            elements="path",
        ),
        "control_plane_join_external_etcd": Option(
            "dict",
            "The field C(etcd.external) of the ClusterConfiguration, if etcd runs on separate hosts.",
            default={},
        ),
        "control_plane_join_ignore_preflight_errors": Option(
            "list",
            "Names of kubeadm's preflight checks whose errors it ignores.",
            default_text="C(cluster_kubeadm_ignore_preflight_errors), or none",
            elements="str",
            stands_for="cluster_kubeadm_ignore_preflight_errors",
        ),
        "control_plane_join_patches": Option(
            "dict",
            "Patches for the files that kubeadm generates on this host, by their file names.",
            default_text="C(cluster_patches), or none",
            stands_for="cluster_patches",
        ),
    },
    in_readme=[
        "control_plane_join_credentials",
        "control_plane_join_address",
        "control_plane_join_node_ip",
        "control_plane_join_node_name",
        "control_plane_join_exporter",
        "control_plane_join_ca_hash",
        "control_plane_join_next_ca",
        "cluster_join_configuration",
        "cluster_patches",
    ],
)
