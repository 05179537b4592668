#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: network_agent
short_description: Replace the pod of the pod network on one node
version_added: 1.2.0
description:
  - Deletes the pod of a DaemonSet on a node if it has a former template, and waits until the new pod is Ready.
  - Runs on a control plane. It is meant for a DaemonSet with the update strategy C(OnDelete).
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  daemon_set:
    description: The name of the DaemonSet.
    type: str
    required: true
  namespace:
    description: Its namespace.
    type: str
    default: kube-system
  node:
    description: The name of the node.
    type: str
    required: true
  timeout_seconds:
    description: How long to wait for the new pod.
    type: int
    default: 300
"""

EXAMPLES = r"""
- name: Give one worker the new release of Calico
  kubeadm.ha.network_agent:
    daemon_set: calico-node
    node: w1
"""

RETURN = r"""
pods:
  description: The names of the deleted pods.
  returned: success
  type: list
  elements: str
"""

from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import reported
from ansible_collections.kubeadm.ha.plugins.module_utils._inspection import awaited_pods
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._networks.agents import Agent


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "daemon_set": {"type": "str", "required": True},
            "namespace": {"type": "str", "default": "kube-system"},
            "node": {"type": "str", "required": True},
            "timeout_seconds": {"type": "int", "default": 300},
        },
        supports_check_mode=True,
    )
    options, node = module.params, module.params["node"]
    with reported(module), awaited_pods.explaining(lambda api: awaited_pods.of_network(api, node)):
        agent = Agent(
            kube_api.local_admin(), options["namespace"], options["daemon_set"], node, options["timeout_seconds"]
        )
        outdated = agent.outdated()
        if not module.check_mode:
            agent.replace()
    diff = [difference(f"pod {name}", "a former template", "replaced") for name in outdated]
    module.exit_json(changed=bool(outdated), pods=outdated, diff=diff)


if __name__ == "__main__":
    main()
