# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads what the plan of reboots needs: the inventory, the observations, the hooks and the clock."""

from __future__ import annotations

import time
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ansible_collections.kubeadm.ha.plugins.module_utils._workloads import verdict

from ..._frame.action import CLUSTER_OPTIONS, cluster_state, module_errors, registered
from ..._health.finding import State
from ..._input import hooks
from ..._input.inventory import Inventory
from ..._state.findings import Finding
from . import questions
from .reboot import Ask

OPTIONS: dict[str, Any] = {
    **CLUSTER_OPTIONS,
    "observation": {"type": "str", "required": True},
    "installs_updates": {"type": "bool", "default": False},
    "force": {"type": "bool", "default": False},
    "batch": {"type": "str"},
    "max_nodes": {"type": "str"},
    "include_load_balancers": {"type": "bool", "default": True},
}


@dataclass(frozen=True)
class Request:
    """The cluster, and what the user asks of this run.

    Attributes:
        hooks: by host, the paths of its hooks.
        now: in seconds since the epoch.
    """

    state: State
    options: Ask
    hooks: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    now: float = 0


def read(options: Mapping[str, Any], task_vars: Mapping[str, Any], templar: Templar, loader: DataLoader) -> Request:
    """Return the request of a task with ``OPTIONS``.

    Raises:
        AnsibleActionFail: the input is wrong, or a host could not be observed.
    """
    inventory = Inventory(options, task_vars, templar)
    results = registered(options, task_vars)
    needs = {host: result[questions.NEEDS] for host, result in results.items() if questions.NEEDS in result}
    boots = {host: result[questions.NEXT_BOOT] for host, result in results.items() if questions.NEXT_BOOT in result}
    hook_files, problems = hooks.read(inventory, options["scope"], loader)
    problems += module_errors(needs, "reboot_info", "reasons") + module_errors(boots, "next_boot", "findings")
    wanted, seen = cluster_state(inventory, options, task_vars, problems)
    return Request(
        state=State(wanted, seen),
        options=Ask(
            reasons={host: result.get("reasons", []) for host, result in needs.items()},
            updates={host: result.get("updates", []) for host, result in needs.items()},
            updates_with_reboot={host: result.get("updates_with_reboot", []) for host, result in needs.items()},
            installs_updates=options["installs_updates"],
            losses=[_finding(host, record) for host, result in boots.items() for record in result.get("findings", ())],
            force=options["force"],
            batch=options["batch"] or "1",
            max_nodes=options["max_nodes"] or "",
            balancers=options["include_load_balancers"],
        ),
        hooks=hook_files,
        now=time.time(),
    )


def _finding(host: str, record: Mapping[str, str]) -> Finding:
    return Finding(record["status"], replace(verdict.problem_of(record), host=host))
