#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: coredns_settings
short_description: Set the forwarders, zones, replicas and resources of CoreDNS
version_added: 1.2.0
description:
  - Tries the new settings in a pod that gets no queries. If that pod does not become Ready, nothing changes.
  - Then changes the Corefile and the Deployment through this control plane, and waits for the new pods.
  - A setting that an earlier call had, and this one lacks, gets its former value back.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  settings:
    description: The value of C(cluster_coredns), which the playbooks check.
    type: dict
    required: true
  timeout_seconds:
    description: How long to wait for the first pod, and again for the new pods of the Deployment.
    type: int
    default: 180
seealso:
  - module: kubeadm.ha.cluster_dns
"""

EXAMPLES = r"""
- name: Ask the name servers of the company
  kubeadm.ha.coredns_settings:
    settings:
      forwarders: [192.0.2.53, 192.0.2.54]
      replicas: 3
"""

RETURN = r"""
changed_settings:
  description: The settings that the module changed, or in check mode would change.
  returned: success
  type: list
  elements: str
  sample: [forwarders, replicas]
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._coredns import installed, settings
from ansible_collections.kubeadm.ha.plugins.module_utils._coredns.change import Change, diffs, obstacle
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client
from ansible_collections.kubeadm.ha.plugins.module_utils._node import own_node


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "settings": {"type": "dict", "required": True},
            "timeout_seconds": {"type": "int", "default": 180},
        },
        supports_check_mode=True,
    )
    wanted = settings.of_variable(module.params["settings"])
    if module.check_mode and not client.has_admin():
        module.exit_json(changed=bool(wanted), changed_settings=sorted(wanted), diff=diffs(wanted, {}))
    with reported(module):
        api = client.local_admin()
        before = installed.read(api)
        refuse([obstacle(wanted, before.present if before else {})])
        if before:
            change = Change(api, before, wanted)
            if change.is_needed and not module.check_mode:
                change.apply(own_node.identity() or "", module.params["timeout_seconds"])
            diff = diffs(change.changes, before.present)
            module.exit_json(changed=change.is_needed, changed_settings=sorted(change.changes), diff=diff)


if __name__ == "__main__":
    main()
