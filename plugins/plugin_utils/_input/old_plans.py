# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names and options that the plans had in release 0.1."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import old_names

# meta/runtime.yml redirects them.
MODULES = {"recovery_plan": "recover_plan", "removal_plan": "remove_node_plan"}

# Plans read these from the inventory now. Documented by the fragment _old_plan.
_OPTIONS: dict[str, Any] = {
    "variables": {"type": "dict"},
    "labels": {"type": "dict", "default": {}},
    "taints": {"type": "dict", "default": {}},
    "schedulable": {"type": "dict", "default": {}},
    "external_etcd": {"type": "bool", "default": False},
    "skip_phases": {"type": "list", "elements": "str", "default": []},
}
OPTIONS = {"cluster_plan": _OPTIONS, "recover_plan": _OPTIONS}
_BY_HOST = {
    "labels": "cluster_node_labels",
    "taints": "cluster_node_taints",
    "schedulable": "cluster_control_plane_schedulable",
}
_VARIABLES = {**_BY_HOST, "external_etcd": "cluster_etcd_topology", "skip_phases": "cluster_kubeadm_skip_phases"}

# The groups and kinds in results, and what they are for a task that calls the plan by its old name.
VALUES = {
    "recover_members": "recovery_etcd",
    "recover_nodes": "recovery_nodes",
    "recover_stop_api_server": "recovery_api",
    "recover_wipe": "recovery_wipe",
    "recover_restore": "recovery_begin",
    "recover_rejoin": "recovery_follow",
    "recover_start_api_server": "recovery_start",
    "recover_open_snapshot": "recovery_open",
    "recover_kubelets": "recovery_kubelets",
    "remove_node_api_host": "removal_anchor",
    "remove_node_drain": "removal_drain",
    "remove_node_member": "removal_member",
    "remove_node_delete": "removal_node",
    "remove_node_load_balancers": "removal_balancers",
    "remove_node_etcd_endpoints": "removal_followers",
    "remove_node_reset": "removal_target",
    "interrupted join": "left behind",
    "removed before": "came back",
    "not in the inventory": "unexplained",
    "unhealthy": "ailing",
    "take snapshot": "take a snapshot",
    "rename data": "set data aside",
    "restore etcd": "begin again",
    "rename data and join again": "set data aside to follow",
    "run site.yml": "build",
}


def warnings(module: str, called: str, options: Collection[str]) -> Iterator[str]:
    """Warn of the old name and the old options in a task.

    Args:
        module: the current name of the plan.
        called: its name in the task, without the collection.
        options: the options in the task.
    """
    if called in MODULES:
        yield old_names.warning(f"module {called}", f"kubeadm.ha.{module}")
    for option in OPTIONS.get(module, {}):
        if option in options:
            yield old_names.warning(f"{module}: {option}", f"{_VARIABLES.get(option, 'cluster_*')} in the inventory")


def variables(options: Mapping[str, Any], host: str) -> dict[str, Any]:
    """Return the variables that old options set for a host. Their defaults set none."""
    values = dict(options.get("variables") or {})
    values |= {name: options[option][host] for option, name in _BY_HOST.items() if host in (options.get(option) or {})}
    if options.get("external_etcd"):
        values[_VARIABLES["external_etcd"]] = "external"
    if options.get("skip_phases"):
        values[_VARIABLES["skip_phases"]] = options["skip_phases"]
    return values


def result(module: str, called: str, plan: Mapping[str, Any]) -> dict[str, Any]:
    """Return the result of a plan with the old keys, and with the old values for a task that uses the old name."""
    with_keys = old_names.with_old_keys(module, plan)
    return dict(_old_values(with_keys)) if called in MODULES else with_keys


def _old_values(value: Any, *, is_renamed: bool = False) -> Any:
    if isinstance(value, Mapping):
        return {
            key: _old_values(child, is_renamed=is_renamed or key in ("groups", "kind")) for key, child in value.items()
        }
    if isinstance(value, list):
        return [_old_values(child, is_renamed=is_renamed) for child in value]
    return VALUES.get(value, value) if is_renamed else value
