# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the module node_info. For read_hosts.yml, it also fills in the options.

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
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.reboot import questions as reboot_questions
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import preparation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.host_action import HostAction

CHECK = "__cluster_plan_check_in"
"""Only the task in read_hosts.yml has this variable. It names the variable with the result of the check."""
FOR_REBOOT = "__cluster_plan_reboot"
"""The plan of reboot.yml sets this variable."""

_VARIABLES_BY_OPTION = {
    "node_name": "cluster_node_name",
    "address": "cluster_node_address",
    "etcd_data_dir": "cluster_etcd_data_dir",
    "etcd_client_port": "cluster_etcd_client_port",
    "virtual_ip_interface": "cluster_virtual_ip_interface",
}
_SUDO_RS = "If the host has sudo-rs, as Ubuntu 26.04 does, set `ansible_become_exe: sudo.ws`."


class ActionModule(HostAction, Normal):
    """See plugins/modules/node_info.py for options and return values."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        variables = task_vars or {}
        if CHECK not in variables:
            return dict(super().run(tmp, task_vars))
        check = variables[variables[CHECK]]
        host = variables["inventory_hostname"]
        self._task.args = {**self._default_options(check, host, variables), **self._task.args}
        # For package repositories. Ansible would take braces in a password for a template.
        environment = _literal(proxy.environment(self._value("cluster_proxy", variables) or {}))
        self._task.environment = [*(self._task.environment or ()), environment]
        try:
            result = dict(super().run(tmp, task_vars))
            if variables.get(FOR_REBOOT) and not result.get("failed"):
                result = self._with_needs_of_reboot(result, variables)
        except AnsibleConnectionFailure as error:
            if "privilege escalation prompt" not in str(error):
                raise
            raise AnsibleConnectionFailure(f"{str(error).rstrip(': ')}. {_SUDO_RS}") from None
        if result.get("preparation") and host not in check["look"]["with_plan"]:
            result["preparation"] = preparation.shortened(result["preparation"])
        return result

    def _with_needs_of_reboot(self, result: dict[str, Any], variables: dict[str, Any]) -> dict[str, Any]:
        def call(module: str, options: dict[str, Any]) -> dict[str, Any]:
            answer = self._execute_module(f"kubeadm.ha.{module}", options, task_vars=variables)
            if warnings := answer.pop("warnings", None):  # Ansible prints only those at the top of a result
                result["warnings"] = [*result.get("warnings", ()), *warnings]
            return answer

        answers = reboot_questions.ask(call, lambda name: self._value(name, variables), result)
        return result | answers

    def _value(self, name: str, variables: Mapping[str, Any]) -> Any:
        return self._templar.template(variables[name]) if name in variables else None

    def _default_options(self, check: Mapping[str, Any], host: str, variables: dict[str, Any]) -> dict[str, Any]:
        """Return the options that follow from the variables of the host, and from the check of the inventory."""
        from_variables = {option: self._value(name, variables) for option, name in _VARIABLES_BY_OPTION.items()}
        rolling = self._value("__cluster_plan_rolling", variables) is not False
        is_control_plane = host in check["look"]["control_plane"]
        if rolling and is_control_plane and (patches := self._value("cluster_patches", variables)):
            from_variables["patches"] = json.dumps(patches, default=str)
        return {
            **{option: value for option, value in from_variables.items() if value},
            **_options_from_check(check, host),
            "rolling": rolling,
            "health": rolling,
            "bundle": bool(self._value("cluster_bundle", variables)),
            "settings": host_settings.collect([check["collection"]], variables, self._templar),
        }


def _literal(environment: Mapping[str, str]) -> Any:
    """Return the environment in a form that Ansible does not render.

    From 2.19 on, Ansible takes only marked texts for templates, and plans to remove unsafe_proxy.
    """
    if not ansible_version.startswith("2.18."):
        return {name: value.encode().decode() for name, value in environment.items()}  # a copy has no mark
    return importlib.import_module("ansible.utils.unsafe_proxy").wrap_var(environment)


def _options_from_check(check: Mapping[str, Any], host: str) -> dict[str, Any]:
    """Return the options for a host that follow from the result of the check."""
    options = {name: check[name] for name in ("endpoint", "local_proxy", "releases")}
    options |= {"version": check["look"]["version"], **check["downloads"][host]}
    if host in check["look"]["control_plane"]:
        options |= {name: check[name] for name in ("external_etcd", "flags", "security")}
    if host in (*check["look"]["control_plane"], *check["look"]["etcd"]):  # only they have timers
        options["schedules"] = check["schedules"]
    if host in check["look"]["etcd"] and "prefix" in check["external_etcd"]:
        options["etcd_prefix"] = check["external_etcd"]["prefix"]
    if virtual_ip := check["virtual_ip_hosts"].get(host):
        options |= {"virtual_ip": virtual_ip["address"], "virtual_router_id": virtual_ip["router_id"]}
    return options
