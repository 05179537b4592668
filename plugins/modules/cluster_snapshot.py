#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_snapshot
short_description: Take an encrypted snapshot of a cluster
version_added: 0.1.0
description:
  - Run it on a control plane. The snapshot contains the data of etcd, and the certificates and keys that the control
    planes share. It also contains the files that the control plane mounts or reads, such as encryption keys.
  - The file has the age format, and can be decrypted with C(age -d -i key.txt) without this collection. It contains a
    tar file.
  - The data is encrypted before it is written to the disk.
requirements:
  - cryptography for the Python of this host (package C(python3-cryptography)), not in check mode
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
attributes:
  idempotent:
    support: none
    details: Each run takes a new snapshot.
options:
  dest:
    description:
      - The path of the snapshot on this host. It gets mode 0600. With C(sudo), it belongs to the login user, who can
        fetch it without C(sudo).
    type: path
    required: true
  force:
    description: Whether to replace a file at O(dest). Otherwise the module refuses it.
    type: bool
    default: false
    version_added: 2.0.0
  public_key:
    description:
      - The public key C(age1…) of the recipient, as C(age-keygen) prints it. Several keys have a line each.
    type: str
    required: true
  etcd_ca_keys:
    description:
      - With etcd hosts, the combined results of M(kubeadm.ha.snapshot_etcd_key). The key that belongs to etcd's CA
        becomes the file C(etc/kubernetes/pki/etcd/ca.key.age) of the snapshot. If there is none, the module warns.
    type: dict
    version_added: 1.1.0
  stopped:
    description: Whether to take the snapshot also after a restore has stopped the API server of this host.
    type: bool
    default: false
    version_added: 2.0.0
  timeout_seconds:
    description: How long to wait for each answer of etcd.
    type: int
    default: 30
seealso:
  - module: kubeadm.ha.open_snapshot
  - module: kubeadm.ha.etcd_snapshot
"""

EXAMPLES = r"""
- name: Take a snapshot of the cluster
  kubeadm.ha.cluster_snapshot:
    dest: /var/spool/kubeadm.ha/cluster.tar.age
    public_key: age1wp53e5kn2efmfdz4eyffshcna9f2vgq7avcgwxzlg0qfjny2pulqq7k3xa
  register: snapshot
"""

RETURN = r"""
path:
  description: The path of the snapshot on this host.
  returned: success
  type: str
endpoint:
  description: The client URL of the etcd member that sent the data.
  returned: success
  type: str
cluster_id:
  description: The ID of the cluster.
  returned: success
  type: str
  version_added: 1.0.0
revision:
  description: The revision of etcd. The snapshot has at least this one.
  returned: success
  type: int
  version_added: 1.1.0
missing:
  description: Files that belong in the snapshot, but are not on this host.
  returned: success
  type: list
  elements: str
  sample: [/etc/kubernetes/pki/etcd/ca.key]
name:
  description: A file name with the cluster's name, its ID and the time.
  returned: success, not in check mode
  type: str
  sample: kubernetes-0123456789ab-20261120T200000Z.tar.age
manifest:
  description:
    - The first file in the snapshot. It has C(cluster_id), C(cluster_name), C(kubernetes_version), C(taken_at), and the
      version and revision of C(etcd).
  returned: success, not in check mode
  type: dict
  version_added: 1.0.0
size_bytes:
  description: The size of the snapshot.
  returned: success, not in check mode
  type: int
"""

import os
import socket

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported, require_cryptography
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import destination, restore_needs
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot.taking import take


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "dest": {"type": "path", "required": True},
            "force": {"type": "bool", "default": False},
            "public_key": {"type": "str", "required": True, "no_log": False},
            "etcd_ca_keys": {"type": "dict", "no_log": False},
            "stopped": {"type": "bool", "default": False},
            "timeout_seconds": {"type": "int", "default": 30},
        },
        supports_check_mode=True,
    )
    require_cryptography(module, age.IMPORT_ERROR)
    dest = module.params["dest"]
    before = "a file" if os.path.lexists(dest) else ""
    with reported(module):
        destination.check_free(dest, force=module.params["force"])
        result, warnings = take(module.params, check_mode=module.check_mode)
    for warning in (*warnings, *restore_needs.missing(socket.gethostname())):
        module.warn(str(warning))
    for path in result["missing"]:
        module.warn(f"{path}: found none, expected it in the snapshot [MissingFiles]. Keep a copy of it elsewhere.")
    module.exit_json(changed=True, diff=difference(dest, before, "an encrypted snapshot, 0600"), **result)


if __name__ == "__main__":
    main()
