#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: control_plane_settings
short_description: Apply a changed ClusterConfiguration to the control plane pods of this host
version_added: 1.0.0
description:
  - Lets kubeadm write the manifests of the API server, the controller manager and the scheduler again, one after the
    other. Applies the patches in C(/etc/kubernetes/patches).
  - Keeps what a person has set in a manifest, except for flags and mounts that O(cluster) lacks.
  - Replaces the API server's certificate if it lacks names of C(apiServer.certSANs). Its present names stay.
  - Writes O(files) first. Waits until each changed pod is healthy. Otherwise, restores its old manifest and the old
    files, and fails.
  - Holds the collection's lock in etcd meanwhile. Restarts a ready API server only while another one is ready. A single
    control plane has no others, so its API stops for some seconds.
  - Does not change the ClusterConfiguration in the cluster. M(kubeadm.ha.kubernetes_objects) does.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
  - kubeadm.ha._files
options:
  cluster:
    description:
      - The complete ClusterConfiguration, with C(apiVersion) and C(kind).
    type: dict
    required: true
  parts:
    description:
      - V(kubernetes) stands for the three pods above and the certificate.
      - V(etcd) applies C(etcd.local.extraArgs) and C(etcd.local.dataDir) to the etcd member of this host. The member
        restarts only while the others have a quorum. Its data moves to a new folder.
    type: list
    version_added: 1.1.0
    elements: str
    choices: [etcd, kubernetes]
    default: [kubernetes]
  removed_flags:
    description:
      - Flags that O(cluster) no longer has, such as V(etcd --log-level). Check mode reports them, and a member of etcd
        that has one of them restarts.
    type: list
    elements: str
    default: []
    version_added: 1.2.0
  removed_patches:
    description:
      - Names of files in C(/etc/kubernetes/patches). The module deletes those for its pods and for CoreDNS when these
        pods are healthy without them.
    type: list
    elements: str
    default: []
    version_added: 1.2.0
  added_patches:
    description:
      - Patches of kubeadm by file name, as JSON. The module applies those for its pods and for CoreDNS. It writes each
        one into C(/etc/kubernetes/patches) when its pod is healthy with it.
    type: str
    version_added: 2.0.0
  timeout_seconds:
    description: How long to wait for each pod, and before the first change for other API servers and for the lock.
    type: int
    default: 120
seealso:
  - module: kubeadm.ha.kubelet_settings
"""

EXAMPLES = r"""
- name: Set a flag of the API server
  kubeadm.ha.control_plane_settings:
    cluster:
      apiVersion: kubeadm.k8s.io/v1beta4
      kind: ClusterConfiguration
      kubernetesVersion: v1.36.2
      controlPlaneEndpoint: 192.0.2.10:6443
      networking:
        podSubnet: 10.244.0.0/16
        serviceSubnet: 10.96.0.0/12
      apiServer:
        extraArgs:
          - name: audit-log-maxage
            value: "30"
"""

RETURN = r"""
pods:
  description: The pods with a new manifest. Empty in check mode.
  returned: success
  type: list
  elements: str
  sample: [kube-apiserver]
