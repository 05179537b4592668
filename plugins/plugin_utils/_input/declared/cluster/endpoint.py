# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables for the control plane endpoint, the load balancers and the addresses of hosts."""

from __future__ import annotations

from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import TYPES, Type, is_host_address

from ... import value_formats, virtual_ip
from ..kinds import Variable

_LISTENS = Type("an IP address without a port, or *", value_formats.is_bind_address)
_NODE_ADDRESS = Type(
    "an IP address of the host, which other hosts can reach, without port and prefix",
    is_host_address,
    action="Correct it, or remove it. Without it, the host's address towards the endpoint is used.",
)
_ROUTER_ID = Type("a number from 1 to 255", lambda value: 0 < value < 256)

ENDPOINT = {
    "cluster_control_plane_endpoint": Variable(
        str,
        "`host:port` where nodes and users reach the API. Put IPv6 addresses in brackets.",
        default_text="required, unless `cluster_load_balancer` is `local`",
        shared=True,
    ),
    "cluster_endpoint_confirm": Variable(
        str, "The same value again, to [change the endpoint](operations/endpoint.md) of a running cluster.", shared=True
    ),
    "cluster_load_balancer_port": Variable(
        int,
        "The port of HAProxy.",
        default_text="the port of `cluster_control_plane_endpoint`; with `local`, that of "
        "`cluster_external_endpoint`, or 6443",
        form=TYPES["port"],
        groups=("load_balancers",),
    ),
    "cluster_load_balancer_bind_address": Variable(
        str,
        "The address on which HAProxy listens: `*` for all IPv4 addresses, `::` for all addresses. Can differ by host.",
        default_text="`*`, or `::` if the endpoint, the virtual IP or the first service subnet has IPv6",
        form=_LISTENS,
        groups=("load_balancers",),
    ),
    "cluster_load_balancer_monitor_port": Variable(
        int,
        "The local port where keepalived checks HAProxy. Only with a virtual IP.",
        default=8405,
        form=TYPES["port"],
        groups=("load_balancers",),
    ),
    "cluster_load_balancer": Variable(
        str,
        "`local` runs [a node-local load balancer](site.md#a-proxy-on-each-node). `cluster_control_plane_endpoint` "
        "is then a loopback address, by default `127.0.0.1:7445`.",
        choices=("local",),
        shared=True,
    ),
    "cluster_external_endpoint": Variable(
        str,
        "Only with `local`: `host:port` where clients outside of the cluster reach the API.",
        default_text="the virtual IP, or one control plane",
        shared=True,
    ),
    "cluster_virtual_ip": Variable(
        str, "A virtual IP for the load balancers, with or without a prefix length.", shared=True
    ),
    "cluster_virtual_ip_provider": Variable(
        str,
        "`keepalived` on the load balancers, or `kube-vip` on the control planes.",
        default="keepalived",
        choices=tuple(virtual_ip.PROVIDERS),
        shared=True,
    ),
    "cluster_virtual_ip_interface": Variable(
        str,
        "The network interface for the virtual IP. Can differ by host.",
        default_text="the interface in the same subnet",
        form=value_formats.INTERFACE,
    ),
    "cluster_virtual_router_id": Variable(
        int,
        "The VRRP router ID, from 1 to 255. It must be unique in the subnet.",
        default_text="the last byte of `cluster_virtual_ip`",
        form=_ROUTER_ID,
        shared=True,
    ),
    "cluster_virtual_ip_password": Variable(
        str,
        "A VRRP password of at most 8 characters. VRRP sends it unencrypted. Not with an IPv6 address.",
        secret=True,
    ),
    "cluster_node_name": Variable(
        str,
        "For one host: its node name. You cannot rename an existing node.",
        default_text="the host name in lower case",
    ),
    "cluster_node_address": Variable(
        str,
        "For one host: its address in the cluster.",
        default_text="the address from which the host reaches the endpoint",
        form=_NODE_ADDRESS,
    ),
}
