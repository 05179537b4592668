# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs packages also on new machines, whose apt has empty lists or is busy with automatic updates."""

from __future__ import annotations

import os
import re
import time
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import without_secrets
from ansible_collections.kubeadm.ha.plugins.module_utils._packages.apt import LOCKED
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.artifacts import PACKAGE, Artifact
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.delivery import Delivering

LOCK_TIMEOUT_SECONDS = 600
_PAUSE_SECONDS = 5
_APT_OPTIONS = {"cache_valid_time": 86400, "fail_on_autoremove": True, "lock_timeout": LOCK_TIMEOUT_SECONDS}
# Errors of the module apt that an update of the lists can end. A real run installs python3-apt itself.
_UNKNOWN_PACKAGE = re.compile(
    r"No package matching|no available installation candidate|must be installed to use check mode"
)


class ActionModule(Delivering):
    """See plugins/modules/host_packages.py for the options and results."""

    def deliver(self) -> dict[str, Any]:
        _validated, options = self.validate_argument_spec(
            {
                "name": {"type": "list", "elements": "str", "required": True},
                "use": {"type": "str", "default": "auto"},
                "failure": {"type": "dict"},
            }
        )
        if options["failure"]:
            return self._explain_failure(options["name"], options["failure"])
        manager = options["use"]
        if manager in ("apt", "auto") and self.bundle:
            query = self.call("bundle_packages", {"name": options["name"]})
            if query.get("failed") or query["system"]:  # the system is empty on a host without apt
                result = self._install_from_bundle(query) if query.get("lacking") else query
                return {**result, "package_manager": "apt"}
        if manager == "auto":
            manager = self._templar.template(self.variables.get("ansible_package_use") or "")
        if not manager:
            setup = self._call("setup", filter="ansible_pkg_mgr", gather_subset="!all")
            if setup.get("failed"):
                return setup
            manager = setup["ansible_facts"]["ansible_pkg_mgr"]
        result = self._with_apt(options["name"]) if manager == "apt" else self._call(manager, name=options["name"])
        if result.get("failed"):
            result.pop("exception", None)  # Ansible would print it as the error
            result |= self._explain_failure(options["name"], result)
        return {**result, "package_manager": manager}

    def _explain_failure(self, names: list[str], failure: dict[str, Any]) -> dict[str, Any]:
        """Let the host explain the error, because the files of its sources can have passwords."""
        parts = [failure.get(key) for key in ("stdout", "module_stderr", "msg", "stderr")]
        output = without_secrets("\n".join(str(part) for part in [*parts, *failure.get("failures", ())] if part))
        result = self.call("host_packages", {"name": names, "failure": {"msg": output}})
        has_crashed = "module_stderr" in result
        return {"failed": True, "msg": output if has_crashed else result["msg"]}

    def _install_from_bundle(self, query: dict[str, Any]) -> dict[str, Any]:
        """Send the host the index of packages, from which its apt chooses the files. Then send these, and install."""
        packages = [Artifact(PACKAGE, name, "", query["architecture"], query["system"]) for name in query["lacking"]]
        (index,) = {self.store.file(package) for package in packages}  # all packages of a platform have the same one
        arguments = {"name": query["lacking"], "folder": os.path.dirname(self.send(index))}
        result = self.call("bundle_packages", arguments)
        if result.get("failed") or result["changed"]:
            return result
        for name in result["files"]:
            self.send(os.path.join(os.path.dirname(index), os.path.basename(name)))
        return self.call("bundle_packages", arguments)

    def _with_apt(self, names: list[str]) -> dict[str, Any]:
        """Install the packages. If apt does not know one of them, update its lists and try again."""
        result = self._apt(names)
        if not _has_failed_with(result, _UNKNOWN_PACKAGE):
            return result
        if self._task.check_mode:
            return {"changed": True, "diff": difference("packages", "not in the lists of apt", " ".join(names))}
        # The module takes the age of the lists from their folder, which also changes when they are deleted.
        return self._apt(names, cache_valid_time=0, update_cache=True)

    def _apt(self, names: list[str], **options: Any) -> dict[str, Any]:
        """Run the module apt, and repeat it while apt is locked. The module itself does not wait for every lock."""
        deadline = time.monotonic() + LOCK_TIMEOUT_SECONDS
        while True:
            result = self._call("apt", name=names, **{**_APT_OPTIONS, **options})
            if not _has_failed_with(result, LOCKED) or time.monotonic() > deadline:
                return result
            time.sleep(_PAUSE_SECONDS)

    def _call(self, module: str, **arguments: Any) -> dict[str, Any]:
        name = module if "." in module else f"ansible.legacy.{module}"
        return dict(self._execute_module(module_name=name, module_args=arguments, task_vars=self.variables))


def _has_failed_with(result: dict[str, Any], message: re.Pattern[str]) -> bool:
    return bool(result.get("failed") and message.search(result.get("msg", "")))
