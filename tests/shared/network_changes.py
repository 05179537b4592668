# SPDX-License-Identifier: GPL-3.0-or-later
"""What the tests of change_network.yml share: the variables of each network, and what it leaves behind."""

import re

from kubelab import stack
from support import host

NETWORK_VARIABLES = ("cluster_network", "cluster_network_manifests", "cluster_calico_mode", "cluster_charts")
ON_HOSTS = {
    "bridge": r"cni0|proto 98|bridge.network|10-bridge|networks/bridge|! -d \S+ -j MASQ|KUBE-ROUTER|KUBE-SRC",
    "flannel": r"(?i:flannel)|cni0|cbr0|KUBE-ROUTER|KUBE-SRC",
    "calico": r"cali|proto (bird|80)",
    "cilium": r"(?i:cilium)|lxc|lookup 200",
    "bgp": r"proto bird",
    "ipip": r"proto bird|tunl0.*UP",
}
IN_API = {
    "bridge": r"bridge-network|kube-router",
    "flannel": r"(?i)flannel|kube-router",
    "calico": r"(?i)calico",
    "cilium": r"(?i)cilium",
    "bgp": r"kubeadm-ha-former",
    "ipip": r"kubeadm-ha-former|IPIPTunnelAddr",
}
OF_THE_CHANGE = r"00-kubeadm-ha|network-change|kubeadm-ha-(next|other-network)"
_LISTINGS = (
    "ip -oneline link",
    "ip route show table all",
    "ip rule",
    "iptables-legacy-save",
    "iptables-nft-save",
    "systemctl list-unit-files",
    "find /etc/cni/net.d /etc/sysctl.d /var/lib/cni/networks /sys/fs/bpf/tc /run/flannel /var/lib/calico -type f",
)
_KINDS = (
    "daemonsets,deployments,configmaps,secrets,serviceaccounts,roles,rolebindings,clusterroles,clusterrolebindings,"
    "customresourcedefinitions,networkpolicies,namespaces,leases,validatingadmissionpolicies,"
    "validatingadmissionpolicybindings"
)


def variables_of(name):
    """``bgp`` and ``ipip`` are modes of Calico."""
    given = {"cluster_kubeadm_skip_phases": []}
    if name != "bridge":
        stack.add_variables(given, [part_of(name)])
    if name in ("bgp", "ipip"):
        given["cluster_calico_mode"] = name
    return {key: value for key, value in given.items() if key in NETWORK_VARIABLES}


def part_of(name):
    return "calico" if name in ("bgp", "ipip") else name


def leftovers(name, nodes, control_plane):
    """Return the lines of listings that show this network, or the change itself."""
    found = []
    for node in nodes:
        lines = host(node).run("; ".join(_LISTINGS)).stdout.splitlines()
        found += [f"{node}: {line}" for line in lines if re.search(f"{ON_HOSTS[name]}|{OF_THE_CHANGE}", line)]
    kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf get"
    listings = (
        f"{kubectl} {_KINDS} --all-namespaces --output name",
        f"{kubectl} ippools,ipreservations --output name",
        f"{kubectl} nodes --output jsonpath='{{..annotations}} {{..conditions[*].reason}}'",
    )
    words = re.split(r"[\s,]+", host(control_plane).run("; ".join(listings)).stdout)
    return found + [word for word in words if re.search(IN_API[name], word) or re.search(OF_THE_CHANGE, word)]
