# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the variables of self_hosting.yml before the run contacts a host."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleActionFail

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import PlanAction
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.self_hosting.options import first_problem


class ActionModule(PlanAction):
    """The options accept any value, because Ansible's own message would not name the user's variable."""

    OPTIONS = {"state": {"type": "raw"}, "timeout_seconds": {"type": "raw"}}

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        if problem := first_problem(options["state"], options["timeout_seconds"]):
            raise AnsibleActionFail(str(problem))
        return {}
