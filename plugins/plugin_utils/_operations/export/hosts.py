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

from .result import LEFT_OUT, SUPPLY, Export, HostState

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
    found: HostState | None = None
    error: str = ""


def place(export: Export, sources: Mapping[str, Source], api: HostState) -> None:
    """Put the hosts into groups."""
    nodes, labels, placed = api["nodes"], json.loads(api["labels"]), set[str]()
    for host, source in sorted(sources.items(), key=lambda item: (item[1].found is None, item[0])):
        name = _node_of(host, source, nodes)
        if name in placed:
            export.note(LEFT_OUT, f"A second host for the node {name}", [host])
            continue
        groups = _groups(source, nodes.get(name), is_external=api["etcd"].get("topology") == "external")
        if source.found is None:
            kept = "The inventory has them, but not their own settings" if groups else "The inventory lacks them"
            export.note(SUPPLY, f"Hosts that were not read: {source.error}. {kept}. Export again to get them", [host])
        elif not groups:
            export.note(LEFT_OUT, "Hosts that are no nodes, and whose services kubeadm.ha did not set up", [host])
        for group in groups:
            export.groups.setdefault(group, []).append(host)
        if groups:
            _connection(export, host, source)
        if name:
            placed.add(name)
            _node(export, host, source, name, nodes[name], labels[name])
    if missing := sorted(nodes.keys() - placed):
        export.note(SUPPLY, "Nodes without a host in the list. Add their hosts, and export again", missing)


def _node_of(host: str, source: Source, nodes: Mapping[str, Any]) -> str:
    """Return the name of the host's node, or the empty text without one."""
    if source.found is not None:
        name = source.found["identity"] or (source.found["hostname"] if source.found["ca"] else "")
        return name if name in nodes else ""
    names = (str(name).lower() for name in (*map(source.variables.get, _NAMES), host) if name)
    addresses = {host, *map(source.variables.get, _ADDRESSES)} - {None}
    by_address = (name for name, node in nodes.items() if node["address"] in addresses)
    return next((name for name in names if name in nodes), "") or next(by_address, "")


def _groups(source: Source, node: Mapping[str, Any] | None, *, is_external: bool) -> list[str]:
    state = source.found
    if state is None:
        # The group etcd of kubespray has members that stay an existing etcd. ``etcd.describe`` takes them out again.
        is_control_plane = node and node["control_plane"]
        is_etcd, is_load_balancer = "etcd" in source.groups, "load_balancers" in source.groups
    else:
        is_control_plane = node and (state["control_plane"] or node["control_plane"])
        is_etcd, is_load_balancer = bool(state["etcd_configuration"] and state["etcd"]["flags"]), bool(state["haproxy"])
    groups = {
        "control_plane": is_control_plane,
        "workers": node and not is_control_plane,
        "etcd": is_external and is_etcd and not node,
        "load_balancers": is_load_balancer,
    }
    return [name for name, belongs in groups.items() if belongs]


def _connection(export: Export, host: str, source: Source) -> None:
    host_variables = export.hosts.setdefault(host, {})
    withheld = [*source.passwords]
    for name, value in sorted(source.variables.items()):
        if isinstance(value, str) and name not in KEPT and has_secret(value):
            withheld.append(name)
        elif name in KEPT or (name.startswith("ansible_") and (name, value) != ("ansible_host", host)):
            host_variables[name] = value
    for name in withheld:
        export.note(SUPPLY, f"Set {name} again, which can have a password", [host])


def _node(export: Export, host: str, source: Source, name: str, node: HostState, node_object: HostState) -> None:
    state = source.found or {"hostname": "", "control_plane": None}
    # Runs find the etcd member of a control plane by the address that it advertises.
    server = (state["control_plane"] or {}).get("server")
    is_advertised = not server or not node["address"] or server.startswith(https_json.url(node["address"], 0)[:-1])
    taints = [
        {key: taint[key] for key in ("key", "value", "effect") if taint.get(key)}
        for taint in node_object["spec"]["taints"] or ()
    ]
    user_taints = [
        taint for taint in taints if f"{taint['key']}:{taint['effect']}" not in node_labels.CONTROL_PLANE_TAINTS
    ]
    export.set(
        host,
        cluster_node_name=name if name != state["hostname"] else "",
        cluster_node_address=node["address"] if is_advertised else "",
        cluster_control_plane_schedulable=host in export.groups.get("control_plane", ()) and user_taints == taints,
        cluster_node_labels={
            key: value
            for key, value in (node_object["metadata"]["labels"] or {}).items()
            if not node_labels.check(host, {key: value}, ()) and not _is_of_program(key, node_object)
        },
        cluster_node_taints=[
            taint
            for taint in user_taints
            if not node_labels.check(host, {}, [taint]) and not _is_of_program(taint["key"], node_object)
        ],
    )


def _is_of_program(key: str, node_object: HostState) -> bool:
    """Return whether a program, and no run, has set this label or taint.

    A run would remove one that an earlier run has set, if the inventory lacked it.
    """
    set_by_runs = node_object["metadata"]["annotations"].get(node_labels.ANNOTATION, "")
    return bool(_OF_PROGRAMS.match(key)) and not re.search(rf'"{re.escape(key)}[":]', set_by_runs)
