# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables for the pod network and the cluster DNS."""

from __future__ import annotations

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import TYPES

from ... import calico, pod_network
from ..kinds import Variable

NETWORKS = {
    "cluster_network": Variable(
        str,
        "The pod network: `bridge`, `calico`, `cilium`, `flannel`, `manifest` (your own manifests) or `none`. Only "
        "[`change_network.yml`](operations/change_network.md) changes it in a running cluster.",
        default="bridge",
        choices=tuple(pod_network.NETWORKS),
        shared=True,
    ),
    "cluster_network_manifests": Variable(
        list,
        "The network's manifests: paths on the machine that runs Ansible, or URLs. An entry can also have `source` "
        "and `checksum`.",
        default_text="upstream's for `calico` and `flannel`; for `cilium`, [its chart](reference/charts.md#presets)",
        shared=True,
    ),
    "cluster_calico_mode": Variable(
        str,
        "How [Calico](../roles/cni/README.md#calico) sends packets between nodes: `vxlan`, `ipip` or `bgp`. A running "
        "cluster can only [change to `vxlan`](operations/change_network.md).",
        choices=calico.MODES,
        default_text="that of the manifest",
        shared=True,
    ),
    "cluster_pod_subnet": Variable(
        str,
        "The subnet of pods (*fixed*). For dual stack, one of IPv4 and one of IPv6 with a comma. Only a [change of "
        "the network](operations/change_network.md#a-second-subnet) can enlarge it.",
        default="10.244.0.0/16",
        shared=True,
    ),
    "cluster_service_subnet": Variable(
        str,
        "The subnet of services (*fixed*). The default has all addresses from 10.96.0.0 to 10.111.255.255. Choose "
        "another one if your hosts have such addresses. The first must have the same IP version as the nodes' "
        "addresses.",
        default="10.96.0.0/12",
        shared=True,
    ),
    "cluster_dns_domain": Variable(
        str, "The domain of services (*fixed*).", default="cluster.local", form=TYPES["domain"], shared=True
    ),
}

DNS = {
    "cluster_coredns": Variable(
        dict, "[Forwarders, zones, replicas and resources of CoreDNS](dns.md#configure-coredns).", shared=True
    ),
    "cluster_dns_cache": Variable(
        bool, "Whether to run [a DNS cache on each node](dns.md#a-cache-on-each-node).", default=False, shared=True
    ),
}
