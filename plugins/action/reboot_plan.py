# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of rolling reboots: prints it, and returns it for the next plays."""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Any

from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.wanted import Wanted
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations import reboot, rolling
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.action import (
    CLUSTER_OPTIONS,
    PlanAction,
    cluster_state,
    module_errors,
    refuse,
    registered,
)


class ActionModule(PlanAction):
    """See plugins/modules/reboot_plan.py for options and return values."""

    OPTIONS = {
        **CLUSTER_OPTIONS,
        "observation": {"type": "str", "required": True},
        "info": {"type": "str", "required": True},
        "force": {"type": "bool", "default": False},
        "batch": {"type": "str", "default": "1"},
    }

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        inventory = Inventory(options, task_vars, self._templar)
        info = registered({**options, "observation": options["info"]}, task_vars)
        wanted, seen = cluster_state(inventory, options, task_vars, module_errors(info, "reboot_info", "reasons"))
        reasons, updates = ({host: one.get(key, []) for host, one in info.items()} for key in ("reasons", "updates"))
        made = reboot.decide(wanted, seen, reboot.Ask(reasons, updates, options["force"], options["batch"]))
        Display().display(reboot.text(made))
        refuse(made.refusals)
        return {
            **rolling.answer(wanted, seen, made),
            "began_at": time.time(),
            "hosts": made.hosts,
            "updates": {host: updates[host] for host in made.hosts},
            "batch": options["batch"],
            "groups": groups(wanted, made, apply=not self._task.check_mode),
        }


def groups(wanted: Wanted, made: reboot.Reboot, *, apply: bool) -> dict[str, list[str]]:
    """The groups of each host in scope, by which plays select it. Without reboots, there are none."""
    found: dict[str, list[str]] = {host: [] for host in sorted(wanted.scope)}
    if apply:
        for host in made.hosts:
            found[host].append("reboot_workers" if host in wanted.workers else "reboot_one_by_one")
        found[min(found)].append("reboot_end")
    return found
