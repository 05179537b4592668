# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role etcd_restore."""

from __future__ import annotations

from ..kinds import EntryPoint, Option, Role

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "Restore etcd on this host, as its only member",
            [
                "The same as the entry point C(begin). The README has the order of the entry points.",
            ],
            version_added="0.1.0",
        ),
        "verify": EntryPoint(
            "Check if the restore is possible",
            [
                "Run it on the host that restores etcd. It changes nothing.",
            ],
            version_added="0.1.0",
            options=[
                "etcd_restore_cluster_id",
                "etcd_restore_source",
                "etcd_restore_snapshot",
                "etcd_restore_endpoints",
                "etcd_restore_node_name",
                "etcd_restore_peer_url",
                "etcd_restore_version",
                "etcd_restore_timeout_seconds",
                "etcd_restore_data_dir",
            ],
        ),
        "stop": EntryPoint(
            "Stop the API server of this control plane",
            [
                "Run it on all control planes that answer, before C(nodes).",
            ],
            version_added="0.1.0",
            options=["etcd_restore_cluster_id", "etcd_restore_timeout_seconds"],
        ),
        "nodes": EntryPoint(
            "Restart the kubelet, kube-proxy and CoreDNS of a node",
            [
                (
                    "Run it on all nodes that answer, when all API servers are stopped. These programs have cached "
                    "old data."
                ),
            ],
            version_added="0.1.0",
            options=["etcd_restore_endpoint"],
        ),
        "others": EntryPoint(
            "Stop the etcd member of this host, and rename its data",
            [
                "Run it on the other etcd hosts that answer. Later, C(site.yml) joins them again.",
            ],
            version_added="0.1.0",
            options=[
                "etcd_restore_cluster_id",
                "etcd_restore_data_dir",
                "etcd_restore_endpoints",
                "etcd_restore_timeout_seconds",
            ],
        ),
        "begin": EntryPoint(
            "Restore etcd on this host, as its only member",
            [
                "Run it on the host that has the data or the snapshot.",
            ],
            version_added="0.1.0",
            options=[
                "etcd_restore_cluster_id",
                "etcd_restore_source",
                "etcd_restore_snapshot",
                "etcd_restore_endpoints",
                "etcd_restore_node_name",
                "etcd_restore_peer_url",
                "etcd_restore_version",
                "etcd_restore_timeout_seconds",
                "etcd_restore_data_dir",
            ],
        ),
        "start": EntryPoint(
            "Start the API server of this control plane",
            [
                (
                    "Run it on the control planes with external etcd. With stacked etcd, C(site.yml) starts the "
                    "other API servers."
                ),
            ],
            version_added="0.1.0",
            options=["etcd_restore_timeout_seconds"],
        ),
    },
    options={
        "etcd_restore_cluster_id": Option(
            "str",
            "The ID of the cluster, as confirmation. C(recover.yml) prints it. It is required.",
            default="",
            default_text="required",
        ),
        "etcd_restore_source": Option(
            "str",
            "V(data) restores the data of this host's member, and V(snapshot) the file O(etcd_restore_snapshot).",
            default="data",
            choices=("data", "snapshot"),
        ),
        "etcd_restore_snapshot": Option(
            "str", "The path of an unencrypted snapshot on this host, for O(etcd_restore_source=snapshot).", default=""
        ),
        "etcd_restore_endpoints": Option(
            "list",
            "Client URLs of more members to check for a quorum.",
            default=[],
            default_text="those that etcd has",
            elements="str",
        ),
        "etcd_restore_node_name": Option(
            "str", "The expected name of the member. By default, any name is accepted.", default=""
        ),
        "etcd_restore_peer_url": Option(
            "str", "The expected peer URL of the member. By default, any URL is accepted.", default=""
        ),
        "etcd_restore_version": Option(
            "str", "The version of etcd in its image, if the image's tag does not have it.", default=""
        ),
        "etcd_restore_timeout_seconds": Option(
            "int", "How long to wait for etcd, the kubelet and the API server in each step.", default=300
        ),
        "etcd_restore_data_dir": Option(
            "str",
            "The data directory of the member.",
            default_text="C(cluster_etcd_data_dir), or else C(/var/lib/etcd)",
        ),
        "etcd_restore_endpoint": Option(
            "str", "The control plane endpoint, C(host:port).", default_text="C(cluster_control_plane_endpoint)"
        ),
    },
    in_readme=[
        "etcd_restore_cluster_id",
        "etcd_restore_source",
        "etcd_restore_snapshot",
        "etcd_restore_endpoints",
        "cluster_etcd_data_dir",
        "cluster_control_plane_endpoint",
    ],
)
