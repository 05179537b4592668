# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Returns the hosts that remove_node.yml has to observe next, with their options for ``node_info``."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import PlanAction, refuse
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.remove_node.plan import hosts_to_observe
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.remove_node.request import (
    OPTIONS,
    node_info_options,
    read,
)


class ActionModule(PlanAction):
    OPTIONS = OPTIONS

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        inventory, requests, observations = read(options, task_vars, self._templar)
        hosts, refusals = hosts_to_observe(requests, observations)
        refuse(refusals)
        # The first control plane that answers has to show the workloads. The hosts after it need not.
        questions = [{**node_info_options(inventory, host), "shows_workloads": not observations} for host in hosts]
        return {"hosts": questions, "leaving": sorted(requests[0].leaving)}
