#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_backup
short_description: Give a control plane the timer that stores snapshots
version_added: 1.1.0
description:
  - Applies the variable C(cluster_backup) of the inventory. With V(none), the module removes the timer and the
    credentials. Stored snapshots stay.
  - Without the variable, a host keeps the folder or bucket that it has. Otherwise it gets local backups, whose failures
    are only warnings.
  - With new settings, and after a restore, one control plane first stores a snapshot. If that fails, the former
    settings stay. Run the module only in the live cluster, because its snapshots become the latest ones.
  - Use pipelining. Otherwise Ansible writes the credentials to a temporary file on the host.
requirements:
  - cryptography for the Python of this host (package C(python3-cryptography)), not in check mode
  - curl, for S3
  - systemd 244 or later
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  addresses:
    description:
      - The addresses of the control planes. A cluster that was restored on none of its former addresses may be a copy
        of a running one. So it never deletes the snapshots from before the restore.
    type: list
    elements: str
    default: []
  etcd_ca_keys:
    description: With etcd hosts, the combined results of M(kubeadm.ha.snapshot_etcd_key). Earlier ones are kept.
    type: dict
  repair:
    description: The cluster has just been repaired. If the snapshot fails, warn and install the timer anyway.
    type: bool
    default: false
  settings:
    description: For internal use. The action plugin sets it.
    type: str
seealso:
  - module: kubeadm.ha.cluster_snapshot
"""

EXAMPLES = r"""
- name: Apply cluster_backup
  kubeadm.ha.cluster_backup:
    addresses: [192.0.2.11, 192.0.2.12, 192.0.2.13]
  vars:
    ansible_pipelining: true
"""

RETURN = r"""
snapshot:
  description: The URL or path of the last good snapshot. Empty without one, and in check mode.
  returned: success
  type: str
"""

import json

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._backup import installed, timer
from ansible_collections.kubeadm.ha.plugins.module_utils._common import age
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported, require_cryptography


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "addresses": {"type": "list", "elements": "str", "default": []},
            "etcd_ca_keys": {"type": "dict", "no_log": False},
            "repair": {"type": "bool", "default": False},
            "settings": {"type": "str", "no_log": True},
        },
        supports_check_mode=True,
    )
    with reported(module):
        if module.params["settings"]:
            if age.IMPORT_ERROR and not module.check_mode and json.loads(module.params["settings"]).get("local"):
                module.warn(
                    "python3-cryptography: found none, expected it for backups [MissingPackage]. "
                    "This host gets no backups. Install the package, and run site.yml again."
                )
                module.exit_json(changed=False, snapshot="")
            require_cryptography(module, age.IMPORT_ERROR)
            module.exit_json(**timer.provide(module))
        changes = [*installed.removal(module.run_command)]
        if not module.check_mode:
            for change in changes:
                change.apply()
    module.exit_json(changed=bool(changes), diff=[change.diff() for change in changes], snapshot="")


if __name__ == "__main__":
    main()
