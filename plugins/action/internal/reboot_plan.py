# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of rolling reboots: prints it, and returns it for the next plays."""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Any

from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import drain_order, rolling, run_notes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import (
    CLUSTER_OPTIONS,
    PlanAction,
    cluster_state,
    module_errors,
    refuse,
    registered,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import hooks, virtual_ip
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Wanted
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.reboot import reboot


class ActionModule(PlanAction):
    """See plugins/modules/internal/reboot_plan.py for options and return values."""

    OPTIONS = {
        **CLUSTER_OPTIONS,
        "observation": {"type": "str", "required": True},
        "info": {"type": "str", "required": True},
        "force": {"type": "bool", "default": False},
        "batch": {"type": "str", "default": "1"},
        "max_nodes": {"type": "str", "default": ""},
        "include_load_balancers": {"type": "bool", "default": True},
    }

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        inventory = Inventory(options, task_vars, self._templar)
        info = registered({**options, "observation": options["info"]}, task_vars)
        files, problems = hooks.read(inventory, options["scope"], self._loader)
        wanted, seen = cluster_state(
            inventory, options, task_vars, problems + module_errors(info, "reboot_info", "reasons")
        )
        seen |= {host: None for host, one in info.items() if one.get("unreachable")}  # it may need a reboot
        reasons, updates = ({host: one.get(key, []) for host, one in info.items()} for key in ("reasons", "updates"))
        given = (options[name] for name in ("force", "batch", "max_nodes", "include_load_balancers"))
        made = reboot.decide(wanted, seen, reboot.Ask(reasons, updates, *given))
        names = {host: made.names[host] for host in wanted.scope & made.names.keys()}
        made.refusals += drain_order.without_file(seen.get(made.api_host), names, files)
        Display().display(reboot.text(made))
        refuse(made.refusals)
        run_notes.write("turns", **({} if self._task.check_mode else made.order.answer(made.names)))
        return {
            "hooks": {host: files[host] for host in files if host in made.names},
            **rolling.answer(wanted, seen, made),
            "began_at": time.time(),
            "hosts": made.hosts,
            "updates": {host: updates[host] for host in made.hosts},
            "hands_over": made.hands_over,
            "virtual_ip": virtual_ip.describe(wanted),
            "batch": options["batch"],
            "groups": groups(wanted, made, apply=not self._task.check_mode),
        }


def groups(wanted: Wanted, made: reboot.Reboot, *, apply: bool) -> dict[str, list[str]]:
    """The groups of each host in scope, by which plays select it. Without reboots, there are none."""
    found: dict[str, list[str]] = {host: [] for host in sorted(wanted.scope)}
    if apply:
        for host in made.hosts.keys() & (wanted.workers | wanted.control_plane | wanted.etcd):
            found[host].append("reboot_workers" if host in wanted.workers else "reboot_one_by_one")
        for host in (*made.hosts, *made.order.later) if made.postpones else ():
            found[host].append("reboot_postponed")
        found[min(found.keys() - wanted.load_balancers or found)].append("reboot_end")
    return found
