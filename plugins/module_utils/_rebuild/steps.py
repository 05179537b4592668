# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of a restore on one host, in their order. Each can be repeated."""

from __future__ import annotations

import base64
import json
import os
import re
import secrets
import stat
import time
from collections.abc import Mapping
from dataclasses import astuple
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from .._common import constants, restore_record, upgrade_snapshots
from .._common.files import read_text, write_atomic
from .._common.problems import Problem, Refusal
from .._host import facts, static_pods, stopped_pods
from .._kubeadm.command import Kubeadm
from .._kubernetes import client as kube_api
from .._kubernetes import kubeconfig
from .._pki import sealing
from .._security import encryption, files, keys
from . import clearing, new_data, summary

PURPOSE = {"files of": "snapshot"}
KEY_NAME = re.compile(r"""\bname["']?: *["']?([^\s"',}]+)""")

Result = dict[str, Any]


def look(snapshot: str | None, data_dir: str | None) -> Result:
    """What this host could restore, and the names of the keys in its API server's EncryptionConfiguration."""
    manifest = read_text(constants.POD_MANIFESTS[0]) or ""
    configuration = static_pods.flags_of(manifest).get(encryption.FLAG)
    text = read_text(static_pods.host_path_of(manifest, configuration)) if configuration else None
    found: Result = {"changed": False, "key_names": KEY_NAME.findall(text or "")}
    path = snapshot or (data_dir and f"{new_data.member_in(facts.etcd_files(data_dir)['folder'] or data_dir)}/snap/db")
    if not path or not os.path.isfile(path):
        return found
    if upgrade_snapshots.time_of(path) and path.endswith(upgrade_snapshots.ENCRYPTED):
        action = "Set recover_private_key to the path of its private key on the controller."
        problem = Problem("", path, "an encrypted snapshot", "its private key, too", action, "EncryptionKey")
        return found | {"problems": [astuple(problem)[1:]]}
    for _attempt in range(1 if snapshot else 3):  # a member may write meanwhile
        try:
            return found | {"summary": summary.of_file(path, is_snapshot=bool(snapshot)), "problems": []}
        except Refusal as refusal:
            found["problems"] = [astuple(one)[1:] for one in refusal.problems]
            time.sleep(0.2)
    return found


