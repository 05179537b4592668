# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role load_balancer."""

from __future__ import annotations

from ... import value_formats
from ..kinds import EntryPoint, Option, Role

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "Balance the API servers with HAProxy",
            [
                (
                    "Installs and configures HAProxy, and replaces C(/etc/haproxy/haproxy.cfg). HAProxy forwards "
                    "TCP connections to API servers that are ready."
                ),
            ],
            version_added="0.1.0",
        ),
    },
    options={
        "load_balancer_package_manager": Option(
            "str",
            "Name of the Ansible module that installs packages, such as V(apt). V(auto) detects it, which takes "
            "longer.",
            default="auto",
        ),
        "load_balancer_packages": Option(
            "list",
            "Packages to install. You can add those of other roles, which can then skip this.",
            default=["haproxy"],
            elements="str",
        ),
        "load_balancer_backends": Option(
            "dict",
            "Addresses of the control planes, by their names in HAProxy's log and statistics. They do not have to "
            "answer yet.",
            default={},
            form=value_formats.BACKENDS,
        ),
        "load_balancer_backend_port": Option(
            "int", "The port of the API servers.", default=6443, form=value_formats.PORT
        ),
        "load_balancer_bind_address": Option(
            "str",
            "The address to listen on. V(*) means all IPv4 addresses, V(::) all IPv4 and IPv6 addresses.",
            default_text="C(cluster_load_balancer_bind_address), or else V(*). If C(cluster_control_plane_endpoint), "
            "C(cluster_virtual_ip) or the first C(cluster_service_subnet) has IPv6, to V(::)",
            form=value_formats.BIND_HOST,
        ),
        "load_balancer_port": Option(
            "int",
            "The port to listen on.",
            default_text="C(cluster_load_balancer_port), or else the port of C(cluster_control_plane_endpoint). If "
            "C(cluster_load_balancer) is V(local), that of C(cluster_external_endpoint), or 6443",
            form=value_formats.PORT,
        ),
        "load_balancer_monitor_port": Option(
            "int",
            "A port on 127.0.0.1 where HAProxy reports by HTTP whether an API server is ready. keepalived checks it. "
            "0 disables it.",
            default_text="C(cluster_load_balancer_monitor_port) or 8405 if there is a C(cluster_virtual_ip) and "
            "C(cluster_virtual_ip_provider) is V(keepalived), or else 0",
            form=value_formats.PORT_OR_ZERO,
        ),
        "load_balancer_transparent": Option(
            "bool",
            "Whether to listen on O(load_balancer_bind_address) even if this host does not have it.",
            default_text="V(true) if this address is C(cluster_virtual_ip), or else V(false)",
            form=value_formats.BOOLEAN,
        ),
        "load_balancer_idle_timeout": Option(
            "str",
            "The time after which HAProxy closes idle connections, with a unit, such as V(24h). Watches, C(kubectl "
            "exec) and C(kubectl logs -f) can be idle for a long time. After a reload, the old process also runs up "
            "to this time, until its connections end.",
            default="24h",
            form=value_formats.HAPROXY_TIMEOUT,
        ),
        "load_balancer_max_connections": Option(
            "int",
            "The maximum number of connections. More connections have to wait.",
            default=8000,
            form=value_formats.CONNECTIONS,
        ),
        "load_balancer_probe": Option(
            "str",
            "A C(host:port) that must accept connections after HAProxy has started or reloaded.",
            default_text="O(load_balancer_bind_address) and O(load_balancer_port), with V(127.0.0.1) for V(*) and "
            "V([::1]) for V(::). With O(load_balancer_transparent), to O(load_balancer_monitor_port) "
            "on 127.0.0.1",
            form=value_formats.ENDPOINT,
        ),
    },
    in_readme=[
        "load_balancer_backends",
        "cluster_load_balancer_bind_address",
        "cluster_load_balancer_port",
        "load_balancer_transparent",
        "load_balancer_monitor_port",
        "load_balancer_idle_timeout",
        "load_balancer_max_connections",
    ],
)
