# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fit restored data to the hosts of the inventory, before any API server reads it.

Through the API, this would come too late: kube-proxy, the nodes' proxies and kubeadm would contact the former hosts.
And an admission webhook whose pods do not run yet could refuse it.
"""

from __future__ import annotations

import base64
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from .._etcd import client as etcd
from .._etcd import lock
from . import objects

Call = Callable[[str, dict[str, Any]], dict[str, Any]]

# These name the former control planes. New ones would wait for the leases to expire.
_KEYS_OF_FORMER_CONTROL_PLANES = (
    "services/endpoints/default/kubernetes",
    "endpointslices/default/kubernetes",
    "leases/kube-system/kube-controller-manager",
    "leases/kube-system/kube-scheduler",
    "secrets/kube-system/kubeadm-certs",
)


def adapt(call: Call, plan: Mapping[str, Any]) -> None:
    """Change the etcd that answers these calls."""
    for alarm in call("/maintenance/alarm", {"action": "GET"}).get("alarms", ()):
        call("/maintenance/alarm", {**alarm, "action": "DEACTIVATE"})  # it is that of a former member
    call("/kv/deleterange", {"key": etcd.encoded(lock.KEY)})
    for name, value in _changes(call, plan):
        key = etcd.encoded(f"{plan['prefix']}/{name}")
        if value is None:
            call("/kv/deleterange", {"key": key})
        else:
            call("/kv/put", {"key": key, "value": base64.b64encode(value).decode()})


def _changes(call: Call, plan: Mapping[str, Any]) -> Iterator[tuple[str, bytes | None]]:
    """Yield each key to change, without the API server's prefix, and its new value. None deletes the key."""
    prefix = f"{plan['prefix']}/"
    for name in _obsolete_keys(call, prefix, plan):
        yield name, None
    # An object that cannot be read here is deleted. The kubelet or kubeadm creates it again.
    returning_nodes = set(plan["returning_nodes"])
    for name, value in _range(call, prefix, "minions/"):
        node = name.partition("/")[2]
        if node in returning_nodes:
            is_of_cloud = node in plan.get("cloud_nodes", ())
            yield name, objects.as_unregistered(value, is_of_cloud=is_of_cloud) if objects.is_readable(value) else None
    for config_map in ("configmaps/kube-system/kube-proxy", "configmaps/kube-public/cluster-info"):
        for name, value in _range(call, prefix, config_map):
            if name == config_map:
                yield name, objects.with_server(value, plan["server"]) if objects.is_readable(value) else None


def _obsolete_keys(call: Call, prefix: str, plan: Mapping[str, Any]) -> list[str]:
    deleted_nodes, returning_nodes = set(plan["deleted_nodes"]), set(plan["returning_nodes"])
    obsolete = list(_KEYS_OF_FORMER_CONTROL_PLANES)
    for leases in ("masterleases/", "peerserverleases/"):
        obsolete += [name for name, _value in _range(call, prefix, leases)]
    for kind in ("minions", "csinodes", "leases/kube-node-lease"):
        obsolete += [f"{kind}/{node}" for node in deleted_nodes]
    if plan["has_other_ca"]:  # Kubernetes publishes the present one again
        obsolete.append("configmaps/kube-system/extension-apiserver-authentication")
        for name, _value in _range(call, prefix, "namespaces/"):
            obsolete.append(f"configmaps/{name.partition('/')[2]}/kube-root-ca.crt")
    for name, value in _range(call, prefix, "pods/"):
        node, application = objects.node_of_pod(value), objects.labels(value).get(b"k8s-app")
        has_cache = name.startswith("pods/kube-system/") and application in (b"kube-proxy", b"kube-dns")
        if node in deleted_nodes or has_cache or (node in returning_nodes and objects.is_mirror_pod(value)):
            obsolete.append(name)
    return obsolete


def _range(call: Call, prefix: str, start: str) -> Iterator[tuple[str, bytes]]:
    """Yield the keys that begin with the prefix and ``start``, without the prefix, and their values."""
    key, end = prefix + start, etcd.encoded(f"{prefix}{start}\x7f")
    while True:
        answer = call("/kv/range", {"key": etcd.encoded(key), "range_end": end, "limit": 200})
        for entry in answer.get("kvs", ()):
            key = base64.b64decode(entry["key"]).decode()
            yield key.removeprefix(prefix), base64.b64decode(entry.get("value", ""))
        if not answer.get("more"):
            return
        key += "\0"