class Steps:
    """Each method is a value of the option ``step`` of the module ``cluster_restore``."""

    def __init__(self, module: AnsibleModule, lock: int | None) -> None:
        self._module, self._kubeadm = module, Kubeadm(module, lock)
        self._plan: Mapping[str, Any] = module.params["plan"]
        self._own: Mapping[str, Any] = module.params["host"]
        self._etcd = module.params["etcd_id"] or self._plan["record"].get("etcd", "")

    def _record(self, *, unfinished: bool, **more: bool) -> bool:
        state = {"unfinished": unfinished} if self._own["serves"] else {}
        replaces = sorted({*self._plan["record"]["replaces"]} - {self._etcd})
        return restore_record.update(
            **{**self._plan["record"], "etcd": self._etcd, "replaces": replaces}, **state, **more
        )

    def mark(self) -> Result:
        return {"changed": restore_record.update(rejoins=True)}

    def prepare(self) -> Result:
        preparation = new_data.Preparation(self._module, self._kubeadm, self._plan, self._own)
        if self._own["is_first"]:
            preparation.pull(*constants.CONTROL_PLANE_PODS)
        if not self._own["has_data"]:
            return {"changed": False}
        found = preparation.found()
        return {"changed": not found, "etcd_id": found or preparation.make()}

    def stop(self) -> Result:
        return {"changed": any([self._record(unfinished=True), clearing.stop_servers()])}

    def clear(self) -> Result:
        envelope, own = self._module.params["envelope"], self._own
        received = sealing.unseal(envelope, sealing.take(files.KEY), PURPOSE) if envelope else {}
        restores = "snapshot" in self._plan
        changed = self._record(unfinished=True, reused=True) if restores else restore_record.update(reused=True)
        if restores and own["only_etcd"] and new_data.cluster_of(own["data_dir"]) == self._etcd:
            places = []  # it has joined the restored etcd, which may need its vote
        else:
            places = clearing.clear(self._module, own, self._etcd if restores else "")
        contents = {
            path: (mode, base64.b64decode(text)) for path, one in received.items() for mode, text in [json.loads(one)]
        }
        rings = [contents.pop(path, (0, b""))[1].decode() for path in (constants.ENCRYPTION_FILE, keys.RETIRED)]
        for path, (mode, content) in contents.items():
            if not os.path.lexists(path):
                write_atomic(path, content, mode & 0o777)
        clearing.end_ca_rotation()
        if own["is_first"] and self._plan["encryption"]:
            active, retired = (keys.parse(text) or {} for text in rings)
            _give_keys(active, retired, **self._plan["encryption"])
        self._record(unfinished=restores, rejoins=False)
        return {"changed": changed or bool(places), "kept": places}

    def connect(self) -> Result:
        text, mode = read_text(constants.KUBELET_CONF) or "", stat.S_IMODE(os.stat(constants.KUBELET_CONF).st_mode)
        write_atomic(constants.KUBELET_CONF, kubeconfig.with_server(text, self._plan["server"]).encode(), mode)
        stopped_pods.restart_kubelet("", self._module.run_command)
        self._record(unfinished=False)
        return {"changed": True}

    def finish(self) -> Result:
        if self._own["is_first"]:
            _end_former_runs(kube_api.local_admin(30.0))
            _enable_addons(kube_api.local_admin(30.0), self._plan["addons"])
        return {"changed": self._record(unfinished=False)}


def _give_keys(active: keys.Keys, retired: keys.Keys, provider: str, used: list[str]) -> None:
    """The present key keeps encrypting, because that of the snapshot may have been replaced for a reason."""
    if not keys.read() and not active and provider in keys.PROVIDERS:
        active = {f"{provider}:key1-{secrets.token_hex(4)}": keys.new_secret()}
    keys.add([*([] if keys.read() else [*active][:1] or [keys.IDENTITY]), *used], retired | active)


def _enable_addons(api: kube_api.KubeApi, sections: list[str]) -> None:
    """kubeadm records an add-on as disabled if its phase is skipped, and then never upgrades it."""
    if not (found := api.find(constants.KUBEADM_CONFIG)):
        return
    text = found["data"]["ClusterConfiguration"]
    for section in sections:
        text = text.replace(f"\n{section}:\n  disabled: true\n", f"\n{section}:\n")
        text = re.sub(rf"(?m)^{section}:\n(?! )", f"{section}: {{}}\n", text)
    api.replace(constants.KUBEADM_CONFIG, {**found, "data": {**found["data"], "ClusterConfiguration": text}})


def _end_former_runs(api: kube_api.KubeApi) -> None:
    """A snapshot can be from the middle of a drain. And the rollout of another kube-proxy would stop at a dead node."""
    for node in api.get("/api/v1/nodes?fieldSelector=spec.unschedulable%3Dtrue")["items"]:
        if node["metadata"].get("annotations", {}).get(constants.DRAINED) in constants.PLAYBOOK_OWNERS:
            change = {"metadata": {"annotations": {constants.DRAINED: None}}, "spec": {"unschedulable": None}}
            api.request("PATCH", f"/api/v1/nodes/{node['metadata']['name']}", change, "application/merge-patch+json")
    if found := api.find("/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy"):
        present = found["metadata"]["annotations"]["deprecated.daemonset.template.generation"]
        selector = f"k8s-app%3Dkube-proxy,pod-template-generation!%3D{present}"
        api.delete(f"/api/v1/namespaces/kube-system/pods?labelSelector={selector}")
