# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the planned manifests again, so that no variable of the run has their objects."""

from __future__ import annotations

import base64
import json
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._manifests.change import CODE
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.manifests import reading
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.delivery import Delivering


class ActionModule(Delivering):
    """See plugins/modules/internal/cluster_manifests.py for the options and results."""

    def deliver(self) -> dict[str, Any]:
        spec = {"planned": {"type": "dict", "required": True}, "early": {"type": "bool", "default": False}}
        _validated, options = self.validate_argument_spec(spec)
        steps = [step for step in options["planned"]["steps"] if step["early"] == options["early"]]
        host = self._task.delegate_to or self.variables["inventory_hostname"]
        inventory = Inventory.of_run([host], self.variables, self._templar)
        planned_digests = {step["name"]: step["digest"] for step in steps}
        manifests = [
            reading.read(entry, inventory.reader(), self.store.manifest)
            for entry in inventory.manifests
            if entry.name in planned_digests
        ]
        if {manifest.name: manifest.digest for manifest in manifests} != planned_digests:
            action = "Run again. Templates must give the same result each time, so they cannot use random values."
            raise Refusal([Problem(CLUSTER, "cluster_manifests", "other objects", "those of the plan", action, CODE)])
        packed = base64.b64encode(json.dumps([vars(manifest) for manifest in manifests]).encode()).decode()
        planned = {**options["planned"], "steps": steps}
        return self.call("internal.cluster_manifests", {**options, "planned": planned, "packed_entries": packed})
