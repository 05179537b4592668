#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: rollback_snapshot
short_description: Copy the snapshot of an upgrade from a host that leaves to one that stays
version_added: 2.0.0
description:
  - A step of C(remove_node.yml). The snapshot gets the same path on the other host, so the command for the rollback
    stays the same.
  - On its way, it is encrypted for a key that only the other host has, and uses once.
requirements:
  - cryptography for the Python of this host (package C(python3-cryptography)), not in check mode
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  step:
    description:
      - V(key) creates the key on the host that stays, unless that host has the snapshot.
      - V(fetch) brings an encrypted copy from the leaving host to Ansible's temporary folder on the controller.
      - V(store) decrypts this copy on the host that stays.
    type: str
    choices: [key, fetch, store]
    required: true
  path:
    description: The path of the snapshot on both hosts.
    type: path
    required: true
  public_key:
    description: For V(fetch), RV(public_key).
    type: str
  copy:
    description: For internal use. The controller sets it to the path of the encrypted copy on this host.
    type: path
seealso:
  - module: kubeadm.ha.internal.remove_node_plan
"""

EXAMPLES = r"""
- name: Create a key on the host that stays
  kubeadm.ha.internal.rollback_snapshot:
    step: key
    path: /var/backups/kubeadm.ha/0123456789ab-20260102T030405Z-v1.33.4.db
  register: key
"""

RETURN = r"""
needed:
  description: Whether this host lacks the snapshot.
  returned: for V(key)
  type: bool
public_key:
  description: The public key for one copy. It is empty in check mode, and if the host has the snapshot.
  returned: for V(key)
  type: str
"""

import os
import shutil
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import replacing
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported, require_cryptography
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import sealing
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import decryption, stream


def key(module: AnsibleModule) -> dict[str, Any]:
    needed = not os.path.exists(module.params["path"])
    public_key = sealing.request(decryption.KEY) if needed and not module.check_mode else ""
    return {"changed": False, "needed": needed, "public_key": public_key}


def fetch(module: AnsibleModule) -> dict[str, Any]:
    """Write the copy into Ansible's temporary folder, for the login user."""
    path, copy = module.params["path"], module.params["copy"]
    if not module.check_mode:
        refuse(stream.space_problems(copy, os.path.getsize(path)))
        with open(path, "rb") as snapshot, replacing(copy) as file:
            writer = age.Writer(file, module.params["public_key"])
            shutil.copyfileobj(snapshot, writer)
            writer.finish()
        os.chown(copy, os.stat(os.path.dirname(copy)).st_uid, -1)
    return {"changed": False}


def store(module: AnsibleModule) -> dict[str, Any]:
    path, copy = module.params["path"], module.params["copy"]
    if not module.check_mode:
        identity = sealing.take(decryption.KEY)
        refuse(stream.space_problems(path, os.path.getsize(copy)))
        with open(copy, "rb") as received, replacing(path) as file:
            file.writelines(age.decrypt(received, age.decrypt_header(age.read_header(received), identity)))
    return {"changed": True, "diff": difference(path, "", "the snapshot of an upgrade, 0600")}


def main() -> None:
    steps = {"key": key, "fetch": fetch, "store": store}
    module = AnsibleModule(
        argument_spec={
            "step": {"type": "str", "choices": [*steps], "required": True},
            "path": {"type": "path", "required": True},
            "public_key": {"type": "str", "no_log": False},
            "copy": {"type": "path"},
        },
        required_if=[("step", "fetch", ["public_key"])],
        supports_check_mode=True,
    )
    require_cryptography(module, age.IMPORT_ERROR)
    with reported(module):
        module.exit_json(**steps[module.params["step"]](module))


if __name__ == "__main__":
    main()
