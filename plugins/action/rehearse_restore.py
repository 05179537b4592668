# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decrypt a snapshot on a host as ``open_snapshot`` does, and rehearse its restore there."""

from __future__ import annotations

import time
from typing import Any

from ansible_collections.kubeadm.ha.plugins.action import open_snapshot
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import rehearsal


class ActionModule(open_snapshot.ActionModule):
    """See plugins/modules/rehearse_restore.py for the options and results."""

    def _transfer_file(self, local_path: str, remote_path: str) -> str:
        began = time.monotonic()
        copy: str = super()._transfer_file(local_path, remote_path)
        self._seconds = round(time.monotonic() - began, 1)
        return copy

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result = super().run(tmp, task_vars)
        if "seconds" in result:
            result["seconds"] = {"copy": self._seconds, **result["seconds"]}
            result["restore_seconds"] = rehearsal.restore_seconds(result["seconds"])
        return result
