# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface of the role preflight."""

from __future__ import annotations

from typing import NamedTuple

from ... import value_formats
from ..kinds import EntryPoint, Option, Role


class Tool(NamedTuple):
    """A package by its names with apt and dnf, and the last minor version of Kubernetes that needs it."""

    apt: str
    dnf: str
    last: int = 999


TOOLS = (
    Tool("conntrack", "conntrack-tools", last=31),
    Tool("ebtables", "ebtables", last=31),
    Tool("socat", "socat", last=31),
    Tool("ethtool", "ethtool", last=32),
    Tool("iproute2", "iproute", last=32),
    Tool("iproute2", "iproute-tc", last=32),
    Tool("iptables", "iptables"),
    Tool("kmod", "kmod"),
)
"""What kubeadm's preflight checks and the kubelet need. The role installs it, and a bundle contains it."""

ROLE = Role(
    entry_points={
        "main": EntryPoint(
            "Prepare a host for Kubernetes",
            [
                (
                    "Installs packages, disables swap, loads kernel modules, and sets kernel parameters. Selects "
                    "the iptables variant, and makes SELinux permissive. The settings persist after a reboot. On "
                    "request, the role adds the cluster's hosts to C(/etc/hosts)."
                ),
            ],
            version_added="0.1.0",
        ),
    },
    options={
        "preflight_package_manager": Option(
            "str",
            "Name of the Ansible module that installs packages, such as V(apt). V(auto) detects it, which takes "
            "longer.",
            default="auto",
        ),
        "preflight_packages": Option(
            "list",
            "Packages to install. If C(preflight_package_manager) is V(dnf), V(dnf5) or V(yum), the defaults have the "
            "names of the Red Hat family. Otherwise, they have those of Debian.",
            default_text="iptables and kmod. Up to Kubernetes 1.32 (C(cluster_kubernetes_version)) also ethtool and "
            "iproute2, and up to 1.31 also conntrack, ebtables and socat",
            elements="str",
            form=value_formats.LIST,
        ),
        "preflight_more_packages": Option(
            "list",
            "More packages, which are installed at the same time. Other roles can then skip this.",
            default=[],
            elements="str",
            form=value_formats.LIST,
        ),
        "preflight_swap": Option(
            "bool",
            "Whether to keep swap. Otherwise, the role disables it, also in C(/etc/fstab) and systemd. The kubelet "
            "only starts with swap if its configuration allows it.",
            default_text="V(true) if C(failSwapOn) is false in C(cluster_kubelet_configuration) or "
            "C(cluster_node_kubelet_configuration), and otherwise V(false)",
        ),
        "preflight_kernel_modules": Option(
            "dict",
            "Kernel modules by name, each with a path or a file system that exists if its feature is available. "
            "Then the role does not load the module.",
            default={"br_netfilter": "/proc/sys/net/bridge", "overlay": "overlay"},
            form=value_formats.KERNEL_MODULES,
        ),
        "preflight_sysctls": Option(
            "dict",
            "Kernel parameters by name. Your value replaces all defaults. To add to them, set C(cluster_sysctls) "
            "instead.",
            default_text="IP forwarding, and iptables for bridged packets. With IPv6 in C(cluster_pod_subnet), also "
            "IPv6 forwarding",
            form=value_formats.SYSCTLS,
        ),
        "preflight_iptables": Option(
            "str",
            "The variant of iptables, ip6tables, arptables and ebtables. V(keep) does not change it.",
            default_text="C(cluster_iptables), or else V(keep). If C(cluster_kubernetes_version) is before 1.22, to "
            "V(legacy)",
            choices=("legacy", "nft", "keep"),
        ),
        "preflight_selinux": Option(
            "str",
            "The new mode of an enforcing SELinux. V(keep) does not change it.",
            default_text="C(cluster_selinux), or else V(permissive). C(site.yml) then changes only new hosts",
            choices=("permissive", "keep"),
        ),
        "preflight_hosts_entries": Option(
            "bool",
            "Whether to add O(preflight_hosts) to C(/etc/hosts).",
            default_text="C(cluster_hosts_entries), or else V(false)",
            form=value_formats.BOOLEAN,
        ),
        "preflight_hosts": Option(
            "dict", "Addresses of the cluster's hosts, by name.", default={}, form=value_formats.HOSTS_ENTRIES
        ),
        "preflight_hosts_complete": Option(
            "bool",
            "Whether O(preflight_hosts) has all hosts. Otherwise, earlier entries of the role stay.",
            default=True,
        ),
    },
    in_readme=[
        "cluster_kubernetes_version",
        "cluster_sysctls",
        "cluster_kernel_modules",
        "cluster_host_packages",
        "cluster_host_services",
        "preflight_packages",
        "preflight_sysctls",
        "cluster_iptables",
        "cluster_selinux",
        "cluster_hosts_entries",
        "preflight_swap",
        "preflight_package_manager",
    ],
)
