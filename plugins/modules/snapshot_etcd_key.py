#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: snapshot_etcd_key
short_description: Encrypt the key of etcd's CA for snapshots
version_added: 1.1.0
description:
  - Run it on the etcd hosts. The one that has the key of etcd's CA encrypts it for the recipients of the snapshots.
    Neither the controller nor the control plane that takes a snapshot can read the result.
  - Warns if the host lacks the space or the image that a restore needs.
requirements:
  - cryptography for the Python of this host (package C(python3-cryptography)), not in check mode
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  public_key:
    description: The public keys of the recipients, as for M(kubeadm.ha.cluster_snapshot).
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Encrypt the key of etcd's CA
  kubeadm.ha.snapshot_etcd_key:
    public_key: age1wp53e5kn2efmfdz4eyffshcna9f2vgq7avcgwxzlg0qfjny2pulqq7k3xa
  register: sealed
"""

RETURN = r"""
etcd_ca_keys:
  description: The key as an age file in base64, by the hash of its public key. Empty if this host does not have it.
  returned: success
  type: dict
"""

import socket

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported, require_cryptography
from ansible_collections.kubeadm.ha.plugins.module_utils._snapshot import restore_needs, taking


def main() -> None:
    module = AnsibleModule(
        argument_spec={"public_key": {"type": "str", "required": True, "no_log": False}}, supports_check_mode=True
    )
    require_cryptography(module, age.IMPORT_ERROR)
    with reported(module):
        sealed = {} if age.IMPORT_ERROR else taking.sealed_etcd_key(module.params["public_key"])
    for problem in restore_needs.missing(socket.gethostname()):
        module.warn(str(problem))
    module.exit_json(changed=False, etcd_ca_keys=sealed)


if __name__ == "__main__":
    main()