"""

import json
import os
import tempfile
from functools import partial
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import constants, yaml_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import Change, difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import (
    finish_together,
    read_text,
    write_atomic,
    write_together,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Failure, Problem
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import (
    guarded,
    init_phase,
    manifest_rewrite,
    pod_restart,
    stacked_etcd,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._coredns import patch_removal
from ansible_collections.kubeadm.ha.plugins.module_utils._facts import facts
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import etcd_patches
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import config as kubeadm_config
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm import patches
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import Kubeadm, alone
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.control_plane import (
    added_by_hand,
    differences,
    missing_names,
)
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client
from ansible_collections.kubeadm.ha.plugins.module_utils._node import api_servers, stopped_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._security import file_transfer, files

API_SERVER = constants.CONTROL_PLANE_PODS[0]
PKI = f"{constants.KUBERNETES}/pki"


class ControlPlane:
    """The control plane pods of this host, and the configuration that they get."""

    def __init__(self, module: AnsibleModule, lock: int | None) -> None:
        self._host, self._seconds = api_servers.own_name(), float(module.params["timeout_seconds"])
        self._cluster: dict[str, Any] = module.params["cluster"]
        self._module, self._kubeadm = module, Kubeadm(module, lock)
        self._files = file_transfer.Replacement(module.params["files"])
        self._diffs: list[dict[str, str]] = []

    def settle(self) -> dict[str, Any]:
        """Apply the configuration, and return what to report.

        Raises:
            KubeadmFailed: kubeadm refuses the configuration.
            RequestFailed: no API server or etcd member answers.
            Refusal: the API server cannot restart now, or a pod is not healthy with the configuration.
        """
        changed = []
        if "etcd" in self._module.params["parts"]:
            changed += self._etcd()
        if "kubernetes" in self._module.params["parts"]:
            changed += self._kubernetes()
            self._patch_coredns()
        return {"changed": bool(self._diffs), "pods": changed, "diff": self._diffs}

    def _etcd(self) -> list[str]:
        """Apply it to the member of etcd, and return its pod if that has changed."""
        former, added = _removed_patches(self._module, "etcd"), _added_patches(self._module, "etcd")
        text = kubeadm_config.dump([self._cluster])
        if added and not etcd_patches.need_restart(self._host, text, self._kubeadm.version, former, added):
            self._apply(patches.update([], added, "etcd"))
            added = {}
        run, removed = self._module.run_command, self._module.params["removed_flags"]
        diffs = stacked_etcd.apply(self._kubeadm, run, self._host, self._cluster, self._seconds, removed, former, added)
        self._diffs += diffs
        return ["etcd"] if diffs else []

    def _apply(self, changes: list[Change]) -> None:
        for change in changes:
            change.apply()
            self._diffs.append(change.diff())

    def _kubernetes(self) -> list[str]:
        """Apply it to the other pods, and return those that have changed."""
        with guarded.turn(self._seconds):
            self._certify()
            try:
                self._files.apply(self._module.params["envelope"])
                changed = [pod for pod in constants.CONTROL_PLANE_PODS if self._write(pod)]
            except (Failure, OSError):
                self._files.undo()
                raise
            self._diffs += self._files.diffs
            # They have not read a new certificate yet, or a file that was changed by hand and is now restored.
            for pod in pod_restart.outdated():
                if pod == API_SERVER or (self._files.paths and pod in constants.CONTROL_PLANE_PODS):
                    pod_restart.restart_locked(pod, self._host, self._module.run_command, self._seconds)
            # An interrupted run may have left a manifest with which a pod does not start.
            pod_restart.wait_until_healthy(self._host, self._seconds)
            self._apply(_patch_changes(self._module, "kube-"))
        return changed

    def _patch_coredns(self) -> None:
        former, added = _removed_patches(self._module, patches.COREDNS), _added_patches(self._module, patches.COREDNS)
        if patches.removal(former):
            patch_removal.take_back(client.local_admin(), former, self._seconds)
            self._apply(patches.removal(former))
        if added:
            patch_removal.give(client.local_admin(), added, self._seconds)
            self._apply(patches.update([], added, patches.COREDNS))

    def _certify(self) -> None:
        """Replace the API server's certificate if it lacks names."""
        finish_together(PKI)
        present = facts.api_server_names()
        missing = missing_names(self._cluster, present)
        if not missing:
            return
        # kubeadm does not replace an existing certificate, so it creates the new one beside it.
        with tempfile.TemporaryDirectory(prefix="kubeadm-ha-", dir="/run") as folder:
            for name in ("ca.crt", "ca.key"):
                os.symlink(f"{PKI}/{name}", f"{folder}/{name}")
            server = {**self._cluster.get("apiServer", {}), "certSANs": [*present, *missing]}
            self._run(["certs", "apiserver"], {**self._cluster, "certificatesDir": folder, "apiServer": server})
            pair = {"apiserver.key": 0o600, "apiserver.crt": 0o644}
            write_together(
                PKI, {name: ((read_text(f"{folder}/{name}") or "").encode(), mode) for name, mode in pair.items()}
            )
        self._diffs.append(difference(f"{PKI}/apiserver.crt", "\n".join(present), "\n".join([*present, *missing])))

    def _write(self, pod: str) -> bool:
        """Let kubeadm write the manifest of a pod, and return whether it has changed. It adds no missing manifest."""
        path = stopped_pods.manifest(pod)
        before = read_text(path)
        if before is None:
            return False

        def write() -> bool:
            with patches.staged(self._module.params["removed_patches"], _added_patches(self._module, pod)) as folder:
                cluster = kubeadm_config.dump([self._cluster])
                settled = manifest_rewrite.settled_by_plan(pod, self._cluster, facts.control_plane())
                after = manifest_rewrite.for_configuration(self._kubeadm, self._host, pod, cluster, folder, settled)
            if after != before:
                write_atomic(path, after.encode(), 0o600)
            # The kubelet restarts no pod whose manifest only has another form.
            return yaml_text.load(after, path) != yaml_text.load(before, path)

        def put_back() -> None:
            self._files.undo()
            write_atomic(path, before.encode(), 0o600)

        works, problem = partial(pod_restart.has_restarted, pod), partial(_unhealthy, self._host, pod)
        changed = guarded.change([pod], self._seconds, write=write, works=works, put_back=put_back, problem=problem)
        if changed:
            self._diffs.append(difference(path, before, read_text(path) or ""))
            self._apply(_patch_changes(self._module, pod))  # also if the next pod fails
        return changed

    def _run(self, phase: list[str], cluster: dict[str, Any]) -> None:
        config = init_phase.configuration(self._kubeadm, self._host, kubeadm_config.dump([cluster]))
        init_phase.run(self._kubeadm, phase, config)


