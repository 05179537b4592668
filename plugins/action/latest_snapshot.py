# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Brings the newest snapshot to the controller. ``_subjects/snapshots/latest.py`` decides which one it is."""

from __future__ import annotations

import os
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import stores
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import partial, replacing
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._operations import backup_settings as settings
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.delivery import Delivering
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.snapshots import latest


class ActionModule(Delivering):
    """See plugins/modules/latest_snapshot.py for options and return values."""

    def deliver(self) -> dict[str, Any]:
        options, host = self._task.args, self.variables["inventory_hostname"]
        try:
            if options.get("step") == "choose":
                return self._choose(Inventory.of_run([host], self.variables, self._templar), options)
            return self._fetch(options) if options.get("step") == "fetch" else self._look(host, options)
        except Refusal as refusal:
            raise Refusal(replace(one, host=one.host or "controller") for one in refusal.problems) from None
        except OSError as error:
            found, action = f"an error ({error})", "Free some space, or choose another folder."
            problem = Problem("controller", "snapshot_directory", found, "a folder to write to", action, "BackupStore")
            raise AnsibleActionFail(str(problem)) from None

    def _look(self, host: str, options: Mapping[str, Any]) -> dict[str, Any]:
        if host not in self.variables["groups"].get("control_plane", ()):
            return {"changed": False}
        if self.variables.get("__cluster_plan_observation", {}).get("unreachable"):  # do not wait for it again
            return {"changed": False}
        folder = settings.of(Inventory.of_run([host], self.variables, self._templar)).get("folder")
        return self.call("latest_snapshot", {**options, "src": folder or ""})

    def _choose(self, inventory: Inventory, options: Mapping[str, Any]) -> dict[str, Any]:
        wanted, directory = settings.of(inventory), options["directory"]
        looks = {host: look for host, look in options.get("looks", {}).items() if "paths" in look}
        folder = wanted.get("folder", directory)
        store = stores.Folder(folder) if folder else stores.Bucket(wanted["s3"], os.environ)
        holders = {path: host for host, look in looks.items() for path in look["paths"]}
        if not folder:
            holders = dict.fromkeys(store.paths(), "")
        elif os.access(folder, os.R_OK):
            holders |= {path: "" for path in store.paths() if os.access(f"{folder}/{path}", os.R_OK)}
        name = inventory.value(inventory.scope[0], "cluster_name") or ""
        one = latest.choose(store.name, holders, options.get("cluster_id") or "", name, [*looks.values()])
        host, src = holders[one.path], f"{store.name}/{one.path}"
        Display().display(f"The latest snapshot is {src}{f' on {host}' if host else ''}.")
        if folder and not host:
            return {"changed": False, "host": "", "src": src, "path": src}
        path = Path(directory, ".latest", one.cluster or one.cluster_id, os.path.basename(one.path))
        if not host:
            with replacing(str(path)) as file:
                store.get(one.path, file.write)
            _delete_others(path)
        return {"changed": False, "host": host, "src": src, "path": str(path)}

    def _fetch(self, options: Mapping[str, Any]) -> dict[str, Any]:
        """Ansible's fetch does nothing in check mode, and with sudo it loads the whole file into memory."""
        copy, path = os.path.join(self.folder(), "snapshot"), options["dest"]
        result = self.call("latest_snapshot", {**options, "dest": copy})
        if not result.get("failed"):
            with replacing(path):
                self._connection.fetch_file(copy, partial(path))
            _delete_others(Path(path))
        return result


def _delete_others(path: Path) -> None:
    """Earlier downloads for the same cluster, also interrupted ones."""
    if path.parent.parent.name == ".latest":
        for other in {*path.parent.iterdir()} - {path}:
            other.unlink(missing_ok=True)
