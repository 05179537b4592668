# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints the state of encryption at rest, and returns its next stages, which ``key_rotation.py`` decides."""

from __future__ import annotations

import secrets
from collections.abc import Collection, Mapping
from typing import Any

from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, report
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.values import show
from ansible_collections.kubeadm.ha.plugins.module_utils._security.encryption import Keyring
from ansible_collections.kubeadm.ha.plugins.module_utils._security.keys import PROVIDERS
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import action
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.profile_parts import ENCRYPTION, Profile
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site.effective import with_encryption
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import conflicts, in_force
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import key_rotation, settings


class ActionModule(action.PlanAction):
    """See plugins/modules/internal/encryption_plan.py for options and return values."""

    OPTIONS = {
        "action": {"type": "str", "choices": [*key_rotation.ACTIONS], "default": key_rotation.SHOW},
        "provider": {"type": "str", "choices": [key_rotation.NONE, *PROVIDERS]},
        "recorded": {"type": "str"},
        "scope": {"type": "list", "elements": "str", "required": True},
        "observation": {"type": "str", "required": True},
    }

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        # Ansible's own message would name the option, and not the user's variable.
        if (requested := self._task.args.get("action", key_rotation.SHOW)) not in key_rotation.ACTIONS:
            expected = f"one of {', '.join(key_rotation.ACTIONS[:-1])}"
            action.refuse(
                [Problem(CLUSTER, "encryption_action", show(requested), expected, "Correct it.", "InvalidVariable")]
            )
        return super().run(tmp, task_vars)

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        inventory = Inventory.of_run(options["scope"], task_vars, self._templar)
        requested = options["action"]
        results = action.registered(options, task_vars)
        action.refuse(inventory.problems_of_profile() + action.module_errors(results, "encryption_keys", "state"))
        action.refuse_self_hosted(results.values())

        answers = {host: result for host, result in results.items() if "state" in result}
        keyrings = {host: Keyring(**answer["state"]) for host, answer in answers.items()}
        nodes = sorted(answer["node"] for answer in answers.values())
        absent = _absent_control_planes(results.keys(), answers)
        secrets_by_key = next((answer["secrets"] for answer in answers.values() if answer["secrets"] is not None), None)
        provider = options["provider"] or _provider(inventory.profile, keyrings)
        plan = key_rotation.decide(requested, provider, keyrings, secrets_by_key or (), absent, secrets.token_hex(4))
        needs_etcd = requested not in (key_rotation.SHOW, key_rotation.SHARE)
        if not answers or (needs_etcd and secrets_by_key is None):
            advice = "Start the control planes and etcd. recover.yml can help."
            plan.refusals.append(Problem(CLUSTER, "etcd", "no answer", "its Secrets", advice, "EtcdUnreachable"))

        if requested == key_rotation.SHOW:
            plan.stages = []
        Display().display(key_rotation.text(plan, keyrings, secrets_by_key, absent))
        if requested == key_rotation.SHOW and answers:
            for line in [*report(plan.refusals), *key_rotation.advice(provider, keyrings)]:
                Display().display(line)
            action.leave([*plan.refusals, *map(conflicts.silent, results.keys() - answers.keys())])
        else:
            action.refuse(plan.refusals)
        stage_options = {"target": plan.target, "needed": plan.needed, "known": plan.known, "nodes": nodes}
        planned = {"stages": plan.stages, "options": stage_options, "secrets": secrets_by_key}
        return planned | (_settings(options["recorded"]) if options["recorded"] else {})


def _settings(recorded: str) -> dict[str, Any]:
    cluster = with_encryption(recorded)
    return {"cluster": cluster, "recorded": settings.dump(cluster)}


def _provider(profile: Profile, keyrings: Mapping[str, Keyring]) -> str:
    """Return the provider of the inventory, or that of the present keys if the inventory leaves it open."""
    present = in_force.provider_of(label for keyring in keyrings.values() for label in keyring.labels)
    return profile.keeping({ENCRYPTION: present}).on.get(ENCRYPTION) or key_rotation.NONE


def _absent_control_planes(hosts: Collection[str], answers: Mapping[str, Mapping[str, Any]]) -> set[str]:
    """Return the control planes that the cluster knows but that have not answered, or else the silent hosts."""
    known_nodes = {name for answer in answers.values() for name in answer["others"] or ()}
    answering_nodes = {answer["node"] for answer in answers.values()}
    return (known_nodes - answering_nodes) or (set(hosts) - answers.keys())
