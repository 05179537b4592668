#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: reboot_plan
short_description: Decide which hosts of a cluster to reboot
version_added: 1.0.0
description:
  - Chooses the hosts that need a reboot, and prints the plan. Fails with all reasons at once if the cluster cannot
    spare them one by one.
  - Runs on the controller, after M(kubeadm.ha.node_info) and M(kubeadm.ha.reboot_info) have run on the hosts.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
  - kubeadm.ha._plan
options:
  observation:
    description: Name of the variable in which each host in O(scope) registered its M(kubeadm.ha.node_info).
    type: str
    required: true
  info:
    description: Name of the variable in which each host in O(scope) registered its M(kubeadm.ha.reboot_info).
    type: str
    required: true
  outside_scope:
    description: Results of M(kubeadm.ha.node_info) for hosts outside O(scope), each with the host as C(item).
    type: list
    elements: dict
    default: []
  force:
    description: Whether to reboot all hosts in O(scope).
    type: bool
    default: false
  batch:
    description: How many workers are rebooted at once, a number or a percentage.
    type: str
    default: '1'
  max_nodes:
    description: After how many hosts the run ends. Empty for all of them.
    type: str
    default: ''
    version_added: 1.1.0
  include_load_balancers:
    description: Whether to also reboot the hosts in O(scope) that are only load balancers.
    type: bool
    default: true
    version_added: 1.1.0
seealso:
  - module: kubeadm.ha.reboot_info
  - module: kubeadm.ha.node_drain
"""

EXAMPLES = r"""
- name: Plan the reboots
  kubeadm.ha.internal.reboot_plan:
    control_plane: [cp1, cp2, cp3]
    workers: [w1]
    load_balancers: [lb1]
    scope: [cp1, cp2, cp3, w1]
    observation: node
    info: found
  run_once: true
"""

RETURN = r"""
hosts:
  description: The hosts to reboot, and why.
  returned: success
  type: dict
  sample: {w1: /run/reboot-required}
updates:
  description: By host, the packages to update before its reboot.
  returned: success
  type: dict
batch:
  description: How many workers are rebooted at once.
  returned: success
  type: str
api_host:
  description: The control plane through which nodes are drained.
  returned: success
  type: str
cluster_id:
  description: The cluster's ID.
  returned: success
  type: str
  sample: 3f2a9c41d07b
began_at:
  description: When the plan was made, in seconds since the epoch.
  returned: success
  type: float
turns:
  description: The order of the hosts. C(drains) has the batches of nodes, and C(later) the hosts for the next run.
  returned: success
  type: dict
  version_added: 1.1.0
hooks:
  description: By host, the paths of its hooks.
  returned: success
  type: dict
  version_added: 1.1.0
names:
  description: The node name of each host.
  returned: success
  type: dict
control_planes:
  description: Node names of all control planes.
  returned: success
  type: list
  elements: str
hands_over:
  description: The hosts that give the virtual IP of keepalived to another one before their reboot.
  returned: success
  type: list
  elements: str
  version_added: 2.0.0
virtual_ip:
  description: The virtual IP, as M(kubeadm.ha.internal.cluster_plan) returns it.
  returned: success
  type: dict
  version_added: 2.0.0
cordoned:
  description: Names of nodes that an interrupted run left cordoned, and that this one tests and uncordons.
  returned: success
  type: list
  elements: str
nodes:
  description: Names of the nodes that are Ready, and must be Ready after each reboot.
  returned: success
  type: list
  elements: str
members:
  description: Names of the healthy etcd members, which must be healthy after each reboot.
  returned: success
  type: list
  elements: str
external_etcd:
  description: How API servers reach an external etcd, as kubeadm's C(etcd.external). Empty with stacked etcd.
  returned: success
  type: dict
package_managers:
  description: By host, the name of the Ansible module that installs its packages.
  returned: success
  type: dict
groups:
  description: By host, the groups by which plays select their hosts. Without any in check mode.
  returned: success
  type: dict
warnings_found:
  description: Warnings for the user.
  returned: success
  type: list
  elements: str
"""
