#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: local_backup
short_description: Copy a local backup of a control plane, without ever decrypting it on a disk
version_added: 2.0.0
description:
  - Local backups are encrypted for a key that never leaves their host. This module encrypts a copy for another key.
  - The entry points C(latest) and C(hand_over) of the role C(snapshot) run its steps.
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
      - V(key) returns the public key of this host, and creates the key if it is missing.
      - V(fetch) brings a copy to Ansible's temporary folder on the controller, which is deleted at the end of the run.
        It changes no host, and also works in check mode.
      - V(store) adds such a copy to the backups of this host, unless one has its name.
    type: str
    choices: [key, fetch, store]
    required: true
  name:
    description: For V(fetch) and V(store), the path of the backup below C(/var/backups/kubeadm.ha-local).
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
public_key:
  description: The public key of this host. In check mode, it is empty if the host has none yet.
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

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import installed, local
from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported, require_cryptography
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import stream


def key(module: AnsibleModule) -> dict[str, Any]:
    if os.path.exists(installed.KEY):
        return {"changed": False, "public_key": "" if age.IMPORT_ERROR else local.public_key()}
    public_key = "" if module.check_mode else local.public_key()
    return {"changed": True, "public_key": public_key, "diff": difference(installed.KEY, "", "a new key")}


def fetch(module: AnsibleModule) -> dict[str, Any]:
    """Write the copy into Ansible's temporary folder, for the login user."""
    name, copy = module.params["name"], module.params["path"]
    refuse(stream.space_problems(copy, os.path.getsize(f"{installed.LOCAL}/{name}")))
    local.encrypt_for(module.params["public_key"], name, copy)
    os.chown(copy, os.stat(os.path.dirname(copy)).st_uid, -1)
    return {"changed": False}


def store(module: AnsibleModule) -> dict[str, Any]:
    name = module.params["name"]
    if name in installed.local_backups():
        return {"changed": False}
    if not module.check_mode:
        local.receive(name, module.params["path"])
    return {"changed": True, "diff": difference(f"{installed.LOCAL}/{name}", "", "an encrypted snapshot, 0600")}


def main() -> None:
    steps = {"key": key, "fetch": fetch, "store": store}
    module = AnsibleModule(
        argument_spec={
            "step": {"type": "str", "choices": [*steps], "required": True},
            "name": {"type": "str"},
            "public_key": {"type": "str", "no_log": False},
            "path": {"type": "path"},
        },
        required_if=[("step", "fetch", ["name"]), ("step", "store", ["name", "path"])],
        supports_check_mode=True,
    )
    require_cryptography(module, age.IMPORT_ERROR)
    with reported(module):
        module.exit_json(**steps[module.params["step"]](module))


if __name__ == "__main__":
    main()
