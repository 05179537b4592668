#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: latest_snapshot
short_description: Bring the newest snapshot of a cluster to the controller
version_added: 1.1.0
description:
  - Internal. It can change in any release.
  - Reads the bucket or folder of the variable C(cluster_backup), or without it O(directory). No host has to answer.
  - It also considers the local backups of the control planes that answer.
  - It changes no host, and also downloads in check mode.
  - The entry point C(latest) of the role C(snapshot) runs all steps.
requirements:
  - curl on the controller, for S3
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  step:
    description:
      - V(look) asks a control plane for its cluster, and for the files in its folder.
      - V(choose) runs once, on the controller. It downloads a snapshot that is in a bucket.
      - V(fetch) gets a snapshot that only RV(host) has.
      - V(verify) reads the last backup of this host's timer again, for M(kubeadm.ha.internal.health_report).
    type: str
    choices: [look, choose, fetch, verify]
    required: true
  looks:
    description: For V(choose), the results of V(look) by host.
    type: dict
  cluster_id:
    description: For V(choose), an ID that the cluster has or had. Without it, the hosts or C(cluster_name) decide.
    type: str
  directory:
    description: For V(choose), a folder on the controller. Its folder C(.latest) keeps one download for each cluster.
    type: path
  has_key:
    description: For V(choose), whether the user has given a private key. Without one, only local backups can be opened.
    type: bool
    default: true
    version_added: 2.0.0
  src:
    description: For V(choose), the path of a certain local backup. For V(fetch), RV(src).
    type: str
  dest:
    description: For V(fetch), RV(path).
    type: path
"""

EXAMPLES = r"""
- name: Download the newest snapshot from the bucket
  kubeadm.ha.internal.latest_snapshot:
    step: choose
    directory: /srv/snapshots
  run_once: true
  register: latest
"""

RETURN = r"""
path:
  description: The path of the encrypted snapshot on the controller.
  returned: for V(choose)
  type: str
src:
  description: The URL or path where it is stored.
  returned: for V(choose)
  type: str
host:
  description: The host from which it still has to be fetched, or empty.
  returned: for V(choose)
  type: str
local:
  description: If it is a local backup, its name for M(kubeadm.ha.internal.local_backup). Otherwise it is empty.
  returned: for V(choose)
  type: str
  version_added: 2.0.0
"""

import os
import shutil

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import catalog, installed, local, stores, verification
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import files as pki
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import restore, stream


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "step": {"type": "str", "choices": ["look", "choose", "fetch", "verify"], "required": True},
            "looks": {"type": "dict"},
            "cluster_id": {"type": "str"},
            "directory": {"type": "path"},
            "has_key": {"type": "bool", "default": True, "no_log": False},
            "src": {"type": "str"},
            "dest": {"type": "path"},
        },
        required_if=[("step", "fetch", ["src", "dest"])],
        supports_check_mode=True,
    )
    src, dest, status = module.params["src"], module.params["dest"], installed.status()
    with reported(module):
        if module.params["step"] == "fetch":  # into Ansible's temporary folder, for the login user
            refuse(stream.space_problems(dest, os.path.getsize(src)))
            shutil.copyfile(src, dest)
            os.chown(dest, os.stat(os.path.dirname(dest)).st_uid, -1)
            module.exit_json(changed=False)
        if module.params["step"] == "verify":
            module.exit_json(changed=False, **verification.verify())
        damage = {path: local.damage(path) for path in installed.local_backups()}
        for path in filter(damage.get, damage):
            module.warn(
                f"{installed.LOCAL}/{path}: found {damage[path]}, expected a backup [BackupUnreadable]. "
                "The run leaves it out."
            )
        module.exit_json(
            changed=False,
            paths=[snapshot.path for snapshot in catalog.parse(stores.Folder(src).paths())]
            if os.path.isdir(src)
            else [],
            local=[path for path in damage if not damage[path]],
            store=installed.configured_store(),
            last=status.get("last", {}).get("path", ""),
            cluster_id=pki.cluster_id(restore.kubernetes_ca()),
            cluster=status.get("cluster", ""),
            line=status.get("line", ""),
        )


if __name__ == "__main__":
    main()
