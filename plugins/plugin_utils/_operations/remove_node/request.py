# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads what the plan of remove_node.yml needs from the variables of a task."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.module_utils._common.names import find_address
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, invalid_variable
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import external as external_etcd

from ..._frame import backup_settings
from ..._frame.action import input_problems, observation, refuse, refuse_self_hosted, wanted_of
from ..._frame.records import DEAD
from ..._input import name_lists, virtual_ip
from ..._input.inventory import Inventory
from .plan import Observations
from .remove_node import Host, Request

_REQUEST = {
    "names": {"type": "raw"},
    "least_voters": {"type": "int", "default": 2},
    "drain_timeout_seconds": {"type": "int", "default": 300},
    # For replace.yml: whether the hosts come back, and which hosts have left earlier in its run.
    "returning": {"type": "bool", "default": False},
    "without": {"type": "list", "elements": "str", "default": []},
}
OPTIONS: Mapping[str, Any] = {
    "request": {"type": "dict", "required": True, "options": _REQUEST},
    # The results of node_info so far, each with its ``node_info_options`` as ``item``.
    "observed": {"type": "list", "elements": "dict", "default": []},
}
_NODE_INFO_VARIABLES = {
    "node_name": "cluster_node_name",
    "address": "cluster_node_address",
    "etcd_data_dir": "cluster_etcd_data_dir",
    "etcd_client_port": "cluster_etcd_client_port",
}


def read(
    options: Mapping[str, Any], task_vars: Mapping[str, Any], templar: Templar
) -> tuple[Inventory, list[Request], Observations]:
    """Return the inventory, the user's request for each name, and the state of the hosts that were asked.

    Raises:
        AnsibleActionFail: a variable is invalid, or the control plane is self-hosted.
    """
    groups, asked = task_vars["groups"], options["request"]
    inventory = Inventory.of_groups(groups.get("control_plane", []), task_vars, templar)
    names = name_lists.split(asked["names"])
    refuse([*input_problems(inventory, first=False), *_invalid_options(names, asked)])
    cluster = inventory.cluster
    request = Request(
        name=names[0],
        hosts={
            name: _host(inventory, name, is_dead=name in groups.get(DEAD, ()))
            for name in groups["all"]
            if name not in asked["without"]
        },
        endpoint=cluster["cluster_control_plane_endpoint"],
        external_etcd=cluster["cluster_etcd_topology"] == "external",
        foreign_etcd=external_etcd.described(cluster),
        virtual_ip=virtual_ip.of(cluster),
        least_voters=asked["least_voters"],
        drain_seconds=asked["drain_timeout_seconds"],
        backup_kind=backup_settings.kind(inventory),
        wanted=wanted_of({"scope": inventory.scope, "network_objects": []}, inventory),
        leaving=frozenset(name.lower() for name in names),
        returns=asked["returning"],
    )
    refuse_self_hosted(options["observed"])
    observations = {result["item"]["host"]: observation(result) for result in options["observed"]}
    return inventory, [replace(request, name=name) for name in names], observations


def _invalid_options(names: list[str], options: Mapping[str, Any]) -> Iterator[Problem]:
    if not names:
        expected, action = "a host of the inventory, or a node", "Set it: -e remove_node_name=NAME."
        yield Problem(CLUSTER, "remove_node_name", "nothing", expected, action, "MissingVariable")
    for option in ("least_voters", "drain_timeout_seconds"):
        if options[option] < 1:
            yield invalid_variable(f"remove_node_{option}", str(options[option]), "at least 1")


def _host(inventory: Inventory, name: str, *, is_dead: bool) -> Host:
    addresses = {inventory.value(name, "cluster_node_address"), inventory.value(name, "ansible_host"), name}
    return Host(
        groups=frozenset(group for group, hosts in inventory.groups.items() if name in hosts),
        node_name=inventory.value(name, "cluster_node_name") or "",
        addresses=frozenset(str(address) for address in addresses if find_address(address)),
        is_dead=is_dead,
    )


def node_info_options(inventory: Inventory, host: str) -> dict[str, Any]:
    """Return the name of a host, with its options for the module ``node_info``."""
    cluster, is_control_plane = inventory.cluster, host in inventory.groups["control_plane"]
    values = {option: inventory.value(host, variable) for option, variable in _NODE_INFO_VARIABLES.items()}
    return {
        "host": host,
        "endpoint": cluster["cluster_control_plane_endpoint"],
        "local_proxy": inventory.local_proxy,
        "version": cluster["cluster_kubernetes_version"],
        "external_etcd": external_etcd.question(cluster) if is_control_plane else {},
        **{option: value for option, value in values.items() if value},
    }
