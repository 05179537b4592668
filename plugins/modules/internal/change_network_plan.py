#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: change_network_plan
short_description: Plan a change of the pod network
description: Internal. It can change in any release.
author: The kubeadm.ha developers (@kubeadm-ha)
"""

EXAMPLES = r"""
- name: Only the playbooks of this collection call it
  kubeadm.ha.internal.change_network_plan:
"""

RETURN = "#"
