# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The values of the preset for NodeLocal DNSCache. Pure."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import config as kubeadm_config

from .. import coredns

VARIABLE, CODE = "cluster_dns_cache", "DNSCache"


def values(cluster: Mapping[str, Any]) -> dict[str, Any]:
    addresses = [_cache_address(cluster)]
    if _can_take_service_address(cluster):
        addresses.append(coredns.service_address(cluster))
    return {"addresses": addresses, "domain": cluster["cluster_dns_domain"]}


def warnings(cluster: Mapping[str, Any]) -> Iterator[Problem]:
    if not cluster[VARIABLE]:
        return
    name_servers = cluster["cluster_kubelet_configuration"].get("clusterDNS") or [coredns.service_address(cluster)]
    if name_servers[0] not in values(cluster)["addresses"]:
        found = f"that pods ask {name_servers[0]}, where the cache gets no queries in this cluster"
        action = f"When the cache runs, set clusterDNS: [{_cache_address(cluster)}] in cluster_kubelet_configuration."
        yield Problem(CLUSTER, VARIABLE, found, "that they ask the cache", action, CODE)


def _cache_address(cluster: Mapping[str, Any]) -> str:
    return coredns.CACHE_ADDRESSES[ipaddress.ip_address(coredns.service_address(cluster)).version]


def _can_take_service_address(cluster: Mapping[str, Any]) -> bool:
    """Return whether the cache can answer at the address of the Service kube-dns.

    The cache exempts its packets from NAT. IPVS and eBPF send them to CoreDNS all the same.
    """
    skipped = kubeadm_config.skipped_phases(cluster["cluster_configuration"], cluster["cluster_kubeadm_skip_phases"])
    has_add_ons = not {"addon", "addon/kube-proxy", "addon/coredns"} & {*skipped}
    return has_add_ons and cluster["cluster_kube_proxy_configuration"].get("mode") != "ipvs"
