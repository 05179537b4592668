#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: encryption_plan
short_description: Show the state of encryption at rest, and plan its next stages
version_added: 1.1.0
description:
  - Runs on the controller, and contacts no host. It reads C(cluster_encryption) from the inventory.
  - The stages follow from the files of the control planes and from etcd. So the plan continues an interrupted run.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  action:
    description:
      - V(show) plans nothing. V(rotate) replaces the key, and V(disable) decrypts all Secrets.
      - V(rewrite) gives all Secrets the present key. V(share) only copies keys.
    type: str
    choices: [show, rewrite, rotate, disable, share]
    default: show
  provider:
    description: It replaces C(cluster_encryption). Without both, the present keys decide.
    type: str
    choices: [none, secretbox, aescbc]
    version_added: 2.0.0
  recorded:
    description: The ClusterConfiguration in the ConfigMap C(kubeadm-config), to get RV(cluster) and RV(recorded).
    type: str
    version_added: 2.0.0
  scope:
    description: The control planes of this run.
    type: list
    elements: str
    required: true
  observation:
    description: Name of the variable in which each of them has registered its M(kubeadm.ha.internal.encryption_keys).
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Plan a new key
  kubeadm.ha.internal.encryption_plan:
    action: rotate
    scope: "{{ ansible_play_hosts_all }}"
    observation: found
  run_once: true
"""

RETURN = r"""
stages:
  description: The stages for M(kubeadm.ha.internal.encryption_keys) that are left.
  returned: success
  type: list
  elements: str
options:
  description: The options C(target), C(needed), C(known) and C(nodes) of that module.
  returned: success
  type: dict
cluster:
  description: The ClusterConfiguration with which API servers read the keys, for M(kubeadm.ha.control_plane_settings).
  returned: with O(recorded)
  type: dict
  version_added: 2.0.0
recorded:
  description: The same as text, for the ConfigMap.
  returned: with O(recorded)
  type: str
  version_added: 2.0.0
secrets:
  description: The number of Secrets in etcd, by key. V(identity) means no encryption. None if it is unknown.
  returned: success
  type: dict
"""
