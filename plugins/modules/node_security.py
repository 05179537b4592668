#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: node_security
short_description: Apply the parts of the security profile that are outside of Kubernetes
version_added: 1.1.0
description:
  - Gives etcd's data folder the mode 0700.
  - With the part V(CIS benchmark), only root can read the kubelet's files, and the user C(etcd) owns this folder.
  - With the part V(kubelet certificates), a control plane runs a service that approves the requests of kubelets.
  - Records the parts in C(/etc/kubernetes/kubeadm.ha-security), and undoes those that are no longer among them.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  parts:
    description: The parts that are on, with their names in the plan.
    type: list
    elements: str
    default: []
  approver:
    description: The program of this service. Empty on a host that is not a control plane.
    type: str
    default: ''
  etcd_folder:
    description: The data folder of an etcd member that this host does not have yet.
    type: str
    default: ''
  verify:
    description: With the part V(kubelet certificates), wait until the kubelet has a certificate from the cluster's CA.
    type: bool
    default: false
  timeout_seconds:
    description: How long to wait for it.
    type: int
    default: 120
"""

EXAMPLES = r"""
- name: Set the modes and owners of the benchmark
  kubeadm.ha.node_security:
    parts: [CIS benchmark]
"""

RETURN = r"""
actions:
  description: What has changed.
  returned: success
  type: list
  elements: str
  sample: [mode of /var/lib/etcd]
"""

import os
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._kubeadm.command import alone
from ansible_collections.kubeadm.ha.plugins.module_utils._security import node
from ansible_collections.kubeadm.ha.plugins.module_utils._system.systemd import Service


def approver(module: AnsibleModule) -> Service:
    service = Service(module, node.APPROVER)
    if node.KUBELET_CERTIFICATES in module.params["parts"] and module.params["approver"]:
        service.write(node.APPROVER_PROGRAM, module.params["approver"])
        service.write(node.APPROVER_UNIT, node.APPROVER_TEXT)
        service.diffs[:] = [diff for diff in service.diffs if diff["after_header"] != node.APPROVER_PROGRAM]
        service.settle(enabled=True, started=True)
    elif node.KUBELET_CERTIFICATES not in module.params["parts"] and os.path.exists(node.APPROVER_UNIT):
        service.act(f"stop {node.APPROVER}", "systemctl", "disable", "--now", node.APPROVER)
        service.remove(node.APPROVER_PROGRAM, secret=True)
        service.remove(node.APPROVER_UNIT)
        service.act("reload systemd", "systemctl", "daemon-reload")
    return service


def apply(module: AnsibleModule) -> dict[str, Any]:
    parts, seconds = module.params["parts"], module.params["timeout_seconds"]
    service = approver(module)
    permissions = node.permissions(parts, module.run_command, module.params["etcd_folder"])
    changes = [*permissions, *node.unused_certificate(parts), *node.record(parts)]
    if not module.check_mode:
        for change in changes:
            change.apply()
    verifies = module.params["verify"] and node.KUBELET_CERTIFICATES in parts and not module.check_mode
    if verifies and not wait.until(lambda: not node.serving_error(), seconds, pause=1.0):
        action = f"See `journalctl -u {node.APPROVER}` on a control plane, and cluster_kubelet_certificate_names."
        found, expected = f"{node.serving_error()} after {seconds} s", "a certificate from the cluster's CA"
        raise Refusal([Problem("", "kubelet's port 10250", found, expected, action, "SecurityProfile")])
    actions = [*service.actions, *(change.subject for change in changes)]
    return {
        "changed": bool(actions),
        "actions": actions,
        "diff": [*service.diffs, *(change.diff() for change in changes)],
    }


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "parts": {"type": "list", "elements": "str", "default": []},
            "approver": {"type": "str", "default": ""},
            "etcd_folder": {"type": "str", "default": ""},
            "verify": {"type": "bool", "default": False},
            "timeout_seconds": {"type": "int", "default": 120},
        },
        supports_check_mode=True,
    )
    with reported(module), alone(module.check_mode):
        result = apply(module)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
