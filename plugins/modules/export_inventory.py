#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: export_inventory
short_description: Write the inventory of a running cluster
version_added: 1.1.0
description:
  - Writes C(hosts.yml), C(group_vars/all.yml), copies of mounted files, and C(report.txt), which it also prints. The
    report lists what the user has to supply, and what no playbook manages.
  - Runs on the controller, after M(kubeadm.ha.export_info) has run on the hosts. It writes no secret, and replaces no
    file.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  path:
    description: A folder on the controller. It must be new or empty, or have the same export.
    type: path
    required: true
  scope:
    description: The hosts that were read.
    type: list
    elements: str
    required: true
  observation:
    description:
      - Name of the variable in which each host in O(scope) registered its M(kubeadm.ha.export_info). Without it, the
        module only checks O(path).
    type: str
seealso:
  - module: kubeadm.ha.export_info
"""

EXAMPLES = r"""
- name: Write the inventory
  kubeadm.ha.export_inventory:
    path: inventories/production
    scope: [cp1, w1]
    observation: host
  run_once: true
"""

RETURN = r"""
paths:
  description: The files of the export.
  returned: with O(observation)
  type: list
  elements: str
notes:
  description: The lines of the report, by C(supply), C(left_out) and C(unmanaged).
  returned: with O(observation)
  type: dict
"""
