# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses an upgrade whose rehearsal has failed on any host, with the causes of all hosts."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import report
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import upgrade_command
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import output
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import (
    PlanAction,
    module_errors,
    refuse,
    registered,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.plan import UNCHANGED
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.upgrade import rehearsals
from ansible_collections.kubeadm.ha.plugins.plugin_utils._state import conflicts


class ActionModule(PlanAction):
    """See playbooks/_upgrade/tasks/rehearse.yml."""

    OPTIONS = {
        "scope": {"type": "list", "elements": "str", "required": True},
        "observation": {"type": "str", "required": True},
        "path": {"type": "list", "elements": "str", "required": True},
        "version": {"type": "str", "required": True},
    }

    def plan(self, options: dict[str, Any], task_vars: Mapping[str, Any]) -> dict[str, Any]:
        results, version, path = registered(options, task_vars), options["version"], options["path"]
        rehearsed = {host: result for host, result in results.items() if "obstacles" in result}
        errors, warnings = rehearsals.judge(rehearsed)
        errors += module_errors(results, "upgrade_rehearsal", "obstacles")
        errors += [conflicts.silent(host) for host, result in results.items() if result.get("unreachable")]
        if self._task.check_mode and not errors:
            warnings += rehearsals.not_tried(rehearsed, later_versions=path[1:])
        outcome = "has failed" if errors else "has passed"
        output.show("\n".join([f"The rehearsal with kubeadm {version} {outcome}.", *report(warnings)]))
        refuse(errors, "The run has stopped." if version in path[1:] else UNCHANGED)
        # A pod of the new CoreDNS decides on these plugins, before kubeadm is told to ignore them.
        has_unknown_plugins = any(result["unknown_plugins"] for result in rehearsed.values())
        return {"ignored": [upgrade_command.UNKNOWN_PLUGINS] if has_unknown_plugins else []}
