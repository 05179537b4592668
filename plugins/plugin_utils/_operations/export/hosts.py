# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The group of each host, its connection, and its node's name, labels and taints. Pure."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import https_json
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import node_labels
from ansible_collections.kubeadm.ha.plugins.module_utils._takeover.secrecy import has_secret

from .result import LEFT_OUT, SUPPLY, Export, Found

PASSWORD = re.compile(r"_pass(word|wd|phrase)?$|_private_key$")
_NAMES = ("cluster_node_name", "kube_override_hostname")
_ADDRESSES = ("cluster_node_address", "ip", "access_ip", "ansible_host")
IDENTIFYING = (*_NAMES, *_ADDRESSES)
"""Variables by which the node of a silent host is found."""
KEPT = (
    *("cluster_release_url", "cluster_package_repository", "cluster_package_key", "cluster_containerd_url"),
    *(f"cluster_{name}_{kind}" for name in ("crictl", "cni_plugins", "helm") for kind in ("url", "version")),
    *(
        "cluster_kubeadm_ignore_preflight_errors",
        "cluster_external_endpoint",
        "cluster_kubeconfig_path",
        "cluster_bundle",
        "cluster_bundle_images",
        "cluster_bundle_skip_images",
    ),
)
"""Variables that no host shows. The export has them if the list of hosts does."""
# Programs set these, and change them again.
_OF_PROGRAMS = re.compile(
    r"([\w.-]+\.)?node\.(kubernetes|cilium)\.io/|beta\.kubernetes\.io/|nvidia\.com/\w+\.|\w+ClusterAutoscaler$"
)


@dataclass(frozen=True)
class Source:
    """A host of the given inventory.

    Attributes:
        variables: those for its connection, ``IDENTIFYING`` and ``KEPT``.
        passwords: the names of its passwords.
        groups: its groups there.
        found: its state; None if it was not read.
        error: why not.
    """

    variables: Mapping[str, Any] = field(default_factory=dict)
    passwords: Sequence[str] = ()
    groups: Sequence[str] = ()
    found: Found | None = None
    error: str = ""


def place(made: Export, sources: Mapping[str, Source], api: Found) -> None:
    """Put the hosts into groups."""
    nodes, labels, placed = api["nodes"], json.loads(api["labels"]), set[str]()
    for host, source in sorted(sources.items(), key=lambda item: (item[1].found is None, item[0])):
        name = _node_of(host, source, nodes)
        if name in placed:
            made.note(LEFT_OUT, f"A second host for the node {name}", [host])
            continue
        groups = _groups(source, nodes.get(name), is_external=api["etcd"].get("topology") == "external")
        if source.found is None:
            kept = "The inventory has them, but not their own settings" if groups else "The inventory lacks them"
            made.note(SUPPLY, f"Hosts that were not read: {source.error}. {kept}. Export again to get them", [host])
        elif not groups:
            made.note(LEFT_OUT, "Hosts that are no nodes, and whose services kubeadm.ha did not set up", [host])
        for group in groups:
            made.groups.setdefault(group, []).append(host)
        if groups:
            _connection(made, host, source)
        if name:
            placed.add(name)
            _node(made, host, source, name, nodes[name], labels[name])
    if missing := sorted(nodes.keys() - placed):
        made.note(SUPPLY, "Nodes without a host in the list. Add their hosts, and export again", missing)


def _node_of(host: str, source: Source, nodes: Mapping[str, Any]) -> str:
    """The name of its node; empty without one."""
    if source.found is not None:
        name = source.found["identity"] or (source.found["hostname"] if source.found["ca"] else "")
        return name if name in nodes else ""
    names = (str(name).lower() for name in (*map(source.variables.get, _NAMES), host) if name)
    addresses = {host, *map(source.variables.get, _ADDRESSES)} - {None}
    by_address = (name for name, node in nodes.items() if node["address"] in addresses)
    return next((name for name in names if name in nodes), "") or next(by_address, "")


def _groups(source: Source, node: Mapping[str, Any] | None, *, is_external: bool) -> list[str]:
    found = source.found
    if found is None:
        # The group etcd of kubespray has members that stay an existing etcd. ``etcd.describe`` takes them out again.
        is_control_plane = node and node["control_plane"]
        is_etcd, balances = "etcd" in source.groups, "load_balancers" in source.groups
    else:
        is_control_plane = node and (found["control_plane"] or node["control_plane"])
        is_etcd, balances = bool(found["etcd_configuration"] and found["etcd"]["flags"]), bool(found["haproxy"])
    groups = {
        "control_plane": is_control_plane,
        "workers": node and not is_control_plane,
        "etcd": is_external and is_etcd and not node,
        "load_balancers": balances,
    }
    return [name for name, belongs in groups.items() if belongs]


def _connection(made: Export, host: str, source: Source) -> None:
    own = made.hosts.setdefault(host, {})
    withheld = [*source.passwords]
    for name, value in sorted(source.variables.items()):
        if isinstance(value, str) and name not in KEPT and has_secret(value):
            withheld.append(name)
        elif name in KEPT or (name.startswith("ansible_") and (name, value) != ("ansible_host", host)):
            own[name] = value
    for name in withheld:
        made.note(SUPPLY, f"Set {name} again, which can have a password", [host])


def _node(made: Export, host: str, source: Source, name: str, node: Found, labelled: Found) -> None:
    found = source.found or {"hostname": "", "control_plane": None}
    # Runs find the etcd member of a control plane by the address that it advertises.
    server = (found["control_plane"] or {}).get("server")
    is_advertised = not server or not node["address"] or server.startswith(https_json.url(node["address"], 0)[:-1])
    taints = [
        {key: one[key] for key in ("key", "value", "effect") if one.get(key)}
        for one in labelled["spec"]["taints"] or ()
    ]
    own = [one for one in taints if f"{one['key']}:{one['effect']}" not in node_labels.CONTROL_PLANE_TAINTS]
    made.set(
        host,
        cluster_node_name=name if name != found["hostname"] else "",
        cluster_node_address=node["address"] if is_advertised else "",
        cluster_control_plane_schedulable=host in made.groups.get("control_plane", ()) and own == taints,
        cluster_node_labels={
            key: value
            for key, value in (labelled["metadata"]["labels"] or {}).items()
            if not node_labels.check(host, {key: value}, ()) and not _is_of_program(key, labelled)
        },
        cluster_node_taints=[
            one for one in own if not node_labels.check(host, {}, [one]) and not _is_of_program(one["key"], labelled)
        ],
    )


def _is_of_program(key: str, labelled: Found) -> bool:
    """A run would remove one that an earlier run has set, if the inventory lacked it."""
    noted = labelled["metadata"]["annotations"].get(node_labels.ANNOTATION, "")
    return bool(_OF_PROGRAMS.match(key)) and not re.search(rf'"{re.escape(key)}[":]', noted)
