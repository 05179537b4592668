# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the hardware, system and network of a host. ``machine_checks`` decides whether it can become a node."""

from __future__ import annotations

import contextlib
import glob
import importlib.util
import ipaddress
import json
import os
import platform
import re
import shutil
import socket
import subprocess
import sys
from collections.abc import Iterable
from typing import Any

from .._common import constants
from .._common.files import WRITTEN, read_text
from .._firewall import ufw
from .._runtime import old_mirrors, runtime_releases
from .._runtime.container_runtimes import RUNTIMES
from .._system import commands, logind, platforms, settings, systemd

# State of a listening socket in /proc/net/tcp (proc(5), include/net/tcp_states.h).
_LISTEN = "0A"
# Source: the x86-64 psABI. Linux calls SSE3 pni.
_X86_64_V2 = frozenset(("cx16", "lahf_lm", "pni", "popcnt", "sse4_1", "sse4_2", "ssse3"))

# Services that matter if they run: firewalls, time synchronization and systemd's resolver.
FIREWALLS = ("firewalld", "ufw")
TIME_SERVICES = ("chrony", "chronyd", "systemd-timesyncd", "ntp", "ntpd", "ntpsec", "openntpd")
RESOLVER = "systemd-resolved"
# Default folders for images, containers, the data of etcd, and logs.
DATA_FOLDERS = (constants.KUBELET, "/var/lib/containerd", constants.ETCD_DATA_DIR, "/var/log")
_PATH = runtime_releases.PATH
# In cloud-init's templates of /etc/hosts.
_CLOUD_INIT_HOSTS = "Your system has configured 'manage_etc_hosts' as True"
# Files that runs replace on load balancers, and a part without which the service does nothing, as in Debian's file.
_REPLACED = {
    "haproxy": (constants.HAPROXY, re.compile(r"^(frontend|listen|backend)\s", re.MULTILINE)),
    "keepalived": (constants.KEEPALIVED, re.compile("")),
}
# Folders that must be empty for kubeadm.
EMPTY_FOLDERS = (constants.ETCD_DATA_DIR, constants.MANIFESTS)


