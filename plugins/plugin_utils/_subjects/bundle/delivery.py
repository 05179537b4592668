# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The base class of action plugins that send files from the controller to a host."""

from __future__ import annotations

import os
from collections.abc import Mapping
from functools import cached_property
from typing import Any
from urllib.parse import quote

from ansible.errors import AnsibleActionFail

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._system.platforms import ARCHITECTURE

from ..host_action import HostAction
from . import artifacts
from .store import Store


class Delivering(HostAction):
    """An action plugin that sends files. They are streamed, and Ansible deletes them after the task."""

    TRANSFERS_FILES = False
    _supports_check_mode = True
    _folder = ""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        self.variables = task_vars or {}
        try:
            return {**result, **self.deliver()}
        except Refusal as refusal:
            raise AnsibleActionFail(str(refusal)) from None
        finally:
            if self._folder:
                self._remove_tmp_path(self._folder)

    def deliver(self) -> dict[str, Any]:
        """Do the work, and return the result."""
        raise NotImplementedError

    @property
    def bundle(self) -> str:
        """Return ``cluster_bundle``, or an empty text. A host that lacks nothing does not need the folder to exist."""
        return str(self._templar.template(self.variables.get("cluster_bundle") or "") or "")

    @cached_property
    def store(self) -> Store:
        """Return the bundle, or the cache of the controller."""
        return Store.of({"cluster_bundle": self.bundle})

    def call(self, module: str, arguments: Mapping[str, Any], *, check_mode: bool | None = None) -> dict[str, Any]:
        """Run a module of the collection on the host. By default, in the mode of the task."""
        task_check_mode = self._task.check_mode
        self._task.check_mode = task_check_mode if check_mode is None else check_mode
        try:
            return dict(self._execute_module(f"kubeadm.ha.{module}", dict(arguments), task_vars=self.variables))
        finally:
            self._task.check_mode = task_check_mode

    def folder(self) -> str:
        """Return the temporary folder on the host, and create it if necessary."""
        self._folder = str(self._connection._shell.tmpdir or self._make_tmp_path())
        return self._folder

    def send(self, path: str) -> str:
        """Copy a file to this folder, and return its path there."""
        remote = os.path.join(self.folder(), os.path.basename(path))
        self._transfer_file(path, remote)
        return remote

    def install(self, arguments: Mapping[str, Any], *, check_mode: bool | None = None) -> dict[str, Any]:
        """Run the module ``verified_binaries`` with the files of the store. The host gets only those that it lacks."""
        download_to = arguments.get("download_to")
        without_download = {name: value for name, value in arguments.items() if name != "download_to"}
        preview = self.call("verified_binaries", without_download, check_mode=True)
        if check_mode is None:
            check_mode = self._task.check_mode and not download_to
        if preview.get("failed") or not preview["changed"] or check_mode:
            return preview
        missing = [binary for binary in arguments["binaries"] if binary["dest"] in preview["installed"]]
        sent = [self._send_binary(binary, preview["architecture"]) for binary in missing]
        return self.call("verified_binaries", {**arguments, "binaries": sent}, check_mode=False)

    def _send_binary(self, binary: Mapping[str, Any], architecture: str) -> dict[str, Any]:
        """Copy the file of an entry of ``binaries`` to the host, and return an entry that points to the copy."""
        url = binary["url"].strip().replace(ARCHITECTURE, architecture)
        artifact = artifacts.program(
            os.path.basename(url).partition("-")[0],
            binary.get("version") or "",
            architecture,
            url,
            binary.get("sha256") or "",
            binary.get("checksum_suffix") or ".sha256",
        )
        remote = self.send(self.store.file(artifact))
        return {**binary, "url": f"file://{quote(remote)}", "sha256": self.store.files[artifact.path]["sha256"]}
