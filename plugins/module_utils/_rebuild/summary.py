# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Summarize what the plan of a restore has to know about etcd's data. The summary has no secret."""

from __future__ import annotations

import os
import re
import socket
from typing import Any

from .._common import constants
from .._kubernetes import records
from .._kubernetes.network_policies import ENFORCER
from .._networks import change
from .._node import own_node
from .._pki import x509
from .._security import keys
from .._snapshot import contents, database
from . import objects

_ENCRYPTION_KEY = re.compile(rb"k8s:enc:(\w+):v\d+:([^:]{1,253}):")
_NEEDED_KEYS = re.compile(
    r"(?P<prefix>.*?)/(?P<name>namespaces/kube-system|minions/[^/]+|secrets/[^/]+/[^/]+|\w+webhookconfigurations/[^/]+"
    rf"|daemonsets/[^/]+/{ENFORCER}"
    r"|daemonsets/kube-system/kube-proxy|deployments/kube-system/coredns|configmaps/kube-system/(kubeadm-config"
    rf"|kubelet-config[-.\d]*|kube-proxy|extension-apiserver-authentication|{constants.NETWORK_RECORD_NAME}"
    rf"|{change.RECORD}|{change.CILIUM_VALUES}))"
)


def of_file(path: str, *, is_snapshot: bool) -> dict[str, Any]:
    """Summarize a snapshot that is not encrypted, or the database of a member.

    Raises:
        Refusal: it is damaged.
    """
    with open(path, "rb") as file, contents.refusing_damage(socket.gethostname(), path):
        if is_snapshot:
            for _piece in database.checked(database.pieces_of(file), path):
                pass  # reading to the end verifies the checksum
        fields = of_data(contents.View(file))
    fields["taken_at"] = os.path.getmtime(path)
    if not is_snapshot:
        fields["digest"] = ""
    return fields


def of_data(data: contents.View) -> dict[str, Any]:
    """Return the fields of the controller's ``Source`` for this database."""
    tree, revision = contents.Tree(data), 0
    by_prefix: dict[str, dict[str, Any]] = {}
    for number, key, value in tree.changes():
        revision = number
        if match := _NEEDED_KEYS.fullmatch(key):
            by_prefix.setdefault(match["prefix"], {})[match["name"]] = value and _summarize_object(match["name"], value)
    prefixes = [prefix for prefix, stored in by_prefix.items() if stored.get("namespaces/kube-system")]
    prefix = min(prefixes, key=len, default="")
    values = {name: value for name, value in sorted(by_prefix.get(prefix, {}).items()) if value is not None}

    def matching(pattern: str) -> dict[str, Any]:
        return {name.rpartition("/")[2]: value for name, value in values.items() if re.match(pattern, name)}

    config_maps = matching("configmaps/")
    authentication, kubelets = config_maps.get("extension-apiserver-authentication", {}), matching(".*/kubelet-config")
    kubelet = (config_maps.get("kubelet-config") or config_maps.get(max(kubelets, default=""), {})).get("kubelet", "")
    return {
        "digest": data[-database.CHECKSUM_BYTES :].hex(),
        "size": len(data),
        "revision": revision,
        "etcd_version": dict(tree.bucket(b"cluster")).get(b"clusterVersion", b"").decode(),
        "prefix": prefix,
        "authorities": _public_key_hashes(authentication.get("client-ca-file", "")),
        "front_proxies": _public_key_hashes(authentication.get("requestheader-client-ca-file", "")),
        "cluster": config_maps.get("kubeadm-config", {}).get("ClusterConfiguration", ""),
        "kubelet": own_node.without_headers(kubelet),
        "kube_proxy": config_maps.get("kube-proxy", {}).get("config.conf", ""),
        "kube_proxy_image": values.get("daemonsets/kube-system/kube-proxy"),
        "has_dns": "deployments/kube-system/coredns" in values,
        "has_enforcer": ENFORCER in matching("daemonsets/"),
        "network": config_maps.get(constants.NETWORK_RECORD_NAME, {}).get("network", ""),
        "calico_mode": config_maps.get(constants.NETWORK_RECORD_NAME, {}).get("calico_mode", ""),
        "network_change": records.parse(config_maps.get(change.RECORD, {})),
        "cilium_values": records.parse(config_maps.get(change.CILIUM_VALUES, {})),
        "nodes": matching("minions/"),
        "used_keys": sorted({value for name, value in values.items() if name.startswith("secrets/")}),
        "webhooks": sorted(name for name, blocks in matching(r"\w+webhookconfigurations/").items() if blocks),
    }


def _summarize_object(name: str, value: bytes) -> Any:
    """Return the little that the summary needs of an object. Of a Secret, that is only the label of its key."""
    kind = name.partition("/")[0]
    if kind == "secrets":
        match = _ENCRYPTION_KEY.match(value)
        return b":".join(match.groups()).decode(errors="replace") if match else keys.IDENTITY
    if kind.endswith("webhookconfigurations"):
        return b"\x04Fail" in value and (b"\x04pods" in value or b"\x01*" in value)
    if kind == "daemonsets":
        return objects.image_of_daemon_set(value)
    if kind == "minions":
        return objects.node(value)
    return contents.config_map(value) if kind == "configmaps" else True


def _public_key_hashes(pem: str) -> list[str]:
    return [certificate.public_key_hash for certificate in x509.parse_all(pem)] if pem else []
