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
_OF_FORMER_HOSTS = (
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
    def below(start: str) -> Iterator[tuple[str, bytes]]:
        return _listed(call, f"{plan['prefix']}/", start)

    gone, returning = {*plan["deleted_nodes"]}, {*plan["returning_nodes"]}
    deleted = [*_OF_FORMER_HOSTS, *(key for one in ("master", "peerserver") for key, _value in below(f"{one}leases/"))]
    deleted += [f"{kind}/{name}" for kind in ("minions", "csinodes", "leases/kube-node-lease") for name in gone]
    if plan["has_other_ca"]:  # Kubernetes publishes the present one again
        deleted.append("configmaps/kube-system/extension-apiserver-authentication")
        deleted += [f"configmaps/{name.partition('/')[2]}/kube-root-ca.crt" for name, _value in below("namespaces/")]
    for name, value in below("pods/"):
        node, application = objects.node_of_pod(value), objects.labels(value).get(b"k8s-app")
        has_cache = name.startswith("pods/kube-system/") and application in (b"kube-proxy", b"kube-dns")
        if node in gone or has_cache or (node in returning and objects.is_mirror_pod(value)):
            deleted.append(name)
    yield from ((name, None) for name in deleted)
    for name, value in below("minions/"):
        if name.partition("/")[2] in returning:
            is_of_cloud = name.partition("/")[2] in plan.get("cloud_nodes", ())
            yield name, objects.as_unregistered(value, is_of_cloud=is_of_cloud) if objects.is_readable(value) else None
    for wanted in ("configmaps/kube-system/kube-proxy", "configmaps/kube-public/cluster-info"):
        for name, value in below(wanted):
            if name == wanted:  # kubeadm creates it again if it cannot be read here
                yield name, objects.with_server(value, plan["server"]) if objects.is_readable(value) else None


def _listed(call: Call, prefix: str, start: str) -> Iterator[tuple[str, bytes]]:
    key, end = prefix + start, etcd.encoded(f"{prefix}{start}\x7f")
    while True:
        answer = call("/kv/range", {"key": etcd.encoded(key), "range_end": end, "limit": 200})
        for entry in answer.get("kvs", ()):
            key = base64.b64decode(entry["key"]).decode()
            yield key.removeprefix(prefix), base64.b64decode(entry.get("value", ""))
        if not answer.get("more"):
            return
        key += "\0"
