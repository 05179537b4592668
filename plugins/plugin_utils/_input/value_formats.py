# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Forms of values that go into units and configuration files as they are, and what roles call users' variables."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.names import is_dns_name, is_node_name
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import TYPES, Type, is_address, like

# systemd splits a command at spaces, removes quotes and backslashes, and replaces what follows % and $.
_WORD = r"""[^\s'"\\%$]"""
_HAPROXY_TIME = re.compile(r"([0-9]{1,16})(us|ms|s|m|h|d|)")
_MILLISECONDS = {"us": 0.001, "ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000, "d": 86_400_000, "": 1}

PROGRAMS = Type(
    "an absolute path without spaces, quotes, backslashes, % and $, such as /opt/bin",
    like(re.compile(f"/{_WORD}*")),
    action="Choose such a path. systemd starts the kubelet from it.",
)
SOCKET = Type(
    f"{TYPES['socket'].expected}, and without spaces, quotes and any of \\ % $ ? #",
    like(re.compile(rf"(unix://)?/((?![?#]){_WORD})*(?<!:)")),
)
INTERFACE = Type("the name of one network interface, such as eth1", like(re.compile(r"\w[\w.:@+-]*", re.ASCII)))
SERVER_NAME = Type(
    "a name of letters, digits and . _ - :, because HAProxy names its servers with it",
    like(re.compile(r"[\w.:-]+", re.ASCII)),
    action="Rename the host in the inventory. ansible_host can have its address.",
)


def is_bind_address(value: str) -> bool:
    """Return whether the value is ``*``, or an IP address with or without brackets."""
    return value == "*" or is_address(re.sub(r"^\[(.*)]$", r"\1", value))


def _is_haproxy_time(value: Any) -> bool:
    match = _HAPROXY_TIME.fullmatch(str(value))
    if not match:
        return False
    milliseconds = int(match[1]) * _MILLISECONDS[match[2]]
    # Without a unit, HAProxy reads milliseconds. Nobody means seconds with five or more whole minutes of them.
    is_clear = bool(match[2]) or milliseconds == 0 or (milliseconds >= 300_000 and milliseconds % 60_000 == 0)
    return is_clear and milliseconds < 2**31 - 1


def _number(minimum: int, maximum: int) -> Type:
    return Type(
        f"a whole number from {minimum} to {maximum}",
        lambda value: re.fullmatch(r"[0-9]{1,10}", str(value)) is not None and minimum <= int(value) <= maximum,
    )


def _is_interval(value: Any) -> bool:
    return re.fullmatch(r"[0-9]+(\.[0-9]+)?", str(value)) is not None and 0.01 <= float(value) <= 40.95


def _mapping(name_pattern: str, accepts: Callable[[Any], object]) -> Callable[[Any], bool]:
    """Return a test for mappings with such names and values. Text is left to the modules, which convert it."""
    return lambda mapping: (
        not isinstance(mapping, Mapping)
        or all(re.fullmatch(name_pattern, str(name), re.ASCII) and accepts(value) for name, value in mapping.items())
    )


def _is_line(value: Any) -> bool:
    return isinstance(value, (str, int)) and not isinstance(value, bool) and re.search(r"[\0\r\n]", str(value)) is None


def _is_host(value: Any) -> bool:
    return is_address(value) or (isinstance(value, str) and is_dns_name(value.lower()))


_PORT = _number(1, 65535)
_IMAGE = Type("an image such as registry.example.com/name:1.0", like(re.compile(r"[\w\[][\w.:/@\[\]-]*", re.ASCII)))
_NODE_NAME = Type("lower case letters, digits, hyphens and dots", lambda value: is_node_name(str(value)))
_LIST = Type("a list", lambda value: isinstance(value, (list, tuple)), action="Write a list, even for one item.")
# The filter "bool" reads y and t as false.
_BOOLEAN = Type("true or false", lambda value: str(value).lower() not in ("y", "t"))

OF_ROLES: dict[str, Type] = {
    "cni_node_name": _NODE_NAME,
    "container_runtime_environment": Type(
        "names of environment variables, each with one line of text",
        _mapping(r"[A-Za-z_]\w*", lambda value: isinstance(value, str) and _is_line(value)),
    ),
    "container_runtime_install_packages": _BOOLEAN,
    "container_runtime_sandbox_image": _IMAGE,
    "etcd_kubelet_path": Type(PROGRAMS.expected, like(re.compile(f"kubelet|/{_WORD}+")), action=PROGRAMS.action),
    "etcd_node_name": _NODE_NAME,
    "load_balancer_backend_port": _PORT,
    "load_balancer_backends": Type("names without spaces, each with an address", _mapping(r"[\w.:-]+", _is_host)),
    "load_balancer_bind_address": Type(
        "an address without a port, or *", lambda value: is_bind_address(str(value)) or _is_host(value)
    ),
    "load_balancer_idle_timeout": Type(
        "a whole number and one unit, such as 1h or 90m, at most 24d",
        _is_haproxy_time,
        action="Write it with the unit s, m, h or d. Without a unit, HAProxy reads milliseconds.",
    ),
    "load_balancer_max_connections": _number(0, 2**31 - 1),
    "load_balancer_monitor_port": _number(0, 65535),
    "load_balancer_port": _PORT,
    "load_balancer_probe": TYPES["endpoint"],
    "load_balancer_transparent": _BOOLEAN,
    "preflight_hosts": Type("names without spaces, each with an IP address", _mapping(r"[\w.-]+", is_address)),
    "preflight_hosts_entries": _BOOLEAN,
    "preflight_kernel_modules": Type(
        "names of kernel modules, each with a path or a file system", _mapping(r"\w[\w-]*", lambda _value: True)
    ),
    "preflight_more_packages": _LIST,
    "preflight_packages": _LIST,
    "preflight_sysctls": Type(
        "names of kernel parameters, each with a whole number or one line of text",
        _mapping(r"\w[\w./:@+-]*", _is_line),
        action="Correct it. Write 1 and 0 instead of true and false.",
    ),
    "upgrade_etcd_image": _IMAGE,
    "virtual_ip_advert_seconds": Type("seconds from 0.01 to 40.95", _is_interval),
    "virtual_ip_image": _IMAGE,
    "virtual_ip_monitor_port": _PORT,
    "virtual_ip_port": _PORT,
}
"""Variables of roles that do not accept every value of their type."""

_JOINS = ("control_plane_join", "worker_join")
_NODES = ("control_plane_init", *_JOINS)
_ROLE_NAMES = {
    "cluster_bin_dir": ("kubernetes_packages_bin_dir",),
    "cluster_checksums": ("kubernetes_packages_checksums",),
    "cluster_cni_bin_dir": ("container_runtime_cni_bin_dir", "kubernetes_packages_cni_bin_dir"),
    "cluster_cni_plugins_url": ("kubernetes_packages_cni_plugins_url",),
    "cluster_cni_plugins_version": ("kubernetes_packages_cni_plugins_version",),
    "cluster_configuration": ("control_plane_init_cluster", "etcd_cluster"),
    "cluster_container_runtime": ("etcd_container_runtime",),
    "cluster_containerd_cri_settings": ("container_runtime_cri_settings",),
    "cluster_containerd_settings": ("container_runtime_settings",),
    "cluster_control_plane_endpoint": tuple(f"{role}_endpoint" for role in ("cni", "cluster_verify", *_JOINS)),
    "cluster_cri_socket": tuple(f"{role}_cri_socket" for role in ("container_runtime", "etcd", *_NODES)),
    "cluster_crictl_url": ("kubernetes_packages_crictl_url",),
    "cluster_crictl_version": ("kubernetes_packages_crictl_version",),
    "cluster_crio_key": ("container_runtime_repository_key",),
    "cluster_crio_repository": ("container_runtime_repository",),
    "cluster_etcd_client_port": ("etcd_client_port",),
    "cluster_etcd_data_dir": ("etcd_data_dir",),
    "cluster_etcd_election_milliseconds": ("etcd_election_milliseconds",),
    "cluster_etcd_extra_args": ("etcd_extra_args",),
    "cluster_etcd_heartbeat_milliseconds": ("etcd_heartbeat_milliseconds",),
    "cluster_etcd_local": ("etcd_local",),
    "cluster_etcd_peer_port": ("etcd_peer_port",),
    "cluster_init_configuration": ("control_plane_init_node",),
    "cluster_join_configuration": tuple(f"{role}_node" for role in _JOINS),
    "cluster_kube_proxy_configuration": ("control_plane_init_kube_proxy",),
    "cluster_kubeadm_ignore_preflight_errors": tuple(f"{role}_ignore_preflight_errors" for role in _NODES),
    "cluster_kubeadm_skip_phases": ("control_plane_init_skip_phases",),
    "cluster_kubelet_configuration": ("control_plane_init_kubelet", "etcd_kubelet"),
    "cluster_network_manifests": ("cni_manifests",),
    "cluster_package_key": ("kubernetes_packages_key",),
    "cluster_package_repository": ("kubernetes_packages_repository",),
    "cluster_patches": tuple(f"{role}_patches" for role in _NODES),
    "cluster_pod_subnet": ("cni_pod_subnet",),
    "cluster_registry_credentials": ("container_runtime_registry_credentials",),
    "cluster_registry_mirrors": ("container_runtime_registry_mirrors",),
    "cluster_release_url": ("kubernetes_packages_release_url", "upgrade_release_url"),
    "cluster_users": ("cluster_verify_users",),
    "cluster_virtual_ip_password": ("virtual_ip_password",),
}
STANDS_FOR = {name: variable for variable, names in _ROLE_NAMES.items() for name in names}
"""Variables of roles that have the rules of a ``cluster_`` variable."""
