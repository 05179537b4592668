# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the inventory requires of machines."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import arguments, find

from . import pod_network

OWN_ADDRESS = "AdvertiseAddress"


IGNORE_VARIABLE = "cluster_kubeadm_ignore_preflight_errors"


@dataclass(frozen=True)
class Needs:
    """The settings of the cluster that change what its hosts need.

    Attributes:
        node_ports: first and last port for Services of type NodePort.
        etcd_data: the data directory of etcd; empty if the control planes have no members.
        resolver: the user sets the kubelets' ``resolvConf``.
        takes_cgroup_v1: the user lets kubelets run with control groups version 1.
        swap: the user lets kubelets run with swap.
        network: the pod network; see ``pod_network.NETWORKS``.
        pods: the subnets of pods, separated by commas.
        balancer_port: the port of HAProxy; None for the port of the endpoint.
        ignored: codes of the problems that the user ignores, in lower case.
        metallb: the nodes run MetalLB.
        calico_mode: the value of ``cluster_calico_mode``, or empty.
        cilium_port: that of Cilium's tunnel, if the cluster has recorded another one than the default.
        exposes_metrics: the value of ``cluster_expose_metrics``.
    """

    node_ports: tuple[int, int] = constants.NODE_PORTS
    etcd_data: str = constants.ETCD_DATA_DIR
    resolver: bool = False
    takes_cgroup_v1: bool = False
    swap: bool = False
    network: str = pod_network.BRIDGE
    pods: str = ""
    balancer_port: int | None = None
    ignored: frozenset[str] = frozenset()
    metallb: bool = False
    calico_mode: str = ""
    cilium_port: int = 0
    exposes_metrics: bool | None = None

    @classmethod
    def of(cls, variables: Mapping[str, Any], *, external_etcd: bool) -> Needs:
        """Read the settings from the ``cluster_*`` variables."""
        cluster, kubelet = variables.get("cluster_configuration"), variables.get("cluster_kubelet_configuration")
        etcd_data = find(cluster, "etcd.local.dataDir") or constants.ETCD_DATA_DIR
        return cls(
            node_ports=_port_range(find(cluster, "apiServer.extraArgs")),
            etcd_data="" if external_etcd else str(etcd_data),
            resolver=find(kubelet, "resolvConf") is not None,
            takes_cgroup_v1=find(kubelet, "failCgroupV1") is False,
            swap=find(kubelet, "failSwapOn") is False,
            network=variables.get("cluster_network") or pod_network.BRIDGE,
            pods=str(variables.get("cluster_pod_subnet") or ""),
            balancer_port=variables.get("cluster_load_balancer_port"),
            ignored=frozenset(str(name).lower() for name in variables.get(IGNORE_VARIABLE) or ()),
            metallb=bool(variables.get("cluster_metallb_addresses")),
            calico_mode=variables.get("cluster_calico_mode") or "",
            exposes_metrics=variables.get("cluster_expose_metrics"),
        )

    def ignores(self, code: str) -> bool:
        """Return whether the user ignores the problems with this code. As in kubeadm, the case does not matter."""
        return bool({code.lower(), "all"} & self.ignored)


def _port_range(extra_args: Any) -> tuple[int, int]:
    """Return the NodePort range of an API server with these ``extraArgs``."""
    match = re.fullmatch(r"(\d+)-(\d+)", dict(arguments(extra_args)).get("service-node-port-range", ""))
    return (int(match[1]), int(match[2])) if match else constants.NODE_PORTS
