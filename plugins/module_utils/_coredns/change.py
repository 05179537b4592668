# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give CoreDNS the settings of the inventory. One that has left the inventory gets its former value back."""

from __future__ import annotations

import copy
from collections.abc import Mapping

from .._common import wait
from .._common.changes import difference
from .._common.https_json import Document
from .._common.problems import CLUSTER, Problem, Refusal
from .._kubernetes import dns, records
from .._kubernetes.client import KubeApi
from . import installed, settings, trial

_RESTART = "kubeadm.ha/corefile-version"


def obstacle(wanted: Mapping[str, str], present: Mapping[str, str]) -> Problem | None:
    if not present:
        found, expected = "no Deployment or no ConfigMap coredns in kube-system", "both"
        action = "Restore them. If another tool installs cluster DNS, remove this variable."
    elif settings.FORWARDERS in wanted and settings.FORWARDERS not in present:
        found, expected = "a Corefile without `forward .` in its root zone", "such a line for the forwarders"
        action = "Add `forward . /etc/resolv.conf` to the ConfigMap coredns, or remove forwarders."
    else:
        return None
    return Problem(CLUSTER, "cluster_coredns", found, expected, action, settings.CODE)


def diffs(changes: settings.Settings, present: settings.Settings) -> list[dict[str, str]]:
    differences = []
    for name, value in changes.items():
        before, after = settings.shown(name, present.get(name)), settings.shown(name, value)
        differences.append(
            difference(f"CoreDNS {name}", f"{before}\n", f"{after}{', changed' if after == before else ''}\n")
        )
    return differences


class Change:
    def __init__(self, api: KubeApi, before: installed.Installed, wanted: Mapping[str, str]) -> None:
        self._api = api
        self._before = before
        self._wanted = wanted
        self.changes = settings.differing({**before.original, **wanted}, before.present)
        self.is_needed = bool(self.changes) or before.is_unfinished or before.original.keys() != wanted.keys()

    def apply(self, own_node: str, seconds: int) -> None:
        before = self._before
        config_map = copy.deepcopy(before.config_map)
        config_map["data"]["Corefile"] = settings.changed_corefile(before.corefile, self.changes)
        if self.changes.keys() - {settings.REPLICAS}:
            trial.expect_start(self._api, config_map, self._new_spec(), own_node, seconds)

        original = {name: before.present.get(name) for name in self._wanted} | dict(before.original)
        records.write(self._api, installed.RECORD, {"original": original, "unfinished": True})
        version = ""
        if config_map != before.config_map or before.is_unfinished:
            version = self._api.replace(installed.CONFIG_MAP, config_map)["metadata"]["resourceVersion"]
        self._api.request("PATCH", installed.DEPLOYMENT, self._patch(version), "application/strategic-merge-patch+json")
        wait_for_pods(self._api, seconds)
        kept = {name: original[name] for name in self._wanted}
        records.write(self._api, installed.RECORD, {"original": kept} if kept else {})

    def _new_spec(self) -> Document:
        spec: Document = copy.deepcopy(self._before.deployment["spec"]["template"]["spec"])
        after = {name: value for name, value in {**self._before.present, **self.changes}.items() if value}
        settings.container(spec)["resources"] = settings.resources(after)
        return spec

    def _patch(self, corefile_version: str) -> Document:
        name = settings.container(self._before.deployment["spec"]["template"]["spec"])["name"]
        template: Document = {"spec": {"containers": [{"name": name, "resources": settings.resources(self.changes)}]}}
        if corefile_version:  # without a restart, the pods would load the file at some time in the next minutes
            template["metadata"] = {"annotations": {_RESTART: corefile_version}}
        spec: Document = {"template": template}
        if replicas := self.changes.get(settings.REPLICAS):
            spec["replicas"] = int(replicas)
        return {"spec": spec}


def wait_for_pods(api: KubeApi, seconds: float) -> None:
    if not wait.until(lambda: _is_rolled_out(api.get(installed.DEPLOYMENT)), seconds, 1):
        starting = dns.describe(api.get(dns.PODS)["items"], api.nodes())["starting"]
        reasons = "; ".join(sorted({*starting.values()})) or "see the events of its Deployment"
        found = f"an unfinished rollout after {seconds:g} s ({reasons})"
        action = "Correct cluster_coredns or this cause, and run again."
        raise Refusal([Problem(CLUSTER, "CoreDNS", found, "only new and Ready pods", action, settings.CODE)])


def _is_rolled_out(deployment: Document) -> bool:
    status = deployment.get("status", {})
    counts = {status.get(name, 0) for name in ("replicas", "updatedReplicas", "availableReplicas")}
    is_current = status.get("observedGeneration") == deployment["metadata"]["generation"]
    return bool(is_current) and counts == {deployment["spec"]["replicas"]}
