# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names by which plans and ``cluster_removed_settings`` refer to the settings of Kubernetes. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, invalid_variable
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import FIXED_FOR_ETCD, SECTIONS
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import show

VARIABLE = "cluster_removed_settings"

_PODS = "|".join(SECTIONS)
_FORMS = (
    rf"({_PODS}|etcd|kubelet) --[a-z0-9-]+",
    rf"({_PODS}) volume [a-z0-9-]+",
    r"(kubelet|kube-proxy) [a-z][\w./-]*",
    r"patch [\w.+-]+",
)

# Stored data, tokens or running pods depend on these. A program can start without them, so no rollback would help.
_ESSENTIAL = (
    "kube-apiserver --(encryption-provider-config.*|etcd-(prefix|servers.*|.*file)|secure-port|advertise-address)",
    "kube-apiserver --(api-audiences|service-account-(issuer|.*file)|service-.*-range)",
    "kube-controller-manager --(.*cidr.*|service-cluster-ip-range|service-account-private-key-file)",
    f"etcd --(quota-backend-bytes|listen-client-urls|{'|'.join(sorted(FIXED_FOR_ETCD))})",
    "kubelet (cgroupDriver|cpuManagerPolicy|memoryManagerPolicy|failSwapOn|failCgroupV1|staticPodURLHeader.*)",
    "kubelet --(cgroup.*|(cpu|memory)-manager-policy|fail-.*|cloud-.*|provider-id|.*-dir|config|.*kubeconfig)",
    "kubelet --(cluster-(dns|domain)|image-(credential-provider-config|service-endpoint)|pod-manifest-path)",
    "kube-proxy (mode|ipvs|ipvs[.]strictARP)",
)
# kubeadm fills these in, mostly with other values than the defaults of the programs.
_SET_BY_KUBEADM = (
    "(kubelet|kube-proxy) (apiVersion|kind|logging[.]options.*)",
    "kubelet (authentication|authorization)([.].*)?",
    "kubelet (cgroupDriver|clusterDNS|clusterDomain|containerRuntimeEndpoint|healthz.*)",
    "kubelet (resolvConf|rotateCertificates|staticPodPath)",
    "kubelet --(container-runtime.*|hostname-override|network-plugin|node-ip|pod-infra-container-image)",
    "kubelet --(register-with-taints|resolv-conf)",
    "kube-proxy (bindAddress|clientConnection|clientConnection[.]kubeconfig|clusterCIDR)",
)


def is_removable(name: str) -> bool:
    return not is_essential(name) and not is_of_kubeadm(name)


def is_essential(name: str) -> bool:
    return any(re.fullmatch(pattern, name) for pattern in _ESSENTIAL)


def is_of_kubeadm(name: str) -> bool:
    return any(re.fullmatch(pattern, name) for pattern in _SET_BY_KUBEADM)


def check(variable: str, names: list[Any]) -> Iterator[Problem]:
    for name in names:
        if not isinstance(name, str) or not any(re.fullmatch(form, name) for form in _FORMS):
            found = show(name.partition("=")[0] + "=…" if isinstance(name, str) and "=" in name else name)
            expected = "a name such as `kube-apiserver --event-ttl` or `kubelet featureGates.NodeSwap`"
            yield invalid_variable(variable, found, expected, "Write it as the plan does, without its value.")
        elif not is_removable(name):
            action = "Set the value that you want in the inventory instead."
            yield invalid_variable(variable, name, "a setting that the cluster can do without", action)
