# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""With a bundle, the programs come from the controller."""

from __future__ import annotations

from typing import Any

from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.delivery import Delivering


class ActionModule(Delivering):
    """See plugins/modules/verified_binaries.py for the options and results."""

    def deliver(self) -> dict[str, Any]:
        if not self.bundle:
            return self.call("verified_binaries", self._task.args)
        if self._task.args.get("download_only"):
            return {"changed": False, "installed": []}  # the controller has the files already
        return self.install(self._task.args)
