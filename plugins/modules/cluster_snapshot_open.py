#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_snapshot_open
short_description: Decrypt a snapshot that is on this host
version_added: 0.1.0
deprecated:
  removed_in: 99.0.0
  why: The collection no longer uses it. Ansible requires a version here, but no removal is planned.
  alternative: Use M(kubeadm.ha.open_snapshot).
description:
  - With O(state=requested), it creates a key for one use, and returns the public key for M(kubeadm.ha.snapshot_key).
  - With O(state=present), it decrypts the snapshot with the result of that module.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
attributes:
  check_mode:
    support: partial
    details: Does not compare the files of the snapshot with those on the host.
options:
  state:
    description: Whether to create the key, or to decrypt the snapshot.
    type: str
    choices: [requested, present]
    default: present
  src:
    description: The path of the snapshot on this host. O(state=present) requires it.
    type: path
  envelope:
    description: The result of M(kubeadm.ha.snapshot_key) for this host.
    type: str
  dest:
    description: Where to write etcd's data. O(state=present) requires it.
    type: path
  files_dest:
    description: A folder for the other files, each with its full path. By default, they are not written.
    type: path
  cluster_id:
    description: The expected ID of the cluster.
    type: str
    default: ""
"""

EXAMPLES = r"""
- name: Create a key for one use
  kubeadm.ha.cluster_snapshot_open:
    state: requested
  register: request

- name: Decrypt the snapshot with the result of snapshot_key
  kubeadm.ha.cluster_snapshot_open:
    src: /var/spool/kubeadm.ha/cluster.snapshot
    envelope: "{{ key.envelope }}"
    dest: /var/backups/kubeadm.ha/etcd.db
"""

RETURN = r"""
public_key:
  description: The public key. It is empty in check mode.
  returned: with O(state=requested)
  type: str
path:
  description: The path of etcd's data.
  returned: with O(state=present)
  type: str
header:
  description: The header of format 1, or the manifest of format 2. It is empty in check mode.
  returned: with O(state=present)
  type: dict
files:
  description: The files that were written.
  returned: with O(state=present)
  type: list
  elements: str
"""

import os
from collections.abc import Mapping
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age, old_names
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported, require_cryptography
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import sealing
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import decryption


def decrypt(options: Mapping[str, Any]) -> tuple[dict[str, Any], list[str]]:
    """Decrypt the snapshot, and return its header and the files that were written.

    Raises:
        Refusal: it is a snapshot of another cluster. Also see ``decryption.unpack``.
    """
    src, wanted = options["src"], options["cluster_id"]
    if not options["envelope"]:
        raise Refusal([Problem("", "envelope", "none", "the result of snapshot_key", "Set it.", "MissingVariable")])
    identity = sealing.take(decryption.KEY)
    header = decryption.described(src, options["envelope"], identity)
    if wanted not in ("", header["cluster_id"]):
        action = "Use a snapshot of this cluster."
        raise Refusal([Problem("", f"{src}: cluster ID", header["cluster_id"], wanted, action, "ForeignCluster")])
    return header, decryption.unpack(src, options["envelope"], options["dest"], options["files_dest"], identity)


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": ["requested", "present"], "default": "present"},
            "src": {"type": "path"},
            "envelope": {"type": "str", "no_log": True},
            "dest": {"type": "path"},
            "files_dest": {"type": "path"},
            "cluster_id": {"type": "str", "default": ""},
        },
        required_if=[("state", "present", ("src", "dest"))],
        supports_check_mode=True,
    )
    module.warn(old_names.warning("module cluster_snapshot_open", "kubeadm.ha.open_snapshot"))
    require_cryptography(module, age.IMPORT_ERROR)
    dest = module.params["dest"]
    with reported(module):
        if module.params["state"] == "requested":
            module.exit_json(changed=False, public_key="" if module.check_mode else sealing.request(decryption.KEY))
        header: dict[str, Any] = {}
        if module.check_mode:
            written = [] if os.path.exists(dest) else [dest]
        else:
            header, written = decrypt(module.params)
    diff = {"before": "", "after": "".join(f"{path}\n" for path in written)}
    module.exit_json(changed=bool(written), path=dest, header=header, files=written, diff=diff)


if __name__ == "__main__":
    main()
