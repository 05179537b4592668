# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Moves the encrypted copy of a local backup between a host and the controller."""

from __future__ import annotations

import os
from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleActionFail

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import partial, replacing, write_atomic
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import NO_CRYPTOGRAPHY
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import run_notes
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.delivery import Delivering


class ActionModule(Delivering):
    """See plugins/modules/internal/local_backup.py for options and return values."""

    def deliver(self) -> dict[str, Any]:
        options = dict(self._task.args)
        if options.get("step") == "fetch" and options.get("name"):
            return self._fetch(options)
        if options.get("step") == "store" and options.get("path") and not self._task.check_mode:
            options["path"] = self.send(options["path"])
        return self.call("internal.local_backup", options)

    def _fetch(self, options: Mapping[str, Any]) -> dict[str, Any]:
        folder = run_notes.folder() / "backups" / self.variables["inventory_hostname"]
        path = str(folder / os.path.basename(options["name"]))
        fetched, public_key = {"path": path}, options.get("public_key")
        if not public_key:
            if age.IMPORT_ERROR:
                raise AnsibleActionFail(NO_CRYPTOGRAPHY)
            identity, fetched["private_key"] = age.new_identity(), f"{path}.key"
            write_atomic(fetched["private_key"], identity.encode(), 0o600)
            public_key = age.recipient_of(identity)
        remote_copy = os.path.join(self.folder(), "snapshot")
        result = self.call("internal.local_backup", {**options, "public_key": public_key, "path": remote_copy})
        if result.get("failed"):
            return result
        with replacing(path):
            self._connection.fetch_file(remote_copy, partial(path))
        return {**result, **fetched}