def collect(*, name_owners: bool = False, data_folders: Iterable[str] = ()) -> dict[str, Any]:
    """Read everything about this machine.

    Args:
        name_owners: find the processes that listen on ports. This reads all open files, so use it on new hosts only.
        data_folders: also read the free space of these folders.

    Returns:
        - ``hostname``, ``os`` (ID and version), ``kernel`` (release), ``cpus``, ``memory_mb``.
        - ``architecture``, ``kernel_packages``: see ``platforms``.
        - ``container``: it is a container.
        - ``machine_id``, ``product_uuid``, ``mac`` (of the interface with the default route): each None if missing.
        - ``cgroups``: see ``cgroups``.
        - ``addresses``: see ``addresses``.
        - ``lacking_cpu_flags``: see there.
        - ``default_route``: it has one.
        - ``listening``: TCP ports in use, and ``owners``: their processes, by port.
        - ``services``: running ones of ``FIREWALLS``, ``TIME_SERVICES``, ``RESOLVER`` and logind.
        - ``name_servers``: in resolv.conf.
        - ``disks``: ``free_mb`` and ``size_mb`` by folder. A missing folder has those of its parent.
        - ``occupied``: by folder, the files in ``EMPTY_FOLDERS``.
        - ``cni``: names of the CNI configuration files.
        - ``runtimes``: installed programs of container runtimes.
        - ``runtime_releases``: see ``runtime_releases.running``.
        - ``containerd_archives``: see ``runtime_releases.has_archives``.
        - ``old_mirrors``: see ``old_mirrors.observe``.
        - ``other_python``: see ``_other_python``.
        - ``selinux_enforces``: SELinux is enforcing, now or after a reboot.
        - ``hosts_of_cloud_init``: cloud-init writes /etc/hosts at each boot.
        - ``unmanaged``: those of HAProxy and keepalived that run with a file that this collection did not write.
        - ``swap``: devices and files in use as swap.
    """
    sockets = [read_text(path) or "" for path in glob.glob("/proc/net/tcp*")]
    routes, routes6 = read_text("/proc/net/route") or "", read_text("/proc/net/ipv6_route") or ""
    return {
        "hostname": platform.node(),
        "os": system(),
        "kernel": platform.release(),
        "kernel_packages": platforms.kernel_packages(),
        "architecture": platforms.architecture(),
        "container": os.path.exists("/run/systemd/container"),
        "cpus": os.cpu_count() or 0,
        "lacking_cpu_flags": lacking_cpu_flags(read_text("/proc/cpuinfo") or ""),
        "memory_mb": memory_mb(read_text("/proc/meminfo") or ""),
        "machine_id": _machine_id(),
        "product_uuid": _product_uuid(),
        "mac": _mac(default_interface(routes)),
        "cgroups": cgroups(read_text("/sys/fs/cgroup/cgroup.controllers"), read_text("/proc/cgroups") or ""),
        "addresses": addresses(read_text("/proc/net/fib_trie") or "", read_text("/proc/net/if_inet6") or ""),
        "default_route": default_interface(routes) is not None or has_default_route6(routes6),
        "listening": sorted({port for text in sockets for port in listening(text)}),
        "owners": _owners(sockets) if name_owners else {},
        "services": _running(),
        "name_servers": name_servers(read_text("/etc/resolv.conf") or ""),
        "disks": {folder: _disk(folder) for folder in dict.fromkeys((*DATA_FOLDERS, *data_folders))},
        "occupied": {folder: names for folder in EMPTY_FOLDERS if (names := _names(folder))},
        "cni": _cni_configurations(),
        "runtimes": [one.command for one in RUNTIMES.values() if shutil.which(one.command, path=_PATH)],
        "runtime_releases": runtime_releases.running(),
        "containerd_archives": runtime_releases.has_archives(),
        "old_mirrors": old_mirrors.observe(),
        "other_python": _other_python(),
        "selinux_enforces": _selinux_enforces(),
        "hosts_of_cloud_init": _CLOUD_INIT_HOSTS in (read_text("/etc/hosts") or ""),
        "unmanaged": [name for name in _REPLACED if is_unmanaged(name) and systemd.runs(name)],
        "swap": settings.active_swaps(read_text("/proc/swaps") or ""),
    }


def lacking_cpu_flags(cpuinfo: str) -> list[str]:
    """Return the flags of x86-64-v2 that the processor lacks. Only x86 processors have the line ``flags``."""
    flags = re.search(r"(?m)^flags\s*:(.*)", cpuinfo)
    return sorted(_X86_64_V2 - {*flags[1].split()}) if flags else []


def _other_python() -> str:
    """Return Ansible's Python if it lacks cryptography, and the distribution's package would not serve it."""
    is_of_distribution = sys.prefix == sys.base_prefix and os.path.realpath(sys.executable) == os.path.realpath(
        constants.SYSTEM_PYTHON
    )
    return "" if is_of_distribution or importlib.util.find_spec("cryptography") else sys.executable


def _selinux_enforces() -> bool:
    config = read_text("/etc/selinux/config") or ""
    return (read_text("/sys/fs/selinux/enforce") or "").strip() == "1" or settings.permissive_selinux(config) != config


def system() -> str:
    """The distribution and its version, such as ``debian 12``."""
    release = dict(line.split("=", 1) for line in (read_text("/etc/os-release") or "").splitlines() if "=" in line)
    return " ".join(release.get(key, "").strip("\"'") for key in ("ID", "VERSION_ID")).strip()


def is_unmanaged(service: str) -> bool:
    """Whether this service of a load balancer has a configuration that another program or a person wrote."""
    path, needed = _REPLACED[service]
    text = read_text(path)
    return text is not None and not text.startswith(WRITTEN) and needed.search(text) is not None


def memory_mb(meminfo: str) -> int:
    """Total memory in MB of 1,000,000 bytes, as kubeadm counts it, from /proc/meminfo (proc(5))."""
    for line in meminfo.splitlines():
        if line.startswith("MemTotal:"):
            return int(line.split()[1]) * 1024 // 1_000_000
    return 0