def _removed_patches(module: AnsibleModule, *targets: str) -> list[str]:
    return [name for name in module.params["removed_patches"] if name.startswith(targets)]


def _added_patches(module: AnsibleModule, *targets: str) -> dict[str, Any]:
    given = json.loads(module.params["added_patches"] or "{}")
    return {name: content for name, content in given.items() if name.startswith(targets)}


def _patch_changes(module: AnsibleModule, *targets: str) -> list[Change]:
    return patches.update(module.params["removed_patches"], _added_patches(module, *targets), *targets)


def _unhealthy(host: str, pod: str, message: str, restored: bool) -> Problem:
    return Problem(
        host=host,
        subject=pod,
        found=f"an unhealthy pod with its changed settings (its log ends with: {message})",
        expected="a healthy one",
        action=f"Its old manifest and files are restored. The pod is {'healthy again' if restored else 'still down'}. "
        "The next hosts keep their old settings. Correct the settings, and run the same command again.",
        code="SettingsRejected",
    )


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "cluster": {"type": "dict", "required": True},
            "parts": {"type": "list", "elements": "str", "choices": ["etcd", "kubernetes"], "default": ["kubernetes"]},
            "removed_flags": {"type": "list", "elements": "str", "default": []},
            "removed_patches": {"type": "list", "elements": "str", "default": []},
            "added_patches": {"type": "str", "no_log": True},
            "timeout_seconds": {"type": "int", "default": 120},
            **files.ARGUMENT_SPEC,
        },
        supports_check_mode=True,
    )
    with reported(module):
        if module.check_mode:
            cluster, parts = module.params["cluster"], module.params["parts"]
            removed = module.params["removed_flags"]
            found = stacked_etcd.differences(cluster, removed) if "etcd" in parts else []
            if "kubernetes" in parts:
                own = facts.control_plane()
                found += differences(cluster, own)
                found += [one for one in added_by_hand(cluster, own) if one.setting in removed]
            diffs = [difference(one.setting, one.found, one.wanted) for one in found]
            diffs += [change.diff() for change in _patch_changes(module, "kube-", "etcd", patches.COREDNS)]
            diffs += file_transfer.Replacement(module.params["files"]).diffs
            module.exit_json(changed=bool(diffs), pods=[], diff=diffs)
        with alone(check_mode=False) as lock:
            result = ControlPlane(module, lock).settle()
    module.exit_json(**result)


if __name__ == "__main__":
    main()
