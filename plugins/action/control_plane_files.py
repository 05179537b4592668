# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Encrypts the secret files of the inventory on the controller, so that no argument of a module has them."""

from __future__ import annotations

from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._security import file_transfer
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame.action import refuse
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.site.effective import entry
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.host_action import HostAction


class ActionModule(HostAction):
    """See plugins/modules/control_plane_files.py for options and return values."""

    TRANSFERS_FILES = False
    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        task_vars = task_vars or {}
        if self._task.args.get("state") != "sealed":
            return {**result, **self._execute_module(task_vars=task_vars)}
        inventory = Inventory.of_run([task_vars["inventory_hostname"]], task_vars, self._templar)
        refuse(inventory.problems_of_profile())
        profile_files = inventory.profile.keeping(self._task.args.get("kept") or {}).all_files()
        secret_files = {file.path: file.content.encode() for file in profile_files if file.secret}
        result |= {"changed": False, "files": [entry(file) for file in profile_files]}
        if secret_files and not self._task.check_mode:
            request = self._execute_module(task_vars=task_vars)
            if request.get("failed"):
                return {**result, **request}
            result["envelope"] = file_transfer.seal(secret_files, request["public_key"])
        return result
