# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the module ``pool_token``, and writes the token into the user data. No result or argument has the token."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text, write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import sealing
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import git_ignore
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations.pools import user_data
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.host_action import HostAction


class ActionModule(HostAction):
    """See plugins/modules/internal/pool_token.py for options and return values."""

    TRANSFERS_FILES = False
    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        options = dict(self._task.args)
        path, template = Path(options.pop("path")), options.pop("user_data", "")
        identity = age.new_identity()
        if template:
            options["recipient"] = age.recipient_of(identity)
        result |= self._execute_module(module_args=options, task_vars=task_vars)
        if result.get("failed") or self._task.check_mode:
            return result
        if not template:
            path.unlink(missing_ok=True)
            return result
        token = sealing.unseal(result.pop("envelope"), identity, {"pool": options["pool"]})["token"]
        text = user_data.with_token(template, token)
        result["changed"] |= read_text(str(path)) != text or not user_data.is_private(path)
        path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        git_ignore.add(path.parent, [git_ignore.literal(path.name)])
        write_atomic(str(path), text.encode(), 0o600)
        return result
