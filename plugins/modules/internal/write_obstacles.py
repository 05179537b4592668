#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: write_obstacles
short_description: Find what would keep the planned steps from writing their files
version_added: 2.0.0
description:
  - Internal. It can change in any release.
  - Looks for full disks, immutable files and read-only mounts. It writes nothing.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  writes:
    description: The files that are C(overwritten) or C(replaced), and the C(folders) with the bytes of their new files.
    type: dict
    required: true
  ignored:
    description: The codes that are only warnings.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Check that the kubelet can get another configuration
  kubeadm.ha.internal.write_obstacles:
    writes: {replaced: [/var/lib/kubelet/config.yaml]}
"""

RETURN = r"""
obstacles:
  description: What would stop a step.
  returned: success
  type: list
  elements: dict
"""

from dataclasses import asdict

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._rehearsal import writes
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads import verdict


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "writes": {"type": "dict", "required": True},
            "ignored": {"type": "list", "elements": "str", "default": []},
        },
        supports_check_mode=True,
    )
    with reported(module):
        problems = writes.obstacles(writes.Writes(**module.params["writes"]))
    errors, warnings = verdict.unless_ignored(problems, module.params["ignored"])
    for warning in warnings:
        module.warn(str(warning))
    module.exit_json(changed=False, obstacles=[asdict(error) for error in errors])


if __name__ == "__main__":
    main()
