# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Brings the newest snapshot to the controller. ``_subjects/snapshots/latest.py`` decides which one it is."""

from __future__ import annotations

import functools
import os
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.utils.display import Display

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import catalog, installed, stores
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import partial, replacing
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import archive
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import backup_settings, git_ignore
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.delivery import Delivering
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.snapshots import latest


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
        listings = {host: listing for host, listing in options.get("looks", {}).items() if "paths" in listing}
        cluster_name = inventory.value(inventory.scope[0], "cluster_name") or ""
        newest = functools.partial(
            latest.choose, cluster_id=options.get("cluster_id") or "", name=cluster_name, hosts=[*listings.values()]
        )
        local_holders = {path: host for host, listing in listings.items() for path in listing["local"]}
        if options.get("src"):
            return _local(options["src"].removeprefix(f"{installed.LOCAL}/"), local_holders)
        has_key, local = options.get("has_key", True), None
        try:
            local = newest(installed.LOCAL, local_holders)
        except Refusal:
            if not has_key and local_holders:
                raise
        if not has_key:
            return _without_key(local, local_holders, listings, directory)

        folder = settings.get("folder", directory)
        store = stores.Folder(folder) if folder else stores.Bucket(settings["s3"], os.environ)
        # By path, the host that has the snapshot. It is empty if the controller can read the snapshot itself.
        holders = {path: host for host, listing in listings.items() for path in listing["paths"]}
        if not folder:
            holders = dict.fromkeys(store.paths(), "")
        elif os.access(folder, os.R_OK):
            holders |= {path: "" for path in store.paths() if os.access(f"{folder}/{path}", os.R_OK)}
        try:
            snapshot = newest(store.name, holders)
        except Refusal as refusal:
            if not local or refusal.problems[0].code != "SnapshotMissing":
                raise
            return _without_key(local, local_holders, listings, directory)
        if local and local.taken_at > snapshot.taken_at:
            return _without_key(local, local_holders, listings, directory)
        if not settings:
            latest.check_no_later_backup(snapshot, f"{store.name}/{snapshot.path}", [*listings.values()])
        host = holders[snapshot.path]
        src = f"{store.name}/{snapshot.path}"
        location = f"{src} on {host}" if host else src
        Display().display(f"The latest snapshot is {location}.")
        if folder and not host:
            return {"changed": False, "host": "", "local": "", "src": src, "path": src}
        path = Path(directory, ".latest", snapshot.cluster or snapshot.cluster_id, os.path.basename(snapshot.path))
        if not host:
            _keep_out_of_git(path)
            with replacing(str(path)) as file:
                store.get(snapshot.path, file.write)
            _delete_earlier_downloads(path)
        return {"changed": False, "host": host, "local": "", "src": src, "path": str(path)}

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


def _without_key(
    newest: catalog.Stored | None, holders: Mapping[str, str], listings: Mapping[str, Any], directory: str
) -> dict[str, Any]:
    """Choose the newest local backup, which needs no key of the user."""
    if not newest:
        found, expected = "no local backup on the control planes that answer", "one, or a private key"
        action = "For the snapshots of cluster_backup and snapshot.yml, also give their private key."
        raise Refusal([Problem(CLUSTER, "latest", found, expected, action, "SnapshotMissing")])
    latest.check_no_later_backup(newest, f"{installed.LOCAL}/{newest.path}", [*listings.values()])
    for other in catalog.parse(map(os.path.basename, archive.stored(directory, newest.cluster_id)[:1])):
        if other.taken_at > newest.taken_at:
            Display().display(f"{directory}/{other.path} is newer than the local backups, but needs its private key.")
    return _local(newest.path, holders)


def _local(name: str, holders: Mapping[str, str]) -> dict[str, Any]:
    src = f"{installed.LOCAL}/{name}"
    if name not in holders:
        found, action = "none on the control planes that answer", "Start the host that has it, or name another one."
        raise Refusal([Problem(CLUSTER, src, found, "a backup that can be read", action, "SnapshotMissing")])
    Display().display(f"The run uses the local backup {src} on {holders[name]}.")
    return {"changed": False, "host": holders[name], "local": name, "src": src, "path": ""}


def _keep_out_of_git(path: Path) -> None:
    if path.parent.parent.name == ".latest":
        git_ignore.add(path.parents[2], [".latest"])


def _delete_earlier_downloads(path: Path) -> None:
    """Delete the other downloads for the same cluster, also interrupted ones."""
    if path.parent.parent.name == ".latest":
        for download in set(path.parent.iterdir()) - {path}:
            download.unlink(missing_ok=True)
