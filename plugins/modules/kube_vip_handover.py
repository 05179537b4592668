#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kube_vip_handover
short_description: Move the virtual IP of kube-vip away from this control plane
version_added: 1.2.0
description:
  - Gives the virtual IP to another control plane whose API server is ready. This host serves the address until the
    other one has it. Then its kube-vip restarts as a standby.
  - Fails if no other control plane takes the address within 30 seconds. This host then keeps it.
  - Does nothing on a host without the address, on the only control plane, or with a kube-vip that the collection has
    not installed.
  - The modules that restart an API server or etcd move the address themselves.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
seealso:
  - module: kubeadm.ha.before_shutdown
  - module: kubeadm.ha.virtual_ip_info
"""

EXAMPLES = r"""
- name: Move the virtual IP away before work on this host's network
  kubeadm.ha.kube_vip_handover:
"""

RETURN = r"""
address:
  description: The virtual IP, if this host had it. Otherwise empty.
  returned: success
  type: str
  sample: 192.0.2.10
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._load_balancer import kube_vip
from ansible_collections.kubeadm.ha.plugins.module_utils._node import api_servers


def main() -> None:
    module = AnsibleModule(argument_spec={}, supports_check_mode=True)
    with reported(module):
        address = kube_vip.held_address()
        if not address or not api_servers.other_api_servers(api_servers.answering_api()):
            module.exit_json(changed=False, address=address)
        if not module.check_mode:
            refuse([kube_vip.hand_over()])
    diff = difference(f"virtual IP {address}", "on this host", "on another control plane")
    module.exit_json(changed=True, address=address, diff=diff)


if __name__ == "__main__":
    main()
