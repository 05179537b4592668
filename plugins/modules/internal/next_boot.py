#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: next_boot
short_description: Compare what a host has now with what its boot will bring back
version_added: 2.0.0
description:
  - Internal. It can change in any release.
  - Looks at the mounts of data folders, at addresses, at services, and at the modules of the kernel that will boot.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  addresses:
    description: The addresses that the host needs. Names, and addresses that it does not have, are skipped.
    type: list
    elements: str
    default: []
  refuse:
    description: Whether to fail if the reboot would cost data or the node.
    type: bool
    default: false
  ignored:
    description: The codes that are no reason to fail.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Find out what a reboot would cost
  kubeadm.ha.internal.next_boot:
    addresses: [192.0.2.21]
"""

RETURN = r"""
findings:
  description: What the boot does not bring back, each with its C(status) and the parts of its message.
  returned: success
  type: list
  elements: dict
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._boot import comparison
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads import verdict


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "addresses": {"type": "list", "elements": "str", "default": []},
            "refuse": {"type": "bool", "default": False},
            "ignored": {"type": "list", "elements": "str", "default": []},
        },
        supports_check_mode=True,
    )
    with reported(module):
        losses = comparison.losses(module.run_command, module.params["addresses"])
        findings = [verdict.record(verdict.FAIL if loss.is_fatal else verdict.WARN, loss.problem) for loss in losses]
        if module.params["refuse"]:
            errors, _warnings = verdict.sort_out(findings, module.params["ignored"])
            refuse(errors)
    module.exit_json(changed=False, findings=findings)


if __name__ == "__main__":
    main()
