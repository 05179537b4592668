# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role etcd."""

from __future__ import annotations

from ... import value_formats
from ..kinds import EntryPoint, Option, Role

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "Run an etcd member on a host that is not a node of the cluster",
            [
                (
                    "Configures the kubelet to run static pods without a cluster, creates the member's "
                    "certificates, and starts the member. New members start a new cluster together, or join the "
                    "existing one. Waits until all members of the run are healthy."
                ),
            ],
            version_added="0.1.0",
        ),
        "certificates": EntryPoint(
            "Create keys and certificates for etcd on this host",
            [
                "Each host creates its private keys, which do not leave it. The authority signs the certificates.",
                "The authority creates etcd's CA and its own certificates with kubeadm, or uses an existing CA.",
                "Installs the distribution's package C(python3-cryptography).",
            ],
            version_added="0.1.0",
            options=[
                "etcd_authority",
                "etcd_hosts",
                "etcd_version",
                "etcd_node_name",
                "etcd_address",
                "etcd_profiles",
                "etcd_renew_days",
                "etcd_package_manager",
                "etcd_packages",
            ],
        ),
    },
    options={
        "etcd_authority": Option(
            "str",
            "The inventory name of the host that has the key of etcd's CA. If this host is in the play, it creates "
            "missing files.",
            default="",
            default_text="required",
        ),
        "etcd_hosts": Option(
            "dict",
            "C(node_name) and C(address) of the authority and of each host that needs certificates, by inventory "
            "name. The certificates have these names and addresses. The role ignores other fields.",
            default={},
            default_text="required",
        ),
        "etcd_version": Option(
            "str",
            "The Kubernetes version of the cluster, such as V(1.36.2).",
            default_text="C(cluster_kubernetes_version)",
        ),
        "etcd_node_name": Option(
            "str",
            "The name of this host's node and etcd member.",
            default_text="the value in O(etcd_hosts)",
            form=value_formats.NODE_NAME,
        ),
        "etcd_address": Option(
            "str", "The address where this host's etcd listens.", default_text="the value in O(etcd_hosts)"
        ),
        "etcd_profiles": Option(
            "list",
            "The certificates to create, with the names of kubeadm's phases. A control plane only needs "
            "V(apiserver-etcd-client).",
            default=["etcd-server", "etcd-peer", "etcd-healthcheck-client", "apiserver-etcd-client"],
            elements="str",
            choices=("etcd-server", "etcd-peer", "etcd-healthcheck-client", "apiserver-etcd-client"),
        ),
        "etcd_renew_days": Option(
            "int", "Also renew certificates that expire within this many days.", default=0, version_added="1.0.0"
        ),
        "etcd_package_manager": Option(
            "str", "The name of the Ansible module that installs packages on this host.", default="auto"
        ),
        "etcd_packages": Option(
            "list",
            "Packages that the role needs to create keys. Leave it empty if another role installs them.",
            default=["python3-cryptography"],
            elements="str",
        ),
        "etcd_initial_cluster": Option(
            "str",
            "All members of a new cluster, in the format of etcd's C(--initial-cluster). Set it only if there is no "
            "cluster yet.",
            default="",
        ),
        "etcd_endpoints": Option(
            "list", "Client URLs of the members of an existing cluster.", default=[], elements="str"
        ),
        "etcd_timeout_seconds": Option(
            "int", "How long to wait for one step, such as the restart of a member.", default=300, version_added="1.0.0"
        ),
        "etcd_data_dir": Option(
            "path",
            "The folder of the member's data.",
            default_text="C(cluster_etcd_data_dir), or C(/var/lib/etcd)",
            stands_for="cluster_etcd_data_dir",
        ),
        "etcd_client_port": Option(
            "int",
            "The port for clients.",
            default_text="C(cluster_etcd_client_port), or 2379",
            stands_for="cluster_etcd_client_port",
        ),
        "etcd_peer_port": Option(
            "int",
            "The port for other members.",
            default_text="C(cluster_etcd_peer_port), or 2380",
            stands_for="cluster_etcd_peer_port",
        ),
        "etcd_extra_args": Option(
            "dict",
            "More flags of etcd, without their dashes.",
            default_text="C(cluster_etcd_extra_args), or none",
            stands_for="cluster_etcd_extra_args",
        ),
        "etcd_heartbeat_milliseconds": Option(
            "int",
            "The interval of the leader's heartbeats.",
            default_text="C(cluster_etcd_heartbeat_milliseconds), or 100",
            stands_for="cluster_etcd_heartbeat_milliseconds",
        ),
        "etcd_election_milliseconds": Option(
            "int",
            "How long a member waits for a heartbeat before it starts an election.",
            default_text="C(cluster_etcd_election_milliseconds), or 1000",
            stands_for="cluster_etcd_election_milliseconds",
        ),
        "etcd_local": Option(
            "dict",
            "More fields of C(etcd.local), such as C(imageTag), in the format of C(kubeadm.k8s.io/v1beta4).",
            default_text="C(cluster_etcd_local), or none",
            stands_for="cluster_etcd_local",
        ),
        "etcd_cluster": Option(
            "dict",
            "A ClusterConfiguration. The role only uses its settings for etcd.",
            default_text="C(cluster_name), C(cluster_image_repository), and the options above under C(etcd.local)",
            stands_for="cluster_configuration",
        ),
        "etcd_container_runtime": Option(
            "str",
            "The container runtime.",
            default_text="C(cluster_container_runtime), or V(containerd)",
            stands_for="cluster_container_runtime",
        ),
        "etcd_cri_socket": Option(
            "str",
            "Its socket.",
            default_text="C(cluster_cri_socket), or the runtime's default",
            stands_for="cluster_cri_socket",
        ),
        "etcd_kubelet_path": Option(
            "str",
            "The path of the kubelet.",
            default_text="its path with C(cluster_install_method)",
            form=value_formats.KUBELET_PATH,
        ),
        "etcd_kubelet": Option(
            "dict",
            "A KubeletConfiguration. The role overrides the settings with which the kubelet runs without a cluster, "
            "and without connections from other hosts.",
            default_text="C(cluster_kubelet_configuration) and C(cluster_cgroup_driver)",
            stands_for="cluster_kubelet_configuration",
        ),
    },
    in_readme=[
        "etcd_authority",
        "etcd_hosts",
        "etcd_profiles",
        "etcd_initial_cluster",
        "etcd_endpoints",
        "cluster_etcd_data_dir",
        "cluster_etcd_client_port",
        "cluster_etcd_peer_port",
        "cluster_etcd_heartbeat_milliseconds",
        "cluster_etcd_election_milliseconds",
        "cluster_etcd_extra_args",
        "cluster_etcd_local",
    ],
)
