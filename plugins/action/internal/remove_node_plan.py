# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints and returns the plan of a removal."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import replace
from typing import Any

from ansible.template import Templar
from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._common.names import find_address
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._etcd import external as external_etcd
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import backup_settings, drain_order
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import (
    PlanAction,
    input_problems,
    observation,
    refuse,
    refuse_self_hosted,
    wanted_of,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import hooks, virtual_ip
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.remove_node import remove_node
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import conflicts
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.snapshots import last_timer

# Options of node_info, and the variables of a host for them.
LOOK_VARIABLES = {
    "node_name": "cluster_node_name",
    "address": "cluster_node_address",
    "etcd_data_dir": "cluster_etcd_data_dir",
    "etcd_client_port": "cluster_etcd_client_port",
}


class ActionModule(PlanAction):
    """See plugins/modules/internal/remove_node_plan.py for options and return values."""

    OPTIONS = {
        "name": {"type": "str", "required": True},
        "looks": {"type": "list", "elements": "dict"},
        "decide": {"type": "bool", "default": False},
        "least_voters": {"type": "int", "default": 2},
        "drain_timeout_seconds": {"type": "int", "default": 300},
    }

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        inventory = inventory_of(task_vars, self._templar)
        refuse(input_problems(inventory, first=False) + _problems(options))
        request = request_of(
            inventory, task_vars["groups"]["all"], options, task_vars["groups"].get("cluster_dead", ())
        )
        if options["looks"] is None:
            hosts = remove_node.api_hosts(request)
            refuse([] if hosts else [remove_node.last_control_plane(request.name)])
            return {"look_at": [look(inventory, host) for host in hosts]}
        refuse_self_hosted(options["looks"])
        looks = {found["item"]["host"]: observation(found) for found in options["looks"]}
        api_host = remove_node.choose_api_host(looks, request)
        refuse([] if api_host else [conflicts.no_api_server(remove_node.api_hosts(request))])
        target = remove_node.locate(request, looks, api_host)
        refuse([target] if isinstance(target, Problem) else [])
        if not options["decide"]:
            hosts = remove_node.look_at(request, looks, api_host, target)
            return {"look_at": [look(inventory, host) for host in hosts]}
        made = remove_node.decide(request, looks, api_host, target)
        Display().display(remove_node.text(request, made))
        files, problems = hooks.read(inventory, [target.host] * bool(made.resets and target.registered), self._loader)
        problems += drain_order.without_file(looks[api_host], {target.host: target.node} if made.resets else {}, files)
        problems += last_timer.problems(backup_settings.kind(inventory), target.host, looks)
        refuse(made.refusals + problems)
        result = _answer(request, made, check_mode=self._task.check_mode)
        for host in () if self._task.check_mode else (one for one in result["hosts"] if one["name"] in files):
            host["groups"] += [f"remove_node_{name}" for name in hooks.NAMES if name == hooks.AFTER or made.begins]
        return {**result, "hooks": files.get(target.host, {})}


def inventory_of(task_vars: Mapping[str, Any], templar: Templar) -> Inventory:
    """The inventory, with the variables of its control planes as those of the cluster."""
    return Inventory.of_groups(task_vars["groups"].get("control_plane", []), task_vars, templar)


def request_of(
    inventory: Inventory, hosts: Iterable[str], options: Mapping[str, Any], dead: Collection[str] = ()
) -> remove_node.Request:
    """The user's request.

    Args:
        inventory: the inventory.
        hosts: all of its hosts.
        options: of this module.
        dead: the group ``cluster_dead``.
    """
    cluster = inventory.cluster
    return remove_node.Request(
        name=options["name"],
        hosts={host: replace(_host(inventory, host), is_dead=host in dead) for host in hosts},
        endpoint=cluster["cluster_control_plane_endpoint"],
        external_etcd=cluster["cluster_etcd_topology"] == "external",
        foreign_etcd=external_etcd.described(cluster),
        virtual_ip=virtual_ip.of(cluster),
        least_voters=options["least_voters"],
        drain_seconds=options["drain_timeout_seconds"],
        wanted=wanted_of({"scope": inventory.scope, "network_objects": []}, inventory),
    )


def _host(inventory: Inventory, host: str) -> remove_node.Host:
    addresses = {inventory.value(host, "cluster_node_address"), inventory.value(host, "ansible_host"), host}
    return remove_node.Host(
        groups=frozenset(name for name, hosts in inventory.groups.items() if host in hosts),
        node_name=inventory.value(host, "cluster_node_name") or "",
        addresses=frozenset(str(address) for address in addresses if find_address(address)),
    )


def look(inventory: Inventory, host: str) -> dict[str, Any]:
    """Options of ``node_info`` for a host."""
    cluster, is_control_plane = inventory.cluster, host in inventory.groups["control_plane"]
    values = {option: inventory.value(host, name) for option, name in LOOK_VARIABLES.items()}
    return {
        "host": host,
        "endpoint": cluster["cluster_control_plane_endpoint"],
        "local_proxy": inventory.local_proxy,
        "version": cluster["cluster_kubernetes_version"],
        "external_etcd": external_etcd.question(cluster) if is_control_plane else {},
        **{option: value for option, value in values.items() if value},
    }


def _problems(options: Mapping[str, Any]) -> list[Problem]:
    """Invalid options."""
    problems = []
    if not options["name"].strip():
        action = "Set it: -e remove_node_name=NAME."
        expected = "a host of the inventory, or a node"
        problems.append(Problem(CLUSTER, "remove_node_name", "nothing", expected, action, "MissingVariable"))
    for option, least in (("least_voters", 1), ("drain_timeout_seconds", 1)):
        if options[option] < least:
            name, found = f"remove_node_{option}", str(options[option])
            problems.append(Problem(CLUSTER, name, found, f"at least {least}", "Correct it.", "InvalidVariable"))
    return problems


def _answer(request: remove_node.Request, made: remove_node.Removal, *, check_mode: bool) -> dict[str, Any]:
    """The return values."""
    target = made.target
    return {
        "cluster_id": pki.cluster_id(made.ca),
        "host": target.host,
        "node": target.node,
        "role": target.role,
        "there": target.there,
        "contacted": made.resets,
        "hosts": _hosts(made),
        "endpoint": request.endpoint,
        "backends": made.backends,
        "backends_before": made.backends_before,
        "balances": made.balances,
        "heir": made.heir,
        "rollback_snapshots": made.rollback_snapshots,
        "etcd_member": {"id": target.member.id, **made.etcd} if target.member else {},
        "etcd_endpoints": made.endpoints,
        "external_etcd": made.external,
        "nodes": made.nodes,
        "members": made.members,
        "steps": [f"{subject}: {what}" for subject, what in made.steps],
        "afterwards": made.afterwards,
        "warnings_found": [str(problem) for problem in made.warnings],
        "summary": remove_node.summary(made, check_mode=check_mode),
    }


def _hosts(made: remove_node.Removal) -> list[dict[str, Any]]:
    """The hosts with the groups by which plays of remove_node.yml select them."""
    target = made.target
    groups = {
        "remove_node_api_host": True,
        "remove_node_drain": made.drains,
        "remove_node_member": target.member is not None,
        "remove_node_delete": target.registered,
    }
    found: dict[str, list[str]] = {made.api_host: [group for group, needed in groups.items() if needed]}
    for host in made.balancers:
        found.setdefault(host, []).append("remove_node_load_balancers")
    for host in made.followers:
        found.setdefault(host, []).append("remove_node_etcd_endpoints")
    if made.heir:
        found.setdefault(target.host, []).append("remove_node_hand_over")
    if made.resets:
        found.setdefault(target.host, []).append("remove_node_reset")
    elif target.host:
        found.setdefault(target.host, []).append("cluster_dead")
    return [
        {"name": host, "groups": groups, "package_manager": made.balancers.get(host, "auto")}
        for host, groups in sorted(found.items())
    ]
