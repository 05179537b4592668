# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the plan of a restore has to know about etcd's data. It has no secret."""

from __future__ import annotations

import os
import re
import socket
from typing import Any

from .._common import constants
from .._pki import x509
from .._security import keys
from .._snapshot import contents, database
from . import objects

_KEY = re.compile(rb"k8s:enc:(\w+):v\d+:([^:]{1,253}):")
_READ = re.compile(
    r"(?P<prefix>.*?)/(?P<name>namespaces/kube-system|minions/[^/]+|secrets/[^/]+/[^/]+|\w+webhookconfigurations/[^/]+"
    r"|daemonsets/kube-system/kube-proxy|deployments/kube-system/coredns|configmaps/kube-system/(kubeadm-config"
    rf"|kubelet-config[-.\d]*|kube-proxy|extension-apiserver-authentication|{constants.NETWORK_RECORD_NAME}))"
)


def of_file(path: str, *, is_snapshot: bool) -> dict[str, Any]:
    """The summary of a snapshot that is not encrypted, or of the database of a member.

    Raises:
        Refusal: it is damaged.
    """
    with open(path, "rb") as file, contents.refusing_damage(socket.gethostname(), path):
        for _piece in database.checked(database.pieces_of(file), path) if is_snapshot else ():
            pass
        found = of_data(contents.View(file))
    return found | {"taken_at": os.path.getmtime(path)} | ({} if is_snapshot else {"digest": ""})


def of_data(data: contents.View) -> dict[str, Any]:
    """See ``Source`` on the controller for the fields."""
    tree, revision = contents.Tree(data), 0
    by_prefix: dict[str, dict[str, Any]] = {}
    for number, key, value in tree.changes():
        revision = number
        if match := _READ.fullmatch(key):
            by_prefix.setdefault(match["prefix"], {})[match["name"]] = value and _essence(match["name"], value)
    prefix = min((one for one, found in by_prefix.items() if found.get("namespaces/kube-system")), key=len, default="")
    values = {name: value for name, value in sorted(by_prefix.get(prefix, {}).items()) if value is not None}

    def below(start: str) -> dict[str, Any]:
        return {name.rpartition("/")[2]: value for name, value in values.items() if re.match(start, name)}

    maps = below("configmaps/")
    published, kubelets = maps.get("extension-apiserver-authentication", {}), below(".*/kubelet-config")
    kubelet = (maps.get("kubelet-config") or maps.get(max(kubelets, default=""), {})).get("kubelet", "")
    return {
        "digest": data[-database.CHECKSUM_BYTES :].hex(),
        "size": len(data),
        "revision": revision,
        "etcd_version": dict(tree.bucket(b"cluster")).get(b"clusterVersion", b"").decode(),
        "prefix": prefix,
        "authorities": _hashes(published.get("client-ca-file", "")),
        "front_proxies": _hashes(published.get("requestheader-client-ca-file", "")),
        "cluster": maps.get("kubeadm-config", {}).get("ClusterConfiguration", ""),
        "kubelet": "" if "staticPodURLHeader:" in kubelet else kubelet,  # it can have a password
        "kube_proxy": maps.get("kube-proxy", {}).get("config.conf", ""),
        "kube_proxy_image": values.get("daemonsets/kube-system/kube-proxy"),
        "has_dns": "deployments/kube-system/coredns" in values,
        "network": maps.get(constants.NETWORK_RECORD_NAME, {}).get("network", ""),
        "nodes": below("minions/"),
        "used_keys": sorted({value for name, value in values.items() if name.startswith("secrets/")}),
        "webhooks": sorted(name for name, blocks in below(r"\w+webhookconfigurations/").items() if blocks),
    }


def _essence(name: str, value: bytes) -> Any:
    kind = name.partition("/")[0]
    if kind == "secrets":
        found = _KEY.match(value)
        return b":".join(found.groups()).decode(errors="replace") if found else keys.IDENTITY
    if kind.endswith("webhookconfigurations"):
        return b"\x04Fail" in value and (b"\x04pods" in value or b"\x01*" in value)
    if kind == "daemonsets":
        return objects.image_of_daemon_set(value)
    if kind == "minions":
        return objects.node(value)
    return contents.config_map(value) if kind == "configmaps" else True


def _hashes(pem: str) -> list[str]:
    return [one.public_key_hash for one in x509.parse_all(pem)] if pem else []
