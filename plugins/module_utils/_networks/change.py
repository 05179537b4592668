# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A change of the pod network, from the moment that it begins until only one network is left.

Both networks run on all nodes meanwhile, each with its own part of the pod subnet. So the routing table of each node
reaches all pods, and the address of a pod shows its network.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Mapping
from dataclasses import asdict, dataclass, field
from typing import Any

from .._common.https_json import Document
from .._kubernetes import records
from .._kubernetes.client import KubeApi

RECORD = "kubeadm-ha-network-change"
CILIUM_VALUES = "kubeadm-ha-cilium-values"
"""The record of the values that Cilium keeps after it has replaced another network."""
CODE = "NetworkChange"
LABEL = "kubeadm.ha/network-change"
"""The label of the objects that exist only during the change."""
FORMER, NEXT = SIDES = ("former", "next")


@dataclass(frozen=True)
class Side:
    """One of the two networks.

    Attributes:
        name: its value of ``cluster_network``.
        mode: how Calico sends packets between nodes.
        objects: the names of the objects in its manifests.
        release: the namespace and the name of its release of Helm. For bridge and Flannel, that of kube-router.
        ports: what its nodes send to each other.
    """

    name: str
    mode: str = ""
    objects: list[str] = field(default_factory=list)
    release: str = ""
    ports: list[str] = field(default_factory=list)

    @property
    def title(self) -> str:
        name = self.name if self.name == "bridge" else self.name.capitalize()
        return f"{name} with {self.mode}" if self.mode else name


@dataclass(frozen=True)
class NetworkChange:
    """The record, from which a later run goes on or goes back.

    Attributes:
        former_subnet: the pod subnet before the change.
        subnet: that after the change. It is the same, or a larger one around it.
        ranges: the parts of it that the next network uses. The former one uses the rest of its own subnet.
        pool: for a change of Calico's mode, the name and the spec of its IPPool before the change.
        cilium_values: see ``CILIUM_VALUES``.
        confirmed: the consequences for policies that the user has accepted.
        leaving: the side that is being removed. From then on, there is no way back to it.
    """

    former: Side
    next: Side
    former_subnet: str
    subnet: str
    ranges: list[str]
    pool: Document = field(default_factory=dict)
    cilium_values: Document = field(default_factory=dict)
    confirmed: list[str] = field(default_factory=list)
    leaving: str = ""

    @classmethod
    def of(cls, record: Mapping[str, Any]) -> NetworkChange:
        return cls(**{**record, FORMER: Side(**record[FORMER]), NEXT: Side(**record[NEXT])})

    @property
    def changes_mode(self) -> bool:
        """Whether both sides are one installation of Calico, with an IPPool for each mode."""
        return self.former.name == self.next.name

    def side(self, side: str) -> Side:
        return self.former if side == FORMER else self.next

    def subnet_of(self, side: str) -> str:
        return self.former_subnet if side == FORMER else self.subnet

    def ranges_of(self, side: str) -> list[str]:
        return self.ranges if side == NEXT else without(self.former_subnet, self.ranges)

    def side_of(self, address: str) -> str:
        """Return the network that has given this address to a pod."""
        is_next = any(ipaddress.ip_address(address) in ipaddress.ip_network(part) for part in self.ranges)
        return NEXT if is_next else FORMER


def other(side: str) -> str:
    return NEXT if side == FORMER else FORMER


def without(subnet: str, parts: Iterable[str]) -> list[str]:
    """Return the fewest networks that have all other addresses of the subnet."""
    whole = ipaddress.IPv4Network(subnet)
    rest: list[ipaddress.IPv4Network] = []
    first = int(whole[0])
    for part in sorted(filter(whole.overlaps, map(ipaddress.IPv4Network, parts))):
        rest += _between(first, int(part[0]) - 1)
        first = max(first, int(part[-1]) + 1)
    return [str(network) for network in (*rest, *_between(first, int(whole[-1])))]


def _between(first: int, last: int) -> list[ipaddress.IPv4Network]:
    if first > last:
        return []
    return list(ipaddress.summarize_address_range(ipaddress.IPv4Address(first), ipaddress.IPv4Address(last)))


def write(api: KubeApi, change: NetworkChange) -> None:
    records.write(api, RECORD, asdict(change))


def temporary(api_version: str, kind: str, name: str, spec: Document, namespace: str = "") -> Document:
    """Return an object that the end of the change deletes."""
    metadata = {"name": name, "labels": {LABEL: "true"}, **({"namespace": namespace} if namespace else {})}
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, "spec": spec}
