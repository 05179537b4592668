# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds files, networks and routes of a cluster that ``kubeadm reset`` does not remove.

Pure functions: they get names and contents from a host, and return those that belong to the cluster.
"""

from __future__ import annotations

import base64
import binascii
import contextlib
import ipaddress
import json
import re
from collections.abc import Collection, Iterable, Mapping
from fnmatch import fnmatchcase

from .._common import pod_manifest, yaml_text
from .._common.constants import BRIDGE_CONFIGURATION, POD_BRIDGES
from .._kubernetes import kubeconfig
from .._pki import x509
from .._pki.files import cluster_id
from . import descriptions

# Interfaces of the plugin bridge, kube-proxy, kube-router, Flannel, Calico and Cilium. The kernel removes the ends
# of veths in pods. tunl0 belongs to the kernel, and cannot be removed.
_LINKS = (
    *POD_BRIDGES,
    "kube-ipvs0",
    "nodelocaldns",
    *(pattern for network in descriptions.ALL for pattern in network.interfaces),
)
_CALICO_LINK = re.compile(r"cali(?:[0-9a-f]{11}|co\w*)")
# The names of the CNI networks of this collection, Calico, Flannel, kube-router and Cilium.
NETWORKS = ("bridge", "k8s-pod-network", "cbr0", "mynet", "cilium")
_RENAMED = descriptions.RENAMED_BY_CILIUM
_CNI_NAMES = re.compile(r"calico|flannel|cilium|kuberouter|multus|^00-kubeadm-ha-", re.IGNORECASE)
# A network without interfaces. Its file comes first, and all installations have its plugin.
NO_NETWORK_FILE = "00-kubeadm-ha-reset.conflist"
NO_NETWORK = json.dumps({"cniVersion": "0.4.0", "name": "kubeadm-ha-reset", "plugins": [{"type": "loopback"}]}) + "\n"
_VIRTUAL_SERVER = re.compile(r"^(TCP|UDP|SCTP)\s+(?:([0-9A-F]{8})|(\[[0-9a-f:]+\])):([0-9A-F]{4})\s", re.MULTILINE)


def links(names: Iterable[str], patterns: Collection[str] = _LINKS) -> list[str]:
    """The network interfaces of a cluster, or of the network with these patterns."""
    similar = (name for name in names if any(fnmatchcase(name, pattern) for pattern in patterns))
    return sorted(name for name in similar if not name.startswith("cali") or _CALICO_LINK.fullmatch(name))


def foreign_bridges(owned: Iterable[str], others: Iterable[str]) -> set[str]:
    """The bridges in the CNI configurations of other programs, unless the cluster's network has a bridge, too."""
    if any(re.search(r'"type"\s*:\s*"(?:bridge|flannel)"', text) for text in owned):
        return set()
    return {name for text in others for name in re.findall(r'"bridge"\s*:\s*"([^"]+)"', text)}


def cni_configurations(contents: Mapping[str, str]) -> list[str]:
    """The CNI configuration files of a cluster's network.

    Podman, CRI-O and others have their own files in the same folder. A file belongs to a cluster in these cases:

    - This collection wrote it.
    - It has the name of a known network.
    - Its plugin connects to an API server.

    Args:
        contents: by file name.
    """
    return sorted(
        name
        for name, text in contents.items()
        if name.removesuffix(_RENAMED) in (BRIDGE_CONFIGURATION, NO_NETWORK_FILE)
        or _CNI_NAMES.search(name.removesuffix(_RENAMED))
        or re.search(r"kubeconfig|certificate-authority-data", text)
    )


def cni_networks(contents: Iterable[str]) -> set[str]:
    """The names of the networks in CNI configurations. Files that are not JSON are ignored."""
    found = set()
    for text in contents:
        try:
            document = json.loads(text)
        except ValueError:
            continue
        if isinstance(document, dict) and isinstance(document.get("name"), str):
            found.add(document["name"])
    return found


def ids_in(text: str) -> list[str | None]:
    """The IDs of the clusters in a kubeconfig. A cluster without a readable CA is None, and so is a malformed text."""
    try:
        return [_id_of(str(cluster.get("certificate-authority-data"))) for cluster in kubeconfig.clusters_in(text)]
    except yaml_text.Malformed:
        return [None]


def _id_of(authority: str) -> str | None:
    try:
        return cluster_id(x509.parse(base64.b64decode(authority).decode()).public_key_hash)
    except (x509.MalformedCertificate, binascii.Error, UnicodeDecodeError):
        return None


def kube_vip(manifest: str) -> tuple[str, str] | None:
    """The address (``address/prefix``) and the interface of kube-vip in a manifest of this collection."""
    found = pod_manifest.environment(manifest)
    if not all(map(found.get, ("address", "vip_subnet", "vip_interface"))):
        return None
    return f"{found['address']}/{found['vip_subnet'].lstrip('/')}", found["vip_interface"]


def pod_subnets(texts: Iterable[str]) -> list[str]:
    """The pod subnets in the configuration of components.

    Args:
        texts: the unit of this collection's bridge network, the controller manager's manifest, and kube-proxy's
            configuration. Or lines with ``--cluster-cidr``, as an interrupted reset leaves them.
    """
    values = [value for text in texts for value in _subnets_in(text)]
    found = set()
    for value in ",".join(values).split(","):
        with contextlib.suppress(ValueError):
            found.add(str(ipaddress.ip_network(value.strip("\"'"))))
    return sorted(found)


def _subnets_in(text: str) -> list[str]:
    if not (document := yaml_text.load_if_valid(text)) or "apiVersion" not in document:
        return re.findall(r"(?m)^(?:ExecStart=.* --pod-subnet |--cluster-cidr=)(\S+)", text)
    flags = pod_manifest.flags_in(pod_manifest.words_of(pod_manifest.main_container(document)))
    return [str(document.get("clusterCIDR")), *(flag.value for flag in flags if flag.name == "cluster-cidr")]


def route_protocols(shown: str) -> list[str]:
    """The protocols of the routes that ``ip route show`` lists, without ``kernel``.

    The kernel removes its own routes with their interfaces. Routes without a protocol belong to ``boot``; see
    ip-route(8).
    """
    lines = (line for line in shown.splitlines() if line[:1].strip())
    found = {match[1] if (match := re.search(r" proto (\S+)", line)) else "boot" for line in lines}
    return sorted(found - {"kernel"})


def virtual_servers(ip_vs: str) -> list[str]:
    """IPVS entries, such as ``TCP 10.96.0.1:443``, in /proc/net/ip_vs, which has IPv4 addresses and ports in hex."""
    return [
        f"{protocol} {ipaddress.ip_address(int(four, 16)) if four else six}:{int(port, 16)}"
        for protocol, four, six, port in _VIRTUAL_SERVER.findall(ip_vs)
    ]
