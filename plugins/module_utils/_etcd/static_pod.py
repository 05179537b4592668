# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The configuration with which kubeadm writes the static pod of an etcd host. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from .._common.constants import ETCD_DATA_DIR
from .._common.https_json import url
from .._common.problems import Problem
from .._kubeadm import config as kubeadm_config
from .._kubeadm.values import arguments

# Such as registry.k8s.io/etcd:3.5.24-0 and quay.io/coreos/etcd:v3.5.26, also with a digest.
_TAG = re.compile(r":v?(\d+\.\d+\.\d+)[\w.-]*(?:@\S+)?$", re.ASCII)

# Flags that etcd reads at its first start only. Their values stay in the manifest.
_FIRST_START = ("initial-cluster", "initial-cluster-state")


@dataclass(frozen=True)
class Place:
    """Address and data directory of a member.

    Attributes:
        name: name of the member and of its node.
        address: its IP address for peers and clients.
        client_port: its port for clients.
        peer_port: its port for other members.
        data_dir: an absolute path.
    """

    name: str
    address: str
    client_port: int = 2379
    peer_port: int = 2380
    data_dir: str = ETCD_DATA_DIR

    @property
    def client_url(self) -> str:
        return url(self.address, self.client_port)

    @property
    def peer_url(self) -> str:
        return url(self.address, self.peer_port)

    @property
    def local_url(self) -> str:
        """The URL for clients on the same host."""
        return url("127.0.0.1", self.client_port)

    def flags(self) -> dict[str, str]:
        """The same as flags of etcd."""
        return {
            "name": self.name,
            "data-dir": self.data_dir,
            "advertise-client-urls": self.client_url,
            "listen-client-urls": f"{self.local_url},{self.client_url}",
            "initial-advertise-peer-urls": self.peer_url,
            "listen-peer-urls": self.peer_url,
        }


def description(
    place: Place, cluster: Mapping[str, Any], cri_socket: str | None, first_start: Mapping[str, str]
) -> kubeadm_config.Description:
    """The configuration from which kubeadm writes the static pod.

    Args:
        place: address and data directory of the member.
        cluster: ClusterConfiguration, with the user's settings in ``etcd.local``.
        cri_socket: socket of the container runtime. Without it, kubeadm looks for one.
        first_start: values of the flags ``initial-cluster`` and ``initial-cluster-state``.
    """
    local = (cluster.get("etcd") or {}).get("local") or {}
    given = dict(arguments(local.get("extraArgs")))
    flags = {**given, **place.flags(), **{name: first_start[name] for name in _FIRST_START if name in first_start}}
    del flags["data-dir"]  # kubeadm has the field dataDir for it, which also sets the pod's volume
    node: dict[str, Any] = {
        "nodeRegistration": {"name": place.name, **({"criSocket": cri_socket} if cri_socket else {})},
        "localAPIEndpoint": {"advertiseAddress": place.address},
    }
    etcd = {"local": {**local, "dataDir": place.data_dir, "extraArgs": flags}}
    return kubeadm_config.Description(cluster={**cluster, "etcd": etcd}, node=node, kubelet={}, kube_proxy={})


def version_of(image: str) -> str:
    """The version in the tag of an etcd image; empty without one."""
    found = _TAG.search(image)
    return found[1] if found else ""


def numbers(version: str) -> tuple[int, ...]:
    """A version of etcd, to compare it; empty if it is unknown."""
    return tuple(int(part) for part in re.findall(r"\d+", version)[:3])


def first_start_of(flags: Mapping[str, str]) -> dict[str, str]:
    """The flags of a member that etcd reads at its first start only."""
    return {name: flags[name] for name in _FIRST_START if name in flags}


def moved(place: Place, flags: Mapping[str, str]) -> list[Problem]:
    """Changes of address or data directory, which a member with data cannot get from its manifest alone."""
    return [
        Problem(
            host=place.name,
            subject=f"etcd's --{name}",
            found=wanted,
            expected=f"{flags[name]}, the current value",
            action="Set the old value. To move a member, remove it and add it again.",
            code="FixedSetting",
        )
        for name, wanted in place.flags().items()
        if name in flags and set(flags[name].split(",")) != set(wanted.split(","))
    ]
