#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: open_snapshot
short_description: Decrypt a snapshot of a cluster on a host
version_added: 1.0.0
description:
  - Copies a snapshot of M(kubeadm.ha.cluster_snapshot) from the controller to this host, and decrypts it there. It
    restores nothing.
  - The private key stays on the controller. The controller decrypts only the header of the file, and encrypts it again
    for this host. The host creates a key for that, and uses it once.
requirements:
  - cryptography on the controller
  - cryptography for the Python of this host (package C(python3-cryptography)), not in check mode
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
  src:
    description:
      - The path of the snapshot on the controller. If it is a folder, the newest one of O(cluster_id) is used.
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
  cluster_id:
    description: The expected ID of the cluster. Snapshots of other clusters are refused.
    type: str
    default: ""
  dest:
    description: Where to write etcd's data on this host. The file gets mode 0600.
    type: path
    required: true
  files_dest:
    description:
      - A folder on this host for the certificates, keys and other files, each with its full path. With V(/), they go to
        their original places. By default, they are not written.
      - If there are other files in their place, nothing is written.
    type: path
  header:
    description: For internal use. The controller sets it to the header of the file, encrypted for this host.
    type: str
seealso:
  - module: kubeadm.ha.cluster_snapshot
"""

EXAMPLES = r"""
- name: Decrypt a snapshot
  kubeadm.ha.open_snapshot:
    src: /srv/snapshots/kubernetes-0123456789ab-20261120T200000Z.tar.age
    private_key: /root/key.txt
    dest: /var/backups/kubeadm.ha/etcd.db
"""

RETURN = r"""
file:
  description: The path of the snapshot on the controller.
  returned: success
  type: str
manifest:
  description:
    - The first file in the snapshot. It has C(cluster_id), C(cluster_name), C(kubernetes_version), C(taken_at), and the
      version and revision of C(etcd).
  returned: success
  type: dict
files:
  description: The files that were written. In check mode only O(dest), if it does not exist.
  returned: success
  type: list
  elements: str
"""

import os

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age, constants
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported, require_cryptography
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import alone
from ansible_collections.kubeadm.ha.plugins.module_utils._pki import sealing
from ansible_collections.kubeadm.ha.plugins.module_utils._security import keys
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import decryption


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "src": {"type": "path", "required": True},
            "private_key": {"type": "path", "required": True, "no_log": False},
            "passphrase": {"type": "str", "no_log": True},
            "cluster_id": {"type": "str", "default": ""},
            "dest": {"type": "path", "required": True},
            "files_dest": {"type": "path"},
            # The action plugin calls the module twice, and the second time with this option.
            "header": {"type": "str"},
        },
        supports_check_mode=True,
    )
    require_cryptography(module, age.IMPORT_ERROR)
    options = module.params
    dest, header = options["dest"], options["header"]
    with reported(module):
        if header:
            seen: dict[str, bytes] = {}
            written = decryption.unpack(options["src"], header, dest, options["files_dest"], seen=seen)
            offered = keys.parse(seen.get(constants.ENCRYPTION_FILE, b"").decode(errors="replace"))
            if offered and not options["files_dest"] and os.path.exists(constants.ENCRYPTION_FILE):
                with alone(check_mode=False):
                    keys.add([], offered)  # as retired keys, which a restore takes if it needs them
        else:
            written = [] if os.path.exists(dest) else [dest]
    public_key = "" if header or module.check_mode else sealing.request(decryption.KEY)
    diff = {"before": "", "after": "".join(f"{path}\n" for path in written)}
    module.exit_json(changed=bool(written), files=written, diff=diff, _public_key=public_key)


if __name__ == "__main__":
    main()
