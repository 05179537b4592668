# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of a restore on one host, in their order. Each can be repeated."""

from __future__ import annotations

import base64
import json
import os
import secrets
import stat
import time
from collections.abc import Mapping
from dataclasses import astuple
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from .._common import constants, restore_record, upgrade_snapshots, wait, yaml_text
from .._common.files import read_text, write_atomic
from .._common.problems import Problem, Refusal
from .._facts import facts
from .._kubeadm.command import Kubeadm
from .._kubernetes import client as kube_api
from .._kubernetes import kubeconfig, records, replacement
from .._networks import iptables, proxy_rules
from .._node import static_pods, stopped_pods
from .._pki import sealing
from .._security import encryption, files, keys
from . import clearing, new_data, summary

PURPOSE = {"files of": "snapshot"}

Result = dict[str, Any]


def key_names(configuration: str) -> list[str]:
    """Return the names of the keys and of the KMS plugins in an EncryptionConfiguration; none for a malformed one."""
    values = yaml_text.values_in(yaml_text.load_if_valid(configuration))
    return [str(value) for path, value in values if path[-1:] == ("name",)]


def observe(snapshot: str | None, data_dir: str | None) -> Result:
    """Report what this host could restore, and the names of the keys in its API server's EncryptionConfiguration."""
    manifest = read_text(constants.POD_MANIFESTS[0]) or ""
    configuration = static_pods.flags_of(manifest).get(encryption.FLAG)
    text = read_text(static_pods.host_path_of(manifest, configuration)) if configuration else None
    result: Result = {"changed": False, "key_names": key_names(text or "")}
    path = snapshot or (data_dir and f"{new_data.member_in(facts.etcd_files(data_dir)['folder'] or data_dir)}/snap/db")
    if not path or not os.path.isfile(path):
        return result
    if path.endswith(upgrade_snapshots.ENCRYPTED):
        action = "Set recover_private_key to the path of its private key on the controller."
        problem = Problem("", path, "an encrypted snapshot", "its private key, too", action, "EncryptionKey")
        return result | {"problems": [astuple(problem)[1:]]}
    for _attempt in range(1 if snapshot else 3):  # a member may write meanwhile
        try:
            return result | {"summary": summary.of_file(path, is_snapshot=bool(snapshot)), "problems": []}
        except Refusal as refusal:
            result["problems"] = [astuple(problem)[1:] for problem in refusal.problems]
            time.sleep(0.2)
    return result


class Steps:
    """Each method is a value of the option ``step`` of the module ``cluster_restore``."""

    def __init__(self, module: AnsibleModule, lock: int | None) -> None:
        self._module, self._kubeadm = module, Kubeadm(module, lock)
        self._plan: Mapping[str, Any] = module.params["plan"]
        self._host_plan: Mapping[str, Any] = module.params["host"]
        self._etcd_id = module.params["etcd_id"] or self._plan["record"].get("etcd", "")

    def _record(self, *, unfinished: bool, **fields: bool) -> bool:
        """Write the plan's record to this host, and return whether that has changed it."""
        state = {"unfinished": unfinished} if self._host_plan["serves"] else {}
        replaces = sorted({*self._plan["record"]["replaces"]} - {self._etcd_id})
        return restore_record.update(
            **{**self._plan["record"], "etcd": self._etcd_id, "replaces": replaces}, **state, **fields
        )

    def mark(self) -> Result:
        """Record that this host has to join again, before its kubelet gets another version."""
        return {"changed": restore_record.update(rejoins=True)}

    def prepare(self) -> Result:
        """Pull the images, and restore the data beside the cluster, which may still run."""
        preparation = new_data.Preparation(self._module, self._kubeadm, self._plan, self._host_plan)
        if self._host_plan["is_first"]:
            preparation.pull(*constants.CONTROL_PLANE_PODS)
        if not self._host_plan["has_data"]:
            return {"changed": False}
        if etcd_id := preparation.existing_etcd_id():
            return {"changed": False, "etcd_id": etcd_id}
        return {"changed": True, "etcd_id": preparation.create_data()}

    def stop(self) -> Result:
        """Record that the restore has begun, and stop the control plane without etcd."""
        recorded = self._record(unfinished=True)
        stopped = clearing.stop_servers()
        return {"changed": recorded or stopped}

    def clear(self) -> Result:
        """Move kubeadm's files and etcd's data aside, and write the files that come from the snapshot."""
        envelope, host_plan = self._module.params["envelope"], self._host_plan
        received = sealing.unseal(envelope, sealing.take(files.KEY), PURPOSE) if envelope else {}
        is_restore = "snapshot" in self._plan  # otherwise, the host has missed an earlier restore
        changed = self._record(unfinished=True, reused=True) if is_restore else restore_record.update(reused=True)
        if is_restore and host_plan["only_etcd"] and new_data.cluster_of(host_plan["data_dir"]) == self._etcd_id:
            places = []  # it has joined the restored etcd, which may need its vote
        else:
            places = clearing.clear(self._module, host_plan, self._etcd_id if is_restore else "")
        contents = {}
        for path, entry in received.items():
            mode, encoded = json.loads(entry)
            contents[path] = (mode, base64.b64decode(encoded))
        # The encryption keys of the snapshot do not replace those of the host. They are added below.
        keyrings = [contents.pop(path, (0, b""))[1].decode() for path in (constants.ENCRYPTION_FILE, keys.RETIRED)]
        for path, (mode, content) in contents.items():
            if not os.path.lexists(path):
                write_atomic(path, content, mode & 0o777)
        clearing.end_ca_rotation()
        if host_plan["is_first"] and self._plan["encryption"]:
            active, retired = (keys.parse(text) or {} for text in keyrings)
            _add_encryption_keys(active, retired, **self._plan["encryption"])
        self._record(unfinished=is_restore, rejoins=False)
        return {"changed": changed or bool(places), "kept": places}

    def connect(self) -> Result:
        """Point the kubelet of a worker that keeps its pods at the restored cluster."""
        text, mode = read_text(constants.KUBELET_CONF) or "", stat.S_IMODE(os.stat(constants.KUBELET_CONF).st_mode)
        write_atomic(constants.KUBELET_CONF, kubeconfig.with_server(text, self._plan["server"]).encode(), mode)
        stopped_pods.restart_kubelet("", self._module.run_command)
        self._record(unfinished=False)
        return {"changed": True}

    def policies(self) -> Result:
        """Remove the rules of a kube-router that the restored cluster lacks. They would block all new pods."""
        run = self._module.run_command
        if not any(proxy_rules.rules(run, iptables.of_policies)):
            return {"changed": False}
        # Until the kubelet has ended its pod, it writes them again. If it stays, it is one of the user.
        if not wait.until(lambda: not any(static_pods.processes("kube-router")), 90):
            return {"changed": False}
        for change in proxy_rules.rules(run, iptables.of_policies):
            change.apply()
        return {"changed": True}

    def finish(self) -> Result:
        """Record that the first control plane is complete. On that host, first adjust the restored objects."""
        if self._host_plan["is_first"]:
            _end_former_runs(kube_api.local_admin(30.0))
            _enable_addons(kube_api.local_admin(30.0), self._plan["addons"])
        return {"changed": self._record(unfinished=False)}


