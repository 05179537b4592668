# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Takes a planned release from the inventory, so that no variable of the run has its values."""

from __future__ import annotations

import base64
import json
import posixpath
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from ansible_collections.kubeadm.ha.plugins.module_utils._helm import redaction
from ansible_collections.kubeadm.ha.plugins.module_utils._networks.agents import PAUSED_DIGEST
from ansible_collections.kubeadm.ha.plugins.module_utils._system.platforms import ARCHITECTURE
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.charts import presets
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.charts.release import ABSENT, Release
from ansible_collections.kubeadm.ha.plugins.plugin_utils._input.inventory import Inventory
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle import artifacts
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.delivery import Delivering
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.bundle.helm import Helm
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.charts.chart_steps import REPAIR
from ansible_collections.kubeadm.ha.plugins.plugin_utils._subjects.network import rollout

FOLDER = "/opt/kubeadm-ha/helm"


class ActionModule(Delivering):
    """See plugins/modules/helm_release.py for the options and results."""

    def deliver(self) -> dict[str, Any]:
        step = self._task.args.get("planned")
        if not step:
            return self.call("helm_release", self._task.args)
        host = self._task.delegate_to or self.variables["inventory_hostname"]
        inventory = Inventory.of_run([host], self.variables, self._templar)
        release = _planned_release(inventory, step)
        digest = step.get("digest", "")
        if step.get("paused"):
            release, digest = rollout.paused_cilium(release), PAUSED_DIGEST + digest
        helm = Helm(inventory.cluster, self.store)
        if self._task.check_mode and step["is_new_cluster"]:
            objects = helm.objects(release, inventory.cluster["cluster_kubernetes_version"], hooks=False)
            diffs = redaction.of_release([], objects, release.values, (release.name, release.namespace))
            return {"changed": True, "action": "installed", "diff": diffs}
        installation = self._install_helm(inventory, host)
        if installation.get("failed"):
            return installation
        options = {name: getattr(release, name) for name in ("name", "namespace", "state", "adopt", "timeout_seconds")}
        if release.state == ABSENT:
            options["force"] = step.get("force", False)
        else:
            options |= {
                "chart": self.send(helm.chart(release)),
                "packed_values": base64.b64encode(json.dumps(release.values).encode()).decode(),
                "packed_text": base64.b64encode(release.for_helm.encode()).decode(),
                "skip_crds": release.skip_crds,
                "force": step["action"] == REPAIR,
                "wait": release.wait,
                "digest": digest,
                "namespace_labels": release.namespace_labels,
            }
        return self.call("helm_release", {**options, "helm": installation["path"]})

    def _install_helm(self, inventory: Inventory, host: str) -> dict[str, Any]:
        """Install Helm, and return its ``path``. Check mode uses a temporary one."""
        artifact = artifacts.helm(inventory.cluster, ARCHITECTURE)
        binary: Mapping[str, Any] = {
            "url": artifact.source,
            "sha256": (inventory.value(host, "cluster_checksums") or {}).get("helm"),
            "checksum_suffix": ".sha256sum",
            "dest": FOLDER,
            "members": ["helm"],
            "version": artifact.version,
            "version_command": ["version", "--short"],
        }
        result = self.install({"binaries": [binary]})
        if self._task.check_mode and result.get("changed"):
            binary = {**binary, "dest": posixpath.join(self.folder(), "program")}
            result = self.install({"binaries": [binary]}, check_mode=False)
        return {**result, "path": f"{binary['dest']}/helm"}


def _planned_release(inventory: Inventory, step: Mapping[str, Any]) -> Release:
    """Return the release from the inventory, with what the plan has decided for it."""
    key = f"{step['namespace']}/{step['name']}"
    if step.get("force"):  # the inventory no longer has the former pod network
        return Release(step["name"], step["namespace"], state=ABSENT)
    release = next(release for release in inventory.charts if release.key == key)
    if release.follows:
        release = presets.with_version(release, step["version"])
    defaults, overrides = step.get("defaults", release.defaults), step.get("overrides", {})
    return replace(release, defaults=defaults, overrides=overrides, wait=release.wait and step.get("wait", True))
