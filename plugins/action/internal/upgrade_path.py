# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Returns the minor versions on the way of an upgrade whose newest release the download server has to name."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import PlanAction
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade import request, upgrade


class ActionModule(PlanAction):
    """See playbooks/_upgrade/tasks/plan.yml."""

    OPTIONS = request.OPTIONS

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        asked = request.read(options, task_vars, self._templar, self._loader)
        minors, api_host = upgrade.unknown_minors(asked.state, asked.options)
        return {"unknown_minors": minors, "api_host": api_host}
