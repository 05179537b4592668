#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: reset_plan
short_description: Check whether hosts may be reset
version_added: 0.1.0
description:
  - Compares the results of M(kubeadm.ha.node_info), and of M(kubeadm.ha.kubeadm_reset) in check mode, with the cluster
    ID from the user. Prints and returns what a reset removes.
  - Fails if a host has another cluster ID, or if its cluster also runs on other hosts. It reports all errors at once.
  - Runs on the controller.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  confirm:
    description:
      - The ID of the cluster to remove, or V(none) if no host has an ID. It is empty if the user has not set it.
    type: str
    default: ""
  scope:
    description: The hosts to reset.
    type: list
    elements: str
    required: true
  load_balancers:
    description: The load balancers of the API servers.
    type: list
    elements: str
    default: []
  look:
    description:
      - Name of the variable with the registered result of M(kubeadm.ha.node_info) for each host in O(scope).
      - Without it, the module only checks the variables of these hosts.
    type: str
  preview:
    description:
      - Name of the variable with the registered result of M(kubeadm.ha.kubeadm_reset) in check mode for each host in
        O(scope). Required with O(look).
    type: str
  outside_scope:
    description:
      - Results of M(kubeadm.ha.node_info) for the control planes and etcd hosts that are not in O(scope), with their
        names as C(item).
    type: list
    elements: dict
    default: []
"""

EXAMPLES = r"""
- name: Decide whether these hosts may be reset
  kubeadm.ha.internal.reset_plan:
    confirm: 3f8a6c01d2e4
    scope: "{{ ansible_play_hosts_all }}"
    look: observation
    preview: preview
  run_once: true
"""

RETURN = r"""
cluster_id:
  description: The ID of the cluster to remove.
  returned: with O(look)
  type: str
  sample: 3f8a6c01d2e4
hosts:
  description:
    - What a reset removes (C(removed)), and what may belong to the cluster but stays (C(left)), by inventory name.
  returned: with O(look)
  type: dict
"""
