# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Publishes the plan of encryption.yml."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._security.keys import PROVIDERS
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import PlanAction, publish, refuse
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.encryption import request
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.encryption.plan import plan
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.control_plane import key_rotation


class ActionModule(PlanAction):
    """Each host of ``scope`` has registered ``encryption_keys`` in the variable that ``observation`` names.

    ``request.Request`` describes the other options.
    """

    OPTIONS = {
        "action": {"type": "str", "choices": [*key_rotation.ACTIONS], "default": key_rotation.SHOW},
        "provider": {"type": "str", "choices": [key_rotation.NONE, *PROVIDERS]},
        "recorded": {"type": "str"},
        "scope": {"type": "list", "elements": "str", "required": True},
        "observation": {"type": "str", "required": True},
    }

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        # Ansible's own message would name the option, and not the user's variable.
        refuse(request.check_action(self._task.args.get("action", key_rotation.SHOW)))
        return super().run(tmp, task_vars)

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        return publish(plan(request.read(options, task_vars, self._templar)))
