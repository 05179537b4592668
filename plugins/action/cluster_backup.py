# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads ``cluster_backup`` from the inventory, so that no task has the credentials."""

from __future__ import annotations

import json
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common import proxy
from ansible_collections.kubeadm.ha.plugins.plugin_utils._frame import backup_settings
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.delivery import Delivering


class ActionModule(Delivering):
    """See plugins/modules/cluster_backup.py for options and return values."""

    def deliver(self) -> dict[str, Any]:
        host = self.variables["inventory_hostname"]
        inventory = Inventory.of_run([host], self.variables, self._templar)
        settings = backup_settings.of_timer(inventory)
        environment = proxy.environment(inventory.value(host, "cluster_proxy") or {})
        settings_json = json.dumps({**settings, "proxy": environment}) if settings else ""
        return self.call("cluster_backup", {**self._task.args, "settings": settings_json})
