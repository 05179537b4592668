# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role cni."""

from __future__ import annotations

from ... import value_formats
from ..kinds import EntryPoint, Option, Role

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "Prepare a node for the pod network",
            [
                (
                    "For V(bridge), installs a service that writes the CNI configuration, and adds routes to the "
                    "pods of other nodes. The other networks run in pods, and need nothing on the node."
                ),
            ],
            version_added="0.1.0",
        ),
        "cluster": EntryPoint(
            "Apply the objects of the pod network",
            [
                (
                    "Run it on one control plane of a running cluster. For V(bridge), it applies a ClusterRole with "
                    "which kubelets can read all nodes. For the other networks, it applies their manifests."
                ),
            ],
            version_added="0.1.0",
            options=["cni_network", "cni_manifests", "cni_pod_subnet", "cni_node_address", "cni_kubernetes_version"],
        ),
    },
    options={
        "cni_network": Option(
            "str",
            "The pod network.",
            default_text="C(cluster_network), or else V(bridge)",
            choices=("bridge", "calico", "cilium", "flannel", "manifest", "none"),
        ),
        "cni_node_name": Option(
            "str",
            "The name of this node, the same as for the join.",
            default_text="the host's name in the inventory, in lower case",
            form=value_formats.NODE_NAME,
        ),
        "cni_endpoint": Option(
            "str",
            "The C(host:port) of the API for the service of V(bridge).",
            default_text="C(cluster_control_plane_endpoint)",
            stands_for="cluster_control_plane_endpoint",
        ),
        "cni_manifests": Option(
            "list",
            "The manifests, which the controller reads. Each is a URL, a path relative to the inventory, or a "
            "mapping with C(source) and C(checksum). A checksum is C(sha256:) and 64 digits.",
            default_text="C(cluster_network_manifests), or else a release of V(calico) or V(flannel). V(cilium) and "
            "V(manifest) have no default",
            elements="raw",
            stands_for="cluster_network_manifests",
        ),
        "cni_pod_subnet": Option(
            "str",
            "The pod subnet. The role sets it in the manifests of V(calico) and V(flannel). Those of V(cilium) and "
            "V(manifest) must already have it.",
            default_text="C(cluster_pod_subnet), or else V(10.244.0.0/16)",
            stands_for="cluster_pod_subnet",
        ),
        "cni_node_address": Option(
            "bool",
            "Whether V(flannel) and V(calico) use the address of each node. Otherwise they choose one, which can be "
            "a virtual IP.",
            default=True,
            version_added="1.1.0",
        ),
        "cni_kubernetes_version": Option(
            "str",
            "The Kubernetes version, which selects the release of V(calico) or V(flannel).",
            default_text="C(cluster_kubernetes_version)",
        ),
    },
    in_readme=[
        "cluster_network",
        "cluster_network_manifests",
        "cluster_calico_mode",
        "cluster_pod_subnet",
        "cluster_kubernetes_version",
        "cluster_control_plane_endpoint",
        "cni_node_name",
    ],
)
