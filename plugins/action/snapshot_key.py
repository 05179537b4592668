# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller's half of ``open_snapshot``, as a module of release 0.1."""

from __future__ import annotations

from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age, old_names
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import unreadable
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import NO_CRYPTOGRAPHY
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import decryption, format1
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.recover.restore import encrypted


class ActionModule(ActionBase):
    """See plugins/modules/snapshot_key.py for the options and results."""

    TRANSFERS_FILES = False
    _requires_connection = False
    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        _validated, options = self.validate_argument_spec(
            {
                "path": {"type": "path", "required": True},
                "private_key": {"type": "path", "required": True, "no_log": False},
                "passphrase": {"type": "str", "default": "", "no_log": True},
                "receiver": {"type": "str", "default": ""},
                "cluster_id": {"type": "str", "default": ""},
            }
        )
        Display().warning(old_names.warning("module snapshot_key", "kubeadm.ha.open_snapshot"))
        if age.IMPORT_ERROR:
            raise AnsibleActionFail(NO_CRYPTOGRAPHY)
        path, receiver = options["path"], options["receiver"]
        try:
            manifest, key = encrypted.read_manifest(
                path, options["private_key"], options["cluster_id"], options["passphrase"]
            )
            envelope = decryption.header_for(receiver, path, key) if receiver else ""
            old_header = format1.read_header(path)
        except (age.AgeError, Refusal) as error:
            raise AnsibleActionFail(str(error)) from None
        except OSError as error:
            raise AnsibleActionFail(unreadable(error)) from None
        header = format1.shown(old_header) if old_header else manifest
        return {**result, "changed": False, "envelope": envelope, "header": header}
