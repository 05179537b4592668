#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: pool_info
short_description: Read the record and the tokens of the pools
version_added: 2.0.0
description:
  - Internal. It can change in any release.
  - Asks the API server of this control plane. It returns no secret.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  names:
    description: The pools of the inventory.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Read the state of the pools
  kubeadm.ha.internal.pool_info:
    names: [batch]
"""

RETURN = r"""
pools:
  description:
    - The C(record), the C(tokens), the objects that are C(differing), and whether the C(approver) runs here.
    - C(unguarded) has those of O(names) whose tokens Kubernetes itself would approve.
  returned: success
  type: dict
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._facts import pool_facts
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import pools


def main() -> None:
    module = AnsibleModule(
        argument_spec={"names": {"type": "list", "elements": "str", "default": []}}, supports_check_mode=True
    )
    with reported(module):
        api = kube_api.local_admin()
        unguarded = [name for name in module.params["names"] if pools.is_approved_by_kubernetes(api, name)]
        found = {**pool_facts.observe(api), "unguarded": unguarded}
    module.exit_json(changed=False, pools=found)


if __name__ == "__main__":
    main()
