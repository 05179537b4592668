# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decrypt a snapshot on a host with a private key that stays on the controller."""

from __future__ import annotations

import os
from typing import Any

from ansible.errors import AnsibleActionFail

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import NO_CRYPTOGRAPHY
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import decryption
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover.restore.encrypted import (
    chosen,
    read_manifest,
)
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.host_action import HostAction


class ActionModule(HostAction):
    """See plugins/modules/open_snapshot.py for the options and results."""

    TRANSFERS_FILES = True
    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        if age.IMPORT_ERROR:
            raise AnsibleActionFail(NO_CRYPTOGRAPHY)
        options = dict(self._task.args)
        passphrase = str(options.pop("passphrase", None) or "")  # it must not reach the host
        # The first call checks the options and creates the host's key. The second one decrypts the snapshot.
        request = self._execute_module(module_args={**options}, task_vars=task_vars)
        public_key = request.pop("_public_key", "")
        if request.get("failed"):
            return {**result, **request}
        cluster_id = request.get("cluster_id") or options.get("cluster_id") or ""
        try:
            src = chosen(options["src"], cluster_id)
            manifest, file_key = read_manifest(src, os.path.expanduser(options["private_key"]), cluster_id, passphrase)
        except (age.AgeError, Refusal, OSError) as error:
            raise AnsibleActionFail(str(error)) from None
        if self._task.check_mode:
            return {**result, **request, "file": src, "manifest": manifest}
        copy = self._transfer_file(src, self._connection._shell.join_path(self._connection._shell.tmpdir, "snapshot"))
        header = decryption.header_for(public_key, src, file_key)
        done = self._execute_module(module_args={**options, "src": copy, "header": header}, task_vars=task_vars)
        done.pop("_public_key", None)
        return {**result, **done, "file": src, "manifest": manifest}
