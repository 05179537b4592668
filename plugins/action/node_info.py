# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the module node_info. For the role cluster_plan, it also fills in the options.

Ansible starts a process for each host, and each process compiles every template of the task and loads every plugin
again. That takes longer than the module's call. It loads this file only once, before it starts these processes.
"""

from __future__ import annotations

import importlib
import json
from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.action.normal import ActionModule as Normal
from ansible.release import __version__ as ansible_version

from ansible_collections.kubeadm.ha.plugins.lookup import host_settings
from ansible_collections.kubeadm.ha.plugins.module_utils._common import proxy
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import preparation

CHECK = "__cluster_plan_check_in"
"""A variable of the role's task. It names the variable with the result of the check. Other tasks do not have it."""

_OF_HOST = ("node_name", "address", "etcd_data_dir", "etcd_client_port", "virtual_ip_interface")
_VARIABLES = {"node_name": "cluster_node_name", "address": "cluster_node_address"}
_SUDO_RS = "If the host has sudo-rs, as Ubuntu 26.04 does, set `ansible_become_exe: sudo.ws`."

host_settings.read_roles()


class ActionModule(Normal):
    """See plugins/modules/node_info.py for options and return values."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        given = task_vars or {}
        if CHECK not in given:
            return dict(super().run(tmp, task_vars))

        def value(name: str) -> Any:
            return self._templar.template(given[name]) if name in given else None

        check, host = given[given[CHECK]], given["inventory_hostname"]
        own = {option: value(_VARIABLES.get(option, f"cluster_{option}")) for option in _OF_HOST}
        rolling = value("__cluster_plan_rolling") is not False
        if rolling and host in check["look"]["control_plane"] and (patches := value("cluster_patches")):
            own["patches"] = json.dumps(patches, default=str)
        self._task.args = {
            **{option: one for option, one in own.items() if one},
            **options(check, host),
            "rolling": rolling,
            "health": rolling,
            "bundle": bool(value("cluster_bundle")),
            "settings": host_settings.collect([check["collection"]], given, self._templar),
            **self._task.args,
        }
        # For package repositories. Ansible would take braces in a password for a template.
        environment = _literal(proxy.environment(value("cluster_proxy") or {}))
        self._task.environment = [*(self._task.environment or ()), environment]
        try:
            result = dict(super().run(tmp, task_vars))
        except AnsibleConnectionFailure as error:
            if "privilege escalation prompt" not in str(error):
                raise
            raise AnsibleConnectionFailure(f"{str(error).rstrip(': ')}. {_SUDO_RS}") from None
        if result.get("preparation") and host not in check["look"]["with_plan"]:
            result["preparation"] = preparation.shortened(result["preparation"])
        return result


def _literal(environment: Mapping[str, str]) -> Any:
    """From 2.19 on, Ansible takes only marked texts for templates, and plans to remove unsafe_proxy."""
    if not ansible_version.startswith("2.18."):
        return {name: value.encode().decode() for name, value in environment.items()}  # a copy has no mark
    return importlib.import_module("ansible.utils.unsafe_proxy").wrap_var(environment)


def options(check: Mapping[str, Any], host: str) -> dict[str, Any]:
    """The options for a host that follow from the result of the check."""
    look = check["look"]
    found = {name: check[name] for name in ("endpoint", "local_proxy", "releases")}
    found |= {"version": look["version"], **check["downloads"][host]}
    if host in look["control_plane"]:
        found |= {name: check[name] for name in ("external_etcd", "flags", "security")}
    if host in look["etcd"] and "prefix" in check["external_etcd"]:
        found["etcd_prefix"] = check["external_etcd"]["prefix"]
    if virtual := check["virtual_ip_hosts"].get(host):
        found |= {"virtual_ip": virtual["address"], "virtual_router_id": virtual["router_id"]}
    return found
