# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sends a host the files that it needs from a snapshot. They are in clear only in the memory of this process."""

from __future__ import annotations

import base64
import json
from typing import Any

from ansible.errors import AnsibleActionFail

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import sealing
from ansible_collections.kubeadm.ha.plugins.module_utils._rebuild import steps
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover.restore import encrypted
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.host_action import HostAction


class ActionModule(HostAction):
    """See plugins/modules/internal/cluster_restore.py for options and return values."""

    TRANSFERS_FILES = False
    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        options = dict(self._task.args)
        paths = (options.get("host") or {}).get("receives")
        if options.get("step") == "clear" and paths and not self._task.check_mode:
            # The host returns a public key, so that only it can open the files in the arguments of the module.
            request = self._execute_module(
                "kubeadm.ha.control_plane_files", {"state": "requested"}, task_vars=task_vars
            )
            if request.get("failed"):
                return {**result, **request}
            files = self._files_from_snapshot(options, paths, task_vars or {})
            options["envelope"] = sealing.seal(files, request["public_key"], steps.PURPOSE)
        return {**result, **self._execute_module(module_args=options, task_vars=task_vars)}

    def _files_from_snapshot(
        self, options: dict[str, Any], paths: list[str], task_vars: dict[str, Any]
    ) -> dict[str, str]:
        """Decrypt the snapshot. Return each of these files as JSON, with its mode and its content in Base64."""
        try:
            passphrase = encrypted.passphrase_in(task_vars, self._templar)
            files = encrypted.files_of(options["snapshot"], options["private_key"], passphrase)
        except (Refusal, ValueError, OSError) as error:
            raise AnsibleActionFail(str(error)) from None
        encoded = {}
        for path in paths:
            mode, content = files[path]
            encoded[path] = json.dumps([mode, base64.b64encode(content).decode()])
        return encoded
