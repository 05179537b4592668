# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role virtual_ip."""

from __future__ import annotations

from ... import value_formats
from ..kinds import EntryPoint, Option, Role

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "Move a virtual IP address between load balancers with keepalived",
            [
                (
                    "Installs and configures keepalived, and replaces C(/etc/keepalived/keepalived.conf). The "
                    "address moves if its host fails, or if HAProxy there fails or has no API server."
                ),
            ],
            version_added="0.1.0",
        ),
        "kube_vip": EntryPoint(
            "Move a virtual IP address between control planes with kube-vip",
            [
                (
                    "Creates the static pod of kube-vip. The host that runs C(kubeadm init) needs it before. Other "
                    "control planes can get it after they have joined."
                ),
            ],
            version_added="0.1.0",
            options=[
                "virtual_ip_address",
                "virtual_ip_hosts",
                "virtual_ip_image",
                "virtual_ip_port",
                "virtual_ip_kubeconfig",
            ],
        ),
    },
    options={
        "virtual_ip_package_manager": Option(
            "str",
            "Name of the Ansible module that installs packages, such as V(apt). V(auto) detects it, which takes "
            "longer.",
            default="auto",
        ),
        "virtual_ip_packages": Option(
            "list",
            "Packages to install. Set an empty list if another role has installed them.",
            default=["keepalived"],
            elements="str",
        ),
        "virtual_ip_address": Option(
            "str", "The virtual IP with its prefix length on the interface, such as V(192.0.2.10/32).", required=True
        ),
        "virtual_ip_router_id": Option(
            "int", "The VRRP router ID, from 1 to 255. It must be unique in the subnet.", required=True
        ),
        "virtual_ip_hosts": Option(
            "dict",
            "All hosts that can have the virtual IP, by inventory name. Each has its own C(address), and this host "
            "also has the C(interface) for the virtual IP. A single host sends its VRRP packets by multicast.",
            required=True,
        ),
        "virtual_ip_password": Option(
            "str",
            "A password of at most eight characters, which VRRP sends in plain text. With a password, keepalived "
            "uses version 2 of VRRP, which sends only one packet each second.",
            default_text="C(cluster_virtual_ip_password), or else none",
            no_log=True,
            stands_for="cluster_virtual_ip_password",
        ),
        "virtual_ip_monitor_port": Option(
            "int",
            "The port on 127.0.0.1 where HAProxy reports whether an API server is ready.",
            default_text="C(cluster_load_balancer_monitor_port), or else 8405",
            form=value_formats.PORT,
        ),
        "virtual_ip_advert_seconds": Option(
            "float",
            "The interval of VRRP packets, if there is no password. After three missing packets, the address moves. "
            "All hosts need the same value.",
            default=0.5,
            form=value_formats.VRRP_INTERVAL,
        ),
        "virtual_ip_image": Option(
            "str", "The image of kube-vip.", default="ghcr.io/kube-vip/kube-vip:v1.2.3", form=value_formats.IMAGE
        ),
        "virtual_ip_port": Option(
            "int",
            "The port of the API at the virtual IP.",
            default_text="C(cluster_load_balancer_port), or else the port of C(cluster_control_plane_endpoint). If "
            "C(cluster_load_balancer) is V(local), that of C(cluster_external_endpoint), or 6443",
            form=value_formats.PORT,
        ),
        "virtual_ip_kubeconfig": Option(
            "path",
            "The kubeconfig of kube-vip. From 1.29 on, only C(/etc/kubernetes/super-admin.conf) has permissions "
            "while C(kubeadm init) runs.",
            default="/etc/kubernetes/admin.conf",
        ),
    },
    in_readme=[
        "virtual_ip_address",
        "virtual_ip_router_id",
        "virtual_ip_hosts",
        "cluster_virtual_ip_password",
        "cluster_load_balancer_monitor_port",
        "virtual_ip_port",
        "virtual_ip_advert_seconds",
        "virtual_ip_image",
        "virtual_ip_kubeconfig",
    ],
)