def default_interface(routes: str) -> str | None:
    """The interface of the default route, from /proc/net/route: columns with hexadecimal addresses."""
    rows = [line.split() for line in routes.splitlines()[1:]]
    return next((row[0] for row in rows if len(row) > 7 and row[1] == row[7] == "00000000"), None)


def has_default_route6(routes: str) -> bool:
    """Whether there is a default route for IPv6, from /proc/net/ipv6_route: columns without a header.

    Without one, the kernel lists an unreachable route on the loopback interface.
    """
    rows = [line.split() for line in routes.splitlines()]
    return any(len(row) > 9 and row[0] == "0" * 32 and row[1] == "00" and row[9] != "lo" for row in rows)


def cgroups(unified: str | None, hierarchies: str) -> dict[str, Any]:
    """``version`` and ``controllers`` of control groups.

    Args:
        unified: the content of /sys/fs/cgroup/cgroup.controllers, which exists only with version 2 (cgroups(7)).
        hierarchies: the content of /proc/cgroups: name, hierarchy, number of groups, and whether it is enabled.
    """
    if unified is not None:
        return {"version": 2, "controllers": sorted(unified.split())}
    rows = [line.split() for line in hierarchies.splitlines() if not line.startswith("#")]
    return {"version": 1, "controllers": sorted(row[0] for row in rows if len(row) == 4 and row[3] == "1")}


def addresses(fib_trie: str, if_inet6: str) -> list[str]:
    """The host's addresses, without loopback and link-local ones.

    Args:
        fib_trie: the content of /proc/net/fib_trie. The leaves of type LOCAL are the host's IPv4 addresses.
        if_inet6: the content of /proc/net/if_inet6: hexadecimal address, then other columns.
    """
    found = {ipaddress.ip_address(text) for text in re.findall(r"\|-- (\S+)\n\s+/32 host LOCAL", fib_trie)}
    found |= {
        ipaddress.ip_address(socket.inet_ntop(socket.AF_INET6, bytes.fromhex(line.split()[0])))
        for line in if_inet6.splitlines()
        if line.strip()
    }
    ordered = sorted(found, key=lambda address: (address.version, int(address)))
    return [str(address) for address in ordered if not (address.is_loopback or address.is_link_local)]


def listening(sockets: str) -> list[int]:
    """TCP ports in use, from /proc/net/tcp or tcp6 (proc(5))."""
    return [port for port, _inode in _listeners(sockets)]


def _listeners(sockets: str) -> list[tuple[int, str]]:
    """TCP ports in use, each with the inode of its socket."""
    rows = [line.split() for line in sockets.splitlines()[1:]]
    return [(int(row[1].rpartition(":")[2], 16), row[9]) for row in rows if len(row) > 9 and row[3] == _LISTEN]


def name_servers(resolv_conf: str) -> list[str]:
    """The servers in resolv.conf(5)."""
    rows = [line.split() for line in resolv_conf.splitlines()]
    return [row[1] for row in rows if len(row) > 1 and row[0] == "nameserver"]


def running_units(shown: str) -> list[str]:
    """Names of active services, from the output of ``systemctl show --property=Id,ActiveState``."""
    names = {unit.get("Id", "") for unit in systemd.properties(shown) if unit.get("ActiveState") == "active"}
    return sorted(name[: -len(".service")] for name in names if name.endswith(".service"))


def _running() -> list[str]:
    units = [f"{name}.service" for name in ("firewalld", *TIME_SERVICES, RESOLVER, logind.SERVICE)]
    try:
        command = ["systemctl", "show", "--property=Id,ActiveState", *units]
        # pylint: disable-next=ansible-bad-function  # run_command has no timeout
        done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=10)
    except (OSError, subprocess.SubprocessError):  # no systemd, or one that does not answer
        return []
    return [*running_units(done.stdout), *(["ufw"] if ufw.is_enabled() else [])]


