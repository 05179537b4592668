#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: pools_plan
short_description: Plan the rules, tokens and user data of pools
description: Internal. It can change in any release.
author: The kubeadm.ha developers (@kubeadm-ha)
"""

EXAMPLES = r"""
- name: Only the playbooks of this collection call it
  kubeadm.ha.internal.pools_plan:
"""

RETURN = "#"
