#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: health_report
short_description: Report whether a cluster works
version_added: 1.1.0
description:
  - Judges what runs, what works, what is left and what differs, and prints the findings, the worst first.
  - Runs on the controller, after M(kubeadm.ha.node_info) has run on the hosts with its options C(health) and
    C(rolling). It changes nothing in the cluster, and does not fail because of a finding.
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
  outside_scope:
    description: Results of M(kubeadm.ha.node_info) for hosts outside O(scope), each with the host as C(item).
    type: list
    elements: dict
    default: []
  directory:
    description:
      - A folder on the controller for C(health.json), C(health.html), C(health.xml) and C(health.prom).
      - In check mode, no file is written.
    type: path
  snapshot_directory:
    description: A folder on the controller. If it exists, the report has the age of its newest snapshot.
    type: path
  probes:
    description: Name of the variable in which each node registered the step V(try) of M(kubeadm.ha.internal.pod_probe).
    type: str
    version_added: 1.1.0
  probes_end:
    description: The findings of its step V(end).
    type: list
    elements: dict
    default: []
    version_added: 1.1.0
  waivers:
    description: By code, the reason to accept its findings. They stay in the report, and change no status.
    type: dict
    default: {}
  fail_on:
    description: The status from which RV(fails) is true. V(fail) includes what could not be checked.
    type: str
    choices: [fail, warn, never]
    default: fail
seealso:
  - module: kubeadm.ha.node_info
"""

EXAMPLES = r"""
- name: Write the health report
  kubeadm.ha.internal.health_report:
    control_plane: [cp1, cp2, cp3]
    workers: [w1]
    load_balancers: [lb1]
    scope: [cp1, cp2, cp3, w1, lb1]
    observation: node
    directory: reports
  run_once: true
"""

RETURN = r"""
report:
  description:
    - The content of C(health.json), with C(schema_version), C(time), C(status), C(cluster), C(hosts) and C(findings).
    - A finding has C(code), C(status), C(host), C(subject), C(found), C(expected), C(action) and C(waived).
    - Its C(documentation) is the page and the anchor of its code on the documentation site.
  returned: success
  type: dict
paths:
  description: The files that were written.
  returned: success
  type: list
  elements: str
fails:
  description: Whether the status of the report has reached O(fail_on).
  returned: success
  type: bool
"""
