# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints the state of encryption at rest, and returns its next stages, which ``key_rotation.py`` decides."""

from __future__ import annotations

import secrets
from collections.abc import Mapping
from typing import Any

from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, report
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import show
from ansible_collections.kubeadm.ha.plugins.module_utils._security.encryption import Keyring
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.profile_parts import ENCRYPTION
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations import action
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import key_rotation


class ActionModule(action.PlanAction):
    """See plugins/modules/encryption_plan.py for options and return values."""

    OPTIONS = {
        "action": {"type": "str", "choices": [*key_rotation.ACTIONS], "default": key_rotation.SHOW},
        "scope": {"type": "list", "elements": "str", "required": True},
        "observation": {"type": "str", "required": True},
    }

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        # Ansible's own message would name the option, and not the user's variable.
        if (given := self._task.args.get("action", key_rotation.SHOW)) not in key_rotation.ACTIONS:
            expected = f"one of {', '.join(key_rotation.ACTIONS[:-1])}"
            action.refuse(
                [Problem(CLUSTER, "encryption_action", show(given), expected, "Correct it.", "InvalidVariable")]
            )
        return super().run(tmp, task_vars)

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        inventory, what = Inventory.of_run(options["scope"], task_vars, self._templar), options["action"]
        results = action.registered(options, task_vars)
        action.refuse(inventory.problems_of_profile() + action.module_errors(results, "encryption_keys", "state"))
        action.refuse_self_hosted(results.values())
        looks = {host: look for host, look in results.items() if "state" in look}
        rings = {host: Keyring(**look["state"]) for host, look in looks.items()}
        nodes = sorted(look["node"] for look in looks.values())
        absent = {name for look in looks.values() for name in look["others"] or ()} - {*nodes}
        absent |= {host for host in results.keys() - looks.keys() if not absent}
        used = next((look["secrets"] for look in looks.values() if look["secrets"] is not None), None)
        provider = inventory.profile.on.get(ENCRYPTION, key_rotation.NONE)
        made = key_rotation.decide(what, provider, rings, used or (), absent, secrets.token_hex(4))
        if not looks or (used is None and what not in (key_rotation.SHOW, key_rotation.SHARE)):
            advice = "Start the control planes and etcd. recover.yml can help."
            made.refusals.append(Problem(CLUSTER, "etcd", "no answer", "its Secrets", advice, "EtcdUnreachable"))
        if what == key_rotation.SHOW:
            made.stages = []
        Display().display(key_rotation.text(made, rings, used, absent))
        if what == key_rotation.SHOW and looks:
            for line in [*report(made.refusals), *key_rotation.advice(provider, rings)]:
                Display().display(line)
        else:
            action.refuse(made.refusals)
        passed = {"target": made.target, "needed": made.needed, "known": made.known, "nodes": nodes}
        return {"stages": made.stages, "options": passed, "secrets": used}
