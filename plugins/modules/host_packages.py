#!/usr/bin/python
# Copyright: the kubeadm.ha developers
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: host_packages
short_description: Install packages from the repositories of a host
version_added: 1.1.0
description:
  - Runs the module of the host's package manager, such as M(ansible.builtin.apt).
  - With apt, it waits up to ten minutes for other processes, such as automatic updates. It never removes a package.
  - It updates the lists of apt if they are older than a day, or if they lack a package. Check mode does not update
    them, and reports such a package as a change.
author:
  - The kubeadm.ha developers (@kubeadm-ha)
extends_documentation_fragment:
  - kubeadm.ha._attributes
  - kubeadm.ha._attributes.actor
options:
  name:
    description: The packages.
    type: list
    elements: str
    required: true
  use:
    description: The module of the package manager. With V(auto), an additional request finds it.
    type: str
    default: auto
"""

EXAMPLES = r"""
- name: Install HAProxy
  kubeadm.ha.host_packages:
    name: [haproxy]
"""

RETURN = r"""
package_manager:
  description: The module that was used.
  returned: success
  type: str
  sample: apt
"""
