# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Moves the snapshot of an upgrade between a host and the controller, which cannot read it."""

from __future__ import annotations

import os
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import partial, replacing
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import run_notes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.delivery import Delivering


class ActionModule(Delivering):
    """See plugins/modules/internal/rollback_snapshot.py for options and return values."""

    def deliver(self) -> dict[str, Any]:
        options = dict(self._task.args)
        if self._task.check_mode or options.get("step") not in ("fetch", "store") or not options.get("path"):
            return self.call("rollback_snapshot", options)
        on_controller = str(run_notes.folder() / f"{os.path.basename(options['path'])}.age")
        if options["step"] == "store":
            return self.call("rollback_snapshot", {**options, "copy": self.send(on_controller)})
        on_host = os.path.join(self.folder(), "snapshot")
        result = self.call("rollback_snapshot", {**options, "copy": on_host})
        if not result.get("failed"):
            with replacing(on_controller):
                self._connection.fetch_file(on_host, partial(on_controller))
        return result
