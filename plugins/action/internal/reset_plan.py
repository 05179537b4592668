# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints and returns the plan of a reset; the decisions are in ``plugin_utils/_operations/reset/reset.py``."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._pki.files import cluster_id
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import PlanAction, note_errors, refuse
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.reset import reset


class ActionModule(PlanAction):
    """See plugins/modules/internal/reset_plan.py for options and return values."""

    OPTIONS = {
        "confirm": {"type": "str", "default": ""},
        "scope": {"type": "list", "elements": "str", "required": True},
        "load_balancers": {"type": "list", "elements": "str", "default": []},
        "look": {"type": "str"},
        "preview": {"type": "str"},
        "outside_scope": {"type": "list", "elements": "dict", "default": []},
    }

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        # For a wrong variable, such as cluster_etcd_data_dir, the roles would use the default.
        refuse(Inventory.of_groups(options["scope"], task_vars, self._templar).problems)
        if options["look"] is None:
            return {}
        variables = task_vars["hostvars"]
        plan = reset.decide(
            options["confirm"],
            {host: _in_scope(host, variables[host], options["look"], options["preview"]) for host in options["scope"]},
            {look["item"]: _outside(look) for look in options["outside_scope"]},
            options["load_balancers"],
        )
        Display().display(plan.text())
        if plan.refusals():
            note_errors(plan.problems)
            raise AnsibleActionFail("\n  Error: ".join(["Nothing was changed.", *plan.refusals()]))
        hosts = {host: {"removed": list(look.removed), "left": list(look.left)} for host, look in plan.looks.items()}
        return {"cluster_id": plan.cluster, "hosts": hosts}


def _answered(look: Mapping[str, Any] | None) -> bool:
    return bool(look) and not look.get("unreachable")


def _in_scope(host: str, variables: Mapping[str, Any], look: str, preview: str) -> reset.Look | None:
    seen, removed = variables.get(look), variables.get(preview)
    if not _answered(seen) or not _answered(removed):
        return None
    if "kubeadm_files" not in seen:
        return reset.Look(frozenset({host.lower()}), error=str(seen.get("msg")))
    return reset.Look.of(seen, removed)


def _outside(look: Mapping[str, Any]) -> reset.Look | None:
    if not _answered(look) or "kubeadm_files" not in look:
        return None
    return reset.Look.of(look, None, ids=[cluster_id(look["ca"])] if look.get("ca") else [])
