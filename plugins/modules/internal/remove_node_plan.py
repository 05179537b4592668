#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: remove_node_plan
short_description: Plan the removal of a host
version_added: 1.0.0
description:
  - Finds the host and its node, with the information of a control plane that stays. Prints a plan, and returns it. If
    there are errors, it reports all of them at once.
  - The run connects to the host only if its node is Ready. For an etcd host, its member must be healthy.
  - Runs on the controller, three times. Without O(looks), it returns the control planes to examine. With O(looks), but
    without O(decide), it returns more hosts to examine. With O(decide), it returns the plan.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  name:
    description: The inventory name or the node name of the host to remove.
    type: str
    required: true
  looks:
    description: Results of M(kubeadm.ha.node_info), each with the entry of RV(look_at) as C(item).
    type: list
    elements: dict
  decide:
    description: Whether O(looks) is complete.
    type: bool
    default: false
  least_voters:
    description: How many etcd voters must stay.
    type: int
    default: 2
  drain_timeout_seconds:
    description: How long to wait for C(kubectl drain).
    type: int
    default: 300
seealso:
  - module: kubeadm.ha.node_drain
  - module: kubeadm.ha.etcd_member
  - module: kubeadm.ha.cluster_node
"""

EXAMPLES = r"""
- name: Find the control planes to examine
  kubeadm.ha.internal.remove_node_plan:
    name: w3
  register: asked

- name: Plan the removal, with the results of all hosts
  kubeadm.ha.internal.remove_node_plan:
    name: w3
    looks: "{{ looks.results }}"
    decide: true
"""

RETURN = r"""
look_at:
  description:
    - The hosts to examine next, each with its C(host) and its options for M(kubeadm.ha.node_info).
  returned: when O(decide) is false
  type: list
  elements: dict
cluster_id:
  description: The cluster's ID.
  returned: when O(decide) is true
  type: str
  sample: 0123456789ab
host:
  description: The inventory name. It is empty if the host is not in the inventory.
  returned: when O(decide) is true
  type: str
  sample: w3
node:
  description: The node's name.
  returned: when O(decide) is true
  type: str
  sample: w3
role:
  description: V(worker), V(control plane) or V(etcd host).
  returned: when O(decide) is true
  type: str
  sample: worker
there:
  description: Whether the cluster has a node or an etcd member of this host.
  returned: when O(decide) is true
  type: bool
contacted:
  description: Whether the run connects to this host.
  returned: when O(decide) is true
  type: bool
hooks:
  description: The paths of the hooks of the host to remove.
  returned: when O(decide) is true
  type: dict
  version_added: 1.1.0
hosts:
  description:
    - The hosts of the run, each with its C(name), C(package_manager) and C(groups).
  returned: when O(decide) is true
  type: list
  elements: dict
endpoint:
  description: The control plane endpoint.
  returned: when O(decide) is true
  type: str
backends:
  description: Addresses of the remaining control planes by name, for load balancers.
  returned: when O(decide) is true
  type: dict
backends_before:
  description: The same with the control plane to remove, to restore the load balancers after a failure.
  returned: when O(decide) is true
  type: dict
balances:
  description: Whether the host to remove is also a load balancer.
  returned: when O(decide) is true
  type: bool
heir:
  description: The host that gets the backups of the host to remove. It is empty if there are none.
  returned: when O(decide) is true
  type: str
  version_added: 2.0.0
rollback_snapshots:
  description: The paths of the snapshots of upgrades that RV(heir) gets.
  returned: when O(decide) is true
  type: list
  elements: str
  version_added: 2.0.0
etcd_member:
  description: Options of M(kubeadm.ha.etcd_member) for the member to remove, or none.
  returned: when O(decide) is true
  type: dict
etcd_endpoints:
  description: Client URLs of the remaining members, if the manifests of API servers contain them.
  returned: when O(decide) is true
  type: list
  elements: str
external_etcd:
  description: kubeadm's new C(etcd.external). It is empty with stacked etcd.
  returned: when O(decide) is true
  type: dict
nodes:
  description: Names of the nodes that are Ready, and must be Ready after the removal.
  returned: when O(decide) is true
  type: list
  elements: str
members:
  description: The same for the healthy voters of etcd.
  returned: when O(decide) is true
  type: list
  elements: str
steps:
  description: Descriptions of the steps, in their order.
  returned: when O(decide) is true
  type: list
  elements: str
afterwards:
  description: What the user has to do afterwards.
  returned: when O(decide) is true
  type: list
  elements: str
warnings_found:
  description: Warnings for the user.
  returned: when O(decide) is true
  type: list
  elements: str
summary:
  description: The summary after the removal.
  returned: when O(decide) is true
  type: list
  elements: str
"""
