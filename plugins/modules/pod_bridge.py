#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: pod_bridge
short_description: Replace a bridge that has a former pod range of this node
version_added: 1.2.0
description:
  - A node that registers again can get another pod range. While its bridge C(cni0) has the former one, no pod starts.
  - Stops the pods that have addresses of the former range, and deletes the bridge. Each container has 30 seconds to
    end. The kubelet starts the pods again as their restart policy says, and they keep their volumes.
  - Only for the network C(bridge) of this collection. Does nothing if the bridge has the right range, or is missing.
requirements:
  - crictl
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  pod_range:
    description: The C(podCIDR) of the Node object. With another range, the module fails before it stops a pod.
    type: str
    required: true
  cri_socket:
    description: The socket of the container runtime. By default, that in the configuration of crictl.
    type: str
"""

EXAMPLES = r"""
- name: Give the pods addresses from the node's new range
  kubeadm.ha.pod_bridge:
    pod_range: 10.244.5.0/24
"""

RETURN = r"""
pods:
  description: The pods that the module stopped, or in check mode would stop.
  returned: success
  type: list
  elements: str
  sample: [shop/cart-0]
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._facts.pod_bridge import NAME, PodBridge


def main() -> None:
    module = AnsibleModule(
        argument_spec={"pod_range": {"type": "str", "required": True}, "cri_socket": {"type": "str"}},
        supports_check_mode=True,
    )
    pod_range = module.params["pod_range"]
    bridge = PodBridge(module, module.params["cri_socket"])
    with reported(module):
        former = bridge.ranges()
        if all(used == pod_range for used in former if (":" in used) == (":" in pod_range)):
            module.exit_json(changed=False, pods=[])
        sandboxes = bridge.sandboxes() if module.check_mode else bridge.replace(pod_range)
    pods = sorted(sandbox.pod for sandbox in sandboxes)
    module.exit_json(changed=True, pods=pods, diff=difference(NAME, ", ".join(former), pod_range))


if __name__ == "__main__":
    main()
