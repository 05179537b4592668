# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Downloads the new kubeadm into the temporary folder of the task, from the same place as its installation."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.kubeadm.ha.plugins.plugin_utils._input import installation
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.delivery import Delivering


class ActionModule(Delivering):
    """See plugins/modules/internal/upgrade_rehearsal.py for the options and results."""

    def deliver(self) -> dict[str, Any]:
        download = self._download(self._task.args["source"], self._task.args["version"])
        if download.get("failed"):
            return download
        return self.call("internal.upgrade_rehearsal", {**self._task.args, "folder": self.folder()})

    def _download(self, source: Mapping[str, Any], version: str) -> dict[str, Any]:
        if source["method"] == installation.BINARIES:
            arguments = {"binaries": [source["binary"]], "download_to": self.folder()}
            return self.install(arguments) if self.bundle else self.call("verified_binaries", arguments)
        if source["method"] == installation.PACKAGES and source["package_manager"] == "apt":
            repository = {"name": "kubernetes", "url": source["repository"], "key": source["key"]}
            wanted = {"packages": {"kubeadm": f"{version}-*"}, "download_to": self.folder()}
            return self.call("held_packages", repository | wanted, check_mode=True)
        return {}
