# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Publishes the plan of certificates.yml."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._pki import expiry
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import PlanAction, publish
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.certificates import request
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.certificates.plan import plan


class ActionModule(PlanAction):
    """Each host of ``scope`` has registered ``certificate_info`` in the variable that ``observation`` names.

    ``request.Request`` describes the other options.
    """

    OPTIONS = {
        "scope": {"type": "list", "elements": "str", "required": True},
        "observation": {"type": "str", "required": True},
        "days": {"type": "int", "default": expiry.DAYS},
        "renew": {"type": "bool", "default": False},
        "renewed": {"type": "bool", "default": False},
        "rotate_ca": {"type": "str", "default": ""},
        "rotated": {"type": "int", "default": 0},
        "kubeconfigs": {"type": "list", "elements": "path", "default": []},
        "users": {"type": "list", "elements": "dict", "default": []},
    }

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        return publish(plan(request.read(options, task_vars, self._templar)))
