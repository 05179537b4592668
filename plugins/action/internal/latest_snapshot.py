# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Brings the newest snapshot to the controller. ``_subjects/snapshots/sources.py`` decides which one it is."""

from __future__ import annotations

import functools
import os
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import stores
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import partial, replacing
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import archive
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import backup_settings, git_ignore, output
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.delivery import Delivering
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.snapshots import sources


class ActionModule(Delivering):
    """See plugins/modules/internal/latest_snapshot.py for options and return values."""

    def deliver(self) -> dict[str, Any]:
        options, host = self._task.args, self.variables["inventory_hostname"]
        try:
            if options.get("step") == "choose":
                return self._choose(Inventory.of_run([host], self.variables, self._templar), options)
            if options.get("step") == "fetch":
                return self._fetch(options)
            if options.get("step") == "verify" or "src" in options:
                return self.call("internal.latest_snapshot", options)
            return self._list_snapshots(host, options)
        except Refusal as refusal:
            raise Refusal(replace(problem, host=problem.host or "controller") for problem in refusal.problems) from None
        except OSError as error:
            found, action = f"an error ({error})", "Free some space, or choose another folder."
            problem = Problem("controller", "snapshot_directory", found, "a folder to write to", action, "BackupStore")
            raise AnsibleActionFail(str(problem)) from None

    def _list_snapshots(self, host: str, options: Mapping[str, Any]) -> dict[str, Any]:
        """List the snapshots in the backup folder of a control plane."""
        if host not in self.variables["groups"].get("control_plane", ()):
            return {"changed": False}
        if self.variables.get("__cluster_plan_observation", {}).get("unreachable"):  # do not wait for it again
            return {"changed": False}
        folder = backup_settings.read(Inventory.of_run([host], self.variables, self._templar)).get("folder")
        return self.call("internal.latest_snapshot", {**options, "src": folder or ""})

    def _choose(self, inventory: Inventory, options: Mapping[str, Any]) -> dict[str, Any]:
        """Choose the newest snapshot. Download it if it is in a bucket; the step ``fetch`` gets one from a host."""
        settings = backup_settings.read(inventory)
        directory = options["directory"]
        folder = settings.get("folder", directory)
        listings = {host: listing for host, listing in options.get("looks", {}).items() if "paths" in listing}
        search = sources.Search(
            listings=listings,
            cluster_id=options.get("cluster_id") or "",
            cluster_name=inventory.value(inventory.scope[0], "cluster_name") or "",
            has_key=options.get("has_key", True),
            has_backup_settings=bool(settings),
            list_place=lambda: _list_folder(folder, listings) if folder else _list_bucket(settings["s3"]),
            on_controller=functools.partial(archive.stored, directory),
        )
        source = sources.named_local(search, options["src"]) if options.get("src") else sources.choose(search)
        output.show(source.text)
        result = {"changed": False, "host": source.host, "local": source.local, "src": source.src}
        if not (snapshot := source.stored):  # the action local_backup fetches it
            return result | {"path": ""}
        if folder and not source.host:
            return result | {"path": source.src}
        path = Path(directory, ".latest", snapshot.cluster or snapshot.cluster_id, os.path.basename(snapshot.path))
        if not source.host:
            _keep_out_of_git(path)
            with replacing(str(path)) as file:
                stores.Bucket(settings["s3"], os.environ).get(snapshot.path, file.write)
            _delete_earlier_downloads(path)
        return result | {"path": str(path)}

    def _fetch(self, options: Mapping[str, Any]) -> dict[str, Any]:
        """Copy a snapshot from the host to the controller.

        Ansible's fetch does nothing in check mode, and with sudo it loads the whole file into memory.
        """
        remote_copy, path = os.path.join(self.folder(), "snapshot"), options["dest"]
        result = self.call("internal.latest_snapshot", {**options, "dest": remote_copy})
        if not result.get("failed"):
            _keep_out_of_git(Path(path))
            with replacing(path):
                self._connection.fetch_file(remote_copy, partial(path))
            _delete_earlier_downloads(Path(path))
        return result


def _list_folder(folder: str, listings: Mapping[str, Any]) -> sources.Place:
    store = stores.Folder(folder)
    holders = {path: host for host, listing in listings.items() for path in listing["paths"]}
    if os.access(folder, os.R_OK):
        holders |= {path: "" for path in store.paths() if os.access(f"{folder}/{path}", os.R_OK)}
    return sources.Place(store.name, holders)


def _list_bucket(settings: Mapping[str, Any]) -> sources.Place:
    bucket = stores.Bucket(settings, os.environ)
    return sources.Place(bucket.name, dict.fromkeys(bucket.paths(), ""))


def _keep_out_of_git(path: Path) -> None:
    if path.parent.parent.name == ".latest":
        git_ignore.add(path.parents[2], [".latest"])


def _delete_earlier_downloads(path: Path) -> None:
    """Delete the other downloads for the same cluster, also interrupted ones."""
    if path.parent.parent.name == ".latest":
        for download in set(path.parent.iterdir()) - {path}:
            download.unlink(missing_ok=True)
