# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The values of the presets for network policies, storage and the gateway, and what they need. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import versions
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._helm.preset_objects import GATEWAY
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import config as kubeadm_config
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.network_policies import IGNORED_BY

from .. import machine_needs, pod_network, subnets

_CONTROL_PLANE = "node-role.kubernetes.io/control-plane"
ON_CONTROL_PLANES = [{"key": _CONTROL_PLANE, "effect": "NoSchedule"}]
_PREFERRED = "preferredDuringSchedulingIgnoredDuringExecution"
_WORKER = {"matchExpressions": [{"key": _CONTROL_PLANE, "operator": "DoesNotExist"}]}
_PREFER_WORKERS = {"nodeAffinity": {_PREFERRED: [{"weight": 100, "preference": _WORKER}]}}
_CRITICAL = "system-cluster-critical"
_ENFORCER_FROM_MINOR = 21


def anti_affinity(name: str) -> dict[str, Any]:
    """Return the affinity of pods that should not share a node."""
    term = {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app.kubernetes.io/name": name}}}
    return {"podAntiAffinity": {_PREFERRED: [{"weight": 100, "podAffinityTerm": term}]}}


def needs_enforcer(cluster: Mapping[str, Any]) -> bool:
    """Return whether network policies are on, and the pod network does not enforce them itself."""
    if cluster["cluster_network"] not in IGNORED_BY:
        return False
    if cluster["cluster_network_policy"] is not None:
        return bool(cluster["cluster_network_policy"])
    skipped = kubeadm_config.skipped_phases(cluster["cluster_configuration"], cluster["cluster_kubeadm_skip_phases"])
    return not enforcer_lacks(versions.parse(cluster["cluster_kubernetes_version"]), skipped)


def enforcer_lacks(version: versions.Version, skipped_phases: Collection[str]) -> str:
    """Return what kube-router needs, and such a cluster does not have; empty if it can run."""
    if version.minor < _ENFORCER_FROM_MINOR:
        return f"Kubernetes 1.{_ENFORCER_FROM_MINOR} or later"
    # It reaches the API through the Service kubernetes.
    return "kube-proxy" if {"addon", "addon/kube-proxy"} & {*skipped_phases} else ""


def policies(cluster: Mapping[str, Any]) -> dict[str, Any]:
    families = {subnet.version for subnet in subnets.parse(cluster["cluster_pod_subnet"])}
    return {
        **{f"ipv{family}": family in families for family in (4, 6)},
        "serviceSubnets": [*map(str, subnets.parse(cluster["cluster_service_subnet"]))],
        "nodePorts": "-".join(map(str, machine_needs.Needs.of(cluster, external_etcd=False).node_ports)),
    }


def policy_defaults(cluster: Mapping[str, Any]) -> dict[str, Any]:
    """Hold the traffic of a new pod until it has its rules. Otherwise its first connections pass every policy.

    The flag rejects each address of the node's pod subnet that no pod has. With Flannel, the node itself sends from
    such an address, so that API servers would not reach webhooks on other nodes.
    """
    return {"extraArgs": ["--netpol-default-deny"]} if cluster["cluster_network"] == pod_network.BRIDGE else {}


def storage() -> dict[str, Any]:
    return {
        # With the type hostPath, a node that has lost the data would give the pod an empty folder.
        "storageClass": {"defaultVolumeType": "local"},
        "helperImage": {"tag": "1.37.0"},
        "configmap": {"helperPod": {"tolerations": [{"operator": "Exists"}]}},
        "tolerations": ON_CONTROL_PLANES,
        "priorityClassName": _CRITICAL,
    }


def gateway(cluster: Mapping[str, Any], groups: Mapping[str, Collection[str]], replicas: int) -> dict[str, Any]:
    values: dict[str, Any] = {
        "global": {"checkNewVersion": False},
        "providers": {"kubernetesGateway": {"enabled": True}},
        "gateway": {"listeners": {"web": {"namespacePolicy": {"from": "All"}}}},
        "priorityClassName": _CRITICAL,
        "resources": {"requests": {"cpu": "50m", "memory": "64Mi"}},
        "readinessProbe": {"failureThreshold": 3},  # with the chart's 1, a single slow answer ends the traffic
    }
    if not cluster["cluster_metallb_addresses"]:
        values["providers"]["kubernetesIngress"] = {"publishedService": {"enabled": False}}
        return values | {
            "deployment": {"kind": "DaemonSet"},
            "updateStrategy": {"rollingUpdate": {"maxUnavailable": 1, "maxSurge": 0}},  # two pods cannot share a port
            "ports": {"web": {"hostPort": 80}, "websecure": {"hostPort": 443}},
            "service": {"spec": {"type": "ClusterIP"}},
            "tolerations": [] if groups["workers"] else ON_CONTROL_PLANES,
        }
    # A pod that ends gets requests until all nodes know of it.
    graceful = {"transport": {"lifeCycle": {"requestAcceptGraceTimeout": "10s"}}}
    return values | {
        "deployment": {"replicas": replicas},
        "ports": {"web": graceful, "websecure": graceful},
        "podDisruptionBudget": {"enabled": True, "maxUnavailable": 1},
        "tolerations": ON_CONTROL_PLANES,
        "affinity": anti_affinity(GATEWAY) | _PREFER_WORKERS,
    }


def check(cluster: Mapping[str, Any]) -> Iterator[Problem]:
    network, version = cluster["cluster_network"], versions.parse(cluster["cluster_kubernetes_version"])
    if cluster["cluster_network_policy"] and network not in (*IGNORED_BY, pod_network.CALICO, pod_network.CILIUM):
        found, expected = f"true with cluster_network: {network}", "bridge, flannel, calico or cilium"
        action = "Remove it, and let your own pod network enforce the policies."
        yield Problem(CLUSTER, "cluster_network_policy", found, expected, action, "ConflictingVariables")
    # kube-router reads EndpointSlices of v1, and the definitions of Gateway API use CEL's functions for addresses.
    for name, is_on, minor in (
        ("cluster_network_policy", needs_enforcer(cluster), _ENFORCER_FROM_MINOR),
        ("cluster_gateway", cluster["cluster_gateway"] == GATEWAY, 31),
    ):
        if is_on and version.minor < minor:
            action = "Remove it until the cluster is upgraded."
            yield Problem(CLUSTER, name, f"Kubernetes {version}", f"1.{minor} or later", action, "ConflictingVariables")
