# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What each known pod network has on a node and in the API. Firewall rules, health and reset read this."""

from __future__ import annotations

from collections.abc import Collection
from typing import NamedTuple

from .._common.constants import BRIDGE_CONFIGURATION

IP_IN_IP = "IP-in-IP"
BGP_PORT = "179/tcp"
RENAMED_BY_CILIUM = ".cilium_bak"
"""Cilium adds this to the names of all other CNI configurations."""
CILIUM_PORT, CILIUM_PORT_BESIDE_FLANNEL = 8472, 8473

CALICO_PORTS = {"vxlan": ("4789/udp",), "ipip": (BGP_PORT, IP_IN_IP), "bgp": (BGP_PORT,)}
"""What nodes send to each other, by value of ``cluster_calico_mode``."""


class Network(NamedTuple):
    """A pod network with its default settings.

    Attributes:
        name: its value of ``cluster_network``.
        plugin: its type in a CNI configuration.
        agent: the name of the DaemonSet that runs on each node.
        ports: what nodes send to each other.
        interfaces: patterns for their names. The kernel itself owns tunl0.
        chains: the beginnings of the names of its iptables chains.
        folders: its state on a node.
        out_of_addresses: a pattern for the plugin's error when it has no address for a pod.
        more_addresses: the advice for that case.
        ip_sets: a pattern for their names.
        tables: those of nftables.
        files: what it writes outside of its folders and of the CNI configuration.
        node_name_file: without this file, the plugin can neither start nor end a pod.
        kubeconfig: the file with which the plugin calls the API.
        address_annotation: where a Node object has the address to which other nodes send the packets of pods.
        policies: the API paths of its own kinds of policies that can apply in kube-system.
        bridges: those of its interfaces that other networks have, too.
        leases: the folders in which its plugins keep the addresses of pods.
        comment: how the comments begin on its rules in the kernel's own chains.
        route_protocols: those of its routes that do not end with one of its interfaces.
        api_group: that of its definitions.
        own_kinds: the name and the API path of each kind that users create, and that other networks ignore.
        node_annotations: how the keys of its annotations on Node objects begin.
    """

    name: str
    plugin: str
    agent: str
    ports: tuple[str, ...]
    interfaces: tuple[str, ...]
    chains: tuple[str, ...]
    folders: tuple[str, ...]
    out_of_addresses: str = ""
    more_addresses: str = ""
    ip_sets: str = ""
    tables: tuple[str, ...] = ()
    files: tuple[str, ...] = ()
    node_name_file: str = ""
    kubeconfig: str = ""
    address_annotation: str = ""
    policies: tuple[str, ...] = ()
    bridges: tuple[str, ...] = ()
    leases: tuple[str, ...] = ()
    comment: str = ""
    route_protocols: tuple[str, ...] = ()
    api_group: str = ""
    own_kinds: tuple[tuple[str, str], ...] = ()
    node_annotations: tuple[str, ...] = ()

    @property
    def title(self) -> str:
        return self.name.capitalize()