def _owners(sockets: Iterable[str]) -> dict[str, str]:
    """Name and ID of the process that uses a port, by port as text."""
    ports = {f"socket:[{inode}]": str(port) for text in sockets for port, inode in _listeners(text)}
    found: dict[str, str] = {}
    for path in glob.iglob("/proc/[0-9]*/fd/*"):
        with contextlib.suppress(OSError):  # the process ended, or closed the file
            port = ports.get(os.readlink(path))
            if port and port not in found:
                pid = path.split("/")[2]
                found[port] = f"{(read_text(f'/proc/{pid}/comm') or '').strip()}, process {pid}"
    return found


def _disk(folder: str) -> dict[str, int]:
    while not os.path.isdir(folder):
        folder = os.path.dirname(folder)
    status = os.statvfs(folder)
    megabyte = 1_000_000
    return {
        "free_mb": status.f_bavail * status.f_frsize // megabyte,
        "size_mb": status.f_blocks * status.f_frsize // megabyte,
    }


def _names(folder: str) -> list[str]:
    try:
        return sorted(os.listdir(folder))
    except OSError:
        return []


def _machine_id() -> str | None:
    """The machine ID; None if it is not set yet (machine-id(5))."""
    text = (read_text("/etc/machine-id") or "").strip()
    return None if text in ("", "uninitialized") else text


def networks(addresses: str, routes: str) -> list[dict[str, str]]:
    """The networks of a host's addresses and routes, without default routes, loopback, link-local and multicast.

    Args:
        addresses: the output of ``ip -json address``.
        routes: the output of ``ip -json route show table all``.

    Returns:
        For each: ``network``, ``device`` (may be empty), ``kind`` (address or route), and the routing ``protocol`` as
        in ip-route(8) (empty for addresses).
    """
    found = [
        (f"{entry['local']}/{entry['prefixlen']}", link["ifname"], "address", "")
        for link in json.loads(addresses)
        for entry in link.get("addr_info", ())
        if "local" in entry
    ]
    found += [
        (route["dst"], route.get("dev", ""), "route", str(route.get("protocol", "")))
        for route in json.loads(routes)
        # The kernel adds its routes for the addresses above.
        if route["dst"] != "default"
        and route.get("protocol") != "kernel"
        and route.get("type", "unicast") not in ("local", "broadcast", "multicast", "anycast")
    ]
    listed = ((ipaddress.ip_network(text, strict=False), *rest) for text, *rest in found)
    return [
        {"network": str(network), "device": device, "kind": kind, "protocol": protocol}
        for network, device, kind, protocol in listed
        if not (network.is_loopback or network.is_link_local or network.is_multicast)
    ]


def bridge_subnets(links: list[dict[str, Any]]) -> list[str]:
    """Return the pod ranges that pod networks have given their interfaces, from the result of ``ip -json address``."""
    bridges = [link for link in links if link.get("ifname") in ("cni0", "kube-bridge", "flannel.1")]
    return [found["network"] for found in networks(json.dumps(bridges), "[]")]


def pod_mtu(links: list[dict[str, Any]]) -> int:
    """Return the smallest MTU of the interfaces of bridge, Flannel and Calico; 0 if the host has none of them."""
    names = ("cni0", "flannel.", "cali", "vxlan.calico", "tunl0")
    in_use = (link for link in links if link.get("ifname", "").startswith(names) and "UP" in link["flags"])
    return min((link["mtu"] for link in in_use), default=0)


def host_networks() -> list[dict[str, str]] | None:
    """See ``networks``; None if the program ip is missing or fails."""
    try:
        return networks(
            commands.output("ip", "-json", "address"),
            commands.output("ip", "-json", "route", "show", "table", "all"),
        )
    except (OSError, subprocess.SubprocessError, ValueError, KeyError):
        return None


def _cni_configurations() -> list[str]:
    """CNI configuration files, by the extensions that libcni reads."""
    try:
        names = os.listdir(constants.CNI_CONFIGURATIONS)
    except OSError:
        return []
    return sorted(name for name in names if name.endswith((".conf", ".conflist", ".json")))


def _product_uuid() -> str | None:
    try:
        return (read_text("/sys/class/dmi/id/product_uuid") or "").strip().lower() or None
    except OSError:
        return None


def _mac(interface: str | None) -> str | None:
    return (read_text(f"/sys/class/net/{interface}/address") or "").strip() or None if interface else None
