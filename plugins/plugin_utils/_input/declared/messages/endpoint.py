# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The codes of messages about the control plane endpoint, the load balancers and the virtual IP."""

from __future__ import annotations

from ..kinds import Code

CODES = {
    "EndpointAddress": Code(
        "Hosts resolve the name of the control plane endpoint to another address than `cluster_virtual_ip`.",
        "Correct the name in DNS or in `/etc/hosts`.",
    ),
    "EndpointOnHost": Code(
        "The control plane endpoint is an address of the host to remove.",
        "Let the endpoint lead to a load balancer or another control plane first.",
    ),
    "EndpointUnreachable": Code(
        "Hosts find no API server at the control plane endpoint.",
        "Check the endpoint's name, the load balancer or `local-proxy.service`, and firewalls between the hosts and "
        "this port.",
    ),
    "LoadBalancer": Code(
        "HAProxy has other servers than the control planes, or a node-local load balancer lacks one.", "Run `site.yml`."
    ),
    "NetworkError": Code(
        "The host cannot send ARP or neighbor discovery packets.", "Check the interface in the message."
    ),
    "NoRedundancy": Code(
        "Only one host can have the virtual IP address. If it fails, the address is lost. In `reboot.yml`: no other "
        "load balancer takes over.",
        "Add another host to the group `load_balancers`. To reboot anyway, ignore this code.",
    ),
    "SingleEndpoint": Code(
        "The endpoint is the address of one control plane, or a loopback address.",
        "Use a virtual IP or a load balancer.",
    ),
    "StaleEndpoint": Code(
        "A kubeconfig of a node, kube-proxy, `cluster-info` or `kubeadm-config` has another server than the control "
        "plane endpoint. It is an error if a node cannot reach that of kube-proxy. Or something still uses the "
        "[proxy of kubespray](kubespray.md#from-nginx-to-the-proxy-of-this-collection), which new workers lack.",
        "Correct the inventory, or [change the endpoint](operations/endpoint.md).",
    ),
    "UnmanagedHAProxy": Code(
        "HAProxy already serves something else on a load balancer, with a file that this collection did not write.",
        "Use another host as the load balancer, or move the other services and stop HAProxy.",
    ),
    "UnmanagedKeepalived": Code(
        "keepalived runs on the host with a file that this collection did not write.",
        "Move its addresses to another host, and stop it.",
    ),
    "VirtualIPHolders": Code(
        "No host has the virtual IP, or several have it.",
        "If the message names a host that has only kept the address, run the printed command there. Otherwise see "
        "the log of keepalived or kube-vip.",
    ),
    "VirtualIPInUse": Code(
        "Another machine already has the virtual IP address.", "Choose another address, or remove it from that machine."
    ),
    "VirtualIPOwner": Code(
        "Several hosts have the virtual IP address, or none.",
        "See keepalived's journal, and allow VRRP (IP protocol 112) between the load balancers. Change the "
        "password of the virtual IP on both hosts in one run.",
    ),
    "VirtualIPSubnet": Code(
        "A host has no address in the subnet of the virtual IP address.",
        "Choose an address in the subnet of the hosts, or correct `cluster_virtual_ip_interface` or "
        "`cluster_node_address`.",
    ),
    "VRRPConflict": Code(
        "Another machine in the subnet uses the same VRRP router ID or address.",
        "Set another `cluster_virtual_router_id`, or choose another address.",
    ),
}
