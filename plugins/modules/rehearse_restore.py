#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: rehearse_restore
short_description: Rehearse the restore of a snapshot beside the running cluster
version_added: 1.0.0
description:
  - Run it on a control plane with etcd on the same host. It decrypts a snapshot like
    M(kubeadm.ha.open_snapshot), and restores it with the command of M(kubeadm.ha.etcd_restore). Then it starts
    etcd and an API server with the restored data.
  - Compares the numbers of objects with the running cluster, and the content of some objects of each type.
  - Both programs are copies of the running ones. They have a network of their own without any connection, so they reach
    neither the cluster nor its nodes. They change nothing there.
  - Ends both programs and deletes the data in the end, also if the module fails or is killed. Only after a loss of
    power, the data stays in C(/var/backups/kubeadm.ha-rehearsal) until the next rehearsal.
requirements:
  - cryptography on the controller
  - cryptography for the Python of this host (package C(python3-cryptography)), not in check mode
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
attributes:
  check_mode:
    details: Checks the host, and decrypts the beginning of the snapshot on the controller.
options:
  src:
    description:
      - The path of the snapshot on the controller. If it is a folder, the newest one of this cluster is used.
    type: path
    required: true
  private_key:
    description:
      - The path of the private key on the controller, as C(age-keygen) writes it.
      - It can also be an X25519 or RSA key in PEM. Snapshots of format 1, from release 0.1, need such a key.
    type: path
    required: true
  passphrase:
    description: The passphrase of a private key in PEM. It stays on the controller.
    type: str
    version_added: 1.1.0
  timeout_seconds:
    description: How long to wait for each program to start, and for each answer of an API server.
    type: int
    default: 300
  header:
    description: For internal use. The controller sets it to the header of the file, encrypted for this host.
    type: str
seealso:
  - module: kubeadm.ha.cluster_snapshot
  - module: kubeadm.ha.etcd_restore
"""

EXAMPLES = r"""
- name: Rehearse the restore of the newest snapshot
  kubeadm.ha.rehearse_restore:
    src: /srv/snapshots
    private_key: /root/key.txt
"""

RETURN = r"""
cluster_id:
  description: The ID of the cluster.
  returned: success
  type: str
file:
  description: The path of the snapshot on the controller.
  returned: success
  type: str
manifest:
  description: See M(kubeadm.ha.cluster_snapshot).
  returned: success
  type: dict
objects:
  description:
    - The number of objects in the C(cluster) and in the C(snapshot). C(compared) is the number of objects whose content
      was compared. C(secrets) is the number of Secrets that were read with the snapshot's keys.
  returned: success, not in check mode
  type: dict
differences:
  description: The numbers of objects, for each type with another number in the snapshot.
  returned: success, not in check mode
  type: dict
  sample: {pods: {cluster: 12, snapshot: 10}}
restore_seconds:
  description: About how long a restore of this snapshot takes until the API answers.
  returned: success, not in check mode
  type: int
seconds:
  description: How long each step took.
  returned: success, not in check mode
  type: dict
  sample: {copy: 3.1, decrypt: 0.4, restore: 0.5, etcd: 1.2, kube-apiserver: 8.9}
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported, require_cryptography
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import alone
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import sealing
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import decryption, rehearsal, restore


def rehearse(module: AnsibleModule) -> dict[str, Any]:
    """Check this host and create its key, or rehearse the restore. Returns the module's result."""
    options = module.params
    own = rehearsal.look()
    if not options["header"]:
        restore.pull_tool_image(module, own.member.image)
        public_key = "" if module.check_mode else sealing.request(decryption.KEY)
        return {"cluster_id": own.cluster_id, "_public_key": public_key}
    process = rehearsal.Rehearsal(own, module.run_command, float(options["timeout_seconds"]))
    found = process.work(options["src"], options["header"])
    for name in found.unread:
        module.warn(f"{name}: found a conversion webhook, expected none [NotCompared]. Its objects were not compared.")
    return {"cluster_id": own.cluster_id, "seconds": process.seconds, **rehearsal.result(found)}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "src": {"type": "path", "required": True},
            "private_key": {"type": "path", "required": True, "no_log": False},
            "passphrase": {"type": "str", "no_log": True},
            "timeout_seconds": {"type": "int", "default": 300},
            # The action plugin calls the module twice, and the second time with this option.
            "header": {"type": "str"},
        },
        supports_check_mode=True,
    )
    require_cryptography(module, age.IMPORT_ERROR)
    with reported(module), alone(module.check_mode):
        result = rehearse(module)
    module.exit_json(changed=False, **result)


if __name__ == "__main__":
    main()
