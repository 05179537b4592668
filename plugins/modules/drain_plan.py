#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: drain_plan
short_description: Find out what drains would do to applications
version_added: 1.1.0
description:
  - Asks the API in dry runs whether each pod can be evicted, and whether its replacement would be admitted. Then it
    looks for another node for it, and for data that is lost or left behind.
  - Prints its warnings, and fails if a drain would certainly fail. Run it on a control plane.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  batches:
    description: Lists with the names of the nodes that are drained at the same time.
    type: list
    elements: list
    required: true
  merge:
    description:
      - Puts nodes that are alone in O(batches) into larger batches, as far as budgets and free room allow.
      - A workload without a budget has pods on only one node of a batch. A node with local data stays alone.
    type: dict
    version_added: 2.0.0
    suboptions:
      groups:
        description: Lists of nodes that may share a batch, such as the workers of each zone.
        type: list
        elements: list
        required: true
      most:
        description: The largest size of a batch.
        type: int
        required: true
  operation:
    description:
      - Why they are drained. With V(remove_node), they do not come back.
      - With V(replace), which exists from 2.0.0 on, machines with empty disks take their place.
    type: str
    choices: [reboot, upgrade, remove_node, replace, change_network]
    default: reboot
  with_spare:
    description:
      - With O(operation=replace), the nodes whose place another machine takes, each with the name of the new node.
      - A pod that has a local volume on one of them, or asks for its name, would not start again. That is an error.
    type: dict
    default: {}
    version_added: 2.0.0
  reservations:
    description: Memory that nodes no longer offer to pods in the course of the run.
    type: list
    elements: dict
    default: []
    version_added: 2.0.0
    suboptions:
      node:
        description: The name of the node.
        type: str
        required: true
      memory_bytes:
        description: How much more it reserves than now.
        type: int
        required: true
      at_drain:
        description: Whether it reserves this during its own drain. Otherwise, it does so before the first drain.
        type: bool
        default: false
  timeout_seconds:
    description: How long a drain waits for its pods. At least 1.
    type: int
    default: 300
  ignored:
    description: Codes whose errors are only warnings, and whose warnings are not shown.
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Check that two workers can be drained one after the other
  kubeadm.ha.drain_plan:
    batches: [[w1], [w2]]
"""

RETURN = r"""
batches:
  description: O(batches), after O(merge).
  returned: success
  type: list
  elements: list
  version_added: 2.0.0
findings:
  description: Each has C(status), C(host), C(subject), C(found), C(expected), C(action) and C(code).
  returned: success
  type: list
  elements: dict
unmanaged:
  description: The pods without a controller, which M(kubeadm.ha.node_drain) deletes only if it is told to.
  returned: success
  type: list
  elements: str
  sample: [default/debug]
  version_added: 2.0.0
lost_data:
  description: With O(operation=replace), the PersistentVolumes and the written C(hostPath) volumes on these nodes.
  returned: success
  type: list
  elements: str
  sample: [PersistentVolume pvc-1 (claim default/data)]
  version_added: 2.0.0
"""

from dataclasses import replace

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import CLUSTER, Problem, Refusal
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import pods
from ansible_collections.kubeadm.ha.plugins.module_utils._workloads import batching, census, forecast


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "batches": {"type": "list", "elements": "list", "required": True},
            "merge": {
                "type": "dict",
                "options": {
                    "groups": {"type": "list", "elements": "list", "required": True},
                    "most": {"type": "int", "required": True},
                },
            },
            "operation": {
                "type": "str",
                "choices": ["reboot", "upgrade", "remove_node", "replace", "change_network"],
                "default": "reboot",
            },
            "with_spare": {"type": "dict", "default": {}},
            "reservations": {
                "type": "list",
                "elements": "dict",
                "default": [],
                "options": {
                    "node": {"type": "str", "required": True},
                    "memory_bytes": {"type": "int", "required": True},
                    "at_drain": {"type": "bool", "default": False},
                },
            },
            "timeout_seconds": {"type": "int", "default": 300},
            "ignored": {"type": "list", "elements": "str", "default": []},
        },
        supports_check_mode=True,
    )
    batches, seconds = module.params["batches"], module.params["timeout_seconds"]
    with reported(module):
        if seconds < 1:
            raise Refusal(
                [Problem(CLUSTER, "drain timeout", f"{seconds} s", "at least 1 s", "Correct it.", "InvalidVariable")]
            )
        api, nodes = kube_api.local_admin(30), {name for batch in batches for name in batch}
        workloads = census.take(api, nodes)
        unmanaged = {*forecast.unmanaged(workloads.pods)}
        if module.params["operation"] == "remove_node":  # the pods of a node that is not Ready end with its object
            for node in nodes:
                unmanaged.update(map(pods.title, filter(pods.is_unmanaged, pods.on_node(api, node))))
        operation, reservations = module.params["operation"], module.params["reservations"]
        with_spare = module.params["with_spare"]
        drains = forecast.Forecast(workloads, batches, seconds, operation, reservations, with_spare)
        if module.params["merge"]:
            drains = replace(drains, batches=batching.merged(drains, **module.params["merge"]))
        findings, lost_data = [*drains.findings()], drains.lost_data()
    module.exit_json(
        changed=False, batches=drains.batches, findings=findings, unmanaged=sorted(unmanaged), lost_data=lost_data
    )


if __name__ == "__main__":
    main()
