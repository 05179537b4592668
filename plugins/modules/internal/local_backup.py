#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: local_backup
short_description: Copy a backup from the disk of a host, encrypted on its way
version_added: 2.0.0
description:
  - Internal. It can change in any release.
  - A restore fetches a backup to the controller with it, and a removal moves backups to a host that stays.
requirements:
  - cryptography on the controller
  - cryptography for the Python of this host (package C(python3-cryptography))
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  step:
    description:
      - V(key) returns the public key for a copy to this host, and creates the key if it is missing.
      - V(fetch) brings a copy to Ansible's temporary folder on the controller, which is deleted at the end of the run.
        It changes no host, and also works in check mode.
      - V(store) stores such a copy on this host, at the path of the original.
    type: str
    choices: [key, fetch, store]
    required: true
  kind:
    description:
      - V(timer) is a local backup, which is encrypted for a key that never leaves its host.
      - V(file) is not encrypted on the disk, such as the snapshot of an upgrade, or the key of etcd's CA.
    type: str
    choices: [timer, file]
    default: timer
  name:
    description:
      - The path of the backup. For O(kind=timer), it is relative to C(/var/backups/kubeadm.ha-local).
      - Without it, V(key) returns the key of the local backups.
    type: str
  public_key:
    description: For V(fetch), the recipient of the copy. By default, it is a new key that exists only during this run.
    type: str
  path:
    description: For V(store), the path of the copy on the controller.
    type: path
seealso:
  - module: kubeadm.ha.cluster_backup
"""

EXAMPLES = r"""
- name: Fetch a backup for this run
  kubeadm.ha.internal.local_backup:
    step: fetch
    name: 197b9d1d201b-f7a58b-20260102T030405Z/kubernetes-0123456789ab-20260103T120000Z.tar.age
  register: fetched
"""

RETURN = r"""
needed:
  description: Whether the backup is of use to this host.
  returned: for V(key)
  type: bool
public_key:
  description: The public key. It is empty if the backup is not needed, and can be empty in check mode.
  returned: for V(key)
  type: str
path:
  description: The path of the copy on the controller.
  returned: for V(fetch)
  type: str
private_key:
  description: The path of the key of this run on the controller.
  returned: for V(fetch) without O(public_key)
  type: str
"""

import os
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import installed
from ansible_collections.kubeadm.ha.plugins.module_utils._backup.transfer import PlainFile, TimerBackup, Transfer
from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported, require_cryptography
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import stream

KINDS = {"timer": TimerBackup, "file": PlainFile}


def key(module: AnsibleModule, transfer: Transfer) -> dict[str, Any]:
    if module.params["name"] and not transfer.is_needed():
        return {"changed": False, "needed": False, "public_key": ""}
    is_timer = module.params["kind"] == "timer"
    has_key = is_timer and os.path.exists(installed.KEY)
    is_known = not module.check_mode or (has_key and not age.IMPORT_ERROR)
    result = {"changed": False, "needed": True, "public_key": transfer.public_key() if is_known else ""}
    if is_timer and not has_key:  # the key for a plain file does not stay on the host
        return {**result, "changed": True, "diff": difference(installed.KEY, "", "a new key")}
    return result


def fetch(module: AnsibleModule, transfer: Transfer) -> dict[str, Any]:
    """Write the copy into Ansible's temporary folder, for the login user."""
    copy = module.params["path"]
    refuse(stream.space_problems(copy, os.path.getsize(transfer.path)))
    transfer.encrypt(module.params["public_key"], copy)
    os.chown(copy, os.stat(os.path.dirname(copy)).st_uid, -1)
    return {"changed": False}


def store(module: AnsibleModule, transfer: Transfer) -> dict[str, Any]:
    if not module.check_mode:
        transfer.receive(module.params["path"])
    return {"changed": True, "diff": difference(transfer.path, "", transfer.description)}


def main() -> None:
    steps = {"key": key, "fetch": fetch, "store": store}
    module = AnsibleModule(
        argument_spec={
            "step": {"type": "str", "choices": [*steps], "required": True},
            "kind": {"type": "str", "choices": [*KINDS], "default": "timer"},
            "name": {"type": "str"},
            "public_key": {"type": "str", "no_log": False},
            "path": {"type": "path"},
        },
        required_if=[("step", "fetch", ["name"]), ("step", "store", ["name", "path"])],
        supports_check_mode=True,
    )
    require_cryptography(module, age.IMPORT_ERROR)
    transfer = KINDS[module.params["kind"]](module.params["name"] or "")
    with reported(module):
        module.exit_json(**steps[module.params["step"]](module, transfer))


if __name__ == "__main__":
    main()
