# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of the sysctls, kernel modules, packages and services that users add to their hosts. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, some
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import show
from ansible_collections.kubeadm.ha.plugins.module_utils._system.settings import same_value, sysctl_path

from . import value_formats

SYSCTLS, PACKAGES, SERVICES = "cluster_sysctls", "cluster_host_packages", "cluster_host_services"
ADDS_TO = {"preflight_sysctls": SYSCTLS, "preflight_kernel_modules": "cluster_kernel_modules"}

_NAMES = {
    "cluster_kernel_modules": (r"\w[\w-]*", "the name of one kernel module, such as iscsi_tcp"),
    PACKAGES: (r"\w[\w.+-]*(?<!-)", "the name of one package without a version, such as open-iscsi"),
    SERVICES: (r"\w[\w.@:-]*", "the name of one systemd unit, such as iscsid"),
}
_FIREWALLS = ("firewalld", "ufw", "nftables", "iptables", "ip6tables", "netfilter-persistent")
_SYSCTLS_FOR_PODS = {
    "net.ipv4.ip_forward": 1,
    "net.ipv4.conf.all.forwarding": 1,
    "net.ipv4.conf.default.forwarding": 1,
    "net.bridge.bridge-nf-call-iptables": 1,
}
_SYSCTLS_FOR_IPV6_PODS = {
    "net.ipv6.conf.all.forwarding": 1,
    "net.ipv6.conf.default.forwarding": 1,
    "net.ipv6.conf.all.disable_ipv6": 0,
    "net.ipv6.conf.default.disable_ipv6": 0,
    "net.bridge.bridge-nf-call-ip6tables": 1,
}
# From setupKernelTunables in the kubelet's container manager.
_SYSCTLS_OF_KUBELET = {
    "vm.overcommit_memory": 1,
    "vm.panic_on_oom": 0,
    "kernel.panic": 10,
    "kernel.panic_on_oops": 1,
    "kernel.keys.root_maxkeys": 1000000,
    "kernel.keys.root_maxbytes": 25000000,
}


def check(host: str, values: Mapping[str, Any]) -> Iterator[Problem]:
    """Check the additions of a host. ``values`` are its ``cluster_`` variables that have the right type."""
    yield from _check_sysctls(host, values.get(SYSCTLS) or {}, has_ipv6=":" in (values.get("cluster_pod_subnet") or ""))
    for variable, (pattern, expected) in _NAMES.items():
        for name in values.get(variable) or ():
            if not isinstance(name, str) or not re.fullmatch(pattern, name, re.ASCII):
                action = "Write each name as an item of the list."
                yield Problem(host, variable, show(name), expected, action, "InvalidVariable")
            elif variable == PACKAGES and name in ("kubeadm", "kubelet", "kubectl"):
                action = "Remove it. The run installs it with the version of the cluster."
                yield Problem(host, variable, name, "no program of Kubernetes", action, "InvalidVariable")
            elif variable == SERVICES and name.removesuffix(".service") in _FIREWALLS:
                action = "It could cut off all these hosts at once. Start it yourself, with the cluster's ports open."
                yield Problem(host, variable, name, "no firewall", action, "InvalidVariable")


def _check_sysctls(host: str, sysctls: Mapping[str, Any], *, has_ipv6: bool) -> Iterator[Problem]:
    form = value_formats.SYSCTLS
    by_path = {}
    for name, value in sysctls.items():
        if form.accepts({name: value}):
            by_path[sysctl_path(str(name))] = value
        else:
            valid = "the name of a kernel parameter, with a whole number or one line of text"
            yield Problem(host, SYSCTLS, f"{show(name)}: {show(value)}", valid, form.action, "InvalidVariable")
    for needed, reason in (
        (_SYSCTLS_FOR_PODS, "Pods would lose their network."),
        (_SYSCTLS_FOR_IPV6_PODS if has_ipv6 else {}, "Pods would lose their IPv6 network."),
        (_SYSCTLS_OF_KUBELET, "The kubelet sets it at each start, or does not start with protectKernelDefaults."),
    ):
        for name, expected in needed.items():
            value = by_path.get(sysctl_path(name), expected)
            if not same_value(value, expected):
                action = f"Remove this entry. {reason}"
                yield Problem(host, f"{SYSCTLS}[{name}]", show(value), str(expected), action, "InvalidVariable")


def without_forwarding(replaced: Mapping[str, Any]) -> Iterator[Problem]:
    """Warn of the hosts whose ``preflight_sysctls`` drops the default that pods need most."""
    name = "net.ipv4.ip_forward"
    hosts = sorted(host for host, sysctls in replaced.items() if isinstance(sysctls, Mapping) and name not in sysctls)
    if hosts:
        action = f"This variable replaces all defaults. To add to them, rename it to {SYSCTLS}."
        yield Problem(some(hosts), "preflight_sysctls", f"no {name}", f"{name}: 1", action, "DoubtfulValue")


def unmergeable(variable: str, by_host: Mapping[str, Any]) -> Iterator[Problem]:
    """Refuse text such as ``a=1``. Ansible accepts it for a mapping, but cannot add to it."""
    for host, value in by_host.items():
        if isinstance(value, str):
            action = f"Write it as name: value, so that {ADDS_TO[variable]} can add to it."
            yield Problem(host, variable, f"the text {show(value)}", "a mapping", action, "InvalidVariable")
