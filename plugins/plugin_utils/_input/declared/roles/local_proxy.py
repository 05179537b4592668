# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role local_proxy."""

from __future__ import annotations

from ..kinds import EntryPoint, Option, Role

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "Run a proxy to the API servers on a node",
            [
                "Runs HAProxy on a loopback address, with its own unit and file. Its servers follow the cluster.",
            ],
            version_added="1.1.0",
        ),
        "cluster": EntryPoint(
            "Let the proxies read the control planes",
            [
                "Lets kubelets read the Node objects. Run it once, on a control plane of the running cluster.",
            ],
            version_added="1.1.0",
            options=["local_proxy_state"],
        ),
    },
    options={
        "local_proxy_state": Option(
            "str",
            "V(absent) removes what the role has added, except the package.",
            default="present",
            choices=("present", "absent"),
        ),
        "local_proxy_servers": Option(
            "list",
            "IP addresses of control planes, which do not have to answer yet. A new proxy needs at least one. The "
            "role adds them to those that the node knows.",
            default=[],
            elements="str",
        ),
        "local_proxy_endpoints": Option(
            "list",
            "Where to listen, each a loopback address with a port. A change closes all connections once.",
            default_text="the control plane endpoint if C(cluster_load_balancer) is V(local), or else "
            "V(127.0.0.1:7445)",
            elements="str",
        ),
        "local_proxy_package_manager": Option(
            "str",
            "Name of the Ansible module that installs packages, such as V(apt). V(auto) detects it, which takes "
            "longer.",
            default="auto",
        ),
        "local_proxy_packages": Option("list", "Packages to install.", default=["haproxy"], elements="str"),
    },
    in_readme=["local_proxy_servers", "local_proxy_endpoints", "local_proxy_state"],
)
