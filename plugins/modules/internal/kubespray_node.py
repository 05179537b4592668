#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kubespray_node
short_description: Take over a node of kubespray, or prepare a new one for such a cluster
version_added: 1.1.0
description:
  - Internal. It can change in any release.
  - Runs one step. C(site.yml) runs them in the order of the choices of O(step). Workloads continue to run.
  - The first five move the kubelet from the files of kubespray to those of kubeadm. On a node without
    C(/etc/kubernetes/kubelet-config.yaml), they change nothing.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  step:
    description:
      - V(restore) undoes a V(switch) without a V(finish).
      - V(record) runs on a control plane. It reads the effective settings and the containers of the node.
      - V(switch) copies the settings and the flags to the files of kubeadm, and restarts the kubelet with them.
      - V(compare) runs on a control plane. It fails if settings or containers differ from O(recorded).
      - V(finish) stops kubespray's timer for certificates, and renames its configuration of the kubelet.
      - V(link) makes C(ssl) and C(pki) in C(/etc/kubernetes) the same folder, before the host joins.
      - V(proxy) moves the manifest of kubespray's proxy to C(/etc/kubernetes). If a program is connected to the proxy,
        or a file of the pod network names it, the module only warns.
    type: str
    required: true
    choices: [restore, record, switch, compare, finish, link, proxy]
  name:
    description: The name of the node, for V(record) and V(compare).
    type: str
  recorded:
    description: RV(recorded), for V(compare).
    type: str
  drop_in:
    description: The content of C(10-kubeadm.conf), for V(switch).
    type: str
  unit:
    description: The content of C(kubelet.service), for V(switch). By default, the unit of kubespray stays.
    type: str
  timeout_seconds:
    description: How long to wait for the kubelet and its node, or for the last user of the proxy.
    type: int
    default: 60
seealso:
  - module: kubeadm.ha.kubelet_settings
"""

EXAMPLES = r"""
- name: Undo an unfinished takeover of this kubelet
  kubeadm.ha.internal.kubespray_node:
    step: restore
"""

RETURN = r"""
recorded:
  description: Digests of the settings, and the IDs of the containers, as JSON. Its form may change.
  returned: with O(step=record)
  type: str
"""

import json

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import some
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import alone
from ansible_collections.kubeadm.ha.plugins.module_utils._takeover import comparison, kubelet, layout

STEPS = ["restore", "record", "switch", "compare", "finish", "link", "proxy"]


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "step": {"type": "str", "required": True, "choices": STEPS},
            "name": {"type": "str"},
            "recorded": {"type": "str"},
            "drop_in": {"type": "str"},
            "unit": {"type": "str"},
            "timeout_seconds": {"type": "int", "default": 60},
        },
        required_if=[
            ("step", "record", ["name"]),
            ("step", "compare", ["name", "recorded"]),
            ("step", "switch", ["drop_in"]),
        ],
        supports_check_mode=True,
    )
    options, run, changes = module.params, module.run_command, []
    step, name, seconds = options["step"], options["name"], options["timeout_seconds"]
    with reported(module):
        if step == "record":
            module.exit_json(recorded=json.dumps(comparison.record(name, seconds)))
        if step == "compare" and not module.check_mode:
            comparison.compare(name, json.loads(options["recorded"]), seconds)
        if step == "proxy" and not module.check_mode and (users := layout.users_of_proxy(seconds)):
            module.warn(
                f"proxy of kubespray: found {some(users)} among its users, expected none [StaleEndpoint]. It stays. "
                "Give them the cluster's endpoint, and run site.yml again."
            )
        elif step in ("link", "proxy") or (step != "compare" and kubelet.is_pending()):
            with alone(module.check_mode):
                steps = {
                    "restore": kubelet.restore(run),
                    "switch": kubelet.switch(run, options["drop_in"], options["unit"], check_mode=module.check_mode),
                    "finish": kubelet.finish(run),
                    "link": layout.link(),
                    "proxy": layout.put_proxy_aside(),
                }
                changes = [*steps[step]]
                if not module.check_mode:
                    for change in changes:
                        change.apply()
    module.exit_json(changed=bool(changes), diff=[change.diff() for change in changes])


if __name__ == "__main__":
    main()
