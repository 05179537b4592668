# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sends a host the files that it needs from a snapshot. They are in clear only in the memory of this process."""

from __future__ import annotations

import base64
import json
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import sealing
from ansible_collections.kubeadm.ha.plugins.module_utils._rebuild import steps
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.restore import encrypted


class ActionModule(ActionBase):
    """See plugins/modules/cluster_restore.py for options and return values."""

    TRANSFERS_FILES = False
    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        options = dict(self._task.args)
        wanted = (options.get("host") or {}).get("receives")
        if options.get("step") == "clear" and wanted and not self._task.check_mode:
            request = self._execute_module(
                "kubeadm.ha.control_plane_files", {"state": "requested"}, task_vars=task_vars
            )
            if request.get("failed"):
                return {**result, **request}
            try:
                passphrase = encrypted.passphrase_in(task_vars or {}, self._templar)
                files = encrypted.files_of(options["snapshot"], options["private_key"], passphrase)
            except (Refusal, ValueError, OSError) as error:
                raise AnsibleActionFail(str(error)) from None
            texts = {path: json.dumps([files[path][0], base64.b64encode(files[path][1]).decode()]) for path in wanted}
            options["envelope"] = sealing.seal(texts, request["public_key"], steps.PURPOSE)
        return {**result, **self._execute_module(module_args=options, task_vars=task_vars)}
