#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: network_change
short_description: Do one step of a change of the pod network through the API
version_added: 2.0.0
description:
  - Internal. It can change in any release.
  - Runs on a control plane. Each step can be repeated.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  step:
    description:
      - V(look) changes nothing, and returns what the plan needs.
      - V(begin) records the change, and suspends the policies.
      - V(start) waits until the next network works beside the former one.
      - V(restart) replaces those pods of DaemonSets on O(node) that are in the wrong network.
      - V(commit) gives the way back up, and V(remove) deletes the objects of the network that leaves.
      - V(wait) waits for the agents of the network that stays.
      - V(end) enforces the policies again, and deletes the record.
    type: str
    choices: [look, begin, start, restart, commit, remove, wait, end]
    required: true
  change:
    description: The record of the change, from the plan.
    type: dict
  target:
    description: The network that all nodes get.
    type: str
    choices: [former, next]
  node:
    description: The name of a node.
    type: str
  timeout_seconds:
    description: The limit of each wait.
    type: int
    default: 300
"""

EXAMPLES = r"""
- name: Read the pools, the policies and the record
  kubeadm.ha.internal.network_change:
    step: look
"""

RETURN = r"""
cluster:
  description: What the plan needs.
  returned: with O(step=look)
  type: dict
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import awaited_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._networks import change_facts, change_steps
from ansible_collections.kubeadm.ha.plugins.module_utils._networks.change import SIDES, NetworkChange

STEPS = ("begin", "start", "restart", "commit", "remove", "wait", "end")


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "step": {"type": "str", "choices": ["look", *STEPS], "required": True},
            "change": {"type": "dict"},
            "target": {"type": "str", "choices": [*SIDES]},
            "node": {"type": "str"},
            "timeout_seconds": {"type": "int", "default": 300},
        },
        required_if=[*(("step", step, ["change", "target"]) for step in STEPS), ("step", "restart", ["node"])],
        supports_check_mode=True,
    )
    options, step = module.params, module.params["step"]
    with reported(module):
        api = kube_api.local_admin(30)
        if step == "look":
            module.exit_json(changed=False, cluster=change_facts.observe(api))
        change = NetworkChange.of(options["change"])
        steps = change_steps.Steps(api, change, options["target"], options["timeout_seconds"])
        arguments = [options["node"]] if step == "restart" else []
        if not module.check_mode:
            with awaited_pods.explaining(awaited_pods.of_system):
                getattr(steps, step)(*arguments)
    module.exit_json(changed=step != "wait", diff=difference("steps of the change of the pod network", "", step))


if __name__ == "__main__":
    main()
