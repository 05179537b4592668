#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kube_vip_upgrade
short_description: Give kube-vip another image, or the default Lease
version_added: 1.2.0
description:
  - Pulls the image, moves the virtual IP to another control plane, and changes the static pod. A lock in etcd lets only
    one host do this at a time.
  - If the new kube-vip does not keep running, the host gets the former one again, and the module fails.
  - Does nothing on a host without a kube-vip of the collection.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  image:
    description: The image. Empty keeps the present one.
    type: str
    default: ''
  default_times:
    description: Whether the leader election gets the times that a new cluster has.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Upgrade kube-vip
  kubeadm.ha.kube_vip_upgrade:
    image: ghcr.io/kube-vip/kube-vip:v1.2.3
"""

RETURN = r"""
times:
  description: The times of the leader election in seconds, by kube-vip's variable. Without a pod, those for a new one.
  returned: success
  type: dict
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.files import read_text
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._control_plane import kube_vip_change
from ansible_collections.kubeadm.ha.plugins.module_utils._load_balancer import kube_vip, kube_vip_manifest
from ansible_collections.kubeadm.ha.plugins.module_utils._load_balancer.virtual_ip_probe import KUBE_VIP_MANIFEST
from ansible_collections.kubeadm.ha.plugins.module_utils._runtime import images


def main() -> None:
    module = AnsibleModule(
        argument_spec={"image": {"type": "str", "default": ""}, "default_times": {"type": "bool", "default": False}},
        supports_check_mode=True,
    )
    with reported(module):
        before = read_text(KUBE_VIP_MANIFEST) or ""
        after = kube_vip_manifest.upgraded(before, module.params["image"], default_times=module.params["default_times"])
        if after != before and not module.check_mode:
            if kube_vip.processes():
                images.pull(module, kube_vip_manifest.image(after), "Check virtual_ip_image.", required=False)
            kube_vip_change.replace(before, after)
    diff = difference(KUBE_VIP_MANIFEST, before, after) if after != before else {}
    module.exit_json(changed=after != before, times=kube_vip_manifest.times(after), diff=diff)


if __name__ == "__main__":
    main()