def _add_encryption_keys(active: keys.Keys, retired: keys.Keys, provider: str, used: list[str]) -> None:
    """Add the keys of the snapshot that its Secrets use.

    A present key keeps encrypting, because that of the snapshot may have been replaced for a reason.
    """
    if keys.read():
        keys.add(list(used), retired | active)
        return
    if not active and provider in keys.PROVIDERS:
        active = {f"{provider}:key1-{secrets.token_hex(4)}": keys.new_secret()}
    encrypting_key = next(iter(active), keys.IDENTITY)
    keys.add([encrypting_key, *used], retired | active)


def _enable_addons(api: kube_api.KubeApi, sections: list[str]) -> None:
    """Enable these add-ons in kubeadm-config. kubeadm disables one whose phase is skipped, and never upgrades it."""
    if not (config_map := api.find(constants.KUBEADM_CONFIG)):
        return
    text = config_map["data"]["ClusterConfiguration"]
    cluster = yaml_text.load(text, "ConfigMap kubeadm-config")
    for section in sections:
        (cluster.get(section) or {}).pop("disabled", None)
    text = yaml_text.rewrite(text, cluster)
    api.replace(constants.KUBEADM_CONFIG, {**config_map, "data": {**config_map["data"], "ClusterConfiguration": text}})


def _end_former_runs(api: kube_api.KubeApi) -> None:
    """Uncordon the nodes that a run had drained, forget a replacement, and delete the outdated pods of kube-proxy.

    A snapshot can be from the middle of a run. And the rollout of another kube-proxy would stop at a dead node.
    """
    records.write(api, replacement.RECORD, {})
    for node in api.get("/api/v1/nodes?fieldSelector=spec.unschedulable%3Dtrue")["items"]:
        annotations = node["metadata"].get("annotations", {})
        has_failed = annotations.get(constants.OPEN_HOOK, "").endswith(":probe")  # it has to pass its probe first
        if annotations.get(constants.DRAINED) in constants.PLAYBOOK_OWNERS and not has_failed:
            change = {"metadata": {"annotations": {constants.DRAINED: None}}, "spec": {"unschedulable": None}}
            api.request("PATCH", f"/api/v1/nodes/{node['metadata']['name']}", change, "application/merge-patch+json")
    if daemon_set := api.find("/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy"):
        generation = daemon_set["metadata"]["annotations"]["deprecated.daemonset.template.generation"]
        selector = f"k8s-app%3Dkube-proxy,pod-template-generation!%3D{generation}"
        api.delete(f"/api/v1/namespaces/kube-system/pods?labelSelector={selector}")
