#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: operation
short_description: Do a step that all playbooks of this collection have in common
version_added: 1.1.0
description:
  - Applies the rules for hosts, the lease and the approval of a plan, and sets the statistic C(operation_result).
  - Runs on the controller. This module is internal, and can change in any release.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.reader
options:
  step:
    description: What to do.
    type: str
    required: true
    choices:
      open: Check the groups and the command line.
      lease: Take the lease on the host of this task, if the run changes the cluster.
      check: Refuse a state of the cluster in which the operation cannot begin.
      approve: Do the same, print the digest of the plan, and compare it with C(cluster_approved_plan).
      report: Return the plan or the refusal.
      gate: End a run that has lost a host or its lease.
      close: Do the same, release the lease, and return the result.
  name:
    description: The name of the playbook, for O(step=open).
    type: str
"""

EXAMPLES = r"""
- name: Check the groups and the command line
  kubeadm.ha.internal.operation:
    step: open
    name: reboot
"""

RETURN = r"""
enough:
  description: Whether the run needs the lease on no further control plane.
  returned: with O(step=lease)
  type: bool
error:
  description: Why the run has to fail. It is empty if the run has done what was asked, or has found nothing wrong.
  returned: with O(step=close)
  type: str
  version_added: 2.0.0
"""
