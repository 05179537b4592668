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
        options = self._options_of_role() if "planned" in self._task.args else self._task.args
        download = self._download(options["source"], options["version"])
        if download.get("failed"):
            return download
        return self.call("internal.upgrade_rehearsal", {**options, "folder": self.folder()})

    def _options_of_role(self) -> dict[str, Any]:
        """Return the options for the task of the role kubernetes_packages. Only the needed templates are rendered."""
        planned, manager = self._task.args["planned"], self._task.args["package_manager"]
        # Most variables of the role use these two, and Ansible renders a template at each use.
        known = {
            "kubernetes_packages_version": f"v{planned['version']}",
            "kubernetes_packages_package_manager": manager,
        }
        variables = {**self.variables, **known}
        render = self._templar.copy_with_new_env(available_variables=variables).template
        source = {"method": render(variables["kubernetes_packages_method"]), "package_manager": manager}
        if source["method"] == installation.BINARIES:
            kubeadm = render(variables["__kubernetes_packages_binaries"][0])
            # ansible-core 2.18 renders omit as a text.
            source["binary"] = {name: value for name, value in kubeadm.items() if value != variables.get("omit")}
        if source["method"] == installation.PACKAGES:
            source |= {name: render(variables[f"kubernetes_packages_{name}"]) for name in ("repository", "key")}
        return {
            **planned,
            "target": str(render(variables["cluster_kubernetes_version"])).removeprefix("v"),
            "ignored": render(variables.get("cluster_kubeadm_ignore_preflight_errors")) or [],
            "source": source,
        }

    def _download(self, source: Mapping[str, Any], version: str) -> dict[str, Any]:
        if source["method"] == installation.BINARIES:
            arguments = {"binaries": [source["binary"]], "download_to": self.folder()}
            return self.install(arguments) if self.bundle else self.call("verified_binaries", arguments)
        if source["method"] == installation.PACKAGES and source["package_manager"] == "apt":
            repository = {"name": "kubernetes", "url": source["repository"], "key": source["key"]}
            wanted = {"packages": {"kubeadm": f"{version}-*"}, "download_to": self.folder()}
            return self.call("held_packages", repository | wanted, check_mode=True)
        return {}
