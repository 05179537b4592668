# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role cluster_verify."""

from __future__ import annotations

from ..kinds import EntryPoint, Option, Role

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "Wait until the cluster is healthy, and write a kubeconfig",
            [
                (
                    "Runs on one control plane. Waits until nodes, etcd members and the endpoint are healthy. Then "
                    "writes an administrator's kubeconfig on the controller, and prints a summary. If something is "
                    "not healthy in time, it lists all problems."
                ),
            ],
            version_added="0.1.0",
        ),
    },
    options={
        "cluster_verify_endpoint": Option(
            "str",
            "The control plane endpoint, C(host:port). It is also the server in the kubeconfig, unless "
            "C(cluster_load_balancer) is V(local).",
            default_text="C(cluster_control_plane_endpoint)",
            stands_for="cluster_control_plane_endpoint",
        ),
        "cluster_verify_cluster_name": Option(
            "str",
            "The cluster's name in the kubeconfig and in the summary.",
            default_text="C(cluster_name), or V(kubernetes)",
        ),
        "cluster_verify_nodes": Option(
            "list",
            "Names of the nodes that must be Ready. The API servers of these control planes must answer.",
            default=[],
            elements="str",
        ),
        "cluster_verify_ready": Option(
            "bool",
            "Whether nodes must be Ready. If it is false, they must only be registered.",
            default_text="false if C(cluster_network) is V(none), because nodes are not Ready without a network",
        ),
        "cluster_verify_members": Option(
            "list", "Names of the etcd members that must be healthy voters.", default=[], elements="str"
        ),
        "cluster_verify_external_etcd": Option(
            "dict",
            "The field C(etcd.external) of the ClusterConfiguration, if etcd runs on separate hosts.",
            default={},
        ),
        "cluster_verify_ignored": Option(
            "list",
            "Codes of checks that only cause warnings, such as V(PodNetwork).",
            default_text="C(cluster_kubeadm_ignore_preflight_errors), or none",
            elements="str",
            version_added="1.1.0",
        ),
        "cluster_verify_timeout_seconds": Option("int", "How long to wait until the cluster is healthy.", default=180),
        "cluster_verify_kubeconfig": Option(
            "path",
            "The path of the administrator's kubeconfig on the controller.",
            default_text="C(cluster_kubeconfig_path), or C(kubeconfig) in the inventory's folder",
        ),
        "cluster_verify_users": Option(
            "list",
            "Users who get their own kubeconfig. M(kubeadm.ha.kubeconfigs) documents the fields.",
            default_text="C(cluster_users), or none",
            elements="dict",
            stands_for="cluster_users",
        ),
    },
    in_readme=[
        "cluster_verify_nodes",
        "cluster_verify_members",
        "cluster_verify_external_etcd",
        "cluster_verify_timeout_seconds",
        "cluster_kubeconfig_path",
        "cluster_users",
        "cluster_name",
    ],
)
