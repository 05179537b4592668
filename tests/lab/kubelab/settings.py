# SPDX-License-Identifier: GPL-3.0-or-later
"""The names, addresses, versions and paths of the lab."""

from __future__ import annotations

import difflib
import os
from dataclasses import dataclass
from ipaddress import ip_address
from pathlib import Path

from .errors import UsageError

SUITE = "bookworm"
"""The Debian release of most hosts, and of all builds."""

CNI_VERSION = "1.1.1"
"""The version of the CNI plugins in Debian 12."""

ETCD_VERSION = "3.4"
"""The version of etcd in Debian 12."""

HELM_VERSION = "4.2.0"

BRIDGE = "kubelab0"
SUBNET = "10.210.0.0/24"
PREFIX_LENGTH = 24
CONTROLLER = "controller"
"""The name of this machine on the command line."""
CONTROLLER_ADDRESS = "10.210.0.1"
PREFIX6 = "fd00:210::"
"""Of the network of `lab imitate ipv6`, which is a /64."""
CONTROLLER_ADDRESS6 = f"{PREFIX6}1"
MIRROR_PORT = 8080
REGISTRY_PORT = 5000

VIRTUAL_MACHINE = "vm1"
"""The only host with its own kernel."""

NAT_HOSTS = ("cp2", "w2")
"""Hosts with a second network card, as with VirtualBox."""

GO_ENVIRONMENT = ("GOMAXPROCS=1", "GOGC=200")
"""For Go programs on the hosts. About 40 of them share the processors of this machine."""

PACKAGE = Path(__file__).resolve().parent
LAB_SOURCES = PACKAGE.parent
CLONE = LAB_SOURCES.parent.parent
STATE = (CLONE / ".lab").resolve()  # with a link, a second work tree uses the same lab
ACTIVE_RECORD = Path("/run/kubeadm-ha-lab.json")
"""Records the clone of the active lab, and the changed settings of this machine."""


@dataclass(frozen=True)
class Host:
    """One machine of the lab."""

    name: str
    address: str
    suite: str = SUITE
    behind_nat: bool = False
    """Whether it has two network cards, as with VirtualBox. See cards.py."""

    @property
    def runs_containers(self) -> bool:
        """Whether the host can be a node, and has container images."""
        return not self.name.startswith("lb")

    @property
    def address6(self) -> str:
        """Its address after `lab imitate ipv6`."""
        return PREFIX6 + self.address.rpartition(".")[2]

    @property
    def port(self) -> str:
        """The host's interface on the bridge, with the name that systemd-nspawn gives it."""
        return f"vb-{self.name}"

    @property
    def uplink(self) -> str:
        """The interface of the host's NAT router on the bridge."""
        return f"vn-{self.name}"

    @property
    def uplink_address(self) -> str:
        """The address of the host's NAT router on the bridge."""
        return str(ip_address(self.address) + 100)

    @property
    def cables(self) -> tuple[str, ...]:
        """All interfaces of the host on the bridge."""
        return (self.port, self.uplink) if self.behind_nat else (self.port,)


def _host_table() -> dict[str, Host]:
    first_octets = {"lb": (11, 2), "cp": (21, 3), "w": (31, 9), "etcd": (41, 5)}
    network = CONTROLLER_ADDRESS.rsplit(".", 1)[0]
    hosts = {
        name: Host(name, f"{network}.{octet + index}", behind_nat=name in NAT_HOSTS)
        for role, (octet, count) in first_octets.items()
        for index in range(count)
        for name in [f"{role}{index + 1}"]
    }
    # Other operating systems, with other versions of containerd.
    others = {"trixie1": ("51", "trixie"), "forky1": ("52", "forky")}
    return hosts | {name: Host(name, f"{network}.{octet}", suite) for name, (octet, suite) in others.items()}


HOSTS = _host_table()

TOPOLOGIES = {
    "stacked": ("lb1", "lb2", "cp1", "cp2", "cp3", "w1", "w2"),
    "external_etcd": ("lb1", "lb2", "etcd1", "etcd2", "etcd3", "cp1", "cp2", "cp3", "w1", "w2"),
    "single": ("cp1", "w1"),
}


def host(name: str) -> Host:
    """The host with this name. For an unknown name, the error suggests a similar one."""
    if name in HOSTS:
        return HOSTS[name]
    near = difflib.get_close_matches(name, HOSTS, n=1, cutoff=0.3)
    raise UsageError(
        f"host {name}",
        found="the lab has no host of that name",
        expected="one of " + " ".join(HOSTS),
        do=f"did you mean {near[0]}?" if near else "",
    )


def cache_directory() -> Path:
    """The folder of the cache. It is outside of the clone, so that all clones can share it."""
    return Path(os.environ.get("LAB_CACHE") or "/var/cache/kubeadm-ha-lab").absolute()