CALICO = Network(
    name="calico",
    plugin="calico",
    agent="calico-node",
    ports=CALICO_PORTS["ipip"],
    interfaces=("cali*", "vxlan.calico", "vxlan-v6.calico", "wireguard.cali", "wg-v6.cali"),
    chains=("cali-",),
    folders=("/var/lib/calico", "/var/run/calico"),
    out_of_addresses=r"Assigned 0 out of \d+ requested|No IPs available in pools",
    more_addresses="Add an IPPool in the pod subnet, or delete pods. `calicoctl ipam check` finds leaked addresses.",
    ip_sets=r"cali[46][0t].*",
    tables=("ip calico", "ip6 calico"),
    files=("/sys/fs/bpf/calico/calico_failsafe_ports_v1",),
    node_name_file="/var/lib/calico/nodename",
    kubeconfig="/etc/cni/net.d/calico-kubeconfig",
    address_annotation="projectcalico.org/IPv4Address",
    policies=(
        "crd.projectcalico.org/v1/globalnetworkpolicies",
        "crd.projectcalico.org/v1/namespaces/kube-system/networkpolicies",
    ),
    comment="cali:",
    route_protocols=("bird", "80"),
    api_group="crd.projectcalico.org",
    own_kinds=(
        ("GlobalNetworkPolicy", "crd.projectcalico.org/v1/globalnetworkpolicies"),
        ("NetworkPolicy.crd.projectcalico.org", "crd.projectcalico.org/v1/networkpolicies"),
        ("StagedGlobalNetworkPolicy", "crd.projectcalico.org/v1/stagedglobalnetworkpolicies"),
        ("StagedNetworkPolicy", "crd.projectcalico.org/v1/stagednetworkpolicies"),
        ("StagedKubernetesNetworkPolicy", "crd.projectcalico.org/v1/stagedkubernetesnetworkpolicies"),
        ("GlobalNetworkSet", "crd.projectcalico.org/v1/globalnetworksets"),
        ("NetworkSet", "crd.projectcalico.org/v1/networksets"),
        ("BGPConfiguration", "crd.projectcalico.org/v1/bgpconfigurations"),
        ("BGPFilter", "crd.projectcalico.org/v1/bgpfilters"),
        ("HostEndpoint", "crd.projectcalico.org/v1/hostendpoints"),
        ("BGPPeer", "crd.projectcalico.org/v1/bgppeers"),
        ("AdminNetworkPolicy", "policy.networking.k8s.io/v1alpha1/adminnetworkpolicies"),
        ("BaselineAdminNetworkPolicy", "policy.networking.k8s.io/v1alpha1/baselineadminnetworkpolicies"),
        ("ClusterNetworkPolicy", "policy.networking.k8s.io/v1alpha2/clusternetworkpolicies"),
    ),
    node_annotations=("projectcalico.org/",),
)
CILIUM = Network(
    name="cilium",
    plugin="cilium-cni",
    agent="cilium",
    ports=("4240/tcp", f"{CILIUM_PORT}/udp"),
    interfaces=("cilium_*",),
    chains=("CILIUM_", "OLD_CILIUM_"),  # it renames the former ones while it starts
    folders=("/var/run/cilium",),
    out_of_addresses=r"range is full|CIDR ranges are exhausted",
    more_addresses="Move pods to other nodes. `cilium-dbg status --all-addresses` in Cilium's pod lists the addresses.",
    ip_sets=r"cilium_node_set_v[46]",
    files=("/etc/sysctl.d/99-zzz-override_cilium.conf",),
    policies=(
        "cilium.io/v2/ciliumclusterwidenetworkpolicies",
        "cilium.io/v2/namespaces/kube-system/ciliumnetworkpolicies",
    ),
    api_group="cilium.io",
    own_kinds=(
        ("CiliumClusterwideNetworkPolicy", "cilium.io/v2/ciliumclusterwidenetworkpolicies"),
        ("CiliumNetworkPolicy", "cilium.io/v2/ciliumnetworkpolicies"),
    ),
    node_annotations=("network.cilium.io/", "io.cilium."),
)
FLANNEL = Network(
    name="flannel",
    plugin="flannel",
    agent="kube-flannel-ds",
    ports=("8472/udp",),
    interfaces=("flannel.1", "flannel-v6.1"),
    chains=("FLANNEL-",),
    folders=("/run/flannel",),
    address_annotation="flannel.alpha.coreos.com/public-ip",
    tables=("ip flannel-ipv4", "ip6 flannel-ipv6"),
    bridges=("cni0",),
    leases=("/var/lib/cni/networks/cbr0", "/var/lib/cni/flannel"),
    comment="flanneld ",
    route_protocols=("boot",),  # with the backend host-gw
    node_annotations=("flannel.alpha.coreos.com/",),
)
BRIDGE = Network(
    name="bridge",
    plugin="bridge",
    agent="",
    ports=(),
    interfaces=(),
    chains=(),
    folders=(),
    bridges=("cni0",),
    leases=("/var/lib/cni/networks/bridge",),
    route_protocols=("98",),
)

ALL = (CALICO, CILIUM, FLANNEL)
BY_NAME = {network.name: network for network in ALL}
OF_NODES = {**BY_NAME, BRIDGE.name: BRIDGE}
"""Also the collection's own network, which has no agent."""


def of_configuration(file_name: str) -> str:
    """Return the name of the network that has written this file in the folder of CNI configurations, or empty."""
    file_name = file_name.removesuffix(RENAMED_BY_CILIUM)
    if file_name == BRIDGE_CONFIGURATION:
        return BRIDGE.name
    return next((name for name in BY_NAME if name in file_name), "")


def cilium_ports(tunnel_port: int) -> tuple[str, ...]:
    return tuple(port.replace(str(CILIUM_PORT), str(tunnel_port)) for port in CILIUM.ports)


def of_plugins(types: Collection[str]) -> Network | None:
    """Return the network of a CNI configuration with these plugins."""
    return next((network for network in ALL if network.plugin in types), None)


def all_ports() -> list[str]:
    """Return the TCP and UDP ports of all networks and modes."""
    ports = set[str]().union(*CALICO_PORTS.values(), *(network.ports for network in ALL))
    return sorted({*ports, *cilium_ports(CILIUM_PORT_BESIDE_FLANNEL)} - {IP_IN_IP})
