#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: node_labels
short_description: Set labels and taints of nodes
version_added: 0.1.0
description:
  - Sets labels and taints of any number of nodes through the API server of this control plane.
  - Removes labels and taints that it has set earlier and that O(nodes) no longer has. It keeps those of others. For
    this, it records its own in the node's annotation C(kubeadm.ha/node-labels).
  - Waits until all nodes are registered.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  nodes:
    description: The nodes. The module does not change others.
    type: list
    elements: dict
    required: true
    suboptions:
      name:
        description: The node's name.
        type: str
        required: true
      labels:
        description: Its labels, by key.
        type: dict
        default: {}
      taints:
        description: Its taints, each with C(key), C(effect) and an optional C(value).
        type: list
        elements: dict
        default: []
      schedulable:
        description:
          - Whether workloads may run on this control plane. The module removes the taint that kubeadm has set. If this
            is false again later, the module restores the taint.
        type: bool
        default: false
  timeout_seconds:
    description: How long to wait until a node is registered.
    type: int
    default: 60
"""

EXAMPLES = r"""
- name: Label a worker, and reserve it for some workloads
  kubeadm.ha.node_labels:
    nodes:
      - name: w1
        labels:
          node-role.kubernetes.io/worker: ""
          example.com/rack: "7"
        taints:
          - key: example.com/dedicated
            value: database
            effect: NoSchedule
"""

RETURN = r"""
changed_nodes:
  description: Names of the nodes that the module changed, or in check mode would change.
  returned: success
  type: list
  elements: str
"""


from ansible.module_utils.basic import AnsibleModule

from ansible_collections.kubeadm.ha.plugins.module_utils._common import wait
from ansible_collections.kubeadm.ha.plugins.module_utils._common.changes import difference
from ansible_collections.kubeadm.ha.plugins.module_utils._common.https_json import Document, RequestFailed
from ansible_collections.kubeadm.ha.plugins.module_utils._common.outcome import fail
from ansible_collections.kubeadm.ha.plugins.module_utils._common.problems import Problem, Refusal, refuse
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes import client as kube_api
from ansible_collections.kubeadm.ha.plugins.module_utils._kubernetes.node_labels import (
    Change,
    Wanted,
    decide,
    expected_node,
)

NODES = "/api/v1/nodes"
# How often to try if the node changes at the same time. Kubelets do so every few minutes.
ATTEMPTS = 5


def registered(api: kube_api.KubeApi, names: set[str], patience: float) -> dict[str, Document]:
    """Wait until these nodes are registered, and return all nodes by name.

    Raises:
        Refusal: some are not registered in time.
        RequestFailed: the API server does not answer.
    """
    nodes = wait.result(
        lambda: {node["metadata"]["name"]: node for node in api.get(NODES)["items"]}, patience, 1, done=names.issubset
    )
    action = "See the kubelet's journal on that host."
    refuse(Problem(name, "node", "no node", "a node", action, "NodeNotReady") for name in names - nodes.keys())
    return nodes


def bring_about(api: kube_api.KubeApi, node: Document, wanted: Wanted) -> Change | None:
    """Change one node, and try again if it changes at the same time. None if no change is necessary.

    Raises:
        RequestFailed: the API server rejects the change, or does not answer.
    """
    path = f"{NODES}/{wanted.name}"
    for attempt in range(1, ATTEMPTS + 1):
        change = decide(node, wanted)
        if change is None:
            return None
        try:
            api.request("PATCH", path, change.patch, "application/merge-patch+json")
            return change
        except RequestFailed as error:
            if error.status != 409 or attempt == ATTEMPTS:
                raise
            node = api.get(path)
    raise AssertionError("unreachable")


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "nodes": {
                "type": "list",
                "elements": "dict",
                "required": True,
                "options": {
                    "name": {"type": "str", "required": True},
                    "labels": {"type": "dict", "default": {}},
                    "taints": {"type": "list", "elements": "dict", "default": []},
                    "schedulable": {"type": "bool", "default": False},
                },
            },
            "timeout_seconds": {"type": "int", "default": 60},
        },
        supports_check_mode=True,
    )
    wanted = [Wanted(**node) for node in module.params["nodes"]]
    changes: dict[str, Change] = {}
    try:
        if module.check_mode:
            there = kube_api.has_admin()
            nodes = registered(kube_api.local_admin(), set(), 0) if there else {}
            found = {one.name: decide(nodes.get(one.name) or expected_node(one), one) for one in wanted}
            changes = {name: change for name, change in found.items() if change}
        else:
            api = kube_api.local_admin()
            nodes = registered(api, {one.name for one in wanted}, module.params["timeout_seconds"])
            for one in wanted:
                change = bring_about(api, nodes[one.name], one)
                if change:
                    changes[one.name] = change
    except (RequestFailed, Refusal) as error:
        fail(module, error, changed=bool(changes), changed_nodes=sorted(changes))
    diff = [difference(f"node {name}", change.before, change.after) for name, change in sorted(changes.items())]
    module.exit_json(changed=bool(changes), changed_nodes=sorted(changes), diff=diff)


if __name__ == "__main__":
    main()
